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

	"github.com/gausskit/gausskit/ha/internal/display"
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
	// ProblemCode optionally identifies the cause, if the code has several; see [Alarm].ProblemCode.
	ProblemCode string `json:"problemCode,omitempty"`
	// Transient marks a condition that is expected, and should end within seconds. Its alarm is not critical.
	Transient bool `json:"transient,omitempty"`
}

// severity returns the severity of the warning's alarm.
func (w Warning) severity() Severity { return w.Code.severityWhen(w.Transient) }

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
	// set holds "code\tsince\tproblem\ttransient\ttext\n" for each warning, sorted by code. Two sets without
	// a common code can be joined with +.
	set string
}

// warningsOf builds a set. If several warnings have the same code, the last one wins.
func warningsOf(list []Warning) Warnings {
	var kept []Warning
	for _, w := range list {
		w.Code, w.Text = AlarmCode(display.OneLine(string(w.Code), maxWarningCode)), display.OneLine(w.Text, maxWarningText)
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
		fields := []string{string(w.Code), since, display.OneLine(w.ProblemCode, maxWarningCode), strconv.FormatBool(w.Transient), w.Text}
		lines = append(lines, strings.Join(fields, "\t")+"\n")
	}
	return Warnings{strings.Join(lines, "")}
}

// With returns a copy of the set in which the warning for code has the given text. An empty text
// removes the warning. The text is reduced to one line of at most 600 bytes. A set
// keeps only the 32 most severe warnings.
func (w Warnings) With(code AlarmCode, text string) Warnings {
	return w.Put(Warning{Code: code, Text: text})
}

// Put is like [Warnings.With] for a caller that knows when the condition began.
func (w Warnings) Put(warning Warning) Warnings {
	if warning.Text == "" && !strings.Contains(w.set, string(warning.Code)) {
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
	for line := range strings.Lines(w.set) {
		code, rest, _ := strings.Cut(strings.TrimSuffix(line, "\n"), "\t")
		since, rest, _ := strings.Cut(rest, "\t")
		problem, rest, _ := strings.Cut(rest, "\t")
		transient, text, _ := strings.Cut(rest, "\t")
		item := Warning{Code: AlarmCode(code), Text: text, ProblemCode: problem, Transient: transient == "true"}
		if millis, err := strconv.ParseInt(since, 10, 64); err == nil {
			item.Since = time.UnixMilli(millis).UTC()
		}
		list = append(list, item)
	}
	return list
}

// sameCodes reports whether both sets have the same codes and severities, whatever their texts.
func (w Warnings) sameCodes(other Warnings) bool {
	return w == other || slices.EqualFunc(w.List(), other.List(), func(a, b Warning) bool {
		return a.Code == b.Code && a.ProblemCode == b.ProblemCode && a.Transient == b.Transient
	})
}

// dated returns the set with a start time for each warning. A warning that was already in the previous
// set keeps its time. Any other starts now, unless it has a time of its own.
func (w Warnings) dated(previous Warnings, now time.Time) Warnings {
	if w.IsZero() {
		return w
	}
	list := w.List()
	for i := range list {
		warning := &list[i]
		if old, ok := previous.Get(warning.Code); ok {
			warning.Since = old.Since
		} else if warning.Since.IsZero() {
			warning.Since = now
		}
	}
	return warningsOf(list)
}

// IsZero reports whether the set is empty.
func (w Warnings) IsZero() bool { return w.set == "" }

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

// WarningMemory is the part of a [Machine] that tracks warnings.
//
// Deprecated: This part of a [Machine] is opaque, and exported only so that a [Record] can be stored.
type WarningMemory struct {
	Own    Warnings `json:"own,omitzero"`    // warnings that the manager itself raised
	Active Warnings `json:"active,omitzero"` // all current warnings, each with its start time

	Commits CommitMemory `json:"commits,omitzero"`
	// RecoveredSince is when the server began to work again while the problem of a failed action is still reported.
	RecoveredSince Instant `json:"recoveredSince,omitempty"`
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
func (wr *warner) warnSince(w Warning, since Instant) {
	if w.Text != "" {
		w.Since = time.Unix(0, wr.in.View.Wall).Add(since.Sub(wr.now))
	}
	wr.Own = wr.Own.Put(w)
}

// noteRecovered starts or clears the timer RecoveredSince.
func (wr *warner) noteRecovered(recovered bool) { track(&wr.RecoveredSince, recovered, wr.now) }

// merge combines the warnings raised by the engine, by the embedding program and by the
// manager's own decisions.
func (wr *warner) merge() {
	v := &wr.in.View
	all := Warnings{v.Obs.Warnings.set + v.Warnings.set + wr.Own.set}
	wr.Active = all.dated(wr.Active, time.Unix(0, v.Wall))
}
