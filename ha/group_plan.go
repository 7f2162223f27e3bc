// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"fmt"
	"slices"

	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/internal/display"
	"github.com/gausskit/gausskit/ha/internal/planner"
)

// Plans for the run mode and the membership of a DCF group.

// addsConfirmation reports whether the plan only declares more servers stopped for a request that
// is already in progress.
func (p *Plan) addsConfirmation(c *Cluster) bool {
	return c.MinorityRev != 0 && c.Minority.Step != MinorityDone && p.Target == c.Minority.Survivor
}

// planRunMode plans the switch to minority mode, or the return to normal mode.
func (p *Plan) planRunMode(c *Cluster) {
	var loss Loss
	choose := func() planner.Survivor {
		s := p.survivor(c)
		if s == nil {
			return planner.Survivor{Obstacle: p.noSurvivor()}
		}
		chosen := planner.Survivor{
			Name: string(s.Name), Further: string(furtherThan(c, s.Name, s.Status.Timeline, s.Status.Group.Index)),
			Unproven: display.Strings(unproven(c, &Minority{Survivor: s.Name, Stopped: p.Order.Stopped})),
		}
		if loss = p.survivorLoss(c, s); loss.Kind != LossSafe {
			chosen.Loss = loss.String()
		}
		return chosen
	}
	if p.draft(c, func(d *planner.Plan, c *planner.Cluster) { d.RunMode(c, choose) }); p.Refused == "" {
		p.Loss = loss
	}
}

// survivor chooses the member that will run alone: the eligible one with the most WAL.
func (p *Plan) survivor(c *Cluster) *Member {
	var best *Member
	for i := range c.Members {
		m := &c.Members[i]
		st, reason := &m.Status, (fitness{purpose: toDecide, force: p.Order.Force}).judge(c, m)
		switch {
		case reason != ReasonEligible:
		case keptOut(c, m.Name):
			reason = ReasonLeaving
		case !st.Running:
			reason = ReasonNotRunning
		case st.Group.Alone == 0:
			reason = ReasonNoVote
		case p.Order.To != "" && m.Name != p.Order.To:
		case best == nil || furtherStatus(st, &best.Status):
			best = m
		}
		p.Verdicts = append(p.Verdicts, Verdict{Member: m.Name, Reason: reason, Timeline: st.Timeline, LSN: st.LSN})
	}
	if best != nil {
		p.choose(best.Name)
	}
	return best
}

// noSurvivor explains from the verdicts why no member can run alone.
func (p *Plan) noSurvivor() planner.Obstacle {
	name, why := p.Order.To, "no running member can run in minority mode"
	if name != "" {
		why = refusal(name, ReasonNotThere)
	}
	for _, v := range p.Verdicts {
		if name != "" && v.Member == name {
			why, p.Ineligible = refusal(name, v.Reason), name
		} else if name == "" && v.Reason == ReasonNotRunning { // a leader's server exits when it loses the majority, and is restarted
			name, why = v.Member, fmt.Sprintf("the server of %s is not running; repeat the request when it is", v.Member)
			break
		}
	}
	return planner.Obstacle{Kind: planner.ObstacleRole, Member: string(name), Why: why}
}

func furtherStatus(a, b *MemberStatus) bool {
	if a.Timeline != b.Timeline {
		return a.Timeline > b.Timeline
	}
	return a.Group.Index > b.Group.Index
}

// survivorLoss estimates the data lost if member s runs alone. It uses the positions currently in
// the store; members may report more WAL once they have stopped.
func (p *Plan) survivorLoss(c *Cluster, s *Member) Loss {
	g, before := Group{Node: s.Status.Group.Node}, (*Minority)(nil)
	if c.MinorityRev != 0 && c.Minority.alone() {
		before = &c.Minority
	}
	for i := range c.Members {
		st := &c.Members[i].Status.Group
		g.Nodes = append(g.Nodes, GroupNode{Node: st.Node, Weight: st.Weight})
	}
	for i := len(g.Nodes); i < s.Status.Group.Voters; i++ {
		g.Nodes = append(g.Nodes, GroupNode{Node: -i, Weight: 1})
	}
	return groupLoss(c, s.Name, MemberEnd{Member: s.Name, Timeline: s.Status.Timeline, LSN: s.Status.LSN}, &g, before)
}

