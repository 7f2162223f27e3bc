// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package remedy looks up the advice for an alarm in docs/alarms.md, so that programs
// that show alarms need not duplicate that text.
package remedy

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/gausskit/gausskit/docs"
)

// Remedy is the advice in docs/alarms.md for one kind of alarm, problem or reason.
type Remedy struct {
	About string // the message as shown in docs/alarms.md, with example names
	Do    string // the advice in Markdown, with the actual names filled in
	Code  string // alarm code; empty if the advice comes from a table row
}

// site is the base URL of the pages that the remedies link to.
const site = "https://github.com/gausskit/gausskit/blob/main/docs/"

// Text returns the advice as plain text, and the URLs of the pages that it links to.
func (r Remedy) Text() (do string, pages []string) {
	if r.Code != "" {
		pages = append(pages, site+"alarms.md#"+r.Code)
	}
	do = link.ReplaceAllStringFunc(r.Do, func(found string) string {
		m := link.FindStringSubmatch(found)
		page := m[2]
		if strings.HasPrefix(page, "#") {
			page = "alarms.md" + page
		}
		pages = append(pages, site+page)
		return m[1]
	})
	return span.ReplaceAllString(do, "$1"), pages
}

var (
	link   = regexp.MustCompile(`\[([^]]+)\]\(([^)]+)\)`) // read-only
	span   = regexp.MustCompile("`([^`]+)`")              // read-only
	member = regexp.MustCompile(`^m\d$`)                  // read-only; a member name in an example
	// The example pattern matches the sample names and numbers in docs/alarms.md. Real alarms have
	// other values in these places.
	example = regexp.MustCompile(`7312…|…|"orders"|\b(?:m\d|orders|north|south|anna?|device|lease|disk|\d+)\b`) // read-only
)

// row is a remedy and the pattern that selects it.
type row struct {
	Remedy
	finds  *regexp.Regexp // has a capture group for each example value
	names  []string       // the example values, one per capture group
	weight int            // length of the literal text that must match
}

var (
	rows     = sync.OnceValue(func() []row { return parse(docs.Alarms) })                      // read-only
	sections = sync.OnceValue(func() map[string]section { return parseSections(docs.Alarms) }) // read-only
)

// section is the part of docs/alarms.md that describes one alarm code.
type section struct {
	examples []string // the example messages that the section quotes
	do       string   // the section's "What to do" paragraph
}

func parseSections(page string) map[string]section {
	out := map[string]section{}
	for _, text := range strings.Split(page, "\n### ")[1:] {
		text, _, _ = strings.Cut(text, "\n## ")
		code, body, _ := strings.Cut(text, "\n")
		var s section
		for paragraph := range strings.SplitSeq(strings.TrimSpace(body), "\n\n") {
			if do, ok := strings.CutPrefix(paragraph, "**What to do.**"); ok {
				s.do = strings.Join(strings.Fields(do), " ")
			}
			if strings.HasPrefix(paragraph, "> ") {
				for _, m := range span.FindAllStringSubmatch(paragraph, -1) {
					s.examples = append(s.examples, m[1])
				}
			}
		}
		out[strings.TrimSpace(code)] = s
	}
	return out
}

// parse extracts the remedies from docs/alarms.md. It reads the example messages in each alarm's
// section and the rows of the problem and reason tables.
func parse(page string) []row {
	var out []row
	all := parseSections(page)
	for _, code := range slices.Sorted(maps.Keys(all)) {
		for _, example := range all[code].examples {
			r := newRow(example, all[code].do)
			r.Code = code
			out = append(out, r)
		}
	}
	for line := range strings.Lines(page) {
		cells := strings.Split(strings.Trim(strings.TrimSpace(line), "|"), " | ")
		if len(cells) != 2 || !strings.HasPrefix(line, "| `") {
			continue
		}
		do := strings.TrimSpace(cells[1])
		if do == "–" {
			continue // this message does not indicate a problem
		}
		for _, m := range span.FindAllStringSubmatch(cells[0], -1) {
			out = append(out, newRow(m[1], do))
		}
	}
	// Prefer the longest match, which is the most specific. Alarms win ties, because they come
	// first on the page.
	slices.SortStableFunc(out, func(a, b row) int { return cmp.Compare(b.weight, a.weight) })
	return out
}

func newRow(about, do string) row {
	r := row{Remedy: Remedy{About: about, Do: do}}
	// Do not match the text that a trailing ellipsis stands for, because it may have its own
	// remedy.
	text := strings.TrimSpace(strings.TrimSuffix(about, "…"))
	var b strings.Builder
	b.WriteString(`(?:^|\W)`)
	at := 0
	for _, m := range example.FindAllStringIndex(text, -1) {
		b.WriteString(regexp.QuoteMeta(text[at:m[0]]) + `(.+?)`)
		r.names = append(r.names, text[m[0]:m[1]])
		r.weight += m[0] - at
		at = m[1]
	}
	b.WriteString(regexp.QuoteMeta(text[at:]) + `(?:\W|$)`)
	r.weight += len(text) - at
	r.finds = regexp.MustCompile(b.String())
	return r
}

// ForAlarm returns the advice for an alarm code, followed by advice for any problems and reasons
// mentioned in the alarm's text. The member name may be empty.
func ForAlarm(code, member, text string) []Remedy {
	var out []Remedy
	if s := sections()[code]; s.do != "" {
		out = append(out, Remedy{About: code, Code: code, Do: strings.ReplaceAll(s.do, "MEMBER", cmp.Or(member, "MEMBER"))})
	}
	// Match this alarm's own example messages too, but only so that they are removed from the text.
	quoted := match(text, func(r *row) bool { return r.Code == "" || r.Code == code })
	return append(out, slices.DeleteFunc(quoted, func(r Remedy) bool { return r.Code != "" })...)
}

// tagged matches the alarm code in a line of "gausskit status" output.
var tagged = regexp.MustCompile(`\[([a-z]+(?:-[a-z]+)*)[],]`) // read-only

// For looks up advice by alarm code, or by the pasted text of an alarm, problem or reason. It
// returns the best match first, or nil if nothing matches.
func For(text string) []Remedy {
	if code := strings.TrimSpace(text); sections()[code].do != "" {
		return ForAlarm(code, "", "")
	}
	if m := tagged.FindStringSubmatch(text); m != nil && sections()[m[1]].do != "" {
		return ForAlarm(m[1], "", text)
	}
	return match(text, func(*row) bool { return true })
}

// match returns the advice from the rows that pass the filter and match the alarm text, without
// duplicates.
func match(alarm string, wanted func(*row) bool) []Remedy {
	var out []Remedy
	for _, r := range rows() {
		m := r.finds.FindStringSubmatchIndex(alarm)
		if m == nil || !wanted(&r) {
			continue
		}
		found := r.Remedy
		for i, name := range r.names {
			if member.MatchString(name) {
				found.Do = regexp.MustCompile(`\b`+name+`\b`).ReplaceAllLiteralString(found.Do, alarm[m[2*i+2]:m[2*i+3]])
			}
		}
		if !slices.ContainsFunc(out, func(o Remedy) bool { return o.Do == found.Do }) {
			out = append(out, found)
		}
		alarm = alarm[:m[0]] + "\n" + alarm[m[1]:]
	}
	return out
}
