// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"fmt"
	"slices"

	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/internal/display"
)

// Plans for the run mode of a DCF group.

// addsConfirmation reports whether the plan only declares more servers stopped for a request that
// is already in progress.
func (p *Plan) addsConfirmation(c *Cluster) bool {
	return c.MinorityRev != 0 && c.Minority.Step != MinorityDone && p.Target == c.Minority.Survivor
}

// planRunMode plans the switch to minority mode, or the return to normal mode.
func (p *Plan) planRunMode(c *Cluster) {
	r := &c.Minority
	running := c.MinorityRev != 0 && r.Step != MinorityDone
	switch {
	case !c.Settings.Arbitration.hasGroup():
		p.block(ObstacleMode, "", "only a DCF group has run modes, and this cluster has none")
	case p.Order.Mode > RunMinority:
		p.block(ObstacleMode, "", "run mode %v: want normal or minority", p.Order.Mode)
	case p.Order.Mode == RunNormal && !running:
		p.block(ObstacleMode, "", "the group is already in normal mode")
	case running && r.Founding && r.Step == MinorityHold:
		p.block(ObstacleUnderWay, r.Survivor, "%s is creating the first database of the group", r.Survivor)
	case p.Order.Mode == RunNormal && r.Step == MinorityHold:
		p.Steps = []string{fmt.Sprintf("cancel the request of %s, which %s has not started; all servers are restarted", r.By, r.Survivor)}
	case p.Order.Mode == RunNormal:
		p.planReturn(c)
	case running && (p.Order.To == "" || p.Order.To == r.Survivor):
		p.planConfirmation(c)
	default:
		p.planMinority(c, running)
	}
	p.refuseObstacles()
}

// planReturn lists the conditions that a DCF group must still meet to leave minority mode. No
// request has to be stored, because the member that runs alone returns to normal mode
// automatically.
func (p *Plan) planReturn(c *Cluster) {
	r := &c.Minority
	p.Target = r.Survivor
	p.Steps = []string{"no request is needed: the managers return to normal mode automatically, and this command waits for that"}
	for i := range c.Members {
		m := &c.Members[i]
		switch {
		case m.Name == r.Survivor:
			p.step("%s runs in minority mode, with %d votes", m.Name, r.Votes)
		case slices.Contains(r.Rebuilt, m.Name):
			p.step("%s has been copied from it", m.Name)
		case !m.Alive():
			p.step("%s; its data is copied when it runs again", refusal(m.Name, ReasonDead))
		default:
			p.step("%s is kept stopped until its data is copied", m.Name)
		}
	}
	p.step("normal mode is set as soon as a majority has all WAL")
	if c.Paused() {
		p.step("these steps wait until the pause by %s ends", c.Pause.By)
	}
}

// planConfirmation plans an update of a pending request for minority mode. The update adds the
// members that the operator has now declared stopped.
func (p *Plan) planConfirmation(c *Cluster) {
	r, o := &c.Minority, &p.Order
	p.Target = r.Survivor
	var added []MemberID
	for _, name := range o.Stopped {
		if name == r.Survivor {
			p.block(ObstacleHolder, name, "%s is declared stopped, but it runs in minority mode, or is about to", name)
		} else if !slices.Contains(r.Stopped, name) {
			added = append(added, name)
		}
	}
	if len(added) == 0 {
		p.block(ObstacleUnderWay, r.Survivor, "%s runs in minority mode, or is about to (%s), as requested by %s", r.Survivor, r.Step, r.By)
		return
	}
	p.Steps = []string{fmt.Sprintf("record your confirmation that these servers are stopped: %s", display.Names(added))}
	p.Risk = confirmationRisk(added)
}

func confirmationRisk(list []MemberID) string {
	return fmt.Sprintf("if the server of %s is in fact running and clients reach it, two servers acknowledge writes, and the writes of one of them are lost",
		display.Names(list))
}

