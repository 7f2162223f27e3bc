// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"fmt"

	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/internal/message/cause"
)

// With DCF, the database elects its leader (docs/internals/dcf-proof.md#the-guarantee). A manager never makes
// its server writable or read-only, except when an operator lets one survivor of a lost majority run
// alone; see mode_group_minority.go.

func (d groupArbiter) trigger() Trigger {
	switch d.state {
	case StateFenced:
		return d.inFenced()
	case StateStopping:
		if d.session.revoked && (d.stopper.stopped || d.in.Self.KeepServer || d.data.foreign()) {
			return TriggerClosed
		}
		return TriggerSteady
	case StateStarting, StateStandby, StateRebuilding, StateHeld, StateLeading, StateMinority:
	default:
		return TriggerSteady
	}
	switch {
	case d.data.foreign():
		return TriggerForeign
	case d.in.View.Closing:
		return TriggerClosing
	case d.c.Pause.Stopped:
		return d.whileStopped()
	}
	switch d.state {
	case StateStarting:
		return d.inGroupStarting()
	case StateStandby:
		switch {
		case d.held():
			return TriggerHeld
		case d.deciding() && !d.server.otherDatabase():
			return TriggerAlone
		case !d.hasCompleteData(), d.server.fresh() && d.replaceDue(), d.isRefused():
			return TriggerDiverged
		case d.leads() && d.isRecordedLeader():
			return TriggerElected
		}
	case StateLeading:
		return d.inLeading()
	case StateMinority:
		switch {
		case d.held():
			return TriggerHeld
		case !d.deciding():
			return TriggerMajority
		}
	case StateHeld:
		switch {
		case d.myTurn() && d.stopper.stopped: // stop first: a running server may be the leader, and would have no source to copy
			return TriggerDiverged
		case d.flights[LaneStop].ID != 0 && d.stopper.delaysStart(&d.flights[LaneStop]): // only this state ends a stop that hangs
		case !d.held():
			return TriggerReady
		}
	case StateRebuilding:
		return d.inGroupRebuilding()
	}
	return TriggerSteady
}

// hasCompleteData reports whether this member has a complete database, as far as the manager knows.
func (d groupArbiter) hasCompleteData() bool {
	o := &d.in.View.Obs
	return !d.data.replaceable() && !(d.server.fresh() && (o.Data == DataNone || o.Data == DataBroken))
}

// learn tracks whether this member's existing data needs to be replaced by a copy.
func (d groupArbiter) learn() {
	if d.state == StateStandby {
		d.lock.forgetReplaced()
	}
	if d.data.foreign() || d.in.View.Closing || !d.server.fresh() {
		return
	}
	d.noteProgress()
	switch d.state {
	case StateStandby:
		if !d.held() && (!d.deciding() || d.server.otherDatabase()) && d.hasCompleteData() {
			d.askForCopy()
		}
	case StateRebuilding:
		if (!d.held() || d.myTurn()) && !d.rejoin.done && d.copied() {
			d.askForCopy()
		}
	}
}

// copied reports whether this member has a complete database and is not currently due for a
// rebuild. It is called for members that were selected for a rebuild.
func (d groupArbiter) copied() bool {
	return d.server.fresh() && d.in.View.Obs.Data == DataPresent && !d.data.replaceable() && !d.myTurn()
}

func (d groupArbiter) enter(s State, why Trigger) {
	if s == StateRebuilding && d.state == StateStandby && d.hasCompleteData() {
		d.groupMemory.Starved, d.groupMemory.Mark = d.receivesNoWAL(), ""
	}
	d.groupMemory.forgetStall()
	d.databaseArbiter.enter(s, why)
}

func (d groupArbiter) inGroupStarting() Trigger {
	o := &d.in.View.Obs
	id := d.c.Identity.SystemID
	switch {
	case !d.server.fresh() || !d.session.recordsLoaded || d.in.Self.Shadow || id == "":
		return TriggerSteady
	case d.held():
		return TriggerHeld
	case d.data.replaceable(), o.Data == DataNone, o.Data == DataBroken:
		return TriggerDiverged
	case o.Data == DataPresent && o.SystemID != "":
		return TriggerReady
	case d.job.reinitDue() && !d.counted():
		return TriggerDiverged
	}
	return TriggerSteady
}

