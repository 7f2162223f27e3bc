// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/gausskit/gausskit/ha/dcs"
)

// Membership changes of a group (docs/internals/dcf-proof.md#the-guarantee). The leader's manager adds and removes
// nodes, a member's own manager requests its role change, and the leader's manager reports the
// result. Each compares the current state with the goal, so restarted managers resume where the
// last ones left off. Before a manager sends a request to the group, it records the attempt in the
// store.

const (
	regroupLimit = 2 * time.Minute  // time limit for a request, measured from when it was first seen
	regroupPause = 10 * time.Second // pause between attempts; the library rejects a change while another is incomplete
	regroupTime  = 10 * time.Second // minimum timeout of an attempt: openGauss takes 5 s before a node may leave
)

// keptOut reports whether a member's server must stay stopped because its node is not in the group,
// or is about to leave it.
func keptOut(c *Cluster, name MemberID) bool {
	r := &c.Regroup
	leaves := r.ID != "" && r.Agreed && r.Change.Kind == NodeLeaves && r.Change.Member == name
	return leaves || slices.Contains(r.Outside, name)
}

// out reports whether this member must stay stopped because it is outside the group or about to
// leave it. If the member was elected in the meantime, it keeps running and the request is
// rejected.
func (d groupArbiter) out() bool {
	return d.state != StateLeading && keptOut(d.c, d.in.Self.Name) && !d.leads()
}

// noteRegroup records when the current request was first seen.
func (d groupArbiter) noteRegroup() *GroupMemory {
	m, r := d.groupMemory, &d.c.Regroup
	if m.ChangeID != r.ID {
		m.ChangeID = r.ID
		m.ChangeSince = d.now
		m.ChangeAt = 0
		m.ChangeIndex = 0
		m.ChangeMine = false
		m.ChangeSure = false
		m.ChangeDoubt = r.Asked
		m.ChangeNo = ""
		d.markChange()
	}
	return m
}

// markChange records the WAL position that a majority must reach.
func (d groupArbiter) markChange() {
	m, g := d.groupMemory, d.in.View.Obs.Group
	m.ChangeReady = 0
	m.ChangeFrom = 0
	m.ChangeAsked = d.now
	if g != nil && d.c.Regroup.Change.Kind != NodeRole { // for a role change, the position comes from the leader's answer
		m.ChangeFrom = g.Index
	}
}

// leadRegroup performs the leader's part of a membership change.
func (d groupArbiter) leadRegroup() {
	r, g := &d.c.Regroup, d.in.View.Obs.Group
	if d.c.alone() || g.Mode != RunNormal || !d.store.ready() {
		return
	}
	if r.ID == "" {
		d.noteOutside()
		return
	}
	m := d.noteRegroup()
	late := m.ChangeSince.Add(regroupLimit)
	d.wakeAt(late)
	d.server.observeBy(d.now.Add(d.set.Heartbeat / 10)) // poll faster while a request is waiting
	switch {
	case r.Change.isDone(g) && !r.Asked:
		d.endRegroup(AnswerRefused, fmt.Sprintf("the group has already applied this change of node %d", r.Change.Node))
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
		d.noteReady()
		if d.lacksProof() {
			d.refuseChange(noProof + m.ChangeUnwritten)
			return
		}
	}
	if d.now >= late {
		d.tooLate()
	}
}

// ownRegroup performs a requested change of this member's own role in the group.
func (d groupArbiter) ownRegroup() {
	r, g := &d.c.Regroup, d.in.View.Obs.Group
	changesOwnRole := r.ID != "" && r.Change.Kind == NodeRole && r.Change.Member == d.in.Self.Name
	if !changesOwnRole || d.c.alone() || !d.store.ready() || !g.Majority {
		return
	}
	d.noteRegroup()
	if !r.Change.isDone(g) {
		d.change()
	}
}

