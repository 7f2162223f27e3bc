// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"slices"
	"time"
)

// A forced failover bypasses the standbys' vote. An old primary that is cut off from the store may
// therefore still have enough standbys to confirm it as primary. A forced failover can happen only
// after the lease expires, so from then on the primary checks whether any server that is not
// streaming from it has been promoted (W3).
//
// If the primary finds a successor, it only stops reporting that it takes writes. A manually
// promoted standby looks the same, and is no reason to stop a primary.

// SuccessorMemory holds a primary's observations of the other servers during a store outage.
//
// Deprecated: This part of a [Machine] is opaque, and exported only so that a [Record] can be stored.
type SuccessorMemory struct {
	Flight uint64  `json:"flight,omitempty"` // ID of the latest check
	AskAt  Instant `json:"askAt,omitempty"`  // earliest time for the next check
	// ClearAt is the latest time at which nothing suggested that this primary had been replaced. It
	// is either the start time of a completed check, or a moment when all other members were
	// streaming.
	ClearAt Instant  `json:"clearAt,omitempty"`
	Member  MemberID `json:"member,omitempty"` // the member whose server accepted writes on a later timeline
	SeenAt  Instant  `json:"seenAt,omitempty"` // when the successor was detected
}

// succeeded reports whether this primary has seen a newer primary. Only information from the store
// can clear this condition, because losing sight of the successor does not prove that it is gone.
func (s *SuccessorMemory) succeeded(verifiedAt Instant) bool { return s.SeenAt > verifiedAt }

// unsucceededUntil returns the time until which this primary may rely on its standbys'
// confirmations without checking again whether it has been replaced. Each confirmation is valid for
// the duration given in lasts. After a forced failover, the new primary waits twice that duration
// from its promotion. Any such promotion is later than both this primary's lease deadline and the
// last check that found no successor, even if this manager was frozen in between.
func (m *Machine) unsucceededUntil(self *Self, lasts time.Duration) Instant {
	if !self.CanSeek {
		return never
	}
	return max(m.Deadline(), m.Successor.ClearAt).Add(4*lasts - drifted(2*lasts))
}

// seekSuccessor starts the next check for a server that has replaced this primary.
func (wc *writeClaim) seekSuccessor() {
	o := &wc.in.View.Obs
	mayBeReplaced := wc.lock.quorumMode && wc.now >= wc.session.deadline()
	if !mayBeReplaced || !wc.in.Self.CanSeek || wc.successor.succeeded(wc.lock.verifiedAt) || !wc.idle(LaneAsk) {
		return
	}
	var away []string
	for i := range wc.c.Members {
		x := &wc.c.Members[i]
		streams := slices.ContainsFunc(o.Receivers, func(r Receiver) bool {
			return r.Member == x.Name && r.Streaming && r.Silent < wc.set.SuspectAfter
		})
		if x.Name != wc.in.Self.Name && x.Status.Address != "" && !streams {
			away = append(away, x.Status.Address)
		}
	}
	if len(away) == 0 {
		wc.successor.ClearAt = max(wc.successor.ClearAt, wc.in.View.ObsBegan.Add(-wc.set.SuspectAfter))
		return
	}
	if !wc.reached(wc.successor.AskAt) {
		return
	}
	wc.order(Action{Kind: ActSeek, Seek: away, Limit: wc.set.StoreLimit})
	wc.successor.Flight, wc.successor.AskAt = wc.lastAction, wc.now.Add(wc.set.Heartbeat)
}

// absorbSuccessor records the result of a check for a newer primary. A writable server on an older
// timeline is a former primary and does not count. Unreachable servers are ignored, because the
// primary must continue when the store and one member are lost.
func (wc *writeClaim) absorbSuccessor(o *Outcome) {
	wc.successor.ClearAt = max(wc.successor.ClearAt, o.Began)
	for _, p := range o.Peers {
		if !p.Writable || p.SystemID != wc.c.Identity.SystemID || p.Timeline <= max(wc.in.View.Obs.Timeline, wc.c.Reign.Timeline) {
			continue
		}
		if i := slices.IndexFunc(wc.c.Members, func(x Member) bool { return x.Status.Address == p.Address }); i >= 0 {
			wc.successor.Member, wc.successor.SeenAt = wc.c.Members[i].Name, wc.now
		}
	}
}

// successorProblem explains why a primary no longer reports that it takes writes, or returns "".
func (m *Machine) successorProblem() string {
	if m.State != StatePrimary || !m.Successor.succeeded(m.OwnAt) {
		return ""
	}
	return "the server of " + string(m.Successor.Member) + " accepts writes on a later timeline: writes that this server still acknowledges may be lost"
}
