// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import "time"

// The duties: what each state has to get done. Each is written so that it can
// be called at any time and orders the one next step that is missing.

// handLag is how far behind the target of a switchover may be when the old
// primary is stopped: the rest is sent while it stops.
const handLag = 1 * MiB

// engineReady reports whether an engine action may be ordered now, on the
// grounds of an observation that shows the server as it is.
func (d *decider) engineReady() bool { return d.fresh() && d.reached(d.m.EngineAt) }

func (d *decider) upstream(m *Member) Upstream {
	if m == nil || !m.Known {
		return Upstream{}
	}
	up := Upstream{Member: m.Name, Address: m.Status.Address, TakeOver: d.takesOver()}
	up.Qualified = d.in.Self.CanQualify && m.Status.QualifiedNames
	if d.c.Reign.Quorum {
		up.Patience = d.set.SuspectAfter
	}
	return up
}

// dutyStarting finds out whose data this is, makes a new database where the
// cluster has none, and takes over what an earlier run of this node held.
func (d grantArbiter) dutyStarting() {
	o := &d.in.View.Obs
	if d.adopting() {
		d.dutyAdopt()
		return
	}
	if !d.m.Loaded || !d.fresh() {
		return
	}
	id := &d.c.Identity
	d.watchPartner()
	switch {
	case d.ownFormerGrant(), o.Writable && d.c.GrantRev == 0 && id.SystemID != "" && !d.pausedOut() && !d.knowsMore():
		d.acquire("manager restarted", 0)
	case d.in.Self.Source != nil && id.SystemID == "":
		d.createStandbyCluster()
	case id.SystemID != "":
	case o.Data == DataPresent && o.SystemID != "":
		if id.By == "" || id.By == d.in.Self.Name {
			d.identify(o.SystemID)
		}
	case o.Data == DataNone && d.in.Self.CanInit && !d.in.Self.Tags.NeverPromote && !d.in.Self.Tags.Cascade: // it could not lead what it made
		d.createDatabase()
	}
}

// createDatabase makes a new database, once this member has claimed the right to. A
// member that already has data gets the chance to name the database first.
func (d *decider) createDatabase() {
	if wait := d.m.Since.Add(d.set.ElectionWait); d.now < wait {
		d.at(wait)
		return
	}
	switch {
	case d.c.IdentityRev == 0:
		d.identify("")
	case d.c.Identity.By == d.in.Self.Name && d.engineReady():
		d.order(Action{Kind: ActInit, Limit: longLimit})
	}
}

// dutyStandby keeps the server running and following the holder.
func (d grantArbiter) dutyStandby() {
	o, lead := &d.in.View.Obs, d.leader()
	if d.otherDatabase() {
		d.again() // data that was exchanged under a primary: the next decision judges it
		return
	}
	if d.considerJob(); d.ending() {
		return
	}
	if d.in.View.Closing || o.Data != DataPresent || d.m.SessionRev == 0 || !d.engineReady() {
		return
	}
	if d.hungStandby() {
		d.stopStandby()
		return
	}
	if o.Running && o.Role == RoleStandby && o.Upstream != "" {
		d.m.EndLSN = 0 // it is a standby like all others
	}
	up := Upstream{}
	switch {
	case d.follows():
		up = d.mainUpstream()
	case !d.mayAttach():
	case d.cascades():
		up = d.parent()
	default:
		up = d.upstream(lead)
	}
	up.TakeOver = d.takesOver()
	// The primary's server is back, and this member's has not connected to it again. It would do so
	// by itself, after wal_retrieve_retry_interval: five seconds where there is an archive to ask, too.
	missed := d.m.Back > 0 && d.in.View.ObsBegan >= d.m.Back && !o.Streaming
	switch {
	case o.Untaken:
		d.takeIn(up, lead)
	case d.handsOff() && (!o.Running || o.Upstream == "" && !d.m.Detached && d.m.Doubt != d.c.Reign.Term):
		return // stopped, or detached, by hand; not by this node, for an election that a pause has ended
	case !o.Running && d.c.TakeOverRev != 0 && d.c.Reign.Term == 0:
		return // stopped by this node, which has asked for the first term; the answer says as what it starts
	case !o.Running && o.Role == RolePrimary && lead != nil && !d.follows() && !d.endedBeforeFork():
		return // rejoined when the holder is promoted, if it has to be
	case !o.Running && o.Clean && d.choosing():
		return
	case !o.Running:
		d.order(Action{Kind: ActStart, Mode: StartStandby, Upstream: up, Limit: d.set.PromoteLimit})
	case o.Answers && up.Address != "" && (o.Upstream != up.Member || o.Address != up.Address || followsOtherwise(o, up) || missed):
		d.order(Action{Kind: ActFollow, Upstream: up, Limit: d.set.StoreLimit * 5})
	}
}

