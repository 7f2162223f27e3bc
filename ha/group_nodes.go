// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"fmt"
	"slices"
	"time"

	"github.com/gausskit/gausskit/ha/dcs"
)

// Changes of a group's nodes (docs/dcf.md#why-it-is-safe). The leader's node adds and
// takes out, a member's own node asks for its role; the leader's says what came
// of it. Each looks at what is and orders what is missing, so any run of the
// nodes goes on where the last one was. That the group may have been asked is on
// record before it is.

const (
	regroupLimit = 2 * time.Minute  // from when the order was seen
	regroupPause = 10 * time.Second // between two tries: the library refuses one while another is not complete
	regroupTime  = 10 * time.Second // for a try at least: openGauss takes 5 s before a node may leave
)

// keptOut reports whether a member's server has to be down because its node is
// not in the group, or is about to leave it.
func keptOut(c *Cluster, name MemberID) bool {
	r := &c.Regroup
	return slices.Contains(r.Outside, name) || r.ID != "" && r.Agreed && r.Change.Kind == NodeLeaves && r.Change.Member == name
}

// out reports whether this member is kept out. One that was elected meanwhile
// goes on: the order is refused.
func (d groupArbiter) out() bool {
	return d.m.State != StateLeading && keptOut(d.c, d.in.Self.Name) && !d.leads()
}

// noteRegroup remembers since when the order at hand is known.
func (d groupArbiter) noteRegroup() *GroupMemory {
	m, r := &d.m.Group, &d.c.Regroup
	if m.ChangeID != r.ID {
		m.ChangeID, m.ChangeSince, m.ChangeAt, m.ChangeIndex = r.ID, d.now, 0, 0
		m.ChangeMine, m.ChangeSure, m.ChangeDoubt, m.ChangeNo = false, false, r.Asked, ""
		d.markChange()
	}
	return m
}

// markChange remembers where the WAL is, as far as a majority has to have it.
func (d groupArbiter) markChange() {
	m, g := &d.m.Group, d.in.View.Obs.Group
	m.ChangeReady, m.ChangeFrom, m.ChangeAsked = 0, 0, d.now
	if g != nil && d.c.Regroup.Change.Kind != NodeRole { // of a role the leader's answer tells
		m.ChangeFrom = g.Index
	}
}

// leadRegroup is the leader's part.
func (d groupArbiter) leadRegroup() {
	r, g := &d.c.Regroup, d.in.View.Obs.Group
	if d.c.alone() || g.Mode != RunNormal || !d.storeReady() {
		return
	}
	if r.ID == "" {
		d.noteOutside()
		return
	}
	m := d.noteRegroup()
	late := m.ChangeSince.Add(regroupLimit)
	d.at(late)
	d.m.ObserveAt = min(d.m.ObserveAt, d.now.Add(d.set.Heartbeat/10)) // somebody waits for it
	switch {
	case r.Change.isDone(g) && !r.Asked:
		d.endRegroup(AnswerRefused, fmt.Sprintf("the group has this change of node %d already", r.Change.Node))
		return
	case r.Change.isDone(g):
		if m.ChangeIndex == 0 {
			m.ChangeIndex = g.Index
		}
		if g.has(m.ChangeIndex, nil) {
			d.endRegroup(AnswerDone, "")
			return
		}
	case !r.Asked && r.Change.Member == d.in.Self.Name:
		d.endRegroup(AnswerRefused, refusal(r.Change.Member, ReasonIsPrimary))
		return
	case r.Change.Kind != NodeRole:
		d.change()
		return
	case !r.Asked:
		if d.noteReady(); d.lacksProof() {
			d.refuseChange(noProof + m.ChangeUnwritten)
			return
		}
	}
	if d.now >= late {
		d.tooLate()
	}
}

// ownRegroup is the part of a member whose role is to change.
func (d groupArbiter) ownRegroup() {
	r, g := &d.c.Regroup, d.in.View.Obs.Group
	if r.ID == "" || r.Change.Kind != NodeRole || r.Change.Member != d.in.Self.Name || d.c.alone() || !d.storeReady() || !g.Majority {
		return
	}
	if d.noteRegroup(); !r.Change.isDone(g) {
		d.change()
	}
}