// change asks the group to apply the current membership change, after the attempt has been recorded
// in the store.
func (d groupArbiter) change() {
	m, r := d.groupMemory, d.c.Regroup
	late := m.ChangeSince.Add(regroupLimit)
	d.wakeAt(late)
	switch {
	case d.inProgress(ActRegroup):
	case m.ChangeNo != "" && !m.ChangeDoubt:
		d.endRegroup(AnswerFailed, m.ChangeNo)
	case d.now >= late:
		d.tooLate()
	case r.Agreed && !m.ChangeSure && !r.Again && d.now >= m.ChangeAt:
		// The members were polled before a manager restart or a failed attempt. Poll them again,
		// because some may have failed since then.
		r.Again = true
		d.markChange()
		d.commitRegroup(&r, nil)
	case !r.Agreed, r.Again:
		d.agree(r)
	case r.stopped(d.c): // the member stops its server first
		d.executeRegroup(r)
	}
}

// executeRegroup asks the group to apply a membership change, once the group has enough votes
// without the affected node.
func (d groupArbiter) executeRegroup(r Regroup) {
	m := d.groupMemory
	if r.Change.Kind != NodeRole {
		d.noteReady()
	}
	switch {
	case r.Change.Kind != NodeRole && d.lacksProof():
		d.refuseChange(noProof + m.ChangeUnwritten)
	case !d.toleratesChange(&r.Change):
		if end := m.ChangeReady.Add(d.set.HangLimit); d.now < end {
			d.wakeAt(end)
		} else if !r.Asked {
			d.endRegroup(AnswerRefused, fewConfirm)
		}
	case !r.Asked:
		m.ChangeMine, r.Asked = true, true
		d.commitRegroup(&r, nil)
	case d.now < m.ChangeAt:
		d.wakeAt(m.ChangeAt)
	case d.engine.ready() && d.leaseSure():
		m.ChangeDoubt = m.ChangeDoubt || !m.ChangeMine
		m.ChangeAt = d.now.Add(regroupPause)
		d.order(Action{Kind: ActRegroup, Change: r.Change, Limit: max(d.set.SwitchoverLimit, regroupTime)})
	}
}

// agree approves a membership change once the members' answers to the poll show that the group will
// still have a majority afterwards.
func (d groupArbiter) agree(r Regroup) {
	m := d.groupMemory
	d.noteFrom(&r.Change)
	why := changeObstacles(d.c, &r.Change, r.question())
	if !d.changeConfirmed(&r.Change) {
		why = append(why, Obstacle{Why: fewConfirm})
	}
	wait := m.ChangeAsked.Add(d.set.HangLimit)
	switch {
	case len(why) > 0 && d.now < wait:
		d.wakeAt(wait) // some members have not answered the poll yet
	case len(why) > 0:
		d.refuseChange(why[0].Why)
	default:
		m.ChangeSure = true
		r.Agreed, r.Again = true, false
		d.commitRegroup(&r, nil)
	}
}

// refuseChange rejects the current request. Nothing further is sent to the group.
func (d groupArbiter) refuseChange(why string) {
	if d.c.Regroup.Asked {
		d.endRegroup(AnswerUncertain, "the change was requested from the group but has not taken effect, and will not be retried: "+why)
	} else {
		d.endRegroup(AnswerRefused, why)
	}
}

const fewConfirm = "the group would lose its majority: too few other members have confirmed the newest writes"

// changeConfirmed reports whether the voters that remain after a change have all WAL that existed
// when the request was seen. The leader knows that directly; a member whose role is changing relies
// on the statuses that were published after the request.
func (d groupArbiter) changeConfirmed(ch *GroupChange) bool {
	from := d.groupMemory.ChangeFrom
	if ch.Kind != NodeRole {
		return d.in.View.Obs.Group.has(from, ch)
	}
	return from != 0 && majorityHas(d.c, ch, d.c.Regroup.question(), from)
}

// noteFrom reads the leader's answer to learn which WAL position the remaining voters must reach. It
// runs on a member whose role is changing.
func (d groupArbiter) noteFrom(ch *GroupChange) {
	if ch.Kind == NodeRole && d.groupMemory.ChangeFrom == 0 {
		d.groupMemory.ChangeFrom = leaderIndex(d.c, d.c.Regroup.question())
	}
}

