// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package planner

import (
	"fmt"
	"slices"

	"github.com/gausskit/gausskit/ha/internal/display"
)

// Minority is the recovery of a DCF group from a lost majority; see ha.Minority.
type Minority struct {
	Survivor, Step, By string
	Holds, Alone, Done bool // the step is the first one, one in minority mode, or the last one
	Founding           bool
	Votes              int
	Stopped, Rebuilt   []string
}

// Survivor is the member that would run alone.
type Survivor struct {
	Name     string // empty if there is none; Obstacle then says why
	Obstacle Obstacle
	Further  string   // a running member with more WAL, if any
	Unproven []string // the members whose servers are not known to be stopped
	Loss     string   // empty if no acknowledged write is lost
}

// RunMode plans the switch to minority mode, or the return to normal mode. It calls choose if a
// member is to run alone.
func (p *Plan) RunMode(c *Cluster, choose func() Survivor) {
	r := c.Minority
	running := r != nil && !r.Done
	switch {
	case !c.HasGroup:
		p.block(ObstacleMode, "", "only a DCF group has run modes, and this cluster has none")
	case p.Order.UnknownMode != "":
		p.block(ObstacleMode, "", "run mode %v: want normal or minority", p.Order.UnknownMode)
	case p.Order.ToNormal && !running:
		p.block(ObstacleMode, "", "the group is already in normal mode")
	case running && r.Founding && r.Holds:
		p.block(ObstacleUnderWay, r.Survivor, "%s is creating the first database of the group", r.Survivor)
	case p.Order.ToNormal && r.Holds:
		p.Steps = []string{fmt.Sprintf("cancel the request of %s, which %s has not started; all servers are restarted", r.By, r.Survivor)}
	case p.Order.ToNormal:
		p.planReturn(c)
	case running && (p.Order.To == "" || p.Order.To == r.Survivor):
		p.planConfirmation(c)
	default:
		p.planMinority(c, running, choose)
	}
	p.refuseObstacles()
}

// planReturn lists the conditions that a DCF group must still meet to leave minority mode. No
// request has to be stored, because the member that runs alone returns to normal mode
// automatically.
func (p *Plan) planReturn(c *Cluster) {
	r := c.Minority
	p.Target = r.Survivor
	p.Steps = []string{"no request is needed: the managers return to normal mode automatically, and this command waits for that"}
	for i := range c.Members {
		m := &c.Members[i]
		switch {
		case m.Name == r.Survivor:
			p.step("%s runs in minority mode, with %d votes", m.Name, r.Votes)
		case slices.Contains(r.Rebuilt, m.Name):
			p.step("%s has been copied from it", m.Name)
		case !m.Alive:
			p.step("%s; its data is copied when it runs again", managerDown(m.Name))
		default:
			p.step("%s is kept stopped until its data is copied", m.Name)
		}
	}
	p.step("normal mode is set as soon as a majority has all WAL")
	if c.Paused {
		p.step("these steps wait until the pause by %s ends", c.Pause.By)
	}
}

// planConfirmation plans an update of a pending request for minority mode. The update adds the
// members that the operator has now declared stopped.
func (p *Plan) planConfirmation(c *Cluster) {
	r, o := c.Minority, &p.Order
	p.Target = r.Survivor
	var added []string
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

func confirmationRisk(list []string) string {
	return fmt.Sprintf("if the server of %s is in fact running and clients reach it, two servers acknowledge writes, and the writes of one of them are lost", display.Names(list))
}

// planMinority chooses the member that will run alone in minority mode, and lists the evidence that
// the other members are stopped.
func (p *Plan) planMinority(c *Cluster, running bool, choose func() Survivor) {
	o, r := &p.Order, c.Minority
	if running {
		p.planReplace(c)
	}
	for i := range c.Members {
		m := &c.Members[i]
		inMinority := running && (m.Name == r.Survivor || slices.Contains(r.Rebuilt, m.Name))
		if m.Alive && m.Group.Majority && m.Running && !inMinority {
			p.block(ObstacleLeader, m.Name, "%s is connected to a leader that a majority has elected, so minority mode is not needed", m.Name)
			break
		}
	}
	chosen := choose()
	s := c.Member(chosen.Name)
	if s == nil {
		p.Obstacles = append(p.Obstacles, chosen.Obstacle)
		return
	}
	p.Target = s.Name
	if further := chosen.Further; further != "" && !o.Force {
		p.block(ObstacleBehind, further, "%s has more WAL than %s", further, s.Name)
	}
	p.planProofs(c, s, chosen.Unproven)
	if len(p.Obstacles) > 0 {
		return
	}
	p.step("%s is recorded as the only member that may run without a majority, then set to minority mode with %d votes", s.Name, s.Group.Alone)
	p.step("writes resume, with a single copy")
	p.step("the other members are copied from it one at a time, as soon as their managers run")
	p.step("when a majority has all WAL, normal mode is set; the remaining members are copied after that")
	lossRisk := ""
	if chosen.Loss != "" {
		lossRisk = fmt.Sprintf("acknowledged writes that %s does not have are lost: %s, because members that may have them are unreachable", s.Name, chosen.Loss)
	}
	p.Risk = joinRisk(p.Risk, lossRisk)
}

// planReplace plans a request for minority mode that replaces the member that an earlier request
// chose to run alone.
func (p *Plan) planReplace(c *Cluster) {
	o, r := &p.Order, c.Minority
	old := c.Member(r.Survivor)
	switch {
	case !o.Force:
		p.block(ObstacleHolder, r.Survivor, "%s runs in minority mode, or is about to (%s), as requested by %s; only one member can, so use force to replace it", r.Survivor, r.Step, r.By)
	case old != nil && old.Alive:
		p.step("%s, which runs in minority mode, stops its server", r.Survivor)
	case !slices.Contains(o.Stopped, r.Survivor):
		p.block(ObstacleHolder, r.Survivor, "%s runs in minority mode, and its manager is not running: declare it stopped (--stopped) if you know that its server is stopped", r.Survivor)
	}
	if o.Force {
		p.Risk = fmt.Sprintf("writes that only %s has acknowledged are lost", r.Survivor)
	}
}

// planProofs adds to the plan the evidence that each member other than s is stopped.
func (p *Plan) planProofs(c *Cluster, s *Member, unproven []string) {
	o := &p.Order
	var word []string
	for _, name := range unproven {
		m := c.Member(name)
		switch {
		case m != nil && m.Alive:
			p.step("%s stops its server and confirms the stop", name)
		case m != nil && s.Group.Fencer != "":
			p.step("%s is fenced by the Fencer of %s (%s)", name, s.Name, s.Group.Fencer)
		default:
			p.block(ObstacleUnproven, name, "%s: its manager is not running and cannot confirm that the server is stopped: declare it stopped (--stopped) if you know that it is", name)
		}
	}
	for _, name := range o.Stopped {
		m := c.Member(name)
		if name == s.Name {
			p.block(ObstacleUnproven, name, "%s is declared stopped, but it is the member that would run in minority mode", name)
		} else if m == nil || !m.Alive {
			word = append(word, name)
		}
	}
	if len(word) > 0 {
		p.step("%s: stopped, according to your confirmation", display.Names(word))
		p.Risk = joinRisk(p.Risk, confirmationRisk(word))
	}
}