// change asks the group for the change at hand, after that is on record.
func (d groupArbiter) change() {
	m, r := &d.m.Group, d.c.Regroup
	late := m.ChangeSince.Add(regroupLimit)
	d.at(late)
	switch {
	case d.flying(ActRegroup):
	case m.ChangeNo != "" && !m.ChangeDoubt:
		d.endRegroup(AnswerFailed, m.ChangeNo)
	case d.now >= late:
		d.tooLate()
	case r.Agreed && !m.ChangeSure && !r.Again && d.now >= m.ChangeAt:
		// That was by an earlier run, or before a try in vain. Others may be gone by now.
		r.Again = true
		d.markChange()
		d.commitRegroup(&r, nil)
	case !r.Agreed, r.Again:
		d.agree(r)
	case r.stopped(d.c): // it stops its server first
		d.carryOut(r)
	}
}

// carryOut asks the group, when the votes that are left can do without the one that changes.
func (d groupArbiter) carryOut(r Regroup) {
	m := &d.m.Group
	if r.Change.Kind != NodeRole {
		d.noteReady()
	}
	switch {
	case r.Change.Kind != NodeRole && d.lacksProof():
		d.refuseChange(noProof + m.ChangeUnwritten)
	case !d.bears(&r.Change):
		if end := m.ChangeReady.Add(d.set.HangLimit); d.now < end {
			d.at(end)
		} else if !r.Asked {
			d.endRegroup(AnswerRefused, fewConfirm)
		}
	case !r.Asked:
		m.ChangeMine, r.Asked = true, true
		d.commitRegroup(&r, nil)
	case d.now < m.ChangeAt:
		d.at(m.ChangeAt)
	case d.engineReady() && d.leaseSure():
		m.ChangeDoubt = m.ChangeDoubt || !m.ChangeMine
		m.ChangeAt = d.now.Add(regroupPause)
		d.order(Action{Kind: ActRegroup, Change: r.Change, Limit: max(d.set.SwitchoverLimit, regroupTime)})
	}
}

// agree goes on when a majority is left with the change at hand, by the word of all that
// have looked since they were asked.
func (d groupArbiter) agree(r Regroup) {
	m := &d.m.Group
	d.noteFrom(&r.Change)
	why := changeObstacles(d.c, &r.Change, r.question())
	if !d.changeConfirmed(&r.Change) {
		why = append(why, Obstacle{Why: fewConfirm})
	}
	wait := m.ChangeAsked.Add(d.set.HangLimit)
	switch {
	case len(why) > 0 && d.now < wait:
		d.at(wait) // not all have answered yet
	case len(why) > 0:
		d.refuseChange(why[0].Why)
	default:
		m.ChangeSure = true
		r.Agreed, r.Again = true, false
		d.commitRegroup(&r, nil)
	}
}

// refuseChange ends the order at hand without asking the group, or without asking it again.
func (d groupArbiter) refuseChange(why string) {
	if d.c.Regroup.Asked {
		d.endRegroup(AnswerUncertain, "the group was asked for the change but does not show it; it is not asked again: "+why)
	} else {
		d.endRegroup(AnswerRefused, why)
	}
}

const fewConfirm = "the group would lose its majority: too few other members have confirmed the newest writes"

// changeConfirmed reports whether the votes that are left with a change have the WAL up to
// where it was when the order was seen. The leader knows that; a member whose role is
// to change goes by what each has said since.
func (d groupArbiter) changeConfirmed(ch *GroupChange) bool {
	from := d.m.Group.ChangeFrom
	if ch.Kind != NodeRole {
		return d.in.View.Obs.Group.has(from, ch)
	}
	if from == 0 {
		return false
	}
	t, sum := tallyOf(d.c, d.c.Regroup.question()), 0
	for i := range d.c.Members {
		m := &d.c.Members[i]
		switch {
		case !t.touches(m) || m.Status.Group.Index < from:
		case m.Name != ch.Member:
			sum += m.Status.Group.Weight
		case ch.Role == GroupFollower:
			sum++
		}
	}
	total, _ := t.after(d.c, ch)
	return sum > total/2
}

// noteFrom learns from the leader's answer where the WAL was, for a member whose role is
// to change.
func (d groupArbiter) noteFrom(ch *GroupChange) {
	t := tallyOf(d.c, d.c.Regroup.question())
	if ch.Kind == NodeRole && d.m.Group.ChangeFrom == 0 && t.lead != nil && t.lead.Status.Group.Saw == t.asked {
		d.m.Group.ChangeFrom = t.lead.Status.Group.Index
	}
}

