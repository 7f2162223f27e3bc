// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

// This file determines what a node does at startup with the server that it finds. An earlier run of
// the node may have left that server writable.

func (d grantArbiter) inStarting() Trigger {
	o := &d.in.View.Obs
	switch {
	case shadowed(d.in.Self, d.in.View.Cluster):
		return TriggerShadow
	case d.adopting():
		return d.inAdopting()
	case d.m.Adopted != 0 && d.grantMine() && d.holding():
		return TriggerGrantMine // also during shutdown, so that the grant is handed over
	case d.foreign():
		return TriggerForeign
	case d.mayWrite() && d.mayNotWrite(), d.unobservedTooLong():
		return TriggerWritable
	case d.in.View.Closing:
		return TriggerClosing
	case !d.in.View.ObsKnown || !d.fresh() || !d.m.Loaded:
		return TriggerSteady
	case d.unusedDatabase():
		return TriggerDiverged
	case d.grantMine() && d.holding():
		return TriggerGrantMine
	case d.ownFormerGrant() || o.Writable:
		return TriggerSteady // about to be taken over, see dutyStarting
	case o.Data == DataBroken, o.Data == DataNone && d.c.Identity.SystemID != "", d.reinitDue():
		return TriggerDiverged
	case o.Data == DataPresent && d.c.Identity.SystemID != "" && o.SystemID != "":
		return TriggerReady
	}
	return TriggerSteady
}

// learn records when this manager process first found that its server was, or might be, writable.
func (d grantArbiter) learn() {
	d.noteUnobserved()
	switch {
	case !d.judgesServer() || !d.mayWrite():
	case d.m.FirstSeen == 0, !d.m.Loaded && d.standbysDecide(): // the time limit starts once the records can be read
		d.m.FirstSeen = d.now
	}
}

// judgesServer reports whether this node is starting and is responsible for the server that it
// finds.
func (d grantArbiter) judgesServer() bool {
	return d.m.State == StateStarting && !shadowed(d.in.Self, d.in.View.Cluster) && !d.adopting() && !d.foreign()
}

func (d grantArbiter) noteUnobserved() {
	switch {
	case !d.judgesServer() || !d.mayWriteUnseen():
		d.m.BlindSince = 0
	case d.m.BlindSince == 0:
		d.m.BlindSince = d.now
	}
}

// unobservedTooLong reports whether observations have failed for longer than the server would be
// allowed to run if it were known to be writable.
func (d grantArbiter) unobservedTooLong() bool { return d.lasts(d.m.BlindSince, d.set.Margin) }

// mayWriteUnseen reports whether the server cannot be observed and may be accepting writes
// unsafely. It returns false if the server is known to be a standby or in quorum mode. Otherwise
// the server is unsafe because the previous manager's lease will expire, and this manager does not
// take over the grant until it has observed the server (R1).
func (d grantArbiter) mayWriteUnseen() bool {
	switch v, r := &d.in.View, &d.c.Reign; {
	case v.ObsKnown || v.ObsBegan == 0:
		return false
	case !d.m.Loaded && d.standbysDecide(): // rely on the last observation; the records may predate the server's term
		return false
	case v.Cluster == nil:
		return !d.in.Self.expectsQuorum(nil)
	case r.Holder == d.in.Self.Name && !r.Released && !d.follows():
		return !r.Quorum
	}
	return d.c.Reign.Term != 0 && !d.m.WasStandby
}

// mayNotWrite reports whether a server that this node found writable must be stopped. That is the
// case if another member may be the primary, or if the records could not be read in the time that
// R1 allows.
func (d grantArbiter) mayNotWrite() bool {
	limit := d.m.FirstSeen.Add(d.set.Margin)
	switch {
	case !d.m.Loaded && d.standbysDecide(), d.grantMine() && d.holding():
		return false
	case !d.m.Loaded:
	case d.outlastsRecovery():
		return false
	case d.c.GrantRev != 0:
		return !d.ownFormerGrant() || d.now >= limit
	case d.c.Reign.Term != 0 && d.c.Reign.Holder != d.in.Self.Name, d.c.Reign.Released:
		return true
	}
	return d.reached(limit)
}

// standbysDecide reports whether a server that this node found writable may keep running while the
// store is unreachable. Everything that the node knows must indicate quorum mode, and commits must
// wait for standbys. Such a server is safe even without a manager, because it cannot acknowledge
// writes once the standbys have detached.
func (d grantArbiter) standbysDecide() bool {
	o := &d.in.View.Obs
	quorumMode := d.in.Self.expectsQuorum(d.in.View.Cluster) && d.in.Self.Defaults.Arbitration == ArbitrationGrant
	commitsWait := o.Answers && o.Writable && o.Sync.K > 0
	return quorumMode && commitsWait && !d.in.View.Closing
}

// ownFormerGrant reports whether an earlier run of this node holds the grant for the same data
// directory. The earlier run must have ended, because the current run holds the lock on the data
// directory.
func (d grantArbiter) ownFormerGrant() bool {
	g, s := &d.c.Grant, d.in.Self
	heldByEarlierRun := d.c.GrantRev != 0 && g.Holder == s.Name && g.Instance != s.Instance
	sameData := d.in.View.Obs.Data == DataPresent && s.Claim != "" && g.Claim == s.Claim
	return heldByEarlierRun && sameData && !d.dataNewerThanRecords()
}

// dataNewerThanRecords reports whether the databases show a change of primary that is missing from
// the store. The evidence is that a member has a higher timeline, or that this member's data
// directory is that of a standby. In that case, the records that name this member as the primary
// were restored from a backup. The member does not resume on its own; an election finds the last
// primary. Another member's higher timeline is not a reason to stop a writable server, because a
// manual promotion may have created that timeline.
func (d grantArbiter) dataNewerThanRecords() bool {
	o := &d.in.View.Obs
	if d.c.recovering() && !d.mayResume() {
		return true
	}
	turnedStandby := d.c.Reign.Promoted && o.Role == RoleStandby
	return d.c.unknownTimeline(o.SystemID, o.Timeline) || (!o.Writable && (d.c.outdated() || turnedStandby))
}
