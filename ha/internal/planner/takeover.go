// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package planner

import (
	"fmt"
	"slices"
)

// TakeOver describes a cluster that another HA tool controls, and its settings after the take-over.
type TakeOver struct {
	Shadowed        bool   // the managers are in shadow mode
	Primary, Second string // the members whose servers accept writes
	Invalid         error  // what is wrong with the requested settings
	K               int    // the confirmations that the requested settings require
	Sync            string // the synchronous set that follows from K
	Asynchronous    bool   // replication will be asynchronous
}

// Shadow is what a manager in shadow mode reports; see ha.ShadowRecord.
type Shadow struct {
	Observes              bool // the current run of the manager has published its record
	Leads                 bool // its server accepts writes
	Alien, QualifiedNames bool
	Sync                  string // empty if replication is asynchronous
	Alias, OtherManager   string
	Strangers             int
}

// TakeOver adds each manager's first step to the plan. If the take-over is not possible, it
// lists all obstacles instead.
func (p *Plan) TakeOver(c *Cluster, t TakeOver) {
	if !t.Shadowed {
		p.block(ObstacleNotShadowed, "", "no manager of the cluster is in shadow mode, or the cluster has already been taken over")
		p.refuseObstacles()
		return
	}
	if p.Order.Manager == "" {
		p.block(ObstacleManager, "", "name the other HA tool that you have permanently stopped (Manager); gausskit can detect only the sessions of Patroni and CM")
	}
	if t.Invalid != nil {
		p.block(ObstacleSettings, "", "%v", t.Invalid)
	}
	lead := c.Member(t.Primary)
	if lead == nil {
		p.block(ObstacleNoPrimary, "", "no server accepts writes, as far as the managers can see")
	} else {
		p.Primary, p.Target = lead.Name, lead.Name
	}
	if t.Second != "" {
		p.block(ObstacleSplit, t.Second, "split brain: %s and %s both accept writes", lead.Name, t.Second)
	}
	for i := range c.Members {
		m := &c.Members[i]
		switch {
		case slices.Contains(p.Order.Without, m.Name):
		case !m.Alive:
			p.block(ObstacleMissing, m.Name, "%s; name it in Without to continue anyway", managerDown(m.Name))
		case !m.Shadow.Observes:
			p.block(ObstacleNotReady, m.Name, "%s: its manager has not started observing yet", m.Name)
		case m == lead && m.Down: // set while no manager was running to show the shadow mode
			p.block(ObstacleNotReady, m.Name, "%s is the primary, but is in downtime; end the downtime first", m.Name)
		case m != lead && !m.Shadow.Leads && m.Running && m.IsPrimary:
			p.block(ObstacleSplit, m.Name, "%s: its server is hung, and would accept writes as soon as it resumes", m.Name)
		case lead != nil && m.SystemID != "" && m.SystemID != lead.SystemID:
			p.block(ObstacleForeign, m.Name, "%s", otherDatabase(m.Name))
		}
	}
	for _, name := range p.Order.Without {
		if m := c.Member(name); m == nil || m.Alive {
			p.block(ObstacleMissing, name, "%s is named in Without, but its manager is running, or there is no such member", name)
		}
	}
	if p.refuseObstacles(); p.Refused == "" {
		p.takeOverSteps(c, t, lead)
	}
}

// takeOverSteps lists each manager's first step.
func (p *Plan) takeOverSteps(c *Cluster, t TakeOver, lead *Member) {
	p.step("%s acquires the leader lock for term 1 and keeps its running server: nothing is stopped, started or promoted", lead.Name)
	switch {
	case lead.Shadow.Alien:
		p.step("the synchronous set of %s names standbys that are not members, so it counts as asynchronous until it is replaced", lead.Name)
	case lead.Shadow.Sync != "":
		p.step("the active synchronous set is recorded: %s", lead.Shadow.Sync)
	}
	for i := range c.Members {
		m := &c.Members[i]
		switch {
		case m == lead:
		case !m.Alive:
			p.step("%s: no action, because %s", m.Name, ManagerDown)
		case !m.HasData:
			p.step("%s: its data is copied from %s", m.Name, lead.Name)
		case !m.Running && m.IsPrimary:
			p.step("%s: its server was a primary and becomes a standby of %s: it is started, rewound or copied", m.Name, lead.Name)
		case !m.Running:
			p.step("%s: its server is started as a standby of %s", m.Name, lead.Name)
		case m.Streaming && m.Shadow.Alias != "" && !m.Shadow.QualifiedNames:
			p.step("%s: reconnects to %s under its member name instead of %s; an openGauss server is restarted for that", m.Name, lead.Name, m.Shadow.Alias)
		case m.Streaming:
			p.step("%s: reconnects to %s under its member name; its server keeps running", m.Name, lead.Name)
		default:
			p.step("%s: follows %s, and is rewound or copied if it cannot", m.Name, lead.Name)
		}
	}
	if t.K > 0 {
		p.step("once %d standbys stream under their member names, the synchronous set becomes %s", t.K, t.Sync)
	}
	if len(p.Order.Without) > 0 {
		p.Risk = fmt.Sprintf("make sure that the servers of %v do not accept writes: the managers cannot verify that", p.Order.Without)
	}
	if lead.Shadow.Sync != "" && t.Asynchronous {
		p.risk("replication becomes asynchronous: a failover may lose writes from then on; set Durability.K to keep it synchronous")
	}
	// The records can be older than the tool's exit. The managers look again, and refuse if it remains.
	for i := range c.Members {
		if m := &c.Members[i]; m.Alive && m.Shadow.OtherManager != "" {
			p.risk("%s was connected to the server of %s at the last check; the take-over is refused while it is", m.Shadow.OtherManager, m.Name)
		}
	}
	if lead.NeverPromote {
		p.risk("%s is tagged never to be promoted, but stays primary", lead.Name)
	}
	if n := lead.Shadow.Strangers; n > 0 {
		p.risk("%d standbys of %s have no manager and are left unchanged", n, lead.Name)
	}
}

// StillManaged returns the refusal of a take-over while another HA tool is connected to a member's server.
func StillManaged(member, tool string) string {
	return tool + " is still connected to the server of " + member + "; stop it on every host, and repeat the request"
}
