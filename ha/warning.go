// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"encoding/json"
	"fmt"
	"time"

	"github.com/gausskit/gausskit/ha/internal/alarms"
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

func (w Warning) stored() alarms.Warning {
	return alarms.Warning{Code: alarms.Code(w.Code), Text: w.Text, Since: w.Since, ProblemCode: w.ProblemCode, Transient: w.Transient}
}

func warningOf(w alarms.Warning) Warning {
	return Warning{AlarmCode(w.Code), w.Text, w.Since, w.ProblemCode, w.Transient}
}

// Warnings is an immutable set of warnings with at most one for each code. The zero
// value is empty, sets can be compared with ==, and the JSON form is an array.
//
// There are three sources: an engine sets [Observation].Warnings, a program calls
// [Node.Warn], and the manager raises its own.
type Warnings struct{ set alarms.Set }

// With returns a copy of the set in which the warning for code has the given text. An empty text
// removes the warning. The text is reduced to one line of at most 600 bytes. A set
// keeps only the 32 most severe warnings.
func (w Warnings) With(code AlarmCode, text string) Warnings {
	return w.Put(Warning{Code: code, Text: text})
}

// Put is like [Warnings.With] for a caller that knows when the condition began.
func (w Warnings) Put(warning Warning) Warnings { return Warnings{w.set.Put(warning.stored())} }

// Get returns the warning with this code.
func (w Warnings) Get(code AlarmCode) (Warning, bool) {
	found, ok := w.set.Get(alarms.Code(code))
	return warningOf(found), ok
}

// List returns the warnings sorted by code.
func (w Warnings) List() []Warning { return convert(w.set.List(), warningOf) }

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
	w.set = alarms.SetOf(convert(list, Warning.stored))
	return nil
}

// WarningMemory is the part of a [Machine] that tracks warnings.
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
	all := v.Obs.Warnings.set + v.Warnings.set + wr.Own.set
	wr.Active.set = all.Dated(wr.Active.set, time.Unix(0, v.Wall))
}
