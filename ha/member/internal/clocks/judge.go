// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package clocks

import (
	"cmp"
	"fmt"
	"slices"
	"time"
)

const (
	// trustLimit is the largest offset at which a host still acts on its clock. A smaller one only raises the alarm.
	trustLimit = time.Minute
	// A host that cannot compare its clock must not stop its backups for good. It waits longer for what cannot be undone.
	scheduleWait = 2 * time.Minute
	expireWait   = time.Hour
)

// Reading says that a host's clock is between Min and Max ahead of this host's.
type Reading struct {
	Host     string
	Min, Max time.Duration
}

func (r Reading) middle() time.Duration { return r.Min + (r.Max-r.Min)/2 }

// ahead returns the part of r's lead over another clock that the readings prove. It is negative if r is behind.
func (r Reading) ahead(other Reading) time.Duration {
	return max(r.Min-other.Max, 0) + min(r.Max-other.Min, 0)
}

// supporters counts the clocks that may be within a limit of r.
func (r Reading) supporters(all []Reading, limit time.Duration) (n int) {
	for _, other := range all {
		if r.ahead(other).Abs() <= limit {
			n++
		}
	}
	return n
}

// Facts is what a host knows about the clocks.
type Facts struct {
	Self     string
	Readings []Reading     // of the other hosts that have responded, witnesses included
	Single   bool          // the cluster is known to have no other host with a readable clock
	Steady   bool          // this clock was confirmed earlier, and has not jumped since
	Alone    time.Duration // since the start, this clock's last jump, or its last contradiction
}

// reference returns the clock that the most hosts support, and whether they are a majority of those that have
// responded. In a tie, it is this host's clock only if that is steady.
func (f Facts) reference(limit time.Duration) (best Reading, majority bool) {
	own := []Reading{{Host: f.Self}}
	all := slices.Concat(f.Readings, own)
	if f.Steady {
		all = slices.Concat(own, f.Readings)
	}
	best = slices.MaxFunc(all, func(a, b Reading) int { return a.supporters(all, limit) - b.supporters(all, limit) })
	return best, 2*best.supporters(all, limit) > len(all)
}

// State is what the comparison says about this host's clock.
type State uint8

// The states.
const (
	Unconfirmed State = iota // no other host has responded since the start, or since this clock jumped
	Confirmed                // it agrees with the majority, or did so and has not jumped since
	Single                   // there is no other host to compare with
	Disputed                 // it differs from another, and no majority decides
	Wrong                    // it differs from the majority
)

// Verdict says what a host may do by its clock. The zero value allows nothing.
type Verdict struct {
	State  State
	Offset time.Duration // how far a contradicted clock is ahead; negative if it is behind
	Alone  time.Duration // how long the clock has been unconfirmed
}

// Judge returns the verdict on this host's clock.
func Judge(f Facts) Verdict {
	reference, majority := f.reference(trustLimit)
	agrees := reference.ahead(Reading{}).Abs() <= trustLimit
	switch {
	case len(f.Readings) == 0 && f.Single:
		return Verdict{State: Single}
	case len(f.Readings) == 0 && !f.Steady:
		return Verdict{State: Unconfirmed, Alone: f.Alone}
	case agrees && (majority || f.Steady):
		return Verdict{State: Confirmed}
	case majority:
		return Verdict{State: Wrong, Offset: -reference.middle()}
	}
	furthest := slices.MaxFunc(f.Readings, func(a, b Reading) int { return cmp.Compare(a.middle().Abs(), b.middle().Abs()) })
	return Verdict{State: Disputed, Offset: -furthest.middle()}
}

// MaySchedule reports whether the host may start what is due by its clock.
func (v Verdict) MaySchedule() bool { return v.trusted() || v.Alone >= scheduleWait }

// MayExpire reports whether the host may delete or replace what is too old by its clock.
func (v Verdict) MayExpire() bool { return v.trusted() || v.Alone >= expireWait }

// Contradicted reports whether other hosts show that the clock is wrong, or may be.
func (v Verdict) Contradicted() bool { return v.State == Wrong || v.State == Disputed }

func (v Verdict) trusted() bool { return v.State == Confirmed || v.State == Single }

// String describes the verdict in a sentence.
func (v Verdict) String() string {
	switch v.State {
	case Confirmed:
		return "this host's clock is confirmed"
	case Single:
		return "this host's clock is the only one that it can read"
	case Disputed:
		return fmt.Sprintf("this host's clock is %s another host's clock, and no majority shows which is right", relation(v.Offset))
	case Wrong:
		return fmt.Sprintf("this host's clock is %s the other hosts' clocks", relation(v.Offset))
	}
	return "no other host has confirmed this host's clock yet"
}

// relation returns a text such as "30 days ahead of" or "5s behind".
func relation(offset time.Duration) string {
	const day = 24 * time.Hour
	size := offset.Abs().Round(time.Second).String()
	if offset.Abs() >= 2*day {
		size = fmt.Sprintf("%d days", offset.Abs().Round(day)/day)
	}
	if offset < 0 {
		return size + " behind"
	}
	return size + " ahead of"
}
