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
	case d.syncSet.adoptedAt != 0 && d.lock.recordedAsMine() && d.lock.held():
		return TriggerGrantMine // also during shutdown, so that the grant is handed over
	case d.data.foreign():
		return TriggerForeign
	case d.server.mayWrite() && d.mayNotWrite(), d.startup.unobservedTooLong():
		return TriggerWritable
	case d.in.View.Closing:
		return TriggerClosing
	case !d.in.View.ObsKnown || !d.server.fresh() || !d.session.recordsLoaded:
		return TriggerSteady
	case d.data.replaceable():
		return TriggerDiverged
	case d.lock.recordedAsMine() && d.lock.held():
		return TriggerGrantMine
	case d.ownFormerGrant() || o.Writable:
		return TriggerSteady // about to be taken over, see dutyStarting
	case o.Data == DataBroken, o.Data == DataNone && d.c.Identity.SystemID != "", d.job.reinitDue():
		return TriggerDiverged
	case o.Data == DataPresent && d.c.Identity.SystemID != "" && o.SystemID != "":
		return TriggerReady
	}
	return TriggerSteady
}

func (d grantArbiter) learn() {
	judges := d.judgesServer()
	d.startup.noteUnobserved(judges)
	if judges && d.server.mayWrite() {
		d.startup.noteWritable()
	}
}

// judgesServer reports whether this node is starting and is responsible for the server that it
// finds.
func (d grantArbiter) judgesServer() bool {
	return d.state == StateStarting && !shadowed(d.in.Self, d.in.View.Cluster) && !d.adopting() && !d.data.foreign()
}

// mayNotWrite reports whether a server that this node found writable must be stopped. That is the
// case if another member may be the primary, or if the records could not be read in the time that
// R1 allows.
func (d grantArbiter) mayNotWrite() bool {
	limit := d.startup.writableSince.Add(d.set.Margin)
	switch {
	case !d.session.recordsLoaded && d.startup.standbysDecide(), d.lock.recordedAsMine() && d.lock.held():
		return false
	case !d.session.recordsLoaded:
	case d.recovery.outlastsRecovery():
		return false
	case d.c.GrantRev != 0:
		return !d.ownFormerGrant() || d.now >= limit
	case d.c.Reign.Term != 0 && d.c.Reign.Holder != d.in.Self.Name, d.c.Reign.Released:
		return true
	}
	return d.reached(limit)
}

// ownFormerGrant reports whether an earlier run of this node holds the grant for the same data
// directory. The earlier run must have ended, because the current run holds the lock on the data
// directory.
func (d grantArbiter) ownFormerGrant() bool {
	g, s := &d.c.Grant, d.in.Self
	heldByEarlierRun := d.c.GrantRev != 0 && g.Holder == s.Name && g.Instance != s.Instance
	sameData := d.in.View.Obs.Data == DataPresent && s.Claim != "" && g.Claim == s.Claim
	return heldByEarlierRun && sameData && !d.dataNewerThanRecords() && !d.predatesPromotion()
}

// dataNewerThanRecords reports whether the databases show a change of primary that is missing from
// the store. The evidence is that a member has a higher timeline, or that this member's data
// directory is that of a standby. In that case, the records that name this member as the primary
// were restored from a backup. The member does not resume on its own; an election finds the last
// primary. Another member's higher timeline is not a reason to stop a writable server, because a
// manual promotion may have created that timeline.
func (d grantArbiter) dataNewerThanRecords() bool {
	o := &d.in.View.Obs
	if d.c.recovering() && !d.recovery.mayResume() {
		return true
	}
	turnedStandby := d.c.Reign.Promoted && o.Role == RoleStandby
	return d.c.unknownTimeline(o.SystemID, o.Timeline) || (!o.Writable && (d.c.outdated() || turnedStandby))
}