// choosing reports whether the server of a member that has just given the grant
// back can wait for the election: its WAL is known, and soon there is somebody to
// follow. Started for nobody's sake, it would keep the machine busy while writes wait.
func (d grantArbiter) choosing() bool {
	r := &d.c.Reign
	told := d.c.Revision >= d.m.GaveRev
	end := d.m.Since.Add(d.elector().reserveFor())
	gave := d.m.GaveRev != 0 || d.flying(ActRelease) // the watch can show the release before its answer arrives
	if !gave || d.now >= end || told && (r.Holder != d.in.Self.Name || !r.Released || !d.vacant() || !d.electionOpen()) {
		return false
	}
	return !d.reached(end)
}

// handsOff reports whether a pause or a downtime forbids to touch a server that does not run.
// One that this node has stopped itself, for an order given during the pause,
// it also brings back, and so does the next run of a node that has ended.
func (d *decider) handsOff() bool {
	return (d.c.Paused() && !d.m.Returns || d.inDowntime()) && d.m.EndLSN == 0 && d.m.Job.Step == JobSeen
}

// dutyPrimary keeps the server running, the synchronous set and its record in
// step, and prepares what a request asks for.
func (d grantArbiter) dutyPrimary() {
	m, o := &d.m, &d.in.View.Obs
	d.watchPartner()
	if d.c.RequestRev != 0 && d.c.Request.Kind == RequestFailover {
		d.considerRequest() // also when the server is down: that may be why
	}
	if d.considerJob(); d.ending() {
		return
	}
	if !d.fresh() {
		return
	}
	if !o.Running {
		m.SyncLSN = 0
		if d.lapsed() { // the server cannot be started without the grant
			d.resume()
			return
		}
		if (!d.c.Paused() || d.restarting()) && d.engineReady() && d.guarded() {
			if d.settleRules(); d.rulesSure() {
				d.restartInPlace()
			}
		}
		return
	}
	if !o.Writable {
		return
	}
	d.seekSuccessor()
	d.degrade()
	if d.keepReign(); !d.reignKept() {
		return
	}
	d.keepWrites()
	d.keepSync()
	d.failBack()
	d.considerRequest()
	d.considerScheduled()
}

// restartInPlace starts a primary's server that has ended, with a set that is
// on record. In a quorum reign one without a set would acknowledge alone and
// could not be outvoted.
func (d grantArbiter) restartInPlace() {
	sync := d.syncInForce()
	if sync.K == 0 && d.c.Reign.Quorum {
		sync = wantedSync(d.c, d.in.Self.Name, max(d.set.Durability.K, 1))
		if wide := widened(d.c.Rules, d.in.Self.Name, sync, ""); wide != nil {
			d.commitRules(wide)
			return
		}
	}
	if !d.confirmed() {
		d.confirm()
		return
	}
	d.order(Action{Kind: ActStart, Mode: StartPrimary, Term: d.m.Term, Sync: sync, Limit: d.startLimit()})
}

// startLimit bounds a start in place. With AtOnce there is one during a pause
// and after a restart on order only.
func (d grantArbiter) startLimit() time.Duration {
	if d.set.RestartLimit == AtOnce {
		return DefaultRestartLimit
	}
	return d.set.RestartLimit
}

// dutyRebuilding rejoins the promoted holder.
func (d grantArbiter) dutyRebuilding() {
	d.returnGrant()
	d.considerJob()
	lead := d.leader()
	promoted := lead != nil && lead.Alive() && d.c.Reign.Promoted && d.c.Reign.Term == d.c.Grant.Term
	if o := &d.in.View.Obs; promoted && d.c.unknownTimeline(o.SystemID, o.Timeline) && lead.Session.Instance != d.c.Grant.Instance {
		promoted = false // the grant is that of a backup: a rewind would cut this WAL down to a standby's
	}
	if d.follows() {
		promoted = d.mayRejoinFrom(lead)
	}
	if d.flying(ActRejoin) {
		if lead != nil && lead.Name != d.m.RejoinFrom && d.idle(LaneStop) && d.now >= d.m.EngineAt {
			d.m.EngineAt = d.now.Add(d.set.Heartbeat)
			d.order(Action{Kind: ActStop, Stop: StopImmediate, Limit: d.set.StopLimit})
		}
		return
	}
	if !promoted || d.handsOff() || d.m.SessionRev == 0 || !d.engineReady() || !d.mayAttach() {
		return
	}
	if d.rejoinHeld() {
		return
	}
	d.m.RejoinFrom, d.m.Job.Copying, d.m.Hold.Basis = lead.Name, d.reinitDue(), d.holdBasis()
	// Surplus data is replaced by a copy in any case, and by no order: what is
	// asked for with Copy is the cluster's own (5.11, D1).
	whole := d.m.Job.Copying && !d.unusedDatabase()
	d.order(Action{Kind: ActRejoin, Upstream: d.upstream(lead), Term: d.c.Reign.Term, Copy: whole || d.copiesAfterFork(), Protect: d.protectsCommits(), Limit: longLimit})
}