// noteReady runs on the leader and sets the WAL position that the remaining voters must reach. That
// WAL must have been written after the preparations for the change were complete. In an idle group,
// a member that receives no WAL still appears up to date, so the leader writes a checkpoint.
func (d groupArbiter) noteReady() {
	m, index := d.groupMemory, d.in.View.Obs.Group.Index
	if m.ChangeReady == 0 {
		m.ChangeReady = d.now
		m.ChangeFrom = 0
		m.ChangeIdle = 0
		m.ChangeWrote = false
		m.ChangeUnwritten = ""
	}
	switch {
	case m.ChangeFrom != 0 || !d.server.fresh() || d.in.View.ObsBegan < m.ChangeReady || d.lacksProof():
	case m.ChangeWrote || !d.in.Self.CanCheckpoint || (m.ChangeIdle != 0 && index > m.ChangeIdle):
		m.ChangeFrom = index
	case m.ChangeIdle == 0:
		m.ChangeReady, m.ChangeIdle = d.now+1, index // the next observation shows whether clients are writing
	default:
		m.ChangeWrote = true
		d.order(Action{Kind: ActCheckpoint, Limit: d.set.HangLimit / 2})
	}
}

// lacksProof reports whether there is no new WAL with which to verify that the voters are
// replicating. This happens if the checkpoint requested by noteReady failed and clients are idle.
func (d groupArbiter) lacksProof() bool {
	m := d.groupMemory
	return m.ChangeUnwritten != "" && m.ChangeFrom == 0 && d.server.fresh() && d.in.View.Obs.Group.Index <= m.ChangeIdle
}

const noProof = "the cluster is idle and the leader's checkpoint failed, so it is unknown which members receive WAL; repeat the request, preferably while clients are writing: "

// answersLater reports whether the leader must delay its answer to the poll for a role change. The
// answer tells the affected member which WAL position the others must reach, so the leader waits
// until noteReady has recorded that position.
func (d groupArbiter) answersLater() bool {
	m, r := d.groupMemory, &d.c.Regroup
	pollsForRole := r.ID != "" && r.Change.Kind == NodeRole && !r.Asked && m.Saw == r.question()
	hasPosition := m.ChangeID == r.ID && m.ChangeFrom != 0
	return d.state == StateLeading && pollsForRole && !hasPosition
}

// owesIndex reports whether another member's role change may be waiting for this member. The change
// waits until this member reports that it has reached the WAL position in the leader's answer.
func (d *decider) owesIndex() bool {
	r := &d.c.Regroup
	if r.ID == "" || r.Change.Kind != NodeRole {
		return false
	}
	lead, q := d.c.Member(d.c.Grant.Holder), r.question()
	return lead != nil && q != "" && lead.Status.Group.Saw == q && d.publisher.published.Group.Index < lead.Status.Group.Index
}

// toleratesChange reports whether the remaining voters have the WAL that was written after the
// preparations for the change were complete. Stopping a server takes time, during which another
// member may stop receiving WAL. If two voters remain and one of them receives no WAL, nothing can
// be committed or copied until an operator intervenes.
func (d groupArbiter) toleratesChange(ch *GroupChange) bool {
	return ch.Kind == NodeRole || (d.groupMemory.ChangeFrom != 0 && d.changeConfirmed(ch))
}

// stopped reports whether a leaving member has stopped its server, or has no running manager to
// stop it.
func (r *Regroup) stopped(c *Cluster) bool {
	m := c.Member(r.Change.Member)
	if r.Change.Kind != NodeLeaves || m == nil || !m.Alive() {
		return true
	}
	held := m.Status.Group.Held
	confirmed := held == r.ID || (c.MinorityRev != 0 && held == c.Minority.ID)
	return confirmed && !m.Status.Running && m.Status.Instance == m.Session.Instance
}

// stay allows a leaving member to restart its server if the group has no leader, because the member
// may be needed as a voter or as the survivor. The same applies to a joining member that the group
// may already have accepted. If the group has not accepted it, the next leader records that, and the
// server is stopped again.
func (d groupArbiter) stay() {
	r := &d.c.Regroup
	moves := r.Change.Kind == NodeLeaves || (r.Change.Kind == NodeJoins && r.Asked)
	concerned := r.ID != "" && moves && r.Change.Member == d.in.Self.Name
	otherSurvives := d.c.alone() && d.c.Minority.Survivor != d.in.Self.Name
	if d.c.GrantRev != 0 || !concerned || otherSurvives {
		d.groupMemory.StayAt = 0
		return
	}
	m := d.groupMemory
	if m.StayAt == 0 {
		m.StayAt = d.now.Add(d.set.HangLimit)
	}
	d.wakeAt(m.StayAt)
	if d.now < m.StayAt || !d.store.ready() {
		return
	}
	code := AnswerRefused
	if r.Asked {
		code = AnswerUncertain
	}
	d.endRegroup(code, "the group lost its leader during the request")
}

