// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/internal/display"
	"github.com/gausskit/gausskit/internal/message/cause"
)

// Recovery from a lost majority (docs/internals/dcf-proof.md#the-guarantee). The database has no safeguard
// for this recovery, so the Minority record enforces these rules:
//
//   - G1: there is one record, and it names one survivor.
//   - G2: the survivor's server is not reconfigured until every other member is known to
//     be stopped.
//   - G3: no other member's server runs until its data has been copied from the survivor.
//   - G4: until the return to normal mode, the members copied from the survivor cannot form a
//     majority on their own, so the survivor has every acknowledged write.
//   - G5: the record is deleted when it no longer keeps any member stopped.

// mayRun reports whether the Minority record allows a member's server to run. The rebuilt argument
// is the ID of the record under which the member's data was copied, as reported by the member's
// manager.
func mayRun(c *Cluster, name MemberID, rebuilt string) bool {
	r := &c.Minority
	founding := r.Founding && r.Step == MinorityHold
	if c.MinorityRev == 0 || r.Survivor == name || slices.Contains(r.Rebuilt, name) || founding {
		return true
	}
	return r.Step >= MinorityRebuild && r.Turn == name && rebuilt == r.ID
}

// held reports whether this member's server must stay stopped.
func (d groupArbiter) held() bool {
	return !mayRun(d.c, d.in.Self.Name, d.groupMemory.Rebuilt) || d.out()
}

// stoppedFor returns the ID of the record that keeps the server stopped.
func (d groupArbiter) stoppedFor() string {
	if !mayRun(d.c, d.in.Self.Name, d.groupMemory.Rebuilt) {
		return d.c.Minority.ID
	}
	return d.c.Regroup.ID
}

// myTurn reports whether this member's data is to be copied now.
func (d groupArbiter) myTurn() bool {
	r := &d.c.Minority
	named := d.c.MinorityRev != 0 && r.Step >= MinorityRebuild && r.Turn == d.in.Self.Name
	return named && d.groupMemory.Rebuilt != r.ID && !d.out()
}

// deciding reports whether this member is running in minority mode, or is about to enter it.
func (d groupArbiter) deciding() bool {
	r := &d.c.Minority
	return d.c.MinorityRev != 0 && r.Survivor == d.in.Self.Name && r.alone()
}

// commitMinority writes the Minority record and, optionally, the answer to the operator's request.
// The write fails if the stored record has changed.
func (d groupArbiter) commitMinority(r *Minority, a *Answer, more ...dcs.Cond) {
	k := d.keys()
	txn := dcs.Txn{If: append([]dcs.Cond{{Key: k.minority(), Modified: d.c.MinorityRev}, d.session.unchanged()}, more...)}
	if r == nil {
		txn.Then = []dcs.Op{{Key: k.minority(), Delete: true}}
	} else {
		txn.Then = []dcs.Op{{Key: k.minority(), Value: encode(*r)}}
	}
	if a != nil {
		d.c.answer(k, &txn, *a)
	}
	d.store.commit(ActMinority, txn)
}

// cancelMinority cancels a request for minority mode before the survivor's server is reconfigured.
func (d groupArbiter) cancelMinority(why string) {
	r := &d.c.Minority
	if r.Step == MinorityHold && d.store.ready() {
		d.commitMinority(r.Before, &Answer{ID: r.ID, Code: AnswerFailed, Why: why, Term: d.c.Reign.Term, Primary: d.c.Grant.Holder})
	}
}

// cancelMinorityForMajority cancels a request for minority mode because a majority has elected a
// leader. A leader that has lost its majority stays in its role for some seconds before it exits, and cancels nothing.
func (d groupArbiter) cancelMinorityForMajority() {
	g := d.in.View.Obs.Group
	if d.c.MinorityRev != 0 && d.c.Minority.Step == MinorityHold && g.Mode == RunNormal && g.Majority {
		d.cancelMinority(fmt.Sprintf("a majority of the group has elected %s", d.in.Self.Name))
	}
}

