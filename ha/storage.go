// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"context"
	"fmt"

	"github.com/gausskit/gausskit/ha/dcs"
)

// StorageMember is the ability of an engine whose database lies on a storage
// that all members share; [ArbitrationStorage] needs it. There
//
//   - Observe fills in Observation.Storage. Running is that of the database and
//     of the storage's own server: one without the other does not run. Answers is a
//     server that says anything, were it only that it takes no session now. Writable
//     is a database that was made primary by a reform, and serves sessions;
//   - Start, as a standby whatever the spec says, first gives this host the right
//     to write to the storage, unless a server of this member runs, then starts the
//     storage's server, and then the database's. It returns when both processes run;
//   - Stop ends them in reverse. When it has returned nil, nothing that began
//     before it gives this host that right again;
//   - Promote asks the primary's server to hand over to this one (a switchover),
//     and returns when this one accepts writes.
//
// Follow, Detach, Rejoin, Init and SetSync are not called.
type StorageMember interface {
	// FenceHost takes the right to write to the storage from the host of another
	// member's instance. It returns nil only after the storage was seen not to know
	// that host any more: no write of it arrives from then on, unless a Start there
	// gives it the right again. Fencing a host that has no such right is no error.
	//
	// A member that is to be started fences, too, when nobody else is there to do it.
	// While no server of this member runs, FenceHost may therefore give this host
	// itself the right to write, as Start does.
	FenceHost(ctx context.Context, instance int) error
}

// Attachment is the connection of a member's host to the shared storage.
type Attachment struct {
	// Instance is the member's number there, 0 to 63: INST_ID of its dssserver and
	// ss_instance_id of its database.
	Instance int `json:"instance"`
	// Fenced: the host was seen to have no right to write there. False when that
	// could not be learned.
	Fenced bool `json:"fenced,omitempty"`
	// Dual: the servers are set up as those of one of two clusters, of which each can follow
	// the other.
	Dual bool `json:"dual,omitempty"`
	// Follows: the storage says that its database is that of a standby cluster.
	Follows bool `json:"follows,omitempty"`
	// Together is how many servers the last reform has brought together; 0 when that is not
	// known.
	Together int `json:"together,omitempty"`
}

// StorageMemory is the part of a [Machine] for [ArbitrationStorage].
type StorageMemory struct {
	// Mine is ResourceInstance.Since of what this manager has written last of its own
	// instance; 0 when nothing stands on it any more. Asked is that of a change
	// under way.
	Mine   uint64  `json:"mine,omitempty"`
	Asked  uint64  `json:"asked,omitempty"`
	Begun  bool    `json:"begun,omitempty"`  // a start was ordered, and has ended well
	Starts int     `json:"starts,omitempty"` // starts that came to nothing, in a row
	At     Instant `json:"at,omitempty"`     // the server is not started before
	// Answered: the server has answered since it was started. Until then it waits
	// for its first reform, and accepts no connection.
	Answered bool `json:"answered,omitempty"`
	// Stirred is when this manager last saw the list or its locks changed, or somebody on
	// it lost: what asks for a reform. Rev is the revision of the list then.
	Stirred Instant      `json:"stirred,omitempty"`
	Rev     dcs.Revision `json:"rev,omitempty"`

	// Fence is Since of the instance that is being fenced, Proof that of one that
	// was, since it was marked.
	Fence   uint64  `json:"fence,omitempty"`
	Proof   uint64  `json:"proof,omitempty"`
	FenceAt Instant `json:"fenceAt,omitempty"` // none before
	// Vacant is since when no member leads whose manager lives, as this one sees it.
	Vacant Instant `json:"vacant,omitempty"`
	// Chosen is since when this member has the lock and does not accept writes.
	Chosen Instant `json:"chosen,omitempty"`
	// Barren: it had the lock, and its last start has brought no primary.
	Barren bool `json:"barren,omitempty"`
}

// Arbitration shared storage (docs/shared-storage.md#why-it-is-safe): the database makes the
// owner of its lock the primary. A manager signs its member in and off, and moves
// the lock when its owner is stopped or fenced; that is storage_lists.go.

