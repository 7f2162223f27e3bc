// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import "errors"

// This file lets the engine check, before a start, that a server still has the WAL that it had flushed.

// ErrLostWAL is returned by a start if the server's WAL ends before StartSpec.Confirmed, as after a
// restore from a snapshot. The server was not started.
var ErrLostWAL = errors.New("the server has lost WAL")

// requiredAtStart returns the value for StartSpec.Confirmed. A standby whose loss is already known
// starts without the check, so that it can receive the WAL again.
func (rd *round) requiredAtStart(mode StartMode, had *Reached) LSN {
	o := &rd.in.View.Obs
	switch {
	case rd.resumes() && !had.Short:
		return rd.c.received()
	case mode == StartPrimary, had.Short, o.Role != RoleStandby, o.Timeline > had.Timeline:
	case rd.c.numbered() && rd.c.elects():
		return had.Received
	}
	return 0
}

// resumesOwnTimeline reports whether a member's server would continue the timeline whose WAL the
// standbys' statuses describe. An operator that forces this member has accepted any loss.
func (c *Cluster) resumesOwnTimeline(me MemberID, o *Observation) bool {
	r := &c.Reign
	own := r.Holder == me && (o.Timeline == r.Timeline || (r.Promoted && o.Timeline < r.Timeline))
	return own && c.numbered() && !c.recovering() && !c.forcedOn(me)
}

// predatesPromotion reports whether the data of the last primary is from before its promotion, as after a restore
// from a snapshot. It must not resume, so an election measures its WAL. An engine without timeline histories may
// report an earlier timeline for a crashed primary; the check at its start covers that case.
func (rd *round) predatesPromotion() bool {
	o, r := &rd.in.View.Obs, &rd.c.Reign
	earlier := o.Timeline != 0 && o.Timeline < r.Timeline && (o.Clean || o.TimelineStart != 0)
	promoted := r.Promoted || rd.state == StatePrimary
	restored := !o.Running && (earlier || (o.Role == RoleStandby && o.Timeline < r.Timeline))
	return promoted && restored && rd.c.numbered()
}

// received returns the furthest position of the latest timeline that a standby has reported. A primary
// sends only WAL that it has flushed, so it must have that much, although the last record can be incomplete.
func (c *Cluster) received() LSN {
	end := c.confirmed()
	for i := range c.Members {
		m := &c.Members[i]
		s := &m.Status
		follows := m.Name != c.Reign.Holder && s.Role == RoleStandby && s.State != StateRebuilding && !s.Forked
		if follows && c.hasDatabase(m) && s.Timeline == c.Reign.Timeline && !c.onNamesake(m) {
			end = max(end, s.LSN, s.Reached.Received)
		}
	}
	return end
}

// noteLostWAL records that the engine refused a start with ErrLostWAL, so that the member does not vote
// in the next election.
func (wp *walPosition) noteLostWAL() {
	o := &wp.in.View.Obs
	timeline, had := wp.Timeline, wp.Received
	if wp.resumes() {
		timeline, had = o.Timeline, wp.c.received()
	}
	if had != 0 {
		*wp.Reached = Reached{Timeline: timeline, LSN: had, Short: true, Asked: true}
	}
}

// resumes reports whether this member holds the leader lock, and continues its own term's WAL. An elected
// standby does not: another standby may have unconfirmed WAL that it lacks.
func (rd *round) resumes() bool {
	electedStandby := rd.state == StatePromoting && !rd.c.Reign.Promoted && rd.in.View.Obs.Role == RoleStandby
	return oneOf(rd.state, StatePrimary, StatePromoting) && !electedStandby && rd.c.resumesOwnTimeline(rd.in.Self.Name, &rd.in.View.Obs)
}
