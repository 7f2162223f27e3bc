// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package planner

import (
	"fmt"
	"slices"
	"strings"
)

// Stop plans the stop of all servers.
func (p *Plan) Stop(c *Cluster) {
	if c.Pause.Stopped {
		p.step("the stop was already requested by %s; wait until all servers have stopped", c.Pause.By)
		return
	}
	if p.Refused = stopObstacle(c); p.Refused != "" {
		return
	}
	if c.Locked {
		p.step("%s shuts its server down and sends its last WAL to the standbys; writes stop", c.Primary)
	}
	p.step("the standbys shut their servers down")
	p.step("the managers keep all servers stopped until gausskit start, even after a reboot; %s will be the primary then", c.Holder)
	if c.Paused && !c.Pause.OutlastsStop && !c.Pause.Starting {
		p.step("replace the pause by %s: %s", c.Pause.By, c.Pause.Reason)
	}
	p.risk("all clients are disconnected")
	if servers := UnmanagedServers(c); servers != "" {
		p.risk("%s", servers)
	}
}

// stopObstacle returns why the cluster cannot be stopped now, or "".
func stopObstacle(c *Cluster) string {
	switch {
	case c.DatabaseElects:
		return fmt.Sprintf("a cluster with arbitration %s cannot be stopped as a whole; stop its managers instead", c.Arbitration)
	case c.Source != nil:
		return "a standby cluster has no primary to keep; stop its managers instead"
	case c.Term == 0:
		return "the cluster has had no primary yet; stop its managers instead"
	case c.Pause.Upgrade:
		return "a major upgrade is in progress; wait for it, or run gausskit upgrade --undo"
	case c.Request != nil:
		return fmt.Sprintf("a %s requested by %s is in progress", c.Request.Kind, c.Request.By)
	case c.Locked && !c.Promoted:
		return fmt.Sprintf("%s is being promoted; try again when it accepts writes", c.Primary)
	case c.Recovering:
		return "the store is being recovered"
	}
	for i := range c.Members {
		switch m := &c.Members[i]; {
		case m.Alive && m.Order != nil:
			return fmt.Sprintf("a %s of %s is in progress", m.Order.Kind, m.Name)
		case m.Known && !m.CanHalt && (m.Alive || m.Name == c.Holder):
			return fmt.Sprintf("the manager of %s is an older release that cannot keep its server stopped; upgrade that manager", m.Name)
		}
	}
	return ""
}

// UnmanagedServers describes the servers that a stop cannot reach, or returns "".
func UnmanagedServers(c *Cluster) string {
	var names []string
	for i := range c.Members {
		if m := &c.Members[i]; !m.Alive && !m.Halted {
			names = append(names, m.Name)
		}
	}
	if names == nil {
		return ""
	}
	writes := ""
	if c.OutlastsLease && slices.Contains(names, c.Holder) {
		writes = fmt.Sprintf(", and %s may still accept writes", c.Holder)
	}
	return fmt.Sprintf("no manager is connected to the store on %s, so a server there may still be running%s; the manager stops it when it returns", strings.Join(names, ", "), writes)
}

// Start plans the start of a stopped cluster.
func (p *Plan) Start(c *Cluster) {
	if !c.Pause.Stopped && !c.Pause.Starting {
		if c.Paused && !c.Writable {
			p.refuse("the cluster is not stopped, but paused by %s: %s; run gausskit resume", c.Pause.By, c.Pause.Reason)
		}
		p.step("the cluster is not stopped; wait until it accepts writes")
		return
	}
	p.Target = c.Holder
	if m := c.Member(p.Target); m == nil || !m.Alive {
		p.step("wait for the manager of %s, which is not connected to the store; to continue without it, run gausskit failover after this command", p.Target)
	}
	p.step("%s starts its server as the primary, and the standbys follow it; writes resume", p.Target)
	if c.Pause.Kept {
		p.step("the pause by %s continues: %s", c.Pause.By, c.Pause.Reason)
	} else {
		p.step("automatic failover resumes when the standbys are streaming")
	}
}