// awaitOthersStopped makes the survivor wait until all other members are known to be stopped. It returns
// what it is waiting for.
func (d groupArbiter) awaitOthersStopped() (code, why string) {
	r, g := d.c.Minority, d.in.View.Obs.Group
	if d.c.MinorityRev == 0 || r.Survivor != d.in.Self.Name || r.Step != MinorityHold {
		return "", ""
	}
	if r.Founding {
		return d.foundAlone(r, g)
	}
	m := d.groupMemory
	if m.Seen != r.ID {
		m.Seen, m.Since = r.ID, d.now
	}
	end := m.Since.Add(d.set.PromoteLimit)
	d.wakeAt(end)
	further := furtherThan(d.c, d.in.Self.Name, d.in.View.Obs.Timeline, g.Index)
	missing := unproven(d.c, &r)
	switch {
	case g.Majority && g.Leader != 0 && g.Mode == RunNormal && d.now.Sub(m.Since) > d.set.ElectionWait+d.set.Heartbeat:
		d.cancelMinority("the group has a leader")
	case g.Majority && g.Leader != 0 && g.Mode == RunNormal:
		d.wakeAt(m.Since.Add(d.set.ElectionWait + d.set.Heartbeat + 1))
		return cause.Other, "the group has a leader"
	case g.Alone == 0:
		d.cancelMinority("it cannot run in minority mode: it has no vote, cannot be elected, or is a majority by itself")
	case further != "" && !r.Force:
		d.cancelMinority(fmt.Sprintf("%s has more WAL", further))
	case len(missing) == 0:
		d.enterMinority(r, g)
	case d.now >= end:
		d.cancelMinority("these servers are not known to be stopped: " + display.Names(missing))
	default:
		d.fenceGone(r, missing)
		return cause.NotStopped, "these servers are not known to be stopped: " + display.Names(missing)
	}
	return "", ""
}

// enterMinority records that this member runs alone, on condition that the other members' statuses are
// unchanged.
func (d groupArbiter) enterMinority(r Minority, g *Group) {
	if !d.store.ready() || !d.leaseSure() {
		return
	}
	k := d.keys()
	conds := []dcs.Cond{{Key: k.grant(), Modified: d.c.GrantRev}, {Key: k.reign(), Modified: d.c.ReignRev}}
	for i := range d.c.Members {
		m := &d.c.Members[i]
		if m.Name == d.in.Self.Name {
			continue
		}
		conds = append(conds, dcs.Cond{Key: k.session(m.Name), Modified: m.SessionRev})
		if m.Alive() {
			conds = append(conds, dcs.Cond{Key: k.member(m.Name), Modified: m.StatusRev})
		}
	}
	r.Loss = groupLoss(d.c, d.in.Self.Name, d.groupEnd(), g, r.Before)
	r.Step = MinorityAlone
	r.Votes = g.Alone
	r.Before = nil // the survivor of the replaced record is stopped too
	d.commitMinority(&r, nil, conds...)
}

func (d groupArbiter) groupEnd() MemberEnd {
	o := &d.in.View.Obs
	return MemberEnd{Member: d.in.Self.Name, Timeline: o.Timeline, LSN: o.LSN}
}

// fenceGone uses the user's Fencer on members whose managers are gone.
func (d groupArbiter) fenceGone(r Minority, missing []MemberID) {
	g := d.groupMemory
	if g.Fenced != "" && d.store.ready() {
		r.Fenced = append(slices.Clone(r.Fenced), g.Fenced)
		g.Fence, g.Fenced = "", ""
		d.commitMinority(&r, nil)
		return
	}
	if d.in.Self.Fence < FenceStorage || !d.engine.ready() || g.Fenced != "" || d.now < g.ModeAt {
		return
	}
	for _, name := range missing {
		if m := d.c.Member(name); m != nil && !m.Alive() {
			g.Fence = name
			d.order(Action{Kind: ActFence, Term: d.c.Reign.Term, To: name, Upstream: d.upstreamOf(m), Limit: d.set.SwitchoverLimit})
			return
		}
	}
}

