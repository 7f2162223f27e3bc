// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"fmt"
	"slices"

	"github.com/gausskit/gausskit/ha/dcs"
)

// What the survivor does while it decides alone, and what those do that it
// keeps down. Each step looks at what is and orders what is missing, so any run
// of the node goes on where the last one was.

// dutyMinority takes this member from deciding alone to being one of a
// majority again.
func (d groupArbiter) dutyMinority() {
	o, r := &d.in.View.Obs, d.c.Minority
	d.considerJob()
	if !d.fresh() || d.m.SessionRev == 0 {
		return
	}
	if d.otherDatabase() {
		d.groupProblem("was to decide alone, but now has the data of another database: order another survivor")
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
		d.leadAnew()
		return
	}
	if d.leads() {
		d.recordElected()
	}
	majority := g.Mode == RunNormal && g.Majority && g.Leader != 0
	switch r.Step {
	case MinorityAlone:
		d.goOnAlone(&r, majority)
	case MinorityRebuild:
		switch under := d.withTurn(r); {
		case d.underMajority(&under):
			d.returnToMajority(under) // one that was copied leads already
		case majority && d.majorityHas(&r, 0):
			d.returnToMajority(r)
		case g.Mode == RunNormal, g.Role != GroupLeader:
			d.setMode(RunMinority, r.Votes) // its server was restarted, or lost its place
		case d.leads() && d.enthroned():
			d.rebuildNext(r)
		}
	case MinorityReturn:
		d.finishReturn(r, majority)
	}
}

// outdated reports whether a newer term of the group is on record than the one in
// which this member leads, or the same one as another's. Minority mode adds to the
// term that the member knows; one that missed what came since may have been there
// before it.
func (d groupArbiter) outdated(g *Group) bool {
	r := &d.c.Reign
	return r.Elected > g.Term || r.Elected == g.Term && r.Holder != d.in.Self.Name
}

// leadAnew ends the server of a survivor that leads in such a term. Minority mode ends
// with it, and is set again once the server runs: that adds to the term once more.
// Nothing is lost by it, and the records never go back.
func (d groupArbiter) leadAnew() {
	if !d.leaseSure() {
		return // it could not be started again
	}
	if d.m.Stopped {
		d.m.stopAnew()
	}
	d.groupProblem(fmt.Sprintf("leads the group in term %d, but %s was elected in term %d: its server is being restarted", d.in.View.Obs.Group.Term, d.c.Reign.Holder, d.c.Reign.Elected))
	d.stop(false)
}

// heardLeader is the member that leads when it was copied and is another one. It was
// elected with this member's vote while both ran in normal mode, so it has all WAL
// that is here. A node that hears a leader follows it in minority mode, too.
func (d groupArbiter) heardLeader(r *Minority) *Member {
	g := d.in.View.Obs.Group
	for i := range d.c.Members {
		m := &d.c.Members[i]
		if slices.Contains(r.Rebuilt, m.Name) && m.Status.Group.Node == g.Leader && g.Leader != g.Node && d.fits(m) {
			return m
		}
	}
	return nil
}

// underMajority reports whether one that was copied leads, and this member, the leader
// and others that were copied are a majority.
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

// withTurn counts the member whose turn it is among those that were copied, when it
// says that it was: left out, it would be kept down, and its vote missing.
func (d groupArbiter) withTurn(r Minority) Minority {
	if t := d.c.Member(r.Turn); t != nil && t.Status.Group.Rebuilt == r.ID && !slices.Contains(r.Rebuilt, t.Name) {
		r.Rebuilt = append(slices.Clone(r.Rebuilt), t.Name)
	}
	return r
}

// goOnAlone orders minority mode, and goes on when writes are accepted.
func (d groupArbiter) goOnAlone(r *Minority, majority bool) {
	g := d.in.View.Obs.Group
	switch {
	case g.Mode == RunMinority && d.leads() && d.enthroned():
		r.Step = MinorityRebuild
		if d.storeReady() && r.Founding {
			d.commitMinority(r, nil) // nobody has asked for it
		} else if d.storeReady() {
			d.commitMinority(r, &Answer{ID: r.ID, Code: AnswerDone, Term: d.c.Reign.Term, Primary: d.in.Self.Name})
		}
	case majority:
		d.groupProblem("the group has a leader although all other servers were said to be stopped: find the one that still runs")
	default:
		d.setMode(RunMinority, r.Votes)
	}
}

// setMode orders the run mode of this member's node, as long as nobody can
// count it as gone.
func (d groupArbiter) setMode(mode RunMode, votes int) {
	m := &d.m.Group
	if d.now < m.ModeAt {
		d.at(m.ModeAt)
		return
	}
	g := d.in.View.Obs.Group
	if mode == RunMinority && g.Mode == mode {
		// It elects itself when it has waited long enough. Asked again before, it would
		// do so in the next term only, which others may have had.
		if again := m.ModeAt.Add(d.set.PromoteLimit); m.ModeAt != 0 && d.now < again || g.Role == GroupLeader {
			d.at(again)
			return
		}
	}
	if d.held() || !d.leaseSure() || !d.engineReady() {
		return
	}
	if m.ToNormal = ""; mode == RunNormal {
		m.ToNormal = d.c.Minority.ID
	}
	d.order(Action{Kind: ActRunMode, RunMode: mode, Votes: votes, Limit: d.set.PromoteLimit})
}