// tooLate answers a request that timed out without any visible effect.
func (d groupArbiter) tooLate() {
	r, m := &d.c.Regroup, d.groupMemory
	switch {
	case r.Asked:
		d.endRegroup(AnswerUncertain, fmt.Sprintf("the change was requested from the group but has not taken effect after %v: %s", regroupLimit, m.ChangeNo))
	default:
		d.endRegroup(AnswerRefused, fmt.Sprintf("no member could execute the request within %v", regroupLimit))
	}
}

// isDone reports whether the group has applied a change.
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

// has reports whether nodes with a majority of the votes have the leader's WAL up to the given
// index. It excludes a leaving node's vote, and counts a joining voter in the total.
func (g *Group) has(index uint64, change *GroupChange) bool {
	sum, total := 0, 0
	if change != nil && change.Kind == NodeJoins && change.Role == GroupLogger {
		total++
	}
	for i := range g.Nodes {
		n := &g.Nodes[i]
		total += n.Weight
		if change != nil && change.Kind == NodeLeaves && change.Node == n.Node {
			continue // the leaving server is stopped before the change, so it cannot vote
		}
		if (n.Node == g.Node && g.Index >= index) || (n.Node != g.Node && n.Index >= index) {
			sum += n.Weight
		}
	}
	return sum > total/2
}

// strays returns the members whose nodes are not in the group, according to its leader.
func (d groupArbiter) strays() []MemberID {
	return d.c.namesOf(func(m *Member) bool {
		in := func(n GroupNode) bool { return n.Node == m.Status.Group.Node }
		return m.Name != d.in.Self.Name && m.Status.Group.Node != 0 && !slices.ContainsFunc(d.in.View.Obs.Group.Nodes, in)
	})
}

// noteOutside records the members that are not in the group.
func (d groupArbiter) noteOutside() {
	r := Regroup{Outside: d.strays()}
	if d.server.fresh() && !slices.Equal(r.Outside, d.c.Regroup.Outside) {
		d.commitRegroup(&r, nil)
	}
}

// endRegroup ends the current membership change and reports the result to the requester.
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

// commitRegroup writes the membership change record, provided that the records it is based on are
// unchanged. An empty record is deleted instead.
func (d groupArbiter) commitRegroup(r *Regroup, a *Answer) {
	k := d.keys()
	op := dcs.Op{Key: k.regroup(), Value: encode(r)}
	if r.ID == "" && len(r.Outside) == 0 {
		op = dcs.Op{Key: op.Key, Delete: true}
	}
	txn := dcs.Txn{
		If: []dcs.Cond{
			{Key: op.Key, Modified: d.c.RegroupRev}, {Key: k.minority(), Modified: d.c.MinorityRev},
			{Key: k.reign(), Modified: d.c.ReignRev}, d.session.unchanged(),
		},
		Then: []dcs.Op{op},
	}
	if a != nil {
		d.c.answer(k, &txn, *a)
	}
	d.store.commit(ActNodes, txn)
}

// absorbRegroup records the outcome of asking the group for a membership change.
func (d groupArbiter) absorbRegroup(o *Outcome) {
	m := d.groupMemory
	m.ChangeSure = false
	if o.Result == ResultDone || o.Result == ResultUncertain {
		m.ChangeDoubt = true
	}
	if o.Result != ResultDone {
		m.ChangeNo = o.Detail
	}
}

// absorbCheckpoint records why the write that tests a membership change has failed.
func (g *GroupMemory) absorbCheckpoint(o *Outcome) {
	if g.ChangeWrote && o.Result != ResultDone {
		g.ChangeUnwritten = cmp.Or(o.Detail, o.Result.String())
	}
}