// noteReady notes, on the leader, how far the votes that are left must have the WAL: up to
// something that was written after all was ready for the change. In a group that is idle a
// member that takes no WAL has all of it, so a checkpoint is written there.
func (d groupArbiter) noteReady() {
	m, index := &d.m.Group, d.in.View.Obs.Group.Index
	if m.ChangeReady == 0 {
		m.ChangeReady, m.ChangeFrom, m.ChangeIdle, m.ChangeWrote, m.ChangeUnwritten = d.now, 0, 0, false, ""
	}
	switch {
	case m.ChangeFrom != 0 || !d.fresh() || d.in.View.ObsBegan < m.ChangeReady || d.lacksProof():
	case m.ChangeWrote || !d.in.Self.CanCheckpoint || m.ChangeIdle != 0 && index > m.ChangeIdle:
		m.ChangeFrom = index
	case m.ChangeIdle == 0:
		m.ChangeReady, m.ChangeIdle = d.now+1, index // the next look tells whether clients write
	default:
		m.ChangeWrote = true
		d.order(Action{Kind: ActCheckpoint, Limit: d.set.HangLimit / 2})
	}
}

// lacksProof reports whether that checkpoint has failed, and no client has written either.
func (d groupArbiter) lacksProof() bool {
	m := &d.m.Group
	return m.ChangeUnwritten != "" && m.ChangeFrom == 0 && d.fresh() && d.in.View.Obs.Group.Index <= m.ChangeIdle
}

const noProof = "no client writes and the leader's checkpoint has failed, so it is not known who takes WAL; order it again, or while clients write: "

// answersLater reports whether the leader keeps its answer about a member's role back until
// noteReady has its end: that member takes from the answer how far the others must be.
func (d groupArbiter) answersLater() bool {
	m, r := &d.m.Group, &d.c.Regroup
	return d.m.State == StateLeading && r.ID != "" && r.Change.Kind == NodeRole && !r.Asked && m.Saw == r.question() && (m.ChangeID != r.ID || m.ChangeFrom == 0)
}

// owesIndex reports whether a member whose role is to change may wait to hear that this one has
// the WAL up to the leader's answer.
func (d *decider) owesIndex() bool {
	r := &d.c.Regroup
	if r.ID == "" || r.Change.Kind != NodeRole {
		return false
	}
	lead, q := d.c.Member(d.c.Grant.Holder), r.question()
	return lead != nil && q != "" && lead.Status.Group.Saw == q && d.m.Published.Group.Index < lead.Status.Group.Index
}

// bears reports whether the votes that are left have what was written since all was
// ready for the change. To stop a server takes time, and one of the others may take no
// WAL any more. Where two votes are left, and one of them is that of such a member,
// nothing is committed, and nobody can be copied, until an operator helps.
func (d groupArbiter) bears(ch *GroupChange) bool {
	return ch.Kind == NodeRole || d.m.Group.ChangeFrom != 0 && d.changeConfirmed(ch)
}

// stopped reports whether a member that leaves has stopped its server, or has no
// node that could.
func (r *Regroup) stopped(c *Cluster) bool {
	m := c.Member(r.Change.Member)
	if r.Change.Kind != NodeLeaves || m == nil || !m.Alive() {
		return true
	}
	held := m.Status.Group.Held
	return (held == r.ID || c.MinorityRev != 0 && held == c.Minority.ID) && !m.Status.Running && m.Status.Instance == m.Session.Instance
}

// stay lets a member that is about to leave run again when the group has no
// leader: its vote may be what is missing, or it is the one that is to decide alone. The
// same goes for one that the group may have taken in already. If it has not, the next
// leader says so, and its server is stopped again.
func (d groupArbiter) stay() {
	r := &d.c.Regroup
	moves := r.Change.Kind == NodeLeaves || r.Change.Kind == NodeJoins && r.Asked
	if d.c.GrantRev != 0 || r.ID == "" || !moves || r.Change.Member != d.in.Self.Name || d.c.alone() && d.c.Minority.Survivor != d.in.Self.Name {
		d.m.Group.StayAt = 0
		return
	}
	m := &d.m.Group
	if m.StayAt == 0 {
		m.StayAt = d.now.Add(d.set.HangLimit)
	}
	if d.at(m.StayAt); d.now < m.StayAt || !d.storeReady() {
		return
	}
	code := AnswerRefused
	if r.Asked {
		code = AnswerUncertain
	}
	d.endRegroup(code, "the group has lost its leader meanwhile")
}