// followsLeader reports whether a member that was rebuilt runs, and takes the WAL of
// the leader.
func (d groupArbiter) followsLeader(m *Member) bool {
	st, g := &m.Status, d.in.View.Obs.Group
	return m.Alive() && st.Instance == m.Session.Instance && st.Running && st.State == StateStandby && st.Group.Leader != 0 && st.Group.Leader == g.Leader
}

// caughtUp reports whether such a member has what this one has, but for what
// is on its way.
func (d groupArbiter) caughtUp(m *Member) bool {
	return d.followsLeader(m) && m.Status.LSN.Behind(d.in.View.Obs.LSN) <= handLag && m.Status.Timeline >= d.in.View.Obs.Timeline
}

// majorityHas reports whether this member and those that were rebuilt, follow,
// and have the WAL up to mark, are a majority. With no mark they have to be
// caught up.
func (d groupArbiter) majorityHas(r *Minority, mark LSN) bool {
	g := d.in.View.Obs.Group
	sum := g.weight(g.Node)
	for _, name := range r.Rebuilt {
		m := d.c.Member(name)
		if m == nil || mark == 0 && !d.caughtUp(m) || mark != 0 && (!d.fits(m) || m.Status.LSN < mark) {
			continue
		}
		sum += g.weight(m.Status.Group.Node)
	}
	return sum >= g.Quorum()
}

// fits reports whether a member that was rebuilt follows the leader, or leads.
func (d groupArbiter) fits(m *Member) bool {
	return d.followsLeader(m) || m.Alive() && m.Status.Running && m.Status.Writable && m.Status.Group.Node == d.in.View.Obs.Group.Leader
}

