// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"cmp"
	"context"
	"fmt"

	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/internal/display"
)

// This file plans and submits the requests to stop and start a whole cluster, and waits for their results. See
// decide_cluster_stop.go for the managers' part.

// planStop plans the stop of all servers.
func (p *Plan) planStop(c *Cluster) {
	if c.Pause.Stopped {
		p.step("the stop was already requested by %s; wait until all servers have stopped", c.Pause.By)
		return
	}
	p.Refused = stopObstacle(c)
	if p.Refused != "" {
		return
	}
	p.Steps = append(p.Steps, stopSteps(c)...)
	if c.Paused() && !keepsPause(c) && !c.Pause.Starting {
		p.step("replace the pause by %s: %s", c.Pause.By, c.Pause.Reason)
	}
	p.risk("all clients are disconnected")
	if risk := stopRisk(c); risk != "" {
		p.risk("%s", risk)
	}
	if servers := unmanagedServers(c); servers != "" {
		p.risk("%s", servers)
	}
}

// stopObstacle returns why the cluster cannot be stopped now, or "".
func stopObstacle(c *Cluster) string {
	switch {
	case c.Reign.Term == 0:
		return "the cluster has had no primary yet; stop its managers instead"
	case c.Pause.Upgrade:
		return "a major upgrade is in progress"
	case c.RequestRev != 0:
		return fmt.Sprintf("a %s requested by %s is in progress", c.Request.Kind, c.Request.By)
	case c.GrantRev != 0 && !c.Reign.Promoted && c.FollowingRev == 0:
		return fmt.Sprintf("%s is being promoted; try again when it accepts writes", c.Grant.Holder)
	case c.recovering():
		return "the store is being recovered"
	}
	// An older manager that returns during the stop may start its server.
	older := func(m *Member) bool { return m.Known && !m.canHalt(c) }
	olderCouldWrite := mayWriteAlone(c, older)
	for i := range c.Members {
		switch m := &c.Members[i]; {
		case m.Alive() && m.OrderRev != 0:
			return fmt.Sprintf("a %s of %s is in progress", m.Order.Kind, m.Name)
		case older(m) && (m.Alive() || m.Name == c.Reign.Holder || olderCouldWrite):
			return fmt.Sprintf("the manager of %s is an older release that cannot keep its server stopped; upgrade that manager", m.Name)
		}
	}
	return groupStopObstacle(c)
}

// unmanagedServers describes the servers that a stop cannot reach, or returns "".
func unmanagedServers(c *Cluster) string {
	unmanaged := func(m *Member) bool { return !m.Alive() && m.Status.Halted != c.Pause.stopID() }
	names := c.namesOf(unmanaged)
	if names == nil {
		return ""
	}
	writes := ""
	if mayWriteAlone(c, unmanaged) {
		writes = fmt.Sprintf(", and %s may still accept writes", c.Reign.Holder)
	}
	return fmt.Sprintf("no manager is connected to the store on %s, so a server there may still be running%s; the manager stops it when it returns",
		display.Names(names), writes)
}

// planStart plans the start of a stopped cluster.
func (p *Plan) planStart(c *Cluster) {
	if !c.Pause.Stopped && !c.Pause.Starting {
		primary := c.Member(c.Grant.Holder)
		serves := primary != nil && primary.Alive() && (primary.Status.Writable || primary.runsAsMainStandby())
		if c.Paused() && !serves {
			p.refuse("the cluster is not stopped, but paused by %s: %s", c.Pause.By, c.Pause.Reason)
		}
		p.step("the cluster is not stopped; wait until it accepts writes")
		return
	}
	p.Target = primaryAfterStop(c)
	p.Steps = append(p.Steps, startSteps(c)...)
	if c.Pause.Kept {
		p.step("the pause by %s continues: %s", c.Pause.By, c.Pause.Reason)
	} else {
		p.step("automatic failover resumes when the standbys are streaming")
	}
}

// outlastsLease reports whether the last primary may accept writes without the leader lock.
func (c *Cluster) outlastsLease() bool {
	return needsPromises(c) || (c.Reign.FailSafe != nil && !c.Reign.Released)
}

