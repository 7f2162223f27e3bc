// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package alarms

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha/internal/display"
)

// Warning has the fields of ha.Warning.
type Warning struct {
	Code        Code
	Text        string
	Since       time.Time
	ProblemCode string
	Transient   bool
}

// Severity returns the severity of the warning's alarm.
func (w Warning) Severity() Severity { return w.Code.severityWhen(w.Transient) }

// Limits that keep a member's status record small.
const (
	maxWarnings = 32  // per set
	maxCode     = 64  // bytes
	MaxText     = 600 // bytes
)

// Set is an immutable set of warnings that can be compared with ==. It holds "code\tsince\tproblem\ttransient\ttext\n" for
// each warning, sorted by code. Two sets without a common code can be joined with +.
type Set string

// SetOf builds a set. If several warnings have the same code, the last one wins.
func SetOf(list []Warning) Set {
	var kept []Warning
	for _, w := range list {
		w.Code, w.Text = Code(display.OneLine(string(w.Code), maxCode)), display.OneLine(w.Text, MaxText)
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
		fields := []string{string(w.Code), since, display.OneLine(w.ProblemCode, maxCode), strconv.FormatBool(w.Transient), w.Text}
		lines = append(lines, strings.Join(fields, "\t")+"\n")
	}
	return Set(strings.Join(lines, ""))
}

// List returns the warnings sorted by code.
func (s Set) List() []Warning {
	var list []Warning
	for line := range strings.Lines(string(s)) {
		code, rest, _ := strings.Cut(strings.TrimSuffix(line, "\n"), "\t")
		since, rest, _ := strings.Cut(rest, "\t")
		problem, rest, _ := strings.Cut(rest, "\t")
		transient, text, _ := strings.Cut(rest, "\t")
		warning := Warning{Code: Code(code), Text: text, ProblemCode: problem, Transient: transient == "true"}
		if millis, err := strconv.ParseInt(since, 10, 64); err == nil {
			warning.Since = time.UnixMilli(millis).UTC()
		}
		list = append(list, warning)
	}
	return list
}

// Put returns the set with the warning added or replaced, or removed if its text is empty.
func (s Set) Put(w Warning) Set {
	if w.Text == "" && !strings.Contains(string(s), string(w.Code)) {
		return s
	}
	return SetOf(append(s.List(), w))
}

// Get returns the warning with this code.
func (s Set) Get(code Code) (Warning, bool) {
	for _, w := range s.List() {
		if w.Code == code {
			return w, true
		}
	}
	return Warning{}, false
}

// SameCodes reports whether both sets have the same codes and severities, whatever their texts.
func (s Set) SameCodes(other Set) bool {
	return s == other || slices.EqualFunc(s.List(), other.List(), func(a, b Warning) bool {
		return a.Code == b.Code && a.ProblemCode == b.ProblemCode && a.Transient == b.Transient
	})
}

// Dated returns the set with a start time for each warning. A warning that was already in the previous
// set keeps its time. Any other starts now, unless it has a time of its own.
func (s Set) Dated(previous Set, now time.Time) Set {
	if s == "" {
		return ""
	}
	list := s.List()
	for i := range list {
		w := &list[i]
		if old, ok := previous.Get(w.Code); ok {
			w.Since = old.Since
		} else if w.Since.IsZero() {
			w.Since = now
		}
	}
	return SetOf(list)
}
