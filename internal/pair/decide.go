// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package pair

import (
	"slices"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
)

// Rank says in which turns a member may power off a host that is still on.
type Rank uint8

// The ranks. A member with any of them continues alone if the other host is already off.
const (
	RankUnknown Rank = iota // never: the manager has not read the records
	RankPaused              // never: an operator has suspended automatic changes
	RankUnfit               // never: the member would not be promoted, so the cluster would only lose its primary's host
	RankFirst
	RankSecond
)

// RankOf returns a member's rank according to the last records that it has read, which may be nil.
func RankOf(c *ha.Cluster, me ha.MemberID) Rank {
	if c == nil || c.Reign.Term == 0 {
		return RankUnknown
	}
	first := c.Reign.Holder
	if c.Reign.Released && c.Reign.To != "" {
		first = c.Reign.To // it may have taken the grant already
	}
	switch {
	case c.Paused() && !c.Pause.Automatic:
		return RankPaused
	case first == me:
		return RankFirst
	case !couldSucceed(c, c.Member(me)):
		return RankUnfit
	}
	return RankSecond
}

// couldSucceed is false if the records already show that a standby would not replace the primary without an operator.
func couldSucceed(c *ha.Cluster, m *ha.Member) bool {
	needsOperator := c.Paused() || c.Settings.Approve || c.Settings.Fencing == ha.FenceStopped
	if m == nil || needsOperator || m.Down() {
		return false
	}
	wroteAlone := slices.ContainsFunc(c.Rules, func(r ha.SyncRule) bool { return r.Degraded && r.Primary != m.Name })
	return !wroteAlone && m.Status.Data == ha.DataPresent && !m.Status.Tags.NeverPromote
}

// Call is a request to the other host's device.
type Call uint8

// The calls.
const (
	CallNone     Call = iota
	CallQuery         // ask whether the host is off
	CallPowerOff      // power it off, and confirm that
)

// The hosts take turns, because two requests that overlap can power off both. A turn is a window in which a request may begin,
// the device's timeout, and a gap for the difference between the hosts' measures of the silence.
const (
	firstTurn = 1500 * time.Millisecond
	window    = 1500 * time.Millisecond
	gap       = 1500 * time.Millisecond
	// minQuery is the shortest time in which a device is expected to answer.
	minQuery = time.Second
)

// Decide returns the next call and its timeout. The caller has no call in progress. The device's timeout must be
// the same on both hosts.
func Decide(r Report, rank Rank, timeout time.Duration) (Call, time.Duration) {
	if r.Seal == 0 {
		return CallNone, 0
	}
	if rank != RankFirst && rank != RankSecond {
		return CallQuery, timeout
	}
	turn := window + timeout + gap
	opens := firstTurn
	if rank == RankSecond {
		opens += turn
	}
	if r.Silent >= opens {
		opens += (r.Silent - opens) / (2 * turn) * (2 * turn)
	}
	if r.Silent >= opens+window {
		opens += 2 * turn
	}
	switch wait := opens - r.Silent; {
	case wait <= 0:
		return CallPowerOff, timeout
	case wait >= minQuery:
		return CallQuery, min(wait, timeout) // a slow answer must not use up the window
	}
	return CallNone, 0
}

// Ended is what a power-off ends. It must come from records that were read before the device was called, because the
// host may have restarted since.
type Ended struct {
	Member ha.MemberID
	Lease  dcs.LeaseID // of the member's session; 0 if none is known
	Term   ha.Term     // the latest term
}

// EndedBy returns what a power-off of a member's host would end, according to records that may be nil.
func EndedBy(c *ha.Cluster, name ha.MemberID) Ended {
	if c == nil {
		return Ended{}
	}
	e := Ended{Member: name, Term: c.Reign.Term}
	if m := c.Member(name); m != nil && m.Alive() {
		e.Lease = m.Lease
	}
	return e
}

// Covers reports whether a promotion needs no second call of the device. A restarted host needs a new term to accept
// writes, and has had none if the promotion's term is the next.
func (e Ended) Covers(info ha.FenceInfo) bool { return e.Member == info.Old && info.Term == e.Term+1 }
