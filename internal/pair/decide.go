// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package pair

import (
	"time"

	"github.com/gausskit/gausskit/internal/pair/turns"
)

// Call is a request to a device.
type Call uint8

// The calls.
const (
	CallQuery    Call = iota + 1 // ask whether the other host is off
	CallPowerOff                 // power it off, and confirm that
	CallQueryOwn                 // ask whether this host is off
)

// Power is a device's answer.
type Power uint8

// The answers. After an error or a timeout, the power is unknown.
const (
	PowerUnknown Power = iota
	PowerOn
	PowerOff
)

// Step is one call of an attempt to continue without the other host. The attempt succeeds if all its steps pass.
type Step struct {
	Call    Call
	Timeout time.Duration
	// Optional is true if the step passes without an answer.
	Optional bool
}

// Passes reports whether the attempt continues after an answer.
func (s Step) Passes(p Power) bool {
	switch {
	case p == PowerUnknown:
		return s.Optional
	case s.Call == CallQueryOwn:
		return p == PowerOn
	}
	return p == PowerOff
}

// Disarms reports whether an answer shows that this host is fenced, as by a device that only cuts the network.
func (s Step) Disarms(p Power) bool { return s.Call == CallQueryOwn && p == PowerOff }

// OwnDevice is what a manager knows of its own host's device. Some hosts cannot reach theirs, because the management
// controller shares their network port.
type OwnDevice struct{ failures int }

// After returns the knowledge after a query. A failure may be passed only if the other host's device has just answered.
func (o OwnDevice) After(p Power) OwnDevice {
	if p != PowerUnknown {
		return OwnDevice{}
	}
	return OwnDevice{failures: o.failures + 1}
}

// Unreachable reports whether the device has failed so often that the manager no longer waits for it.
func (o OwnDevice) Unreachable() bool { return o.failures >= 3 }

// Situation is the input of [Decide].
type Situation struct {
	Report  Report
	Rank    Rank
	Own     OwnDevice
	Timeout time.Duration // of a device; it must be the same on both hosts
	Resting bool          // the time that [Rest] returned after the last attempt has not passed
}

const (
	// minQuery is the shortest time in which a device is expected to answer.
	minQuery = time.Second
	// minRest is longer than the pause between two probes that fail.
	minRest = 1500 * time.Millisecond
)

// Rest returns how long a manager sends no query after an attempt of the given duration. Some devices allow one
// login at a time, and the pause lets the other host's request in.
//
// For example, a query takes 3 s, and the timeout is 15 s. The device is then free for 12 s.
func Rest(took, timeout time.Duration) time.Duration {
	return max(minRest, min(turns.QueriesPerTimeout*took, timeout))
}

// Decide returns the steps of the next attempt, or nil. The caller has no attempt in progress.
//
// For example, with a timeout of 15 s, a window lasts 5.25 s and a turn 21.75 s. The primary may begin a power-off after
// 1.5 to 6.75 s of silence, the standby after 23.25 to 28.5 s, the primary again after 45 to 50.25 s, and so on. The last
// 3.75 s of a window are for repeating a request that a query has blocked.
func Decide(s Situation) []Step {
	query := s.Timeout / turns.QueriesPerTimeout
	switch r := s.Report; {
	case r.Wait != 0:
		return s.query(s.Timeout, Step{Call: CallQueryOwn, Timeout: query, Optional: true})
	case (r.Unsure || (!r.Works && !r.Armed)) && !s.Resting:
		return []Step{{Call: CallQuery, Timeout: s.Timeout}} // only for its answer; without a seal, the attempt has no effect
	case r.Seal == 0:
		return nil
	}
	// This query comes last, so that of two hosts that cut each other off, at least one finds itself off.
	confirm := Step{Call: CallQueryOwn, Timeout: s.Timeout}
	if s.Rank != RankFirst && s.Rank != RankSecond {
		return s.query(s.Timeout, confirm)
	}
	opens := nextWindow(s.Report.Silent, s.Rank, turns.Window(s.Timeout), turns.Length(s.Timeout))
	wait := opens - s.Report.Silent
	switch {
	case wait >= minQuery:
		return s.query(min(wait, s.Timeout), confirm) // a slow answer must not use up the window
	case wait > 0:
		return nil
	}
	powerOff := Step{Call: CallPowerOff, Timeout: s.Timeout}
	switch {
	case s.Own.Unreachable():
		return []Step{powerOff}
	case opens == turns.First || -wait >= turns.Opening:
		return []Step{powerOff, confirm}
	}
	// The other host has had a turn, and may have cut this one off.
	return []Step{{Call: CallQueryOwn, Timeout: query, Optional: true}, powerOff, confirm}
}

// query returns an attempt that succeeds only if the other host is already off.
func (s Situation) query(timeout time.Duration, own Step) []Step {
	switch {
	case s.Resting:
		return nil
	case s.Own.Unreachable():
		return []Step{{Call: CallQuery, Timeout: timeout}}
	}
	return []Step{{Call: CallQuery, Timeout: timeout}, own}
}

// nextWindow returns the silence at which a member's present or next window opens.
//
// A round is one turn of each host. For example, with a window of 5.25 s and a turn of 21.75 s, a round lasts 43.5 s, and the
// first rank's windows open at 1.5, 45 and 88.5 s. After 47 s of silence, one whole round has passed since 1.5 s, so the
// result is 45 s. After 51 s, that window has closed, and the result is 88.5 s.
func nextWindow(silent time.Duration, rank Rank, window, turn time.Duration) time.Duration {
	opens := turns.First
	if rank == RankSecond {
		opens += turn
	}
	round := 2 * turn
	if silent >= opens {
		opens += (silent - opens) / round * round
	}
	if silent >= opens+window {
		opens += round
	}
	return opens
}