func (d storageArbiter) trigger() Trigger {
	switch d.m.State {
	case StateFenced:
		switch {
		case d.in.View.Closing:
			return TriggerClosing
		case d.fresh() && !d.otherDatabase() && d.in.View.Obs.Data != DataUnknown && d.in.View.Cluster != nil:
			return TriggerReady
		}
		return TriggerSteady
	case StateStopping:
		if d.m.Revoked && (d.m.Stopped || d.otherDatabase()) {
			return TriggerClosed
		}
		return TriggerSteady
	case StateStarting, StateStandby, StateLeading, StateMainStandby, StateJoining:
	default:
		return TriggerSteady
	}
	switch {
	case d.otherDatabase():
		return TriggerForeign // also data that nobody has written to: there is no copy to take its place
	case d.in.View.Closing:
		return TriggerClosing
	}
	switch d.m.State {
	case StateStarting:
		return d.inStorageStarting()
	case StateStandby:
		switch {
		case d.outside():
			return TriggerOutside
		case d.rules() && d.reigns() && d.follows():
			return TriggerMain
		case d.rules() && d.reigns():
			return TriggerElected
		}
	case StateLeading:
		switch {
		case d.outside():
			return TriggerOutside
		case d.fresh() && !d.rules(), !d.chosen():
			return TriggerDeposed
		}
	case StateMainStandby:
		switch {
		case d.outside():
			return TriggerOutside
		case d.fresh() && !d.rules(), !d.chosen():
			return TriggerGrantLost
		}
	case StateJoining:
		if o := &d.in.View.Obs; d.m.Storage.Begun && d.fresh() && o.Running && !o.Storage.fenced() {
			return TriggerReady
		}
	}
	return TriggerSteady
}

func (a *Attachment) fenced() bool { return a != nil && a.Fenced }

func (d storageArbiter) inStorageStarting() Trigger {
	o := &d.in.View.Obs
	switch {
	case !d.in.View.ObsKnown, !d.fresh(), !d.m.Loaded, d.in.Self.Shadow, d.c.Identity.SystemID == "":
		return TriggerSteady
	case o.Data != DataPresent, o.SystemID == "", o.Storage == nil:
		return TriggerSteady
	case o.Running && !o.Storage.Fenced && d.place() != nil:
		return TriggerReady // of an earlier run of this manager, and as good as it was
	}
	return TriggerOutside
}

// place is this member's instance on the list; nil when it is on none.
func (d storageArbiter) place() *ResourceInstance { return d.c.DMS.Of(d.in.Self.Name) }

// chosen reports whether this member has the lock of the database.
func (d storageArbiter) chosen() bool {
	x := d.c.DMS.Holder(LockReformer)
	return x != nil && x.Name == d.in.Self.Name
}

// rules reports whether the database has made this member its primary, or the main standby
// of a standby cluster.
func (d storageArbiter) rules() bool {
	o := &d.in.View.Obs
	if d.follows() {
		return d.fresh() && o.Running && o.Answers && o.Role == RoleMainStandby && d.chosen()
	}
	return d.fresh() && o.Running && o.Answers && o.Writable && d.chosen()
}

// reigns reports whether that is on record.
func (d storageArbiter) reigns() bool {
	r := &d.c.Reign
	return d.grantMine() && r.Holder == d.in.Self.Name && (r.Promoted || r.Main) && !r.Released
}

// outside reports whether the server is not one of those that share the storage
// any more, or is of no use there.
func (d storageArbiter) outside() bool {
	o := &d.in.View.Obs
	if d.fresh() && (!o.Running || o.Storage.fenced()) {
		return true
	}
	if d.astray() && !d.overturned() || d.halts() {
		return true
	}
	if d.place() == nil && d.m.Loaded && d.m.Wrote == 0 && !d.m.NeedLoad && !d.flying(ActResources) {
		return true // the others have dropped it
	}
	if d.c.Paused() {
		return false
	}
	return d.mute() || d.barren()
}

func (d storageArbiter) duty() {
	switch d.m.State {
	case StateStarting:
		d.dutyStorageStarting()
	case StateStandby, StateLeading, StateMainStandby:
		d.dutySharing()
	case StateJoining:
		d.dutyJoining()
	case StateFenced:
		d.considerJob()
	case StateStopping:
		d.dutySigningOff()
	}
}