// unproven returns the members whose servers are not known to be stopped, including DCF nodes that
// belong to no member. If a member's manager is running, that manager must report the stop. Other
// members must be fenced, or declared stopped by the operator.
func unproven(c *Cluster, r *Minority) []MemberID {
	var out []MemberID
	known, named := 0, 0
	for i := range c.Members {
		m := &c.Members[i]
		st := &m.Status.Group
		if st.Weight > 0 {
			known++
		}
		said := slices.Contains(r.Stopped, m.Name) || slices.Contains(r.Fenced, m.Name)
		switch {
		case m.Name == r.Survivor || slices.Contains(r.Rebuilt, m.Name), r.Founding && !slices.Contains(r.Had, m.Name):
		case m.Alive() && st.Held == r.ID && !m.Status.Running && m.Status.Instance == m.Session.Instance:
		case !m.Alive() && said:
		default:
			out = append(out, m.Name)
		}
	}
	for _, name := range r.Stopped {
		if m := c.Member(name); m == nil || m.Status.Group.Weight == 0 {
			named++
		}
	}
	if s := c.Member(r.Survivor); s != nil && !r.Founding && known+named < s.Status.Group.Voters {
		out = append(out, unknownNode)
	}
	return out
}

// unknownNode stands for nodes of the group that belong to no member.
const unknownNode MemberID = "a node of the group that is not a member"

// furtherThan returns a running member with more WAL than the given position. Its WAL is either
// from a later term, or has more entries in the same term. A stopped server counts with its last
// reported position.
func furtherThan(c *Cluster, name MemberID, timeline uint32, index uint64) MemberID {
	return c.nameOf(func(m *Member) bool {
		st := &m.Status
		further := st.Timeline > timeline || (st.Timeline == timeline && st.Group.Index > index)
		return m.Name != name && m.Alive() && st.Data == DataPresent && further
	})
}

// groupLoss assesses whether the survivor may lack acknowledged writes. The group acknowledges a
// write once nodes with a majority of the votes have it. groupLoss expresses this as a synchronous
// rule for [JudgeLoss]. With equal weights, the rule requires any majority of the voters. With
// unequal weights, K is the smallest number of voters that can form a majority. If an earlier
// survivor is replaced by force, it may hold acknowledged writes that no other member has.
//
// For example, with the weights 3, 1, 1 and 1, a majority has 4 votes, which two nodes can reach. K is then 2.
func groupLoss(c *Cluster, survivor MemberID, end MemberEnd, g *Group, before *Minority) Loss {
	var weights []int
	var voters []MemberID
	for i := range g.Nodes {
		if n := &g.Nodes[i]; n.Weight > 0 {
			weights = append(weights, n.Weight)
			voters = append(voters, memberOfNode(c, n.Node))
		}
	}
	slices.Sort(weights)
	k, sum := 0, 0
	for i := len(weights) - 1; i >= 0 && sum < g.Quorum(); i-- {
		sum += weights[i]
		k++
	}
	in := LossInput{Rules: []SyncRule{{K: k, Members: voters}}, Seen: []MemberEnd{end}, Chosen: survivor}
	for ; before != nil; before = before.Before {
		if before.alone() {
			in.Rules = append(in.Rules, SyncRule{K: 1, Members: []MemberID{before.Survivor}})
		}
	}
	for i := range c.Members {
		if m := &c.Members[i]; m.Name != survivor && m.Alive() && m.Status.Group.Exact && m.Status.Group.Held != "" {
			in.Seen = append(in.Seen, MemberEnd{Member: m.Name, Timeline: m.Status.Timeline, LSN: m.Status.LSN})
		}
	}
	if c.Reign.Unconfirmed { // such commits need not be in any member's WAL
		return Loss{}
	}
	return JudgeLoss(in)
}

// memberOfNode returns the member that a node belongs to. If there is none, it returns a
// placeholder name that matches no member.
func memberOfNode(c *Cluster, node int) MemberID {
	return cmp.Or(c.nameOf(func(m *Member) bool { return m.Status.Group.Node == node }), MemberID(fmt.Sprintf("node %d", node)))
}
