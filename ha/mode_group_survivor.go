// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"fmt"
	"slices"

	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/internal/display"
	"github.com/gausskit/gausskit/internal/message/cause"
)

// This file implements the duties of the survivor in minority mode, and of the members that are
// kept stopped. Each step compares the current state with the goal, so a restarted manager resumes
// where the last one left off.

// dutyMinority takes this member from running alone back to being part of a majority.
func (d groupArbiter) dutyMinority() {
	o, r := &d.in.View.Obs, d.c.Minority
	d.job.advance()
	if !d.server.fresh() || d.session.revision == 0 {
		return
	}
	if d.server.otherDatabase() {
		d.groupProblem(cause.SurvivorChanged, "was chosen to run in minority mode, but now holds a different database")
		return
	}
	if !o.Running {
		d.dropGrant()
		d.startNode()
		return
	}
	g := o.Group
	if !o.Answers || g == nil {
		return
	}
	if d.leads() && d.outdated(g) {
		d.restartLeader()
		return
	}
	if d.leads() {
		d.recordElected()
	}
	if d.leads() && d.isRecordedLeader() {
		d.finishStart(d.c.GrantRev)
	}
	majority := g.Mode == RunNormal && g.Majority && g.Leader != 0
	switch r.Step {
	case MinorityAlone:
		d.continueMinority(&r, majority)
	case MinorityRebuild:
		switch under := d.withTurn(r); {
		case d.underMajority(&under):
			d.returnToMajority(under) // a rebuilt member is already the leader
		case majority && d.majorityHas(&r, 0):
			d.returnToMajority(r)
		case g.Mode == RunNormal, g.Role != GroupLeader:
			d.setMode(RunMinority, r.Votes) // the survivor's server was restarted or lost the leadership
		case d.leads() && d.isRecordedLeader():
			d.rebuildNext(r)
		}
	case MinorityReturn:
		d.finishReturn(r, majority)
	}
}

// outdated reports whether this member leads the group in a stale term. The term is stale if the
// store records a newer term, or records another leader for the same term. Minority mode increments
// the term that the member knows, so a member that missed later elections may reuse a term.
func (d groupArbiter) outdated(g *Group) bool {
	r := &d.c.Reign
	return r.Elected > g.Term || (r.Elected == g.Term && r.Holder != d.in.Self.Name)
}

// restartLeader stops the server of a survivor that leads in an outdated term. Stopping the server
// ends minority mode. After the restart the manager sets minority mode again, which increments the
// term once more. Nothing is lost, and the recorded term never decreases.
func (d groupArbiter) restartLeader() {
	if !d.leaseSure() {
		return // once stopped, the server could not be started again
	}
	if d.stopper.stopped {
		d.stopper.reset()
	}
	d.groupProblem(cause.DeposedLeader,
		fmt.Sprintf("leads the group in term %d, but %s was elected in term %d: its server is being restarted",
			d.in.View.Obs.Group.Term, d.c.Reign.Holder, d.c.Reign.Elected))
	d.stopper.stop(false)
}

// heardLeader returns the leader if it is one of the rebuilt members. That leader was elected with
// this member's vote while both were in normal mode, so it has all of this member's WAL. A node
// that hears from a leader follows it even in minority mode.
func (d groupArbiter) heardLeader(r *Minority) *Member {
	g := d.in.View.Obs.Group
	return d.c.find(func(m *Member) bool {
		return slices.Contains(r.Rebuilt, m.Name) && m.Status.Group.Node == g.Leader && g.Leader != g.Node && d.fits(m)
	})
}

// underMajority reports whether two conditions hold: one of the rebuilt members is the leader, and
// the rebuilt members form a majority together with this member.
func (d groupArbiter) underMajority(r *Minority) bool {
	if d.heardLeader(r) == nil {
		return false
	}
	g := d.in.View.Obs.Group
	sum := g.weight(g.Node)
	for _, name := range r.Rebuilt {
		if m := d.c.Member(name); m != nil && d.fits(m) {
			sum += g.weight(m.Status.Group.Node)
		}
	}
	return sum >= g.Quorum()
}

