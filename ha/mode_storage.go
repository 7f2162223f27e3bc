// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"context"

	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/internal/message/cause"
)

// StorageMember is an engine whose database is on storage that all members share.
// [ArbitrationStorage] requires it. In such a cluster:
//
//   - Observe fills in Observation.Storage. Running is true only if both the database and the
//     storage's own server are running. Answers is true for any response, even one that rejects the
//     session. Writable means that a reform has made the database primary and it serves sessions.
//     Streaming is true for a standby that has joined, and for a main standby that receives WAL.
//   - Start always starts a standby, regardless of the spec. It first gives this host
//     write access to the storage, unless a server of this member is running. It then
//     starts the storage's server and the database, and returns when both are running.
//   - Stop stops the database and then the storage's server. Once it has returned nil, no earlier
//     call may give this host write access again.
//   - Promote asks the primary's server to switch over to this one, and returns when this
//     one accepts writes.
//
// Follow, Detach, Rejoin and SetSync are not called. Init is called only to restore a backup or to copy a source: on one member
// of a new cluster, while Observe reports no data and the warning [AlarmRestoring].
type StorageMember interface {
	// FenceHost revokes write access from the host of another member's instance. It returns nil only
	// after verifying that the host is no longer registered with the storage. The host then cannot
	// write until Start is called on it again. Fencing a host without write access is not an error.
	//
	// If no other member can fence the host, a member may call FenceHost before it starts its own
	// server. While no server of the calling member is running, FenceHost may therefore give the
	// caller's host write access, as Start does.
	FenceHost(ctx context.Context, instance int) error
}

// Attachment describes a member's access to the shared storage.
type Attachment struct {
	// Instance is the member's instance number, 0 to 63: INST_ID of its dssserver and
	// ss_instance_id of its database.
	Instance int `json:"instance"`
	// Fenced is true if the host was seen to have no write access. It is false if that could not be
	// determined.
	Fenced bool `json:"fenced,omitempty"`
	// CannotFence is true if the member cannot revoke another host's write access. In a status, it is false with a [Fencer].
	CannotFence bool `json:"cannotFence,omitempty"`
	// Dual is true if the servers are configured as one of two clusters that can follow each other.
	Dual bool `json:"dual,omitempty"`
	// Follows is true if the storage marks its database as belonging to a standby cluster.
	Follows bool `json:"follows,omitempty"`
	// Together is the number of servers that took part in the last reform (cluster reconfiguration),
	// or 0 if unknown.
	Together int `json:"together,omitempty"`
	// Master is true if the member's dssserver holds [LockDSS]. Only a take-over needs it, so an engine may leave it false
	// while any agent serves the locks.
	Master bool `json:"master,omitempty"`
}

// StorageMemory is the part of a [Machine] that holds the state used with shared storage
// ([ArbitrationStorage]).
//
// Deprecated: This part of a [Machine] is opaque, and exported only so that a [Record] can be stored.
type StorageMemory struct {
	// Mine is the version (ResourceInstance.Since) that this manager last wrote to its own entry in
	// the member list, or 0 if it is no longer needed. The Asked field holds the version that is
	// currently being written.
	Mine   uint64  `json:"mine,omitempty"`
	Asked  uint64  `json:"asked,omitempty"`
	Begun  bool    `json:"begun,omitempty"`  // the server has been started successfully
	Starts int     `json:"starts,omitempty"` // consecutive unsuccessful starts
	At     Instant `json:"at,omitempty"`     // earliest time to start the server
	// Answered is true once the server has responded since its start. Until then it is waiting for
	// its first reform and accepts no connections.
	Answered bool `json:"answered,omitempty"`
	// Stirred is the last time at which this manager saw an event that triggers a reform (cluster
	// reconfiguration): the member list or its locks changed, or a lost member was still listed. Rev
	// is the list's revision at that time.
	Stirred Instant      `json:"stirred,omitempty"`
	Rev     dcs.Revision `json:"rev,omitempty"`

	// Fence identifies the instance that is being fenced. The Proof field identifies an instance that
	// was marked for fencing and is now confirmed fenced. Both hold a ResourceInstance.Since value.
	Fence   uint64  `json:"fence,omitempty"`
	Proof   uint64  `json:"proof,omitempty"`
	FenceAt Instant `json:"fenceAt,omitempty"` // earliest time for the next fencing attempt
	// Vacant is when this manager first saw that the cluster had no leader, or that the leader's
	// manager was down.
	Vacant Instant `json:"vacant,omitempty"`
	// Chosen is the start of the period in which this member has held the database lock without
	// accepting writes.
	Chosen Instant `json:"chosen,omitempty"`
	// Barren is true if the server failed to become primary after its last start, even though this
	// member held the database lock.
	Barren bool `json:"barren,omitempty"`
}

