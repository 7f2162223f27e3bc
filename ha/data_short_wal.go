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
var ErrShortPromotion = errors.New("promotion ends before the elected position")

// noteShortPromotion records the WAL position that this member failed to reach during its
// promotion.
func (wp *walPosition) noteShortPromotion(o *Outcome) {
	if o.Fault != FaultShortPromotion {
		return
	}
	timeline := wp.in.View.Obs.Timeline // used if the term had no election
	for _, v := range wp.lock.history.Table {
		if v.Member == wp.in.Self.Name {
			timeline = v.Timeline
		}
	}
	*wp.Reached = Reached{Timeline: timeline, LSN: wp.promotion.startLSN, Short: true, Asked: true, Elected: true}
	if own := wp.c.timelineOf(wp.lock.term); own > timeline {
		wp.Void = own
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
func (wp *walPosition) voteAsElected(st *MemberStatus) {
	if !wp.Elected || !confirming(wp.c.Rules) {
		return
	}
	if st.Timeline != wp.Timeline || st.LSN < wp.LSN {
		st.Timeline, st.LSN = wp.Timeline, wp.LSN
	}
	st.ShortVotes = true
	st.Unfit = fmt.Sprintf("its WAL is damaged and cannot be replayed up to %v, which it had received", wp.LSN)
}

// recordShortPromotion corrects the stored record of the term when the member gives up the leader
// lock because its promotion could not replay all WAL. The election's verdict no longer applies. If
// the server has started the new timeline, that timeline is marked as void.
func (wp *walPosition) recordShortPromotion(r *Reign) {
	if !wp.Elected || r.Promoted {
		return
	}
	if at := wp.in.View.Obs.Timeline; at > wp.Timeline {
		wp.Void = at // an engine may skip timeline numbers
	}
	r.Loss, r.Exact = Loss{}, false
	if confirming(wp.c.Rules) {
		r.Void = max(r.Void, wp.Void)
	}
}

// recordTimelineStart records where the server actually began the new timeline, replacing the
// position reported in the election. The two differ only if the last WAL record was received
// incompletely.
func (pr *promotion) recordTimelineStart(r *Reign) {
	r.Received, r.Void = 0, 0
	start := pr.in.View.Obs.TimelineStart
	if start == 0 || start == r.Start {
		return
	}
	if pr.done && start < r.Start {
		r.Received = r.Start // the engine has verified this position
	}
	r.Start = start
}