// withTurn adds the member that is being copied to the rebuilt members, once it reports that its
// copy is complete. Otherwise its server would be kept stopped and could not vote.
func (d groupArbiter) withTurn(r Minority) Minority {
	if t := d.c.Member(r.Turn); t != nil && t.Status.Group.Rebuilt == r.ID && !slices.Contains(r.Rebuilt, t.Name) {
		r.Rebuilt = append(slices.Clone(r.Rebuilt), t.Name)
	}
	return r
}

// continueMinority sets minority mode, and advances to the next step once writes are accepted.
func (d groupArbiter) continueMinority(r *Minority, majority bool) {
	g := d.in.View.Obs.Group
	switch {
	case g.Mode == RunMinority && d.leads() && d.isRecordedLeader():
		r.Step = MinorityRebuild
		if d.store.ready() && r.Founding {
			d.commitMinority(r, nil) // there is no request to answer
		} else if d.store.ready() {
			d.commitMinority(r, &Answer{ID: r.ID, Code: AnswerDone, Term: d.c.Reign.Term, Primary: d.in.Self.Name})
		}
	case majority:
		d.groupProblem(cause.LeaderRemains, "the group has a leader although all other servers were declared stopped")
	default:
		d.setMode(RunMinority, r.Votes)
	}
}

// setMode sets the run mode of this member's node, provided that no other member can consider this
// member lost.
func (d groupArbiter) setMode(mode RunMode, votes int) {
	m := d.groupMemory
	if !d.reached(m.ModeAt) {
		return
	}
	g := d.in.View.Obs.Group
	if mode == RunMinority && g.Mode == mode {
		// The node elects itself after a timeout. Setting the mode again before then would move
		// that election to the next term, which other members may already have used.
		if again := m.ModeAt.Add(d.set.PromoteLimit); (m.ModeAt != 0 && d.now < again) || g.Role == GroupLeader {
			d.wakeAt(again)
			return
		}
	}
	if d.held() || !d.leaseSure() || !d.engine.ready() {
		return
	}
	m.ToNormal = ""
	if mode == RunNormal {
		m.ToNormal = d.c.Minority.ID
	}
	d.order(Action{Kind: ActRunMode, RunMode: mode, Votes: votes, Limit: d.set.PromoteLimit})
}

// followsLeader reports whether a rebuilt member is running and receives the leader's WAL.
func (d groupArbiter) followsLeader(m *Member) bool {
	st, g := &m.Status, d.in.View.Obs.Group
	runsAsStandby := m.statusIsCurrent() && st.Running && st.State == StateStandby
	return runsAsStandby && st.Group.Leader != 0 && st.Group.Leader == g.Leader
}

// caughtUp reports whether a rebuilt member has this member's WAL, except for what is in transit.
func (d groupArbiter) caughtUp(m *Member) bool {
	applies := d.followsLeader(m) && !m.Status.Group.CatchingUp // a new copy has the WAL before it has shown that it can add to it
	return applies && m.Status.LSN.Behind(d.in.View.Obs.LSN) <= maxHandOverLag && m.Status.Timeline >= d.in.View.Obs.Timeline
}

// majorityHas reports whether this member forms a majority together with the rebuilt members that
// follow it. A member counts only if it has the WAL up to the given position. If the position is 0,
// a member counts if it has caught up.
func (d groupArbiter) majorityHas(r *Minority, mark LSN) bool {
	g := d.in.View.Obs.Group
	sum := g.weight(g.Node)
	for _, name := range r.Rebuilt {
		m := d.c.Member(name)
		if m != nil && d.hasWALUpTo(m, mark) {
			sum += g.weight(m.Status.Group.Node)
		}
	}
	return sum >= g.Quorum()
}