func (d groupArbiter) inLeading() Trigger {
	switch {
	case d.held() && d.c.Minority.Step != MinorityHold: // an elected leader overrides a request for minority mode that has not taken effect
		return TriggerHeld
	case d.deciding():
		return TriggerAlone
	case d.server.fresh() && !d.leads(), d.server.fresh() && d.c.Reign.Elected > d.in.View.Obs.Group.Term:
		return TriggerDeposed
	}
	return TriggerSteady
}

func (d groupArbiter) inGroupRebuilding() Trigger {
	switch {
	case d.held() && !d.myTurn():
		return TriggerHeld
	case d.rejoin.done:
		return TriggerRejoined
	case d.copied() && !d.replaceDue() && !d.isRefused():
		return TriggerRejoined // the copy is no longer wanted, and the group needs this member's vote
	}
	return TriggerSteady
}

// leads reports whether the server was elected and can commit.
func (d groupArbiter) leads() bool {
	o := &d.in.View.Obs
	isLeader := o.Group != nil && o.Group.Role == GroupLeader
	return d.server.fresh() && o.Answers && o.Writable && isLeader
}

// isRecordedLeader reports whether this member's election as leader is recorded in the store.
func (d groupArbiter) isRecordedLeader() bool {
	r := &d.c.Reign
	return d.lock.recordedAsMine() && r.Holder == d.in.Self.Name && r.Elected == d.in.View.Obs.Group.Term
}

func (d groupArbiter) duty() {
	d.notePoll()
	switch d.state {
	case StateStarting:
		d.job.considerReinit()
		d.dutyGroupStarting()
	case StateStandby:
		d.dutyNode()
	case StateLeading:
		d.dutyLeading()
	case StateMinority:
		d.dutyMinority()
	case StateHeld:
		d.dutyKeepStopped()
	case StateRebuilding:
		d.dutyGroupRebuilding()
	case StateFenced:
		d.job.advance()
	case StateStopping:
		d.dutyStopping()
	}
}

// dutyGroupStarting saves the identity of the cluster's database in the store, or creates the
// database if there is none.
func (d groupArbiter) dutyGroupStarting() {
	if !d.session.recordsLoaded || !d.server.fresh() {
		return
	}
	switch {
	case d.in.Self.Shadow:
		d.setProblem(cause.NoDCFShadow, "shadow mode does not support clusters whose database elects its leader")
	case !d.in.Self.CanElect:
		d.setProblem(cause.NoDCFEngine, "the cluster's settings have Arbitration dcf, which this member's engine does not support")
	case d.c.Identity.SystemID == "" && d.canFound():
		d.createDatabase()
	default:
		d.nameDatabase()
	}
}

// dutyNode keeps the server running on a member that is not the recorded leader, and records its
// election if it becomes the leader.
func (d groupArbiter) dutyNode() {
	o := &d.in.View.Obs
	if d.server.otherDatabase() {
		d.reviewState()
		return
	}
	d.job.advance()
	if d.jobStatus.stoppingForRestart() || d.c.Pause.Stopped {
		return
	}
	if d.in.View.Closing || o.Data != DataPresent || d.session.revision == 0 || !d.server.fresh() {
		return
	}
	d.noteStall()
	switch {
	case d.groupMemory.Yielding:
		d.stopper.stopStandby()
		return
	case !o.Running:
		d.dropGrant()
		d.startNode()
		return
	case d.leads():
		d.recordElected()
		return
	case d.lock.recordedAsMine():
		d.dropGrant()
	}
	if d.groupMemory.Starts > 0 && d.now >= d.groupMemory.StartAt.Add(d.set.HangLimit) {
		d.groupMemory.Starts = 0
	}
	if o.Answers && o.Group != nil {
		d.groupProblem(d.awaitOthersStopped())
		d.considerLead(d.groupStatus())
		d.ownRegroup()
		d.finishStartForOlderLeader()
	}
}

// groupProblem reports a problem in the member's status, unless a failed action has already
// reported a more specific problem.
func (d groupArbiter) groupProblem(code, why string) {
	o := &d.in.View.Obs
	if d.engine.failures > 0 {
		return
	}
	if why == "" && o.Group != nil && !o.Group.Majority && o.Group.Leader == 0 {
		code, why = cause.NoLeader, "the group has no leader"
	}
	d.setProblem(code, why)
}

