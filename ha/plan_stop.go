// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"cmp"
	"context"
	"fmt"

	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/internal/display"
	"github.com/gausskit/gausskit/ha/internal/planner"
)

// This file submits the requests to stop and start a whole cluster, and waits for their results. See
// grant_cluster_stop.go for the managers' part.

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
		p.Refused, p.Code, p.Ineligible, p.Verdicts = "the cluster is stopped; run gausskit start first", "", "", nil
	}
}

// stopTxn records a request to stop or start the cluster. A repeated request changes nothing.
func (p *Plan) stopTxn(k Keys, c *Cluster, by Issue, guard []dcs.Cond) dcs.Txn {
	txn, next := dcs.Txn{If: guard}, c.Pause
	switch {
	case p.Order.Kind == OrderStart && next.Stopped:
		next.Stopped, next.Starting, next.Wall = false, true, by.Wall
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
		answer.Why = planner.UnmanagedServers(c.forPlan(a.cluster))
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
