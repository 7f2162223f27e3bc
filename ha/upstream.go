// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

// This file tracks what a standby knows about its upstream. No other file writes these Machine
// timers:
//
//   - Heard and Seen are the last signs of life from the stream and from a ping. In quorum mode they
//     determine when this member suspects the primary.
//   - Sign is the last sign of life in any mode.
//   - DrySince, StillSince and ReadAt track whether WAL arrives. They determine when the member
//     rejoins.
//   - Back is when the primary's server came back, which makes the standby reconnect immediately.

// restartUpstreamTimers resets the timers so that a new standby has the full timeout to connect.
// A failed election does not restart the time without WAL. Otherwise a standby that starts one
// election after another would never rejoin.
func (d *decider) restartUpstreamTimers() {
	if d.m.Heard = d.now; d.m.State != StateElecting || !d.electionLeftPrimary() {
		d.m.DrySince = d.now
	}
}

// electionLeftPrimary reports whether this member has received no WAL since it took part in an
// election against a primary that still serves.
func (d *decider) electionLeftPrimary() bool {
	return d.m.DrySince != 0 && d.m.Doubt == d.c.Reign.Term && needsPromises(d.c) && d.holderServes()
}

// rejoinDue returns when a standby that receives no WAL rejoins. After an election it has until
// its next suspicion to reconnect.
func (d grantArbiter) rejoinDue() Instant {
	due := d.notStreamingSince().Add(d.set.RejoinAfter)
	if d.electionLeftPrimary() {
		return max(due, d.m.Since.Add(d.set.SuspectAfter))
	}
	return due
}

// noteFollowBegun clears the pending reconnect request (Machine.Back) once the server has been told
// to reconnect.
func (d *decider) noteFollowBegun() { d.m.Back = 0 }

// noteFollowEnded restarts the timeout for receiving WAL after the server has switched to a new
// upstream.
func (d *decider) noteFollowEnded() {
	if !d.electionLeftPrimary() {
		d.m.DrySince = d.now
	}
}

// learnStream tracks whether WAL arrives. It requires a fresh observation.
func (d *decider) learnStream() {
	o := &d.in.View.Obs
	switch {
	case d.m.State != StateStandby:
		d.m.DryLSN, d.m.StillSince = 0, 0
	case o.LSN != d.m.DryLSN || d.m.StillSince == 0:
		d.m.DryLSN, d.m.StillSince = o.LSN, d.in.View.ObsBegan
	}
	d.m.DrySince = d.observedSince(d.m.DrySince, !o.Streaming || d.streamsNothing() || o.NeedsRestart)
	joinsGroup := d.set.Arbitration == ArbitrationDCF && (o.Group == nil || !o.Group.Majority)
	if joinsGroup || (o.Recovering && !o.NeedsRestart) { // no WAL can arrive yet
		d.m.ReadAt = d.in.View.ObsBegan
	}
	if o.Streaming && !d.cascades() && (d.m.State == StateStandby || d.m.State == StateElecting) {
		d.m.Sign = max(d.m.Sign, d.in.View.ObsBegan.Add(-o.Silent))
	}
}

// notePrimaryBack tracks a restart of the primary's server until this member has resumed streaming.
func (d *decider) notePrimaryBack() {
	m, o := &d.m, &d.in.View.Obs
	switch lead := d.leader(); {
	case m.State != StateStandby || lead == nil || !d.c.Reign.Promoted || o.Upstream != lead.Name:
		m.Back = 0
	case !lead.Status.Running:
		m.Back = leadDown
	case m.Back == leadDown && lead.Status.Writable:
		m.Back = d.now
		d.observeNow() // to see whether this member streams again
	case m.Back > 0 && d.fresh() && d.in.View.ObsBegan >= m.Back && o.Streaming:
		m.Back = 0
	}
}