// On shared storage (docs/internals/storage-proof.md), the member that owns the database's
// lock becomes the primary. A manager registers and deregisters its member, and reassigns the lock
// when the lock's owner is stopped or fenced; see mode_storage_lists.go.

func (d storageArbiter) trigger() Trigger {
	switch d.state {
	case StateFenced:
		switch {
		case d.in.View.Closing:
			return TriggerClosing
		case d.server.fresh() && !d.server.otherDatabase() && d.in.View.Obs.Data != DataUnknown && d.in.View.Cluster != nil:
			return TriggerReady
		}
		return TriggerSteady
	case StateStopping:
		if d.session.revoked && (d.stopper.stopped || d.server.otherDatabase()) {
			return TriggerClosed
		}
		return TriggerSteady
	case StateStarting, StateStandby, StateLeading, StateMainStandby, StateJoining:
	default:
		return TriggerSteady
	}
	switch {
	case d.state == StateStarting && shadowed(d.in.Self, d.in.View.Cluster):
		return TriggerShadow
	case d.state == StateStarting && d.adopting():
		return TriggerSteady // the servers may still belong to the other HA tool (S2)
	case d.server.otherDatabase():
		return TriggerForeign // shared storage cannot be replaced by a copy, even if its database is unused
	case d.in.View.Closing:
		return TriggerClosing
	}
	switch d.state {
	case StateStarting:
		return d.inStorageStarting()
	case StateStandby:
		switch {
		case d.outside():
			return TriggerOutside
		case d.rules() && d.reigns() && d.isStandbyCluster():
			return TriggerMain
		case d.rules() && d.reigns():
			return TriggerElected
		}
	case StateLeading:
		switch {
		case d.outside():
			return TriggerOutside
		case d.server.fresh() && !d.rules(), !d.chosen():
			return TriggerDeposed
		}
	case StateMainStandby:
		switch {
		case d.outside():
			return TriggerOutside
		case d.server.fresh() && !d.rules(), !d.chosen():
			return TriggerGrantLost
		}
	case StateJoining:
		if o := &d.in.View.Obs; d.storageMemory.Begun && d.server.fresh() && o.Running && !o.Storage.fenced() {
			return TriggerReady
		}
	}
	return TriggerSteady
}

func (a *Attachment) fenced() bool { return a != nil && a.Fenced }

func (d storageArbiter) inStorageStarting() Trigger {
	o := &d.in.View.Obs
	switch {
	case !d.in.View.ObsKnown, !d.server.fresh(), !d.session.recordsLoaded, d.c.Identity.SystemID == "":
		return TriggerSteady
	case o.Data != DataPresent, o.SystemID == "", o.Storage == nil:
		return TriggerSteady
	case o.Running && !o.Storage.Fenced && d.place() != nil:
		return TriggerReady // the server was started before the manager restarted, and may keep running
	}
	return TriggerOutside
}

// place returns this member's entry in the storage's member list, or nil if it has none.
func (d storageArbiter) place() *ResourceInstance { return d.c.DMS.Of(d.in.Self.Name) }

// chosen reports whether this member holds the database lock, which determines the primary.
func (d storageArbiter) chosen() bool {
	x := d.c.DMS.Holder(LockReformer)
	return x != nil && x.Name == d.in.Self.Name
}

