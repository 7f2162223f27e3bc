// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

// What a new run of a node makes of the server that it finds: an earlier one may have left it
// writable.

func (d grantArbiter) inStarting() Trigger {
	o := &d.in.View.Obs
	switch {
	case shadowed(d.in.Self, d.in.View.Cluster):
		return TriggerShadow
	case d.adopting():
		return d.inAdopting()
	case d.m.Adopted != 0 && d.grantMine() && d.holding():
		return TriggerGrantMine // also when asked to end: the grant is handed over then
	case d.foreign():
		return TriggerForeign
	case d.mayWrite() && d.hasNoRight(), d.blindTooLong():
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

// learn follows since when a server is writable that this node has found so, or may be.
func (d grantArbiter) learn() {
	d.noteBlind()
	switch {
	case !d.judgesServer() || !d.mayWrite():
	case d.m.FirstSeen == 0, !d.m.Loaded && d.standbysDecide(): // what the records say is judged once they can be read
		d.m.FirstSeen = d.now
	}
}

// judgesServer reports whether this node is new, and the server that it finds is its business.
func (d grantArbiter) judgesServer() bool {
	return d.m.State == StateStarting && !shadowed(d.in.Self, d.in.View.Cluster) && !d.adopting() && !d.foreign()
}

func (d grantArbiter) noteBlind() {
	switch {
	case !d.judgesServer() || !d.mayWriteUnseen():
		d.m.BlindSince = 0
	case d.m.BlindSince == 0:
		d.m.BlindSince = d.now
	}
}

// blindTooLong reports whether a server that cannot be looked at has had the time that one
// gets which is seen to accept writes.
func (d grantArbiter) blindTooLong() bool { return d.lasts(d.m.BlindSince, d.set.Margin) }

// mayWriteUnseen reports whether looks at the server fail, and nothing says that it does no
// harm: that it was a standby, or that its standbys decide. A lease that nobody renews ends,
// and this run takes over no grant for a server that it has not seen (R1).
func (d grantArbiter) mayWriteUnseen() bool {
	switch v, r := &d.in.View, &d.c.Reign; {
	case v.ObsKnown || v.ObsBegan == 0:
		return false
	case !d.m.Loaded && d.standbysDecide(): // by the last look; the records may be older than its term
		return false
	case v.Cluster == nil:
		return !d.in.Self.expectsQuorum(nil)
	case r.Holder == d.in.Self.Name && !r.Released && !d.follows():
		return !r.Quorum
	}
	return d.c.Reign.Term != 0 && !d.m.WasStandby
}

// hasNoRight reports whether a server that this node found writable must be
// stopped: somebody else is, or may be, primary, or nothing could be learned
// in the time that R1 leaves.
func (d grantArbiter) hasNoRight() bool {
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

// standbysDecide reports whether a server that this node found writable may go on
// while nothing can be learned from the store: all that this node knows speaks of
// quorum mode, and commits wait for standbys. So the server went on without its former
// node, too, and can acknowledge nothing once they have turned away from it.
func (d grantArbiter) standbysDecide() bool {
	o := &d.in.View.Obs
	return d.in.Self.expectsQuorum(d.in.View.Cluster) && d.in.Self.Defaults.Arbitration == ArbitrationGrant && o.Answers && o.Writable && o.Sync.K > 0 && !d.in.View.Closing
}

// ownFormerGrant reports whether the grant is held by an earlier run of this
// node over the same data directory. That run is dead: this one has its claim.
func (d grantArbiter) ownFormerGrant() bool {
	g, s := &d.c.Grant, d.in.Self
	return d.in.View.Obs.Data == DataPresent && d.c.GrantRev != 0 && g.Holder == s.Name && g.Instance != s.Instance && s.Claim != "" && g.Claim == s.Claim &&
		!d.knowsMore()
}

// knowsMore reports whether the databases tell of a later primary than the records, which name
// this member and are those of a backup then: by a timeline, or because its data are a standby's.
// Nobody goes on by himself: whoever was primary last, here or elsewhere, is found by an
// election. Only a server that accepts writes is not stopped for another's timeline, which a
// promotion by hand may have begun.
func (d grantArbiter) knowsMore() bool {
	o := &d.in.View.Obs
	if d.c.recovering() && !d.mayResume() {
		return true
	}
	return d.c.unknownTimeline(o.SystemID, o.Timeline) || !o.Writable && (d.c.outdated() || d.c.Reign.Promoted && o.Role == RoleStandby)
}