// hasWALUpTo reports whether a rebuilt member has the WAL up to the given position. If the position
// is 0, it reports whether the member has caught up.
func (d groupArbiter) hasWALUpTo(m *Member, mark LSN) bool {
	if mark == 0 {
		return d.caughtUp(m)
	}
	return d.fits(m) && m.Status.LSN >= mark
}

// fits reports whether a rebuilt member is either the leader or one of the leader's followers.
func (d groupArbiter) fits(m *Member) bool {
	if d.followsLeader(m) {
		return true
	}
	return m.Alive() && m.Status.Running && m.Status.Writable && m.Status.Group.Node == d.in.View.Obs.Group.Leader
}

// rebuildNext rebuilds the other members one at a time, until the rebuilt members and this one form
// a majority.
func (d groupArbiter) rebuildNext(r Minority) {
	if !d.store.ready() || d.c.Paused() {
		return
	}
	if d.majorityHas(&r, 0) {
		d.returnToMajority(r)
		return
	}
	g := d.in.View.Obs.Group
	room := g.Quorum() - 1 // G4: the rebuilt members must not be able to form a quorum without the survivor
	for _, name := range slices.Clone(r.Rebuilt) {
		m := d.c.Member(name)
		if m != nil && !m.Alive() && slices.Contains(r.Stopped, name) {
			r.Rebuilt = slices.DeleteFunc(slices.Clone(r.Rebuilt), func(n MemberID) bool { return n == name })
			d.commitMinority(&r, nil, dcs.Cond{Key: d.keys().session(name)})
			return
		}
		if m != nil {
			room -= g.weight(m.Status.Group.Node)
		}
	}
	d.passTurn(r, func(m *Member) bool {
		w := g.weight(m.Status.Group.Node)
		return w > 0 && w <= room
	})
}

// rebuildRest starts the rebuild of the remaining stopped members after the return to normal mode.
// The leader runs it.
func (d groupArbiter) rebuildRest() {
	r := d.c.Minority
	if d.c.MinorityRev == 0 || r.Step != MinorityDone || !d.store.ready() || d.c.Paused() {
		return
	}
	for i := range d.c.Members {
		if m := &d.c.Members[i]; m.Name != r.Survivor && !slices.Contains(r.Rebuilt, m.Name) {
			d.passTurn(r, func(*Member) bool { return true })
			return
		}
	}
	d.commitMinority(nil, nil)
}

// passTurn selects the next stopped member to be copied, and records when a copied member is back
// in the group. If the selected member's manager is gone, another member is selected.
func (d groupArbiter) passTurn(r Minority, may func(*Member) bool) {
	k := d.keys()
	d.clearTurnProblem()
	if t := d.c.Member(r.Turn); r.Turn != "" && t != nil && t.Alive() && !keptOut(d.c, r.Turn) {
		if t.Status.Group.Rebuilt == r.ID && (d.caughtUp(t) || t.Name == d.in.Self.Name) { // the copied member may have been elected meanwhile
			r.Rebuilt, r.Turn = append(slices.Clone(r.Rebuilt), r.Turn), ""
			d.commitMinority(&r, nil, dcs.Cond{Key: k.member(t.Name), Modified: t.StatusRev})
		}
		return
	}
	for i := range d.c.Members {
		m := &d.c.Members[i]
		if m.Name == r.Survivor || m.Name == r.Turn || slices.Contains(r.Rebuilt, m.Name) || keptOut(d.c, m.Name) {
			continue
		}
		if !m.Alive() || m.Status.Group.Held != r.ID || m.Status.Instance != m.Session.Instance || !may(m) {
			continue
		}
		// Until the return to normal mode, all other members must be known to be stopped. A member that
		// was already selected for copying may be running by now.
		missing := unproven(d.c, &r)
		switch {
		case !d.mayCopyOver(&r, m):
			d.groupProblem(cause.UncopiedData,
				string(m.Name)+" has data of this database that was not copied from the leader")
		case r.Step < MinorityDone && len(missing) > 0:
			d.groupProblem(cause.NotStopped, "these servers are not known to be stopped: "+display.Names(missing))
		default:
			r.Turn = m.Name
			// This member's server runs from now on, so earlier declarations and fencing no longer apply.
			r.Stopped, r.Fenced = without(r.Stopped, m.Name), without(r.Fenced, m.Name)
			if r.Founding && !slices.Contains(r.Had, m.Name) {
				r.Had = append(slices.Clone(r.Had), m.Name)
			}
			d.commitMinority(&r, nil, dcs.Cond{Key: k.member(m.Name), Modified: m.StatusRev})
			return
		}
	}
	if r.Turn != "" && d.c.Member(r.Turn) == nil {
		r.Turn = "" // the member was removed
		d.commitMinority(&r, nil)
	}
}

