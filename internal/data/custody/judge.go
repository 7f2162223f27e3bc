// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package custody

import (
	"errors"
	"fmt"
)

// Facts is the evidence about a member's data. The zero value permits nothing that cannot be undone.
type Facts struct {
	Found   Doubt
	Checked Doubt // the doubts that were looked for
	Consent bool  // an operator has requested the act

	Empty     bool // there is no database
	Unserved  bool // no client or upstream has written to the database
	Replacing bool // an act with a permit has begun to replace the data
}

// Expendable reports whether a rewind or a copy can lose nothing, whatever the doubts are.
func (f Facts) Expendable() bool { return f.Empty || f.Unserved || f.Replacing }

// Set records the result of a check, in place of any earlier result.
func (f *Facts) Set(d Doubt, found bool) {
	f.Checked |= d
	f.Found &^= d
	if found {
		f.Found |= d
	}
}

// Ruling is the kind of a verdict.
type Ruling uint8

// The rulings.
const (
	Refuse Ruling = iota
	Retry         // evidence is missing
	Allow
)

// Verdict is the result of [Judge].
type Verdict struct {
	Ruling Ruling
	// Cause is the most serious doubt that forbids the act or, with Retry, all doubts that are still open.
	Cause  Doubt
	Permit Permit
}

// Judge decides whether the facts allow an act.
func Judge(act Act, f Facts) Verdict {
	allowed := Verdict{Ruling: Allow, Permit: Permit{act: act, granted: true}}
	if f.Expendable() && (act == Rewind || act == Copy) {
		return allowed
	}
	var open Doubt
	for i := range table {
		switch doubt, rule := table[i].doubt, table[i].rule(act); {
		case rule == yes, rule == ask && f.Consent:
		case f.Found.Has(doubt) && rule != later:
			return Verdict{Ruling: Refuse, Cause: doubt}
		case f.Found.Has(doubt), act >= Resume && !f.Checked.Has(doubt):
			open |= doubt
		}
	}
	if open != 0 {
		return Verdict{Ruling: Retry, Cause: open}
	}
	return allowed
}

// Err returns nil if the act is allowed, and the reason otherwise.
func (v Verdict) Err() error {
	switch v.Ruling {
	case Allow:
		return nil
	case Retry:
		return fmt.Errorf("cannot rule out that %v", v.Cause)
	}
	return errors.New(v.Cause.String())
}

// Permit proves that [Judge] has allowed an act. The zero value allows nothing.
type Permit struct {
	act     Act
	granted bool
}

// Check returns an error unless the permit is for the given act.
func (p Permit) Check(act Act) error {
	if !p.granted || p.act != act {
		return fmt.Errorf("the %v has no permit, so the data is unchanged", act)
	}
	return nil
}

// Records is the result of comparing a member's last WAL records with its upstream's, where their histories agree.
type Records uint8

// The results of that comparison.
const (
	NotCompared Records = iota // the upstream has not responded
	Absent                     // the member has no WAL that the engine can compare
	Removed                    // the upstream has removed that WAL
	Same
	Different
	Ahead // the upstream is a primary that lacks the end of the member's WAL, so its next records will differ
)

// Doubt returns the doubt that the result raises about streaming, if any.
func (r Records) Doubt() Doubt {
	switch r {
	case Different:
		return Forked
	case NotCompared, Ahead:
		return Uncompared
	}
	return 0
}
