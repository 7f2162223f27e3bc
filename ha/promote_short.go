// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"errors"
	"fmt"
)

// A standby wins an election with the position up to which it has received WAL. If it cannot replay
// that much, its promotion is called short. The server must then not acknowledge a write or cause
// another member to be rewound. The member gives up the leader lock and the election is held again.
// The member keeps voting with the position that it had received, because that still bounds what it
// has confirmed: another member with as much WAL can win at once, but a member with less cannot.

// ErrShortPromotion is returned by a promotion that cannot apply the WAL up to PromoteSpec.LSN. The
// server has not acknowledged any write, but may have started the new timeline.
var ErrShortPromotion = errors.New("ha: engine: promotion ends before the elected position")

// noteShortPromotion records the WAL position that this member failed to reach during its
// promotion.
func (d *decider) noteShortPromotion(o *Outcome) {
	if o.Fault != FaultShortPromotion {
		return
	}
	d.m.PromoFail = true               // even if the outcome is otherwise uncertain
	timeline := d.in.View.Obs.Timeline // used if the term had no election
	for _, v := range d.m.Took.Table {
		if v.Member == d.in.Self.Name {
			timeline = v.Timeline
		}
	}
	d.m.Reached = Reached{Timeline: timeline, LSN: d.m.Start, Short: true, Asked: true, Elected: true}
	if own := d.c.timelineOf(d.m.Term); own > timeline {
		d.m.Reached.Void = own
	}
}

// stillShort reports whether a member that could not replay all its WAL during a promotion still
// lacks that WAL: it has neither received the WAL again nor followed a later primary.
func (r *Reached) stillShort(o *Observation) bool {
	switch {
	case o.Data != DataPresent:
		return o.Data == DataUnknown
	case o.Writable || !o.Answers || o.Recovering || o.Timeline == r.Void:
		return true
	}
	return o.Timeline <= r.Timeline && o.Applied < r.LSN
}

// voteAsElected adjusts the status after a promotion that could not apply all WAL. The member
// reports the WAL position that it had confirmed, and marks itself as not promotable. With
// asynchronous replication it has confirmed nothing, so it remains a candidate with the WAL that it
// really has.
func (d *decider) voteAsElected(st *MemberStatus) {
	r := &d.m.Reached
	if !r.Elected || !confirming(d.c.Rules) {
		return
	}
	if st.Timeline != r.Timeline || st.LSN < r.LSN {
		st.Timeline, st.LSN = r.Timeline, r.LSN
	}
	st.ShortVotes = true
	st.Unfit = fmt.Sprintf("its WAL is damaged and cannot be replayed up to %v, which it had received", r.LSN)
}

// recordShortPromotion corrects the stored record of the term when the member gives up the leader
// lock because its promotion could not replay all WAL. The election's verdict no longer applies. If
// the server has started the new timeline, that timeline is marked as void.
func (d *decider) recordShortPromotion(r *Reign) {
	if !d.m.Reached.Elected || r.Promoted {
		return
	}
	if at := d.in.View.Obs.Timeline; at > d.m.Reached.Timeline {
		d.m.Reached.Void = at // an engine may skip timeline numbers
	}
	r.Loss, r.Exact = Loss{}, false
	if confirming(d.c.Rules) {
		r.Void = max(r.Void, d.m.Reached.Void)
	}
}

// recordTimelineStart records where the server actually began the new timeline, replacing the
// position reported in the election. The two differ only if the last WAL record was received
// incompletely.
func (d *decider) recordTimelineStart(r *Reign) {
	r.Received, r.Void = 0, 0
	start := d.in.View.Obs.TimelineStart
	if start == 0 || start == r.Start {
		return
	}
	if d.m.Promoted && start < r.Start {
		r.Received = r.Start // the engine has verified this position
	}
	r.Start = start
}