// tooLate ends an order that has come to nothing, as far as anybody can see.
func (d groupArbiter) tooLate() {
	r, m := &d.c.Regroup, &d.m.Group
	switch {
	case r.Asked:
		d.endRegroup(AnswerUncertain, fmt.Sprintf("the group was asked for the change but does not show it after %v: %s", regroupLimit, m.ChangeNo))
	default:
		d.endRegroup(AnswerRefused, fmt.Sprintf("nobody could carry it out within %v", regroupLimit))
	}
}

// isDone reports whether a group shows a change.
func (ch *GroupChange) isDone(g *Group) bool {
	i := slices.IndexFunc(g.Nodes, func(n GroupNode) bool { return n.Node == ch.Node })
	switch ch.Kind {
	case NodeJoins:
		return i >= 0
	case NodeLeaves:
		return i < 0
	}
	return i >= 0 && (g.Nodes[i].Role == GroupPassive) == (ch.Role == GroupPassive)
}

// has reports whether a majority of the votes has a leader's WAL up to an entry:
// without the one that leaves, and with one that joins as a voter, if there is one.
func (g *Group) has(index uint64, change *GroupChange) bool {
	sum, total := 0, 0
	if change != nil && change.Kind == NodeJoins && change.Role == GroupLogger {
		total++
	}
	for i := range g.Nodes {
		n := &g.Nodes[i]
		total += n.Weight
		if change != nil && change.Kind == NodeLeaves && change.Node == n.Node {
			continue // it is stopped first
		}
		if n.Node == g.Node && g.Index >= index || n.Node != g.Node && n.Index >= index {
			sum += n.Weight
		}
	}
	return sum > total/2
}

// strays are the members whose nodes are not in the group, as its leader has it.
func (d groupArbiter) strays() []MemberID {
	var out []MemberID
	g := d.in.View.Obs.Group
	for i := range d.c.Members {
		m := &d.c.Members[i]
		in := func(n GroupNode) bool { return n.Node == m.Status.Group.Node }
		if m.Name != d.in.Self.Name && m.Status.Group.Node != 0 && !slices.ContainsFunc(g.Nodes, in) {
			out = append(out, m.Name)
		}
	}
	return out
}

// noteOutside records who is not in the group.
func (d groupArbiter) noteOutside() {
	r := Regroup{Outside: d.strays()}
	if d.fresh() && !slices.Equal(r.Outside, d.c.Regroup.Outside) {
		d.commitRegroup(&r, nil)
	}
}

// endRegroup ends the order at hand.
func (d groupArbiter) endRegroup(code AnswerCode, why string) {
	r := &d.c.Regroup
	next := Regroup{Outside: r.Outside}
	switch {
	case d.leads():
		next.Outside = d.strays()
	case r.Change.Kind == NodeJoins && r.Change.Member == d.in.Self.Name: // see stay
		next.Outside = slices.DeleteFunc(slices.Clone(r.Outside), func(m MemberID) bool { return m == d.in.Self.Name })
	}
	d.commitRegroup(&next, &Answer{ID: r.ID, Code: code, Why: why, Term: d.c.Reign.Term, Primary: d.c.Grant.Holder})
}

// commitRegroup writes the record on what was looked at; one that says nothing goes.
func (d groupArbiter) commitRegroup(r *Regroup, a *Answer) {
	k := d.keys()
	op := dcs.Op{Key: k.regroup(), Value: encode(r)}
	if r.ID == "" && len(r.Outside) == 0 {
		op = dcs.Op{Key: op.Key, Delete: true}
	}
	txn := dcs.Txn{
		If: []dcs.Cond{
			{Key: op.Key, Modified: d.c.RegroupRev}, {Key: k.minority(), Modified: d.c.MinorityRev},
			{Key: k.reign(), Modified: d.c.ReignRev}, d.sessionCond(),
		},
		Then: []dcs.Op{op},
	}
	if a != nil {
		d.c.answer(k, &txn, *a)
	}
	d.commit(ActNodes, txn)
}

// absorbRegroup notes how the group was asked.
func (d groupArbiter) absorbRegroup(o *Outcome) {
	m := &d.m.Group
	if m.ChangeSure = false; o.Result == ResultDone || o.Result == ResultUncertain {
		m.ChangeDoubt = true
	}
	if o.Result != ResultDone {
		m.ChangeNo = o.Detail
	}
}