// rebuildNext lets one member after the other be copied, until this one and
// those that were are a majority.
func (d groupArbiter) rebuildNext(r Minority) {
	if !d.storeReady() || d.c.Paused() {
		return
	}
	if d.majorityHas(&r, 0) {
		d.returnToMajority(r)
		return
	}
	g := d.in.View.Obs.Group
	room := g.Quorum() - 1 // G4: without the survivor they must stay below the quorum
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

// rebuildRest lets, once the majority decides again, the members be rebuilt
// that are still kept down. The leader does it.
func (d groupArbiter) rebuildRest() {
	r := d.c.Minority
	if d.c.MinorityRev == 0 || r.Step != MinorityDone || !d.storeReady() || d.c.Paused() {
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

// passTurn gives the turn to the next member that is held, and notes when one
// has come back. A turn whose node is gone goes to another one.
func (d groupArbiter) passTurn(r Minority, may func(*Member) bool) {
	k := d.keys()
	if t := d.c.Member(r.Turn); r.Turn != "" && t != nil && t.Alive() && !keptOut(d.c, r.Turn) {
		if t.Status.Group.Rebuilt == r.ID && (d.caughtUp(t) || t.Name == d.in.Self.Name) { // or was elected meanwhile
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
		// Until the majority decides all others have to be known to be stopped; one whose
		// turn it was may run by now.
		missing := unproven(d.c, &r)
		switch {
		case !d.mayCopyOver(&r, m):
			d.groupProblem(string(m.Name) + " has data of this database that was not copied from the leader: empty its data directory if nobody needs it, and it is copied")
		case r.Step < MinorityDone && len(missing) > 0:
			d.groupProblem("these servers are not known to be stopped: " + names(missing))
		default:
			r.Turn = m.Name
			// Its server runs from now on, whatever was said or done before.
			r.Stopped, r.Fenced = without(r.Stopped, m.Name), without(r.Fenced, m.Name)
			if r.Founding && !slices.Contains(r.Had, m.Name) {
				r.Had = append(slices.Clone(r.Had), m.Name)
			}
			d.commitMinority(&r, nil, dcs.Cond{Key: k.member(m.Name), Modified: m.StatusRev})
			return
		}
	}
	if r.Turn != "" && d.c.Member(r.Turn) == nil {
		r.Turn = "" // it was removed
		d.commitMinority(&r, nil)
	}
}

func without(list []MemberID, name MemberID) []MemberID {
	return slices.DeleteFunc(slices.Clone(list), func(n MemberID) bool { return n == name })
}

// returnToMajority records that the majority is to decide again.
func (d groupArbiter) returnToMajority(r Minority) {
	if !d.storeReady() || d.c.Paused() {
		return
	}
	r.Step, r.Mark, r.Turn = MinorityReturn, 0, ""
	d.commitMinority(&r, nil)
}

// finishReturn orders normal mode and ends when a majority has all WAL that was
// there after it was in force.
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
		if d.now.Sub(d.m.Since) > d.set.RestartLimit && d.storeReady() && d.m.Flights[LaneEngine].ID == 0 && d.now >= d.m.Group.ModeAt.Add(d.set.RestartLimit) {
			r.Step, r.Mark = MinorityRebuild, 0 // those that were rebuilt are gone again
			d.commitMinority(&r, nil)
		} else {
			d.at(d.m.Group.ModeAt.Add(d.set.RestartLimit + 1))
			d.at(d.m.Since.Add(d.set.RestartLimit + 1))
		}
	case d.m.Group.Normal != r.ID:
		// An order of minority mode whose end nobody knows may still come. A newer one
		// takes its place.
		if d.majorityHas(&r, 0) || d.underMajority(&r) {
			d.setMode(RunNormal, 0)
		}
	case r.Mark == 0:
		if d.storeReady() {
			r.Mark = o.LSN
			d.commitMinority(&r, nil)
		}
	case d.majorityHas(&r, r.Mark) && d.storeReady():
		r.Step = MinorityDone
		d.commitMinority(&r, nil)
	}
}

// dutyHeld keeps this member's server down, and says so when it is.
func (d groupArbiter) dutyHeld() {
	o, r := &d.in.View.Obs, &d.c.Minority
	d.considerJob()
	if d.fresh() && d.m.Stopped && o.Running {
		d.m.Stopped = false // somebody has started it
	}
	if !d.m.Stopped {
		d.stop(false)
		return
	}
	d.stay()
	if d.c.MinorityRev == 0 {
		d.groupProblem("its server is kept stopped because its node is not in the group: add it with gausskit group")
		d.dropGrant()
		return
	}
	if r.Step == MinorityDone || r.Founding {
		d.groupProblem("its server is kept stopped until its data has been copied from the leader")
	} else {
		d.groupProblem("its server is kept stopped because " + string(r.Survivor) + " decides alone")
	}
	d.dropGrant()
	if s := d.c.Member(r.Survivor); r.Step == MinorityHold && (s == nil || !s.Alive()) {
		d.callOff("the manager of " + string(r.Survivor) + " is not running")
	}
}

// A group that is founded from nothing. Its first member has a database and no
// majority, so nobody could be elected; and the others' data has to be a copy of
// its data before they run. That is the way back from a lost majority, with less
// to prove: nobody else can have the database. So the same record leads the way
// (group_minority.go), from the moment on in which the database has a name.

// canFound reports whether this member could make the first database, and lead.
func (d groupArbiter) canFound() bool {
	o, s := &d.in.View.Obs, d.in.Self
	return o.Data == DataNone && s.CanInit && !s.Tags.NeverPromote && o.Group != nil && o.Group.Role == GroupFollower
}

// founding adds to the naming of a database that this member has made, and that
// nobody can have written to, who leads the group until others are copied.
func (d groupArbiter) founding(txn *dcs.Txn, systemID string) {
	if d.set.Arbitration != ArbitrationDCF || systemID == "" || !d.in.View.Obs.Unserved || d.hasCopy(systemID) != "" {
		return
	}
	key, me := d.keys().minority(), d.in.Self.Name
	txn.If = append(txn.If, dcs.Cond{Key: key, Modified: d.c.MinorityRev})
	txn.Then = append(txn.Then, dcs.Op{Key: key, Value: encode(Minority{
		ID: "founding " + systemID, Survivor: me, Step: MinorityHold, Founding: true, Loss: Loss{Kind: LossSafe},
		By: string(me), Why: "the first database", Wall: d.in.View.Wall,
	})})
}

// hasCopy is another member with data of a database; "" for none.
func (d groupArbiter) hasCopy(systemID string) MemberID {
	for i := range d.c.Members {
		if m := &d.c.Members[i]; m.Name != d.in.Self.Name && m.Status.Data == DataPresent && m.Status.SystemID == systemID {
			return m.Name
		}
	}
	return ""
}

// foundAlone lets the founder decide alone, unless that is not needed: it is a
// majority, or somebody has copied its data by hand and the group elects by
// itself. It returns what it waits for.
func (d groupArbiter) foundAlone(r Minority, g *Group) string {
	m := &d.m.Group
	if m.Seen != r.ID {
		m.Seen, m.Since = r.ID, d.now
	}
	wait := m.Since.Add(d.set.ElectionWait)
	d.at(wait)
	switch {
	case !d.storeReady() || !d.leaseSure():
	case g.Majority && g.Leader != 0, d.hasCopy(d.c.Identity.SystemID) != "":
		d.commitMinority(nil, nil)
	case d.now < wait:
		return "waits for other members that have the database already"
	case g.Alone == 0:
		return "cannot set up the group: it has no vote, or cannot be elected"
	default:
		r.Step, r.Votes = MinorityAlone, g.Alone
		d.commitMinority(&r, nil)
	}
	return ""
}

// mayCopyOver reports whether a member's data may be replaced. While a group is
// founded nobody can have data of its database that was not copied then; what
// says the contrary was put there by somebody, and is not touched.
func (d groupArbiter) mayCopyOver(r *Minority, m *Member) bool {
	st := &m.Status
	return !r.Founding || st.Data != DataPresent || st.SystemID != d.c.Identity.SystemID || slices.Contains(r.Had, m.Name)
}