// rules reports whether the database has made this member its primary, or the main standby
// of a standby cluster.
func (d storageArbiter) rules() bool {
	o := &d.in.View.Obs
	if d.isStandbyCluster() {
		return d.server.responds() && o.Role == RoleMainStandby && d.chosen()
	}
	return d.server.responds() && o.Writable && d.chosen()
}

// reigns reports whether the records show this member as the primary or main standby.
func (d storageArbiter) reigns() bool {
	r := &d.c.Reign
	active := (r.Promoted || r.Main) && !r.Released
	return d.lock.recordedAsMine() && r.Holder == d.in.Self.Name && active
}

// outside reports whether the server is no longer attached to the storage, or must be restarted.
func (d storageArbiter) outside() bool {
	o := &d.in.View.Obs
	if d.server.fresh() && (!o.Running || o.Storage.fenced()) {
		return true
	}
	requested := d.halts() || d.stopsWithCluster() || d.isDeposed()
	if (d.runsInWrongRole() && !d.madeMainStandby()) || requested {
		return true
	}
	listIsCurrent := d.session.recordsLoaded && d.store.awaitedRev == 0 && !d.store.needsReload && !d.inProgress(ActResources)
	if d.place() == nil && listIsCurrent {
		return true // the other members have removed this member from the list
	}
	if d.c.holdsRoles() {
		return false
	}
	return d.silentTooLong() || d.reformOverdue()
}

func (d storageArbiter) duty() {
	switch d.state {
	case StateStarting:
		d.dutyStorageStarting()
	case StateStandby, StateLeading, StateMainStandby:
		d.dutySharing()
	case StateJoining:
		d.dutyJoining()
	case StateFenced:
		d.job.advance()
	case StateStopping:
		d.dutyDeregistering()
	}
}

// dutyStorageStarting records the identity of the cluster's database in the store. The database and
// each member's instance must have been created beforehand.
func (d storageArbiter) dutyStorageStarting() {
	o := &d.in.View.Obs
	if d.adopting() {
		d.dutyTakeOver()
		return
	}
	if !d.session.recordsLoaded || !d.server.fresh() {
		return
	}
	_, restoring := o.Warnings.Get(AlarmRestoring)
	awaitsRestore := restoring && o.Data == DataNone
	switch {
	case !d.in.Self.CanShare:
		d.setProblem(cause.NoStorageEngine, "the cluster's settings have Arbitration shared storage, which this member's engine does not support")
	case awaitsRestore && d.c.Identity.SystemID != "" && (d.in.Self.Source == nil || d.in.Self.CanInit):
		d.setProblem(cause.EarlierRecords, "the storage waits for a restore, but the store has the records of an earlier database")
	case awaitsRestore && d.in.Self.CanInit:
		d.createDatabase()
	case awaitsRestore:
	case o.Data != DataPresent:
		d.setProblem(cause.NoSharedDatabase, "the data directory contains no database instance")
	case o.Storage == nil:
		d.setProblem(cause.NoSharedDatabase, "its database is not on shared storage")
	case d.c.Identity.SystemID == "" && d.in.Self.Source != nil && d.c.Reign.Term == 0:
		d.createStandbyCluster()
	default:
		d.nameDatabase()
	}
}