// keepsPause reports whether an operator's open-ended pause continues after a stop and a start.
func keepsPause(c *Cluster) bool {
	if c.Pause.Starting {
		return c.Pause.Kept
	}
	return c.Paused() && c.Pause.Until == 0
}

// planWhileStopped refuses the requests that need a running server or would end the stop.
func (p *Plan) planWhileStopped(c *Cluster) {
	allowed := oneOf(p.Order.Kind, OrderStop, OrderStart, OrderConfig, OrderCancel, OrderRemove, OrderDowntime, OrderEndDowntime, OrderForget, OrderPartner)
	if c.Pause.Stopped && !allowed {
		p.Refused = "the cluster is stopped"
		if c.Pause.Restore {
			p.Refused += " for a restore"
		}
		p.Code = ""
		p.Ineligible = ""
		p.Verdicts = nil
	}
}

// stopTxn records a request to stop or start the cluster. A repeated request changes nothing.
func (p *Plan) stopTxn(k Keys, c *Cluster, by Issue, guard []dcs.Cond) dcs.Txn {
	txn, next := dcs.Txn{If: guard}, c.Pause
	switch {
	case p.Order.Kind == OrderStart && next.Stopped:
		next.Stopped = false
		next.Starting = true
		next.Restore = false
		next.Wall = by.Wall
	case p.Order.Kind == OrderStart, next.Stopped:
		return txn
	case keepsPause(c):
		next = Pause{Reason: next.Reason, By: next.By, Wall: by.Wall, Stopped: true, Kept: true}
	default:
		next = Pause{Reason: cmp.Or(p.Order.Reason, "gausskit stop"), By: by.Actor, Wall: by.Wall, Stopped: true}
	}
	txn.Then = []dcs.Op{{Key: k.pause(), Value: encode(next)}}
	return txn
}

// awaitStopOrStart waits until a request to stop or start the cluster has had its effect. The
// records that it watches are not older than the request, which has the given revision.
func (a *Admin) awaitStopOrStart(ctx context.Context, kind OrderKind, revision dcs.Revision) (Answer, error) {
	waiting := "the store does not respond"
	reversed := func(c *Cluster) bool { return c.Pause.Stopped != (kind == OrderStop) }
	c, err := a.waitFor(ctx, func(c *Cluster) bool {
		if c.Revision < revision {
			return false
		}
		if kind == OrderStop {
			waiting = stopProgress(c)
		} else {
			waiting = startProgress(a.cluster, c)
		}
		return waiting == "" || reversed(c)
	})
	switch {
	case err != nil:
		return Answer{}, err
	case c == nil:
		return Answer{}, fmt.Errorf("ha: %s of %s has not finished, and the managers continue it: %s: %w", kind, a.cluster, waiting, context.Cause(ctx))
	case reversed(c):
		const why = "another request has reversed it"
		return Answer{Code: AnswerFailed, Why: why, Term: c.Reign.Term}, &RefusedError{Order: kind, Why: why, Failed: true}
	}
	answer := Answer{Code: AnswerDone, Term: c.Reign.Term, Primary: c.Reign.Holder}
	if kind == OrderStop {
		answer.Primary = primaryAfterStop(c)
		answer.Why = unmanagedServers(c)
	} else if c.FollowingRev != 0 {
		answer.Primary = ""
	}
	return answer, nil
}

// stopProgress says what a stop is waiting for, or returns "" if it has finished.
func stopProgress(c *Cluster) string {
	names := c.namesOf(func(m *Member) bool { return m.Alive() && !m.halted(c) })
	if names == nil {
		return ""
	}
	return "waiting for the servers of " + display.Names(names)
}

// startProgress says what a start is waiting for, or returns "" if it has finished.
func startProgress(name string, c *Cluster) string {
	s := StatusOf(name, c)
	if alarm, blocked := s.WritesBlocked(); blocked {
		return alarm.Text
	}
	if c.Pause.Starting {
		return "waiting for the standbys to stream"
	}
	return ""
}