// clearTurnProblem clears what has kept a member from its turn. passTurn reports it again while it does.
func (d groupArbiter) clearTurnProblem() {
	if oneOf(d.problemCode, cause.NotStopped, cause.UncopiedData) {
		d.clearProblem()
	}
}

func without(list []MemberID, name MemberID) []MemberID {
	return slices.DeleteFunc(slices.Clone(list), func(n MemberID) bool { return n == name })
}

// returnToMajority records the start of the return to normal mode.
func (d groupArbiter) returnToMajority(r Minority) {
	if !d.store.ready() || d.c.Paused() {
		return
	}
	d.clearTurnProblem()
	r.Step = MinorityReturn
	r.Mark = 0
	r.Turn = ""
	d.commitMinority(&r, nil)
}

// finishReturn switches the group back to normal mode. The recovery is complete when a majority of
// the members has all WAL that was written before normal mode took effect.
func (d groupArbiter) finishReturn(r Minority, majority bool) {
	o := &d.in.View.Obs
	switch {
	case o.Group.Mode == RunMinority && d.leads():
		if d.majorityHas(&r, 0) {
			d.setMode(RunNormal, 0)
		}
	case o.Group.Mode == RunMinority && d.underMajority(&r):
		d.setMode(RunNormal, 0)
	case !majority:
		if d.now.Sub(d.since) > d.set.RestartLimit && d.store.ready() && d.flights[LaneEngine].ID == 0 && d.now >= d.groupMemory.ModeAt.Add(d.set.RestartLimit) {
			r.Step, r.Mark = MinorityRebuild, 0 // the rebuilt members are gone again
			d.commitMinority(&r, nil)
		} else {
			d.wakeAt(d.groupMemory.ModeAt.Add(d.set.RestartLimit + 1))
			d.wakeAt(d.since.Add(d.set.RestartLimit + 1))
		}
	case d.groupMemory.Normal != r.ID:
		// An earlier request for minority mode may still take effect if its result is unknown.
		// Setting the mode again overrides that request.
		if d.majorityHas(&r, 0) || d.underMajority(&r) {
			d.setMode(RunNormal, 0)
		}
	case r.Mark == 0:
		if d.store.ready() {
			r.Mark = o.LSN
			d.commitMinority(&r, nil)
		}
	case d.majorityHas(&r, r.Mark) && d.store.ready():
		r.Step = MinorityDone
		d.commitMinority(&r, nil)
	}
}

// dutyKeepStopped keeps this member's server stopped, and publishes that the server has stopped.
func (d groupArbiter) dutyKeepStopped() {
	o, r := &d.in.View.Obs, &d.c.Minority
	d.job.advance()
	if d.server.fresh() && d.stopper.stopped && o.Running {
		d.stopper.forgetStop() // the server was started externally
	}
	if !d.stopper.stopped {
		d.stopper.stop(false)
		return
	}
	if d.c.Pause.Stopped {
		d.dropGrant()
		return
	}
	d.stay()
	if d.c.MinorityRev == 0 {
		d.groupProblem(cause.NotInGroup, "its server is kept stopped because its node is not in the group")
		d.dropGrant()
		return
	}
	if r.Step == MinorityDone || r.Founding {
		d.groupProblem(cause.AwaitsCopy, "its server is kept stopped until its data has been copied from the leader")
	} else {
		d.groupProblem(cause.AwaitsCopy, "its server is kept stopped because "+string(r.Survivor)+" runs in minority mode")
	}
	d.dropGrant()
	if s := d.c.Member(r.Survivor); r.Step == MinorityHold && (s == nil || !s.Alive()) {
		d.cancelMinority("the manager of " + string(r.Survivor) + " is not running")
	}
}