// startNode starts the server as a node of the DCF group, unless a record in the store, a pause or
// a downtime requires it to stay stopped. It backs off if the server keeps exiting.
func (d groupArbiter) startNode() {
	g := d.groupMemory
	if d.engine.mustNotStartServer() || d.held() || !d.leaseSure() || !d.engine.ready() {
		return
	}
	if !d.reached(g.StartAt) {
		return
	}
	g.Starts++
	g.StartAt = d.now.Add(min(d.set.Heartbeat/10<<min(g.Starts, 10), d.set.RejoinAfter))
	start := Action{Mode: StartStandby, Limit: d.set.PromoteLimit}
	if lead := d.servingLeader(); lead != nil && d.state == StateStandby {
		start.Upstream = d.upstreamOf(lead) // the engine compares their WAL first
	}
	d.rejoin.clearNeed()
	d.rejoin.noteBasis()
	d.engine.start(start)
}

// recordElected records that the database has elected this member. Each term of the group has at
// most one reign, and an older term never follows a newer one unless the group's data was restored;
// see mode_group_copy.go.
func (d groupArbiter) recordElected() {
	o := &d.in.View.Obs
	s := d.in.Self
	r := d.c.Reign
	g := o.Group
	own := r.Holder == s.Name && r.Elected == g.Term && r.Promoted
	switch {
	case own && d.lock.recordedAsMine():
		d.recordUnconfirmed()
		return
	case !own && r.Elected >= g.Term && !d.restored():
		d.setProblem(cause.UnconfirmedLeader,
			fmt.Sprintf("leads the group in term %d, but %s was elected in term %d; waiting for a majority to confirm this member as the leader",
				g.Term, r.Holder, r.Elected))
		return
	}
	if !d.store.ready() || !d.leaseSure() {
		return
	}
	next := r
	next.Instance = s.Instance
	if !own {
		next = d.nextElected(g)
	}
	k := d.keys()
	txn := d.lock.takeTxn(next, dcs.Cond{Key: k.minority(), Modified: d.c.MinorityRev})
	if !own {
		txn.Then = append(txn.Then, dcs.Op{Key: k.term(next.Term), Value: encode(TermEntry{Reign: next, LSN: o.LSN})})
		d.noteElected(&txn, &next)
	}
	d.store.commit(ActReign, txn)
}

// nextElected returns the Reign record to store after the DCF group has elected this member.
func (d groupArbiter) nextElected(g *Group) Reign {
	o := &d.in.View.Obs
	r := d.c.Reign
	q := &d.c.Request
	next := d.lock.nextReign(causeElected)
	next.Elected = g.Term
	next.Promoted = true
	next.Loss = Loss{Kind: LossSafe}
	next.Timeline = o.Timeline
	next.Start = r.Start
	next.Parent = r.Parent
	if r.Timeline != o.Timeline {
		next.Parent, next.Start = r.Timeline, o.LSN
	}
	switch {
	case r.Elected >= g.Term:
		next.Cause = causeRestored
		next.Start = o.LSN
		next.Loss = Loss{}
	case d.deciding() && !d.c.Minority.Founding:
		next.Cause = causeMinority
		next.Actor = d.c.Minority.By
		next.Why = d.c.Minority.Why
		next.Loss = d.c.Minority.Loss
	case d.c.RequestRev != 0 && q.To == next.Holder && q.Kind == RequestSwitchover:
		next.Cause = q.Kind.String()
		next.Actor = q.By
		next.Why = q.Why
		if q.Cause != "" {
			next.Cause = q.Cause
		}
	case r.Term == 0:
		next.Cause = "first primary"
	case d.c.Pause.Starting:
		next.Cause = causeStarted
	}
	// This server has the former leader's settings, so its own count even if that leader could not record them.
	next.Unconfirmed = o.Unconfirmed
	if next.Loss.Kind == LossSafe && r.Term != 0 && (r.Unconfirmed || o.Unconfirmed) {
		next.Loss, next.LossReason = Loss{}, lossUnconfirmed
	}
	return next
}

// recordUnconfirmed keeps Reign.Unconfirmed current on the recorded leader.
func (d groupArbiter) recordUnconfirmed() {
	r, k := d.c.Reign, d.keys()
	if r.Unconfirmed == d.in.View.Obs.Unconfirmed || !d.store.ready() || !d.leaseSure() {
		return
	}
	r.Unconfirmed = d.in.View.Obs.Unconfirmed
	d.store.commit(ActReign, dcs.Txn{If: d.lock.unchanged(), Then: []dcs.Op{{Key: k.reign(), Value: encode(r)}}})
}

// These are the possible causes of a term that begins with the database's own election: a majority
// elected the leader, the group was restored from a backup, or an operator let one member run alone.
const (
	causeElected  = "elected"
	causeRestored = "restored"
	causeMinority = "minority"
)