// planMinority chooses the member that will run alone in minority mode, and lists the evidence that
// the other members are stopped.
func (p *Plan) planMinority(c *Cluster, running bool) {
	o, r := &p.Order, &c.Minority
	if running {
		p.planReplace(c)
	}
	for i := range c.Members {
		m := &c.Members[i]
		inMinority := running && (m.Name == r.Survivor || slices.Contains(r.Rebuilt, m.Name))
		if m.Alive() && m.Status.Group.Majority && m.Status.Running && !inMinority {
			p.block(ObstacleLeader, m.Name, "%s is connected to a leader that a majority has elected, so minority mode is not needed", m.Name)
			break
		}
	}
	s := p.survivor(c)
	if s == nil {
		p.Obstacles = append(p.Obstacles, p.noSurvivor())
		return
	}
	p.Target = s.Name
	if further := furtherThan(c, s.Name, s.Status.Timeline, s.Status.Group.Index); further != "" && !o.Force {
		p.block(ObstacleBehind, further, "%s has more WAL than %s", further, s.Name)
	}
	p.planProofs(c, s)
	if len(p.Obstacles) > 0 {
		return
	}
	p.step("%s is recorded as the only member that may run without a majority, then set to minority mode with %d votes", s.Name, s.Status.Group.Alone)
	p.step("writes resume, with a single copy")
	p.step("the other members are copied from it one at a time, as soon as their managers run")
	p.step("when a majority has all WAL, normal mode is set; the remaining members are copied after that")
	lossRisk := ""
	p.Loss = p.survivorLoss(c, s)
	if p.Loss.Kind != LossSafe {
		lossRisk = fmt.Sprintf("acknowledged writes that %s does not have are lost: %s, because members that may have them are unreachable", s.Name, p.Loss)
	}
	p.Risk = joinRisk(p.Risk, lossRisk)
}

// planReplace plans a request for minority mode that replaces the member that an earlier request
// chose to run alone.
func (p *Plan) planReplace(c *Cluster) {
	o, r := &p.Order, &c.Minority
	old := c.Member(r.Survivor)
	switch {
	case !o.Force:
		p.block(ObstacleHolder, r.Survivor,
			"%s runs in minority mode, or is about to (%s), as requested by %s; only one member can, so use force to replace it", r.Survivor, r.Step, r.By)
	case old != nil && old.Alive():
		p.step("%s, which runs in minority mode, stops its server", r.Survivor)
	case !slices.Contains(o.Stopped, r.Survivor):
		p.block(ObstacleHolder, r.Survivor,
			"%s runs in minority mode, and its manager is not running: declare it stopped (--stopped) if you know that its server is stopped", r.Survivor)
	}
	if o.Force {
		p.Risk = fmt.Sprintf("writes that only %s has acknowledged are lost", r.Survivor)
	}
}

// planProofs adds to the plan the evidence that each member other than s is stopped.
func (p *Plan) planProofs(c *Cluster, s *Member) {
	o := &p.Order
	var word []MemberID
	for _, name := range unproven(c, &Minority{Survivor: s.Name, Stopped: o.Stopped}) {
		m := c.Member(name)
		switch {
		case m != nil && m.Alive():
			p.step("%s stops its server and confirms the stop", name)
		case m != nil && s.Status.Group.Fencer >= FenceStorage:
			p.step("%s is fenced by the Fencer of %s (%s)", name, s.Name, s.Status.Group.Fencer)
		default:
			p.block(ObstacleUnproven, name,
				"%s: its manager is not running and cannot confirm that the server is stopped: declare it stopped (--stopped) if you know that it is", name)
		}
	}
	for _, name := range o.Stopped {
		m := c.Member(name)
		if name == s.Name {
			p.block(ObstacleUnproven, name, "%s is declared stopped, but it is the member that would run in minority mode", name)
		} else if m == nil || !m.Alive() {
			word = append(word, name)
		}
	}
	if len(word) > 0 {
		p.step("%s: stopped, according to your confirmation", display.Names(word))
		p.Risk = joinRisk(p.Risk, confirmationRisk(word))
	}
}

// survivor chooses the member that will run alone: the eligible one with the most WAL.
func (p *Plan) survivor(c *Cluster) *Member {
	var best *Member
	for i := range c.Members {
		m := &c.Members[i]
		st, reason := &m.Status, (fitness{purpose: toDecide, force: p.Order.Force}).judge(c, m)
		revived := p.revives(c, m)
		if revived && st.State == StateRebuilding && st.Data == DataPresent {
			reason = ReasonEligible // its copy has not begun
		}
		switch {
		case reason != ReasonEligible:
		case keptOut(c, m.Name):
			reason = ReasonLeaving
		case !st.Running && !revived:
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

// revives reports whether the request may start a server that minority mode keeps stopped. If the survivor is lost before
// it has been copied, only such servers have data.
func (p *Plan) revives(c *Cluster, m *Member) bool {
	forced := p.Order.Force && p.Order.To == m.Name
	if !forced || !m.Alive() || mayRun(c, m.Name, m.Status.Group.Rebuilt) {
		return false
	}
	mayHaveNewerData := func(x *Member) bool {
		return x.Alive() && x.Status.Data != DataNone && mayRun(c, x.Name, x.Status.Group.Rebuilt)
	}
	return !c.has(mayHaveNewerData)
}

// noSurvivor explains from the verdicts why no member can run alone.
func (p *Plan) noSurvivor() Obstacle {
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
	return Obstacle{Kind: ObstacleRole, Member: name, Why: why}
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
