// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import "cmp"

// This file builds the status that a node publishes for its member. The decider fills in the fields
// that all arbitration modes share, and each mode's arbiter adds the rest.

// status builds the status that this node publishes for its member.
func (d *decider) status() MemberStatus {
	s := d.in.Self
	st := MemberStatus{
		Instance: s.Instance, Address: s.Address, Tags: s.Tags, State: d.m.State, Problem: d.m.Problem,
		Guarded: d.m.armed(), HasGuard: s.HasWatchdog, Health: d.in.View.Health, Peer: s.Peer, WritesFor: d.writesFor(), SignLasts: d.publishedSignLifetime(),
		ShortSign: d.publishedShortSign(),
		Warnings:  d.m.Warnings.Active,
	}
	st.QualifiedNames = s.CanQualify
	st.ManagerVersion, st.EmbeddedStore = s.Version, s.EmbeddedStore
	st.CanHalt, st.DataCheck = s.CanHalt, d.in.View.Obs.DataCheck
	st.Reached = d.unshownReached()
	st.Saves, st.Forked = s.CanSave, d.c.onFork(d.saved())
	if !d.in.View.ObsKnown {
		d.statusOwn(&st)
		return st
	}
	d.addServerStatus(&st)
	d.statusOwn(&st)
	st.Problem = cmp.Or(st.Problem, d.m.GuardWhy)
	return st
}

// addServerStatus adds what the latest observation shows.
func (d *decider) addServerStatus(st *MemberStatus) {
	o, s := &d.in.View.Obs, d.in.Self
	if o.Storage != nil {
		st.Storage = *o.Storage
	}
	st.Role, st.Data, st.Running, st.Writable = o.Role, o.Data, o.Running, o.Writable
	st.Streaming, st.Upstream, st.SystemID = o.Streaming, o.Upstream, o.SystemID
	st.PendingRestart, st.Reinit, st.Restarting = o.PendingRestart, d.discardsData(), d.restarting()
	st.Capacity, st.Configured = o.Capacity, o.Configured
	st.LogicalSlots, st.Admits, st.ForeignTimeline = o.LogicalSlots, o.Admits, o.ForeignTimeline
	st.Timeline, st.LSN, st.Applied, st.Unfit = o.Timeline, o.LSN, o.Applied, o.Unfit
	st.Untaken = o.Untaken
	st.Backups = o.Backups
	st.ServerProduct, st.ServerVersion = o.ServerProduct, o.ServerVersion
	st.Backlog, st.Usage, st.Copy = o.Backlog, o.Usage, o.Copy
	d.voteAsElected(st)
	if st.Short = d.short(); st.Short != 0 && confirming(d.c.Rules) && !st.ShortVotes {
		st.Problem = cmp.Or(st.Problem, shortProblem(st.Short))
	}
	if st.Problem == "" {
		st.Problem = cmp.Or(d.m.serverProblem(o), s.problem(o))
	}
	if st.Problem == "" && st.Unfit != "" {
		st.Problem = cannotLead + st.Unfit
	}
	st.Unfit = cmp.Or(st.Unfit, o.DataCheck.Unfit) // not a Problem, because the check has its own alarms
	if d.m.State == StateStandby && !s.Tags.Cascade {
		st.Lags = d.lags()
	}
	if s.Tags.Cascade {
		m := &d.m.Cascade
		st.Parent, st.ParentWhy, st.ParentSince = m.Parent, m.Why, m.Wall
		st.Problem = cmp.Or(st.Problem, onlyCascadeLeft(d.c, s.Name, &s.Tags))
	}
}

// status adds the state of replication and this member's vote in an election.
func (d grantArbiter) status(st *MemberStatus) {
	if !d.in.View.ObsKnown {
		return
	}
	d.addStopStatus(st)
	d.addReplicationStatus(st)
	if d.positionIsFinal() {
		st.Final = d.m.FreeTerm
		if d.set.MaxLagTime > 0 {
			st.LagTime = d.m.lagTime()
		}
	}
}

// addReplicationStatus adds a primary's replication state, or a standby's assessment of its primary.
func (d grantArbiter) addReplicationStatus(st *MemberStatus) {
	o := &d.in.View.Obs
	st.WaitFor, st.Dry = d.worthWaiting(), d.notStreaming()
	st.Streaming = st.Streaming && !d.aheadOfRecords()
	if d.m.State == StatePrimary && o.Writable {
		st.Narrow = d.set.Durability.Spread && syncMembersOf(d.c, d.in.Self.Name, d.copies()).away == ""
		st.SyncK, st.Degraded, st.DegradedSince = o.Sync.K, d.m.Degraded, d.m.DegradedWall
	}
	if d.m.State == StatePrimary {
		st.Source = d.partnerStatus()
	}
	if d.suspect() {
		st.Suspect = d.c.Reign.Term
	}
}

// positionIsFinal reports whether this member can promise that its WAL will not grow under the old
// primary. Elections compare only positions that carry this promise.
func (d grantArbiter) positionIsFinal() bool {
	o := &d.in.View.Obs
	if d.m.State != StateElecting || d.m.FreeSince == 0 {
		return false
	}
	observedSinceVacancy := d.fresh() && d.in.View.ObsBegan >= d.m.FreeSince
	if !observedSinceVacancy || o.Writable || !o.knowsEndOfWAL() {
		return false
	}
	return d.isDetached() && !d.myself().abstains(d.c) && d.knowsWhatItConfirmed()
}

// status adds the state of replication to the status. For the main standby, it also adds the state
// of the other cluster. Members of a standby cluster do not promise a final WAL position.
func (d sourceArbiter) status(st *MemberStatus) {
	if !d.in.View.ObsKnown {
		return
	}
	d.addReplicationStatus(st)
	if d.m.State == StateMainStandby {
		st.Source = d.sourceStatus()
		st.Problem = cmp.Or(st.Problem, d.problem())
	}
}

// status reports the upstream by its member name, not by the name that the other HA tool gave it.
func (d shadowArbiter) status(st *MemberStatus) {
	if d.in.View.ObsKnown {
		ours, _ := translated(&d.in.View.Obs, d.c)
		st.Upstream = ours.Upstream
	}
}

// status adds what a leader knows about the partner cluster.
func (d databaseArbiter) status(st *MemberStatus) {
	if d.in.View.ObsKnown && d.m.State == StateLeading {
		st.Source = d.partnerStatus()
	}
}

// status adds this member's view of the group.
func (d groupArbiter) status(st *MemberStatus) {
	d.databaseArbiter.status(st)
	st.Group = d.groupStatus()
}

// status adds this member's state while the cluster switches between the primary and standby roles.
func (d storageArbiter) status(st *MemberStatus) {
	d.databaseArbiter.status(st)
	st.CanFollow = d.in.Self.CanFollow && st.Storage.Dual
	if d.halted() {
		st.Halted = d.c.Request.ID
	}
	if d.in.View.ObsKnown && d.m.State == StateMainStandby {
		st.Source = d.source().sourceStatus()
		st.Problem = cmp.Or(st.Problem, d.source().problem())
	}
}
