// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package remedy

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"sync"
)

// This file searches the tables for text that a user has pasted into "gausskit explain". Nothing
// else may use it: the advice for a status is selected by codes.

var (
	member = regexp.MustCompile(`^m\d$`) // read-only; a member name in an example
	// The example pattern matches the sample names and numbers in the messages of the tables.
	// Real alarms have other values in these places.
	example = regexp.MustCompile(`7312…|…|"orders"|\b(?:m\d|orders|north|south|anna?|device|lease|disk|\d+)\b`) // read-only
)

// row is a remedy and the pattern that selects it.
type row struct {
	Remedy
	finds   *regexp.Regexp // has a capture group for each example value
	names   []string       // the example values, one per capture group
	weight  int            // length of the literal text that must match
	ofSites bool           // the message is one of siteAlarms
}

var rows = sync.OnceValue(compileRows) // read-only

// compileRows creates a row for each example message that has advice.
func compileRows() []row {
	var out []row
	for _, a := range entries() {
		if a.do == "" {
			continue
		}
		for _, message := range a.messages {
			ofSites := slices.ContainsFunc(siteAlarms, func(s advice) bool { return slices.Contains(s.messages, message) })
			r := newRow(message, a.do, ofSites)
			r.Code = a.code
			out = append(out, r)
		}
	}
	// Prefer the longest match, which is the most specific. Alarms win ties, because they come
	// first.
	slices.SortStableFunc(out, func(a, b row) int { return cmp.Compare(b.weight, a.weight) })
	return out
}

func newRow(about, do string, ofSites bool) row {
	r := row{Remedy: Remedy{About: about, Do: do}, ofSites: ofSites}
	// Do not match the text that a trailing ellipsis stands for, because it may have its own
	// remedy.
	text := strings.TrimSpace(strings.TrimSuffix(about, "…"))
	var b strings.Builder
	start, value := `(?:^|\W)`, `(.+?)`
	if ofSites && example.FindString(text) == "north" {
		// The site's name is one word that begins a sentence, unlike "store node m2".
		start, value = `(?:^|[^\w .-]) *`, `(\S+)`
	}
	b.WriteString(start)
	at := 0
	for _, m := range example.FindAllStringIndex(text, -1) {
		b.WriteString(regexp.QuoteMeta(text[at:m[0]]) + value)
		value = `(.+?)`
		r.names = append(r.names, text[m[0]:m[1]])
		r.weight += m[0] - at
		at = m[1]
	}
	b.WriteString(regexp.QuoteMeta(text[at:]) + `(?:\W|$)`)
	r.weight += len(text) - at
	r.finds = regexp.MustCompile(b.String())
	return r
}

// forTaggedLine returns the advice for a line of "gausskit status" with an alarm code, followed by the
// advice for the problems and reasons that the line mentions.
func forTaggedLine(code, text string) []Remedy {
	// Match this alarm's own example messages too, but only so that they are removed from the text.
	quoted := match(text, func(r *row) bool { return !r.ofSites && (r.Code == "" || r.Code == code) })
	return append(ForCode(code), slices.DeleteFunc(quoted, func(r Remedy) bool { return r.Code != "" })...)
}

// tagged matches the alarm code in a line of "gausskit status" output.
var tagged = regexp.MustCompile(`\[([a-z]+(?:-[a-z]+)*)[],]`) // read-only

// Search looks up advice by code, or by the pasted text of an alarm, problem or reason. It
// returns the best match first, or nil if nothing matches.
func Search(text string) []Remedy {
	if found := ForCode(strings.TrimSpace(text)); found != nil {
		return found
	}
	if m := tagged.FindStringSubmatch(text); m != nil && slices.ContainsFunc(alarmAdvice, func(a advice) bool { return a.code == m[1] }) {
		return forTaggedLine(m[1], text)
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