// dutySharing runs while this member's server is running. It marks the member as online, records
// the primary that the database has chosen, and helps maintain the storage's member list.
func (d storageArbiter) dutySharing() {
	if d.server.otherDatabase() {
		d.reviewState()
		return
	}
	d.job.advance()
	if d.jobStatus.stoppingForRestart() {
		return
	}
	s, x := d.storageMemory, d.place()
	if d.in.View.Closing || d.session.revision == 0 || !d.session.recordsLoaded || !d.server.fresh() {
		return
	}
	d.noteChosen()
	if s.Starts > 0 && s.Answered && s.Chosen == 0 && d.now >= d.since.Add(d.set.HangLimit) {
		s.Starts = 0
	}
	switch {
	case x == nil:
		return // this member's removal from the list is not confirmed yet
	case x.Since != s.Mine, x.Fencing, x.Status != ResourceOnline:
		d.register(ResourceOnline)
		return
	}
	switch {
	case d.rules():
		d.recordStorageTerm()
	case d.madeMainStandby():
		d.recordMadeMainStandby()
	case d.lock.recordedAsMine() && !d.chosen():
		d.dropGrant()
	}
	d.keepList()
	if d.state == StateMainStandby {
		d.remote.seek(d.c.Following.Addresses)
	}
	switch {
	case d.c.failsOver():
		d.watchFailover()
	case d.state == StateStandby:
		d.considerLead(GroupStatus{})
	case d.reigns() && d.c.RequestRev != 0 && d.c.Request.Kind >= RequestFollow:
		d.considerTurn()
	case d.reigns() && d.isStandbyCluster():
		if d.c.RequestRev != 0 {
			d.store.answer(AnswerRefused, noMainSwitchover)
		}
	case d.reigns():
		d.remote.watchPartner()
		d.watchRequest()
		d.considerGroupScheduled()
	}
	if d.rules() && d.reigns() {
		d.finishStart(d.c.GrantRev)
	}
}

// noteChosen tracks how long this member has held the lock without its server being primary.
func (d storageArbiter) noteChosen() {
	s := d.storageMemory
	switch {
	case !d.chosen() || d.rules() || d.c.holdsRoles():
		s.Chosen = 0
	case s.Chosen == 0:
		s.Chosen = d.now
	}
}

func (d storageArbiter) enter(s State, why Trigger) {
	if s == StateMainStandby {
		d.remote.source = SourceMemory{AskAt: d.now}
	}
	if s != StateJoining {
		d.databaseArbiter.enter(s, why)
		return
	}
	st := d.storageMemory
	d.stopper.reset()
	st.Mine = 0
	st.Begun = false
	st.Barren = st.Chosen != 0 && !d.c.Pause.Stopped
	st.Chosen = 0
	if d.c.Pause.Stopped {
		st.Vacant, st.Starts = 0, 0
	}
	d.clearProblem()
	if d.server.silentSince != 0 || d.in.View.Obs.Storage.fenced() {
		d.stopper.skipCheckpoint() // the server would be unable to write a checkpoint
	}
	if d.isDeposed() {
		d.stopper.skipCheckpoint() // a failover does not wait for the old primary
	}
	if d.c.turning() && !d.chosen() {
		d.stopper.skipCheckpoint() // the server has nothing to write, and all other members are waiting for it
	}
}

func (d storageArbiter) absorb(o *Outcome) {
	d.databaseArbiter.absorb(o)
	s := d.storageMemory
	switch o.Kind {
	case ActStart:
		s.Begun = o.Result == ResultDone
		if !s.Begun {
			d.stopper.forgetStop() // before the next attempt, stop whatever the failed attempt started
		}
	case ActKick:
		if o.Result == ResultDone {
			s.Proof = s.Fence
			return
		}
		s.FenceAt = d.now.Add(d.set.Heartbeat / 2)
		if d.state == StateJoining {
			s.FenceAt = d.now.Add(d.set.PromoteLimit) // try starting the server in the meantime
		}
		d.setProblem(cause.StorageNotFenced, "a lost member cannot be fenced at the storage, so no other member takes over: "+o.Detail)
	}
}

// status adds this member's state while the cluster switches between the primary and standby roles.
func (d storageArbiter) status(st *MemberStatus) {
	d.databaseArbiter.status(st)
	st.Storage.CannotFence = st.Storage.CannotFence && d.in.Self.Fence == FenceNone
	st.CanFollow = d.in.Self.CanFollow && st.Storage.Dual
	if d.halted() {
		st.Halted = d.c.Request.ID
	}
	d.addStopStatus(st)
	if d.in.View.ObsKnown && d.state == StateMainStandby {
		st.Source = d.remote.sourceStatus()
		st.addProblem(d.remote.sourceProblem())
	}
}

// absorbStore records a successful action on the store lane.
func (d storageArbiter) absorbStore(o *Outcome) {
	if o.Kind == ActResources {
		d.storageMemory.Mine = d.storageMemory.Asked
	}
}