// dutyStorageStarting names the cluster's database. Somebody has made it, and
// each member's instance of it, before.
func (d storageArbiter) dutyStorageStarting() {
	o := &d.in.View.Obs
	if !d.m.Loaded || !d.fresh() {
		return
	}
	switch {
	case d.in.Self.Shadow:
		d.m.Problem = "shadow mode is not for clusters on a shared storage: remove Shadow from the configuration"
	case !d.in.Self.CanShare:
		d.m.Problem = "the cluster's settings have Arbitration shared storage, which this member's engine does not support"
	case o.Data != DataPresent:
		d.m.Problem = "the data directory has no instance of the database: make it first"
	case o.Storage == nil:
		d.m.Problem = "its database is not on a shared storage"
	case d.c.Identity.SystemID == "" && d.in.Self.Source != nil && d.c.Reign.Term == 0:
		grantArbiter{d.decider}.createStandbyCluster()
	default:
		d.nameDatabase()
	}
}

// dutySharing is that of a member whose server runs: it says so on the list, puts
// on record whom the database has made primary, and does its part for the others.
func (d storageArbiter) dutySharing() {
	if d.otherDatabase() {
		d.again()
		return
	}
	if d.considerJob(); d.ending() {
		return
	}
	m, s, x := &d.m, &d.m.Storage, d.place()
	if d.in.View.Closing || m.SessionRev == 0 || !m.Loaded || !d.fresh() {
		return
	}
	d.noteChosen()
	if s.Starts > 0 && s.Answered && s.Chosen == 0 && d.now >= m.Since.Add(d.set.HangLimit) {
		s.Starts = 0
	}
	switch {
	case x == nil:
		return // not known to be dropped yet
	case x.Since != s.Mine, x.Fencing, x.Status != ResourceOnline:
		d.signIn(ResourceOnline)
		return
	}
	switch {
	case d.rules():
		d.recordRuling()
	case d.overturned():
		d.recordOverturn()
	case d.grantMine() && !d.chosen():
		d.dropGrant()
	}
	d.keepList()
	if m.State == StateMainStandby {
		d.seek(d.c.Following.Addresses)
	}
	switch {
	case m.State == StateStandby:
		d.considerLead()
	case d.reigns() && d.c.RequestRev != 0 && d.c.Request.Kind >= RequestFollow:
		d.considerTurn()
	case d.reigns() && d.follows():
		if d.c.RequestRev != 0 {
			d.answer(AnswerRefused, noMainSwitchover)
		}
	case d.reigns():
		d.watchPartner()
		d.watchRequest()
		d.considerGroupScheduled()
	}
}

// noteChosen follows for how long this member has had the lock without its
// server being primary.
func (d storageArbiter) noteChosen() {
	s := &d.m.Storage
	switch {
	case !d.chosen() || d.rules() || d.c.Paused():
		s.Chosen = 0
	case s.Chosen == 0:
		s.Chosen = d.now
	}
}

func (d storageArbiter) enter(s State, why Trigger) {
	if s == StateMainStandby {
		d.m.Source = SourceMemory{AskAt: d.now}
	}
	if s != StateJoining {
		d.databaseArbiter.enter(s, why)
		return
	}
	m, st := &d.m, &d.m.Storage
	m.stopAnew()
	m.Problem, st.Mine, st.Begun, st.Chosen, st.Barren = "", 0, false, 0, st.Chosen != 0
	if m.SilentSince != 0 || d.in.View.Obs.Storage.fenced() {
		m.StopMode = StopImmediate // it could not write out anything
	}
	if d.c.turning() && !d.chosen() {
		m.StopMode = StopImmediate // it has nothing to write out, and all others wait for it
	}
}