// streamsNothing reports whether a standby that appears to be streaming receives nothing. There are
// two cases. In the first, its WAL has not grown since the last observation, although the upstream
// had more. In the second, it was not receiving before, and it still has no WAL from the latest
// timeline.
//
// This happens when the receiver keeps connecting and being rejected, because its WAL diverged at
// an earlier fork or the upstream has removed the next segment. The receiver's state depends on the
// moment of observation, and polling may be in step with its retries, so one cannot rely on
// eventually observing the failure.
func (d *decider) streamsNothing() bool {
	o, r := &d.in.View.Obs, &d.c.Reign
	observedTwice := d.m.StillSince != 0 && d.in.View.ObsBegan > d.m.StillSince
	termHasUpstream := r.Promoted || r.Main
	if !observedTwice || o.Timeline == 0 || !termHasUpstream || d.leader() == nil {
		return false
	}
	up, newest := d.c.Member(o.Upstream), r.Timeline
	if r.Main { // the main standby follows the timelines of the other cluster's primaries
		newest = max(newest, d.leader().Status.Timeline)
	}
	// A follower in an idle DCF group reports the old timeline until the new leader writes WAL.
	stuckOnOldTimeline := d.m.DrySince != 0 && o.Timeline < newest && d.set.Arbitration != ArbitrationDCF
	return stuckOnOldTimeline || (up != nil && up.Status.LSN > o.LSN && up.Status.Timeline >= o.Timeline)
}

// notePromotion gives a standby time to connect after a long promotion. The new primary's server
// may have been down for most of the promotion, and no WAL was expected yet. The silence during
// that time must not trigger an election or a rejoin.
func (d *decider) notePromotion() {
	m, r := &d.m, &d.c.Reign
	ended := r.Promoted && m.Awaited == r.Term
	if m.Awaited = 0; !r.Promoted {
		m.Awaited = r.Term
	}
	if !ended || m.State != StateStandby || d.set.Arbitration != ArbitrationGrant || m.DrySince == 0 {
		return
	}
	m.DrySince = max(m.DrySince, d.now.Add(-d.set.RejoinAfter/2))
	if heard := d.now.Add(-d.set.SuspectAfter / 2); m.Heard < heard && needsPromises(d.c) {
		m.Heard, m.Back = heard, d.now // treat this like a restart of the primary's server
		d.observeNow()
	}
}

// noteStarted gives a newly started standby time to connect. Messages missed while the standby was
// down do not indicate that the primary has failed.
func (d *decider) noteStarted(o *Outcome) {
	if o.Kind == ActStart && o.Result == ResultDone && d.m.State == StateStandby && d.holderServes() {
		d.m.Heard = d.now
	}
}

// noteHeard records the last sign of life from the upstream.
//
// If the engine watches the stream, it reports a disconnect immediately, so the stream can be
// assumed alive until then even if it was not observed recently. The exception is a receiver that
// timed out on a silent upstream. In that case either the engine reports how long the upstream was
// silent, or SuspectAfter has already elapsed.
func (d *decider) noteHeard() {
	o, m := &d.in.View.Obs, &d.m
	if !needsPromises(d.c) || !d.fresh() {
		return
	}
	if o.Streaming && o.Upstream == d.c.Reign.Holder {
		if receiverTimeoutTooLong(o, d.set.SuspectAfter) {
			m.Heard = max(m.Heard, d.in.View.ObsBegan) // an idle primary is pinged so rarely that silence does not indicate a failure
		}
		m.Heard, m.Watched = max(m.Heard, d.in.View.ObsBegan.Add(-o.Silent)), o.Watched
		return
	}
	if o.Recovering && m.State == StateStandby && d.holderServes() {
		m.Heard = max(m.Heard, d.in.View.ObsBegan) // the standby connects only after it has read its own WAL
	}
	if m.Watched && (o.Silent > 0 || d.in.View.ObsBegan < m.Heard.Add(d.set.SuspectAfter)) {
		m.Heard = max(m.Heard, d.in.View.ObsBegan.Add(-max(o.Silent, d.set.SuspectAfter/5)))
	}
	m.Watched = false
}

// absorbAsk records the server's response to a ping. The response proves only that the server was
// alive when the ping was sent.
func (d *decider) absorbAsk(o *Outcome) {
	if d.m.PortClosed = 0; o.PortClosed {
		d.m.PortClosed = o.Began
	}
	if o.Result != ResultDone {
		return
	}
	if d.m.SeenTerm != d.m.Asked {
		d.m.Seen, d.m.SeenTerm = 0, d.m.Asked
	}
	if o.Admitted && d.m.DrySince != 0 {
		d.m.DrySince = max(d.m.DrySince, d.refusedAt()) // keep excluding the time in which logins were rejected
	}
	if o.Admitted && d.m.Shared {
		d.m.Heard = max(d.m.Heard, o.Began) // the primary accepts logins again; the receiver could not have connected earlier
	}
	d.m.Seen, d.m.Shared, d.m.Admitted = max(d.m.Seen, o.Began), o.Shared, o.Admitted
}

// leadDown is the value of Machine.Back while the server of the primary is down.
const leadDown Instant = -1