// The following functions create a new group. The group's first member has a database but no
// majority, so no leader could be elected, and the other members need a copy of its data before
// they run. This resembles recovery from a lost majority, but needs fewer checks, because no other
// member can have the database yet. The Minority record (mode_group_minority.go) therefore also controls
// the creation, from the moment that the database's identity is recorded.

// canFound reports whether this member could create the group's first database and become its
// leader.
func (d groupArbiter) canFound() bool {
	o, s := &d.in.View.Obs, d.in.Self
	mayVote := o.Group != nil && o.Group.Role == GroupFollower
	return o.Data == DataNone && s.CanInit && !s.Tags.NeverPromote && mayVote
}

// founding extends the transaction that records a newly created, unused database. The transaction
// then also records this member as the group's leader until the other members have a copy of the
// data.
func (d groupArbiter) founding(txn *dcs.Txn, systemID string) {
	if systemID == "" || !d.in.View.Obs.Unserved || d.hasCopy(systemID) != "" {
		return
	}
	key, me := d.keys().minority(), d.in.Self.Name
	txn.If = append(txn.If, dcs.Cond{Key: key, Modified: d.c.MinorityRev})
	txn.Then = append(txn.Then, dcs.Op{Key: key, Value: encode(Minority{
		ID: "founding " + systemID, Survivor: me, Step: MinorityHold, Founding: true, Loss: Loss{Kind: LossSafe},
		By: string(me), Why: "the first database", Wall: d.in.View.Wall,
	})})
}

// hasCopy returns another member that has the given database, or "".
func (d groupArbiter) hasCopy(systemID string) MemberID {
	return d.c.nameOf(func(m *Member) bool {
		return m.Name != d.in.Self.Name && m.Status.Data == DataPresent && m.Status.SystemID == systemID
	})
}

// foundAlone lets the member that creates the group (the founder) run alone. That is unnecessary if
// the founder alone is a majority, or if its data was copied by hand and the group can elect a
// leader. The result describes what the founder is still waiting for.
func (d groupArbiter) foundAlone(r Minority, g *Group) (code, why string) {
	m := d.groupMemory
	if m.Seen != r.ID {
		m.Seen, m.Since = r.ID, d.now
	}
	wait := m.Since.Add(d.set.ElectionWait)
	d.wakeAt(wait)
	switch {
	case !d.store.ready() || !d.leaseSure():
	case g.Majority && g.Leader != 0, d.hasCopy(d.c.Identity.SystemID) != "":
		d.commitMinority(nil, nil)
	case d.now < wait:
		return cause.NoLeader, "is waiting for other members that already have the database"
	case g.Alone == 0:
		return cause.Other, "cannot set up the group: it has no vote, or cannot be elected"
	default:
		r.Step, r.Votes = MinorityAlone, g.Alone
		d.commitMinority(&r, nil)
	}
	return "", ""
}

// mayCopyOver reports whether a member's data may be replaced. While a group is being created,
// members should get the group's database only through copies that the managers make. Any other
// copy was put there by hand, and is not touched.
func (d groupArbiter) mayCopyOver(r *Minority, m *Member) bool {
	st := &m.Status
	return !r.Founding || st.Data != DataPresent || st.SystemID != d.c.Identity.SystemID || slices.Contains(r.Had, m.Name)
}