// runModeTxn returns the transaction that submits or cancels a request to run one member alone in
// minority mode.
func (p *Plan) runModeTxn(k Keys, c *Cluster, by Issue, guard []dcs.Cond) dcs.Txn {
	o, old := &p.Order, &c.Minority
	txn := dcs.Txn{If: append(guard, dcs.Cond{Key: k.minority(), Modified: c.MinorityRev})}
	if o.Mode == RunNormal && old.Step == MinorityHold {
		end := dcs.Op{Key: k.minority(), Delete: true}
		if old.Before != nil {
			end = dcs.Op{Key: k.minority(), Value: encode(*old.Before)}
		}
		txn.Then = []dcs.Op{end}
		c.answer(k, &txn, Answer{ID: old.ID, Code: AnswerCancelled, Why: "cancelled by " + by.Actor, Term: c.Reign.Term},
			Answer{ID: by.ID, Code: AnswerDone, Term: c.Reign.Term})
		return txn
	}
	txn.If = append(txn.If, dcs.Cond{Key: k.answers(), Modified: c.AnswersRev})
	if o.Mode == RunNormal {
		return txn // the managers continue automatically
	}
	rec := Minority{
		ID: by.ID, Survivor: p.Target, Step: MinorityHold, Stopped: o.Stopped, Force: o.Force, By: by.Actor, Why: o.Reason, Wall: by.Wall,
	}
	if c.MinorityRev != 0 && old.Step != MinorityHold { // even a completed request may still keep servers stopped
		before := *old
		rec.Before = &before
	} else if c.MinorityRev != 0 {
		rec.Before = old.Before
	}
	if p.addsConfirmation(c) {
		rec = *old
		for _, name := range o.Stopped {
			if !slices.Contains(rec.Stopped, name) {
				rec.Stopped = append(slices.Clone(rec.Stopped), name)
			}
		}
	}
	for _, name := range o.Stopped { // a member can be declared stopped only while its manager is down
		if m := c.Member(name); m != nil && !m.Alive() {
			txn.If = append(txn.If, dcs.Cond{Key: k.session(name)})
		}
	}
	txn.Then = []dcs.Op{{Key: k.minority(), Value: encode(rec)}}
	return txn
}

// groupSpared reports whether the group keeps its majority without a member.
func groupSpared(c *Cluster, name MemberID) bool {
	sum, quorum := 0, 1
	for i := range c.Members {
		m := &c.Members[i]
		st := &m.Status
		quorum = max(quorum, st.Group.quorum())
		if m.Name != name && m.Alive() && st.Running && st.Group.Majority {
			sum += st.Group.Weight
		}
	}
	return sum >= quorum
}

// planRegroup plans adding a node, removing one, or changing its role.
func (p *Plan) planRegroup(c *Cluster) {
	if d := p.draft(c, (*planner.Plan).Regroup); p.Refused == "" {
		change := *p.Order.Change
		change.Node, p.Order.Change = d.Order.Change.Node, &change
	}
}

func (ch *GroupChange) forPlan() *planner.Change {
	return &planner.Change{Kind: planner.ChangeKind(ch.Kind), Member: string(ch.Member), Node: ch.Node, Address: ch.Address, Role: planner.GroupRole(ch.Role)}
}

// regroupTxn returns the transaction that submits the request.
func (p *Plan) regroupTxn(k Keys, c *Cluster, by Issue, guard []dcs.Cond) dcs.Txn {
	return dcs.Txn{
		If: append(guard, dcs.Cond{Key: k.regroup(), Modified: c.RegroupRev}, dcs.Cond{Key: k.minority(), Modified: c.MinorityRev}),
		Then: []dcs.Op{{Key: k.regroup(), Value: encode(Regroup{
			ID: by.ID, Change: *p.Order.Change, By: by.Actor, Why: p.Order.Reason, Wall: by.Wall, Outside: c.Regroup.Outside,
		})}},
	}
}
