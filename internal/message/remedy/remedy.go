// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package remedy has the manual's general advice for alarms, for problems of members, and for the reasons why
// a member is not promoted. The advice in docs/troubleshoot/alarms.md is generated from it.
//
// ha.Advise computes the remedies for an actual cluster. It uses an entry of this package only if that has no
// command which changes the cluster, because such a command depends on the cluster's state.
package remedy

import (
	"cmp"
	"path"
	"regexp"
	"slices"
	"strings"
)

// Remedy is the advice for one kind of alarm, problem or reason.
type Remedy struct {
	About string // the alarm code, or the example message that Search has matched
	Do    string // the advice in Markdown, with the actual names filled in
	Code  string // alarm code; empty if the advice comes from a table row
	Waits bool   // the cluster heals without help
}

// advice is an entry of the tables.
type advice struct {
	// One of these two fields selects the entry.
	code   string   // an alarm code
	causes []string // codes of package cause

	messages []string // examples for [Search], and for the manual's tables
	do       string   // Markdown, with links relative to alarmsPage; empty if nothing is wrong
	waits    bool     // the advice is to wait
}

// alarmsPage is the path of the manual's page on alarms, below site.
const alarmsPage = "troubleshoot/alarms.md"

// site is the base URL of the manual.
const site = "https://github.com/gausskit/gausskit/blob/main/docs/"

// Text returns the advice as plain text, and the URLs of the pages that it links to.
func (r Remedy) Text() (do string, pages []string) {
	if r.Code != "" {
		pages = append(pages, site+alarmsPage+"#"+r.Code)
	}
	do = link.ReplaceAllStringFunc(r.Do, func(found string) string {
		m := link.FindStringSubmatch(found)
		page := m[2]
		if strings.HasPrefix(page, "#") {
			page = path.Base(alarmsPage) + page
		}
		pages = append(pages, site+path.Join(path.Dir(alarmsPage), page))
		return m[1]
	})
	return span.ReplaceAllString(do, "$1"), pages
}

var (
	link = regexp.MustCompile(`\[([^]]+)\]\(([^)]+)\)`) // read-only
	span = regexp.MustCompile("`([^`]+)`")              // read-only
)

// Sentences returns the advice as plain text about a member, which may be empty.
func (r Remedy) Sentences(member string) string {
	do, _ := r.Text()
	return strings.TrimSuffix(strings.ReplaceAll(do, "MEMBER", cmp.Or(member, "the member")), ".") + "."
}

// ForCode returns the advice for an alarm code or a code of package cause, or nil if there is none.
func ForCode(code string) []Remedy {
	if code == "" {
		return nil
	}
	return remedies(entries(), func(a advice) bool { return a.code == code || slices.Contains(a.causes, code) })
}

// entries returns the entries of all tables.
func entries() []advice { return slices.Concat(alarmAdvice, slices.Concat(tables()...)) }

// remedies returns the advice of the selected entries.
func remedies(table []advice, selected func(advice) bool) []Remedy {
	var found []Remedy
	for _, a := range table {
		if a.do != "" && selected(a) {
			found = append(found, Remedy{About: a.code, Code: a.code, Do: a.do, Waits: a.waits})
		}
	}
	return found
}
