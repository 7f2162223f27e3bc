// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"slices"
	"time"
)

// A failover by force outvotes nobody: a primary that is cut off from the store may keep enough
// standbys, and they go on vouching for it. So once its lease may be over, which such an order
// waits for, it looks at the servers that do not stream from it (W3).
//
// It only ceases to call itself the one for writes. A standby that was promoted by hand looks the
// same, and is no reason to stop a primary.

// SuccessorMemory is what a primary without the store has seen of the other members' servers.
type SuccessorMemory struct {
	Flight uint64  `json:"flight,omitempty"` // the newest look
	AskAt  Instant `json:"askAt,omitempty"`  // no further one before
	// ClearAt is when it last had no sign of a successor: a look began that has ended, or all
	// others streamed.
	ClearAt Instant  `json:"clearAt,omitempty"`
	Member  MemberID `json:"member,omitempty"` // whose server accepted writes on a later timeline
	SeenAt  Instant  `json:"seenAt,omitempty"` // when that was known
}

// succeeded reports whether this primary has seen a later one. Only the store takes that back:
// not to see it any more is not to know that it is gone.
func (m *Machine) succeeded() bool { return m.Successor.SeenAt > m.OwnAt }

// unsucceededUntil is until when the standbys' signs count without another look, when each lasts
// for so long. A successor by force waits twice as long after its promotion, which came after
// the deadline, and after each look that has not shown it. That also holds for a frozen manager.
func (m *Machine) unsucceededUntil(self *Self, lasts time.Duration) Instant {
	if !self.CanSeek {
		return never
	}
	return max(m.Deadline(), m.Successor.ClearAt).Add(4*lasts - drifted(2*lasts))
}

// seekSuccessor orders the next look.
func (d grantArbiter) seekSuccessor() {
	m, o := &d.m, &d.in.View.Obs
	if !m.Quorum || !d.in.Self.CanSeek || m.succeeded() || d.now < m.Deadline() || !d.idle(LaneAsk) {
		return
	}
	var away []string
	for i := range d.c.Members {
		x := &d.c.Members[i]
		streams := slices.ContainsFunc(o.Receivers, func(r Receiver) bool {
			return r.Member == x.Name && r.Streaming && r.Silent < d.set.SuspectAfter
		})
		if x.Name != d.in.Self.Name && x.Status.Address != "" && !streams {
			away = append(away, x.Status.Address)
		}
	}
	if len(away) == 0 {
		m.Successor.ClearAt = max(m.Successor.ClearAt, d.in.View.ObsBegan.Add(-d.set.SuspectAfter))
		return
	}
	if !d.reached(m.Successor.AskAt) {
		return
	}
	d.order(Action{Kind: ActSeek, Seek: away, Limit: d.set.StoreLimit})
	m.Successor.Flight, m.Successor.AskAt = m.Seq, d.now.Add(d.set.Heartbeat)
}

// absorbSuccessor takes what was seen. An earlier primary that does not know that it was
// outvoted accepts writes, too, but on an older timeline. What cannot be seen changes nothing: the
// primary has to go on when the store and a member are lost.
func (d *decider) absorbSuccessor(o *Outcome) {
	d.m.Successor.ClearAt = max(d.m.Successor.ClearAt, o.Began)
	for _, p := range o.Peers {
		if !p.Writable || p.SystemID != d.c.Identity.SystemID || p.Timeline <= max(d.in.View.Obs.Timeline, d.c.Reign.Timeline) {
			continue
		}
		if i := slices.IndexFunc(d.c.Members, func(x Member) bool { return x.Status.Address == p.Address }); i >= 0 {
			d.m.Successor.Member, d.m.Successor.SeenAt = d.c.Members[i].Name, d.now
		}
	}
}

// successorProblem says why a primary does not call itself the one for writes; "" for nothing.
func (m *Machine) successorProblem() string {
	if m.State != StatePrimary || !m.succeeded() {
		return ""
	}
	return "the server of " + string(m.Successor.Member) + " accepts writes on a later timeline: what this one still acknowledges may be lost"
}
