// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"
)

// Warning is a condition that needs an operator's attention but does not affect
// elections: a member with warnings can still be promoted. Each warning of a running
// member is listed as an [Alarm].
type Warning struct {
	Code AlarmCode `json:"code"`
	Text string    `json:"text"`
	// Since is when the condition began. If it is zero, the manager sets it to the time at which it
	// first saw the warning.
	Since time.Time `json:"since,omitzero"`
}

// Limits that keep a member's status record small.
const (
	maxWarnings    = 32  // per set
	maxWarningCode = 64  // bytes
	maxWarningText = 600 // bytes
)

// Warnings is an immutable set of warnings with at most one for each code. The zero
// value is empty, sets can be compared with ==, and the JSON form is an array.
//
// There are three sources: an engine sets [Observation].Warnings, a program calls
// [Node.Warn], and the manager raises its own.
type Warnings struct {
	lines string // "code\tsince\ttext\n" for each warning, sorted by code
}

// With returns a copy of the set in which the warning for code has the given text. An empty text
// removes the warning. The text is reduced to one line of at most 600 bytes (maxWarningText). A set
// keeps only the 32 most severe warnings (maxWarnings).
func (w Warnings) With(code AlarmCode, text string) Warnings {
	return w.Put(Warning{Code: code, Text: text})
}

// Put is like [Warnings.With] for a caller that knows when the condition began.
func (w Warnings) Put(warning Warning) Warnings {
	if warning.Text == "" && !strings.Contains(w.lines, string(warning.Code)) {
		return w
	}
	return warningsOf(append(w.List(), warning))
}

// Get returns the warning with this code.
func (w Warnings) Get(code AlarmCode) (Warning, bool) {
	for _, warning := range w.List() {
		if warning.Code == code {
			return warning, true
		}
	}
	return Warning{}, false
}

// List returns the warnings sorted by code.
func (w Warnings) List() []Warning {
	var list []Warning
	for line := range strings.Lines(w.lines) {
		code, rest, _ := strings.Cut(strings.TrimSuffix(line, "\n"), "\t")
		since, text, _ := strings.Cut(rest, "\t")
		warning := Warning{Code: AlarmCode(code), Text: text}
		if millis, err := strconv.ParseInt(since, 10, 64); err == nil {
			warning.Since = time.UnixMilli(millis).UTC()
		}
		list = append(list, warning)
	}
	return list
}

// IsZero reports whether the set is empty.
func (w Warnings) IsZero() bool { return w.lines == "" }

// MarshalJSON writes the set as an array of [Warning].
func (w Warnings) MarshalJSON() ([]byte, error) {
	return json.Marshal(append([]Warning{}, w.List()...))
}

// UnmarshalJSON reads an array of [Warning].
func (w *Warnings) UnmarshalJSON(text []byte) error {
	var list []Warning
	if err := json.Unmarshal(text, &list); err != nil {
		return fmt.Errorf("ha: cannot read warnings: %w", err)
	}
	*w = warningsOf(list)
	return nil
}

// warningsOf builds a set. If several warnings have the same code, the last one wins.
func warningsOf(list []Warning) Warnings {
	var kept []Warning
	for _, w := range list {
		w.Code, w.Text = AlarmCode(oneLine(string(w.Code), maxWarningCode)), oneLine(w.Text, maxWarningText)
		kept = slices.DeleteFunc(kept, func(old Warning) bool { return old.Code == w.Code })
		if w.Code != "" && w.Text != "" {
			kept = append(kept, w)
		}
		if len(kept) > maxWarnings {
			slices.SortStableFunc(kept, func(a, b Warning) int { return a.Code.compare(b.Code) })
			kept = kept[:maxWarnings]
		}
	}
	slices.SortFunc(kept, func(a, b Warning) int { return cmp.Compare(a.Code, b.Code) })
	var lines []string
	for _, w := range kept {
		since := ""
		if !w.Since.IsZero() {
			since = strconv.FormatInt(w.Since.UnixMilli(), 10)
		}
		lines = append(lines, string(w.Code)+"\t"+since+"\t"+w.Text+"\n")
	}
	return Warnings{lines: strings.Join(lines, "")}
}

// oneLine replaces each run of spaces and control characters by one space, and shortens
// the result to limit bytes.
func oneLine(text string, limit int) string {
	const ellipsis = "..."
	blank := func(r rune) bool { return unicode.IsSpace(r) || unicode.IsControl(r) }
	text = strings.Join(strings.FieldsFunc(strings.ToValidUTF8(text, "?"), blank), " ")
	if len(text) > limit {
		text = strings.ToValidUTF8(text[:limit-len(ellipsis)], "") + ellipsis
	}
	return text
}

// sameCodes reports whether both sets have the same codes, whatever their texts.
func (w Warnings) sameCodes(other Warnings) bool {
	return w == other || slices.EqualFunc(w.List(), other.List(), func(a, b Warning) bool { return a.Code == b.Code })
}

// WarningMemory is the part of a [Machine] that tracks warnings.
type WarningMemory struct {
	Own    Warnings `json:"own,omitzero"`    // warnings that the manager itself raised
	Active Warnings `json:"active,omitzero"` // all current warnings, each with its start time

	Commits CommitMemory `json:"commits,omitzero"`
}

// warner raises and clears the warnings of this member.
type warner struct {
	*round
	*WarningMemory

	session *sessionState
}

// warn raises a warning, or clears it if text is empty. The warning stays until it is cleared.
func (wr *warner) warn(code AlarmCode, text string) {
	wr.Own = wr.Own.With(code, text)
}

// warnSince is like warn for a condition that began at a known instant.
func (wr *warner) warnSince(code AlarmCode, text string, since Instant) {
	w := Warning{Code: code, Text: text}
	if text != "" {
		w.Since = time.Unix(0, wr.in.View.Wall).Add(since.Sub(wr.now))
	}
	wr.Own = wr.Own.Put(w)
}

// merge combines the warnings raised by the engine, by the embedding program and by the
// manager's own decisions.
func (wr *warner) merge() {
	v := &wr.in.View
	all := Warnings{lines: v.Obs.Warnings.lines + v.Warnings.lines + wr.Own.lines}
	if all.IsZero() {
		wr.Active = Warnings{}
		return
	}
	list := all.List()
	for i := range list {
		w := &list[i]
		if old, ok := wr.Active.Get(w.Code); ok {
			w.Since = old.Since
		} else if w.Since.IsZero() {
			w.Since = time.Unix(0, v.Wall)
		}
	}
	wr.Active = warningsOf(list)
}