// dutyJoining stops whatever runs, signs the member in, and starts its server.
// Each start has a place on the list of its own: a change that comes late, and
// what others have proven of an earlier one, do not hold for it.
//
// No server comes up beside a dssserver whose master is dead, so who is lost and has
// a lock leaves the list first, when nobody is up who sees to that.
func (d storageArbiter) dutyJoining() {
	m, s, o := &d.m, &d.m.Storage, &d.in.View.Obs
	lost := d.inTheWay()
	if m.Stopped && d.flying(ActStart) && (lost != nil || d.place() != nil && d.givesUp() || d.c.turning()) {
		m.Stopped = false // it hangs, and would as long as it is allowed to, or takes too long
	}
	if !m.Stopped {
		s.Begun = false
		d.stop(false) // with it everything is over that an earlier start began
		return
	}
	if !d.fresh() {
		return
	}
	if o.Running {
		m.Stopped = false // fenced, or started by somebody else
		d.again()
		return
	}
	d.considerJob()
	if m.SessionRev == 0 || !m.Loaded {
		return
	}
	if d.c.turning() {
		d.dutyTurning()
		return
	}
	x, first := d.place(), d.wouldBeFirst()
	if first {
		d.watchPartner()
	}
	switch {
	case d.follows() && !d.in.Self.CanFollow:
		m.Problem = "the cluster follows another one, and this member's engine cannot start its server as one of a standby cluster"
	case d.followsByOther():
		m.Problem = "another tool has made the storage follow another cluster: promote it there, or forget this cluster and start its managers as a standby cluster"
	case first && !d.lately(m.Source.LookedAt):
	case first && m.Source.Best.Writable:
		m.Problem = fmt.Sprintf("%s at %s accepts writes in the place of this cluster, so no server is started here", d.c.Partner.Cluster, m.Source.Best.Address)
	case x != nil && d.givesUp():
		d.signOff()
	case d.handsOff(), !d.leaseSure(), !d.engineReady():
	case x == nil, s.Mine == 0, x.Since != s.Mine, x.Fencing:
		d.signIn(ResourceOffline)
	case lost != nil:
		d.expel(lost)
	case d.now < s.At:
		d.at(s.At)
	case d.storeReady():
		s.Mine, s.Begun, s.Answered = 0, false, false
		s.Starts++
		s.At = d.now.Add(min(d.set.Heartbeat/10<<min(s.Starts, 10), d.set.RejoinAfter))
		d.order(Action{Kind: ActStart, Mode: StartStandby, Following: d.follows(), Limit: d.set.PromoteLimit})
	}
}

// givesUp reports whether this member, whose server is stopped, makes way: when it
// has the lock, another one can lead, and its own server was not back in time. Any
// other holds up nobody.
func (d storageArbiter) givesUp() bool {
	s := &d.m.Storage
	switch {
	case d.c.Paused():
		return false
	case d.inDowntime():
		return true
	case !d.chosen(), !d.others():
		return false
	}
	down := d.m.DownSince
	if down == 0 {
		down = d.m.Since
	}
	return d.reached(down.Add(d.restartLimit())) || s.Barren || d.m.SilentSince != 0 || d.in.View.Health.Unfit != ""
}

// dutySigningOff stops the server, leaves the list, and then ends the session.
func (d storageArbiter) dutySigningOff() {
	m := &d.m
	if !m.Stopped && !d.otherDatabase() {
		d.stop(true)
		return
	}
	limit := m.Since.Add(d.set.SwitchoverLimit)
	if d.place() != nil && m.SessionRev != 0 && !d.otherDatabase() && d.now < limit {
		d.at(limit)
		if d.fresh() && !d.in.View.Obs.Running {
			d.signOff()
		}
		return
	}
	d.dutyStopping()
}

func (d storageArbiter) absorb(o *Outcome) {
	d.databaseArbiter.absorb(o)
	s := &d.m.Storage
	switch o.Kind {
	case ActStart:
		if s.Begun = o.Result == ResultDone; !s.Begun {
			d.m.Stopped = false // whatever it has begun must be over before the next
		}
	case ActKick:
		if o.Result == ResultDone {
			s.Proof = s.Fence
			return
		}
		s.FenceAt = d.now.Add(d.set.Heartbeat / 2)
		if d.m.State == StateJoining {
			s.FenceAt = d.now.Add(d.set.PromoteLimit) // its start is tried meanwhile
		}
		d.m.Problem = "a lost member cannot be fenced at the storage, so no other member takes over: " + o.Detail
	}
}