// dutyLeading keeps the record of the election current, and performs the leader's cluster-wide
// tasks.
func (d groupArbiter) dutyLeading() {
	d.job.advance()
	if !d.leads() || d.session.revision == 0 {
		return
	}
	d.recordElected()
	if !d.isRecordedLeader() {
		return
	}
	if d.in.View.Obs.Group.Mode == RunMinority {
		d.groupProblem(cause.UnrequestedMinority,
			"runs in minority mode without a request")
	}
	d.cancelMinorityForMajority()
	d.rebuildRest()
	d.leadRegroup()
	d.watchRequest()
	d.considerGroupScheduled()
	d.finishStart(d.c.GrantRev)
}

// dutyGroupRebuilding rebuilds this member from a copy of the leader's data.
func (d groupArbiter) dutyGroupRebuilding() {
	d.job.advance()
	d.giveUpAside()
	lead := d.lock.leader()
	if r := &d.c.Minority; d.c.MinorityRev != 0 && r.Step < MinorityDone {
		lead = d.c.Member(r.Survivor)
	}
	leaderServes := lead != nil && lead.Alive() && lead.Status.Writable
	if d.inProgress(ActRejoin) || !leaderServes || d.engine.mustNotStartServer() {
		return
	}
	if !d.leaseSure() || !d.engine.ready() || !d.mayAttach() {
		return
	}
	if d.rejoin.held(d.myTurn() || d.job.reinitDue()) {
		return
	}
	g := d.groupMemory
	g.Copying = ""
	if d.myTurn() {
		g.Copying = d.c.Minority.ID
	}
	turn := g.Copying != ""
	d.rejoin.setSource(lead.Name)
	d.job.beginRejoin()
	fullCopy := (turn || d.job.Copying || d.receivesNoWAL()) && !d.data.replaceable()
	if fullCopy && !turn && d.in.View.Obs.Data == DataPresent && !d.forcedReinit() {
		d.askForCopy()
		if !d.replaceDue() {
			return
		}
		d.setAside()
		if !d.isAside() {
			return
		}
	}
	if g.Starved || (d.isRefused() && !turn) {
		g.Copying = g.Rebuilt // the data is being copied a second time
	}
	d.rejoin.noteBasis()
	accepted := turn || d.job.Copying // an operator has accepted the loss of this member's commits
	d.orderRejoin(Action{Upstream: d.upstreamOf(lead), Term: d.c.Reign.Term, Copy: fullCopy, Protect: !accepted, Limit: longLimit})
}

func (d groupArbiter) absorb(o *Outcome) {
	d.databaseArbiter.absorb(o)
	g := d.groupMemory
	switch o.Kind {
	case ActRejoin:
		if o.Result == ResultDone {
			g.Rebuilt, g.Starved = g.Copying, false
		}
		g.Mark = "" // other members may have made progress since, so the poll is obsolete
	case ActRunMode:
		g.ModeAt = d.now.Add(d.set.Heartbeat)
		g.Normal = ""
		if o.Result == ResultDone {
			g.Normal = g.ToNormal
		}
	case ActCheckpoint:
		g.absorbCheckpoint(o)
	case ActRegroup:
		d.absorbRegroup(o)
	case ActFence:
		if o.Result != ResultDone {
			g.Fence, g.ModeAt = "", d.now.Add(d.set.Heartbeat)
		} else {
			g.Fenced = g.Fence
		}
	}
}

// judgeGroupLead returns why the group could not elect a member in place of the current leader, or
// ReasonEligible.
func judgeGroupLead(c *Cluster, m *Member, force bool) Reason {
	st := &m.Status
	switch {
	case m.Alive() && c.MinorityRev != 0 && c.Minority.Step != MinorityDone:
		return ReasonMinority
	case m.Alive() && (keptOut(c, m.Name) || (c.Regroup.ID != "" && c.Regroup.Change.Member == m.Name)):
		return ReasonLeaving
	}
	switch reason := (fitness{purpose: toLead, force: force}).judge(c, m); {
	case reason != ReasonEligible:
		return reason
	case st.Group.Role == GroupLogger || st.Group.Role == GroupPassive:
		return ReasonNoVote
	case !st.Running || st.Group.Role != GroupFollower || !st.Group.Majority:
		return ReasonNotStreaming
	case st.LSN.Behind(lastKnown(c)) > maxHandOverLag:
		return ReasonLag
	}
	return ReasonEligible
}
