// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// TestNodeReportsItsCluster checks that a node provides what health checks and graphs need, even
// while the store is unreachable.
func TestNodeReportsItsCluster(t *testing.T) {
	inLab(t, func(l *lab) {
		primary := l.healthy(3, func(c *ha.Config) { c.Settings.Durability = ha.Durability{K: 1, Quorum: true} })
		l.write(primary, "a")
		standby := l.other(primary)
		node := l.nodes[standby]
		l.eventually(time.Minute, "a standby that confirms and has everything", func() bool {
			s := node.Status()
			return s.Sync && s.Streaming && s.Answers && s.Newest != 0 && s.Lag == 0 && s.Applied == s.Newest && s.Upstream == primary
		})
		if s := l.nodes[primary].Status(); s.Sync || s.Lag != 0 || s.Newest != s.LSN || s.Phases.Promoted <= 0 {
			l.Errorf("the primary says %+v", s)
		}
		for _, line := range l.lines {
			line.cut(true)
		}
		l.eventually(time.Minute, "a lost store", func() bool { return node.Status().StoreProblem != "" })
		c, known := node.Cluster()
		if !known || c.Cluster != "c1" || c.Primary != primary || len(c.Members) != 3 {
			l.Errorf("Cluster = %+v, %v; want c1 with three members and the primary %s", c, known, primary)
		}
		counts := node.Counts()
		if a := counts.Actions[ha.ActObserve]; a.Done == 0 || counts.Decisions == 0 || counts.States[ha.StateStandby] == 0 {
			l.Errorf("counts = %+v, want observations, decisions and a change to standby", counts)
		}
		requests, failed := uint64(0), uint64(0)
		for _, b := range counts.Store {
			requests += b.N
		}
		for kind, a := range counts.Actions {
			if lane := kind.Lane(); lane == ha.LaneStore || lane == ha.LaneRenew {
				requests -= a.Done + a.Failed
				failed += a.Failed
			}
		}
		if requests != 0 || failed == 0 || counts.StoreTime <= 0 {
			l.Errorf("%d requests more than actions, %d failed, in %v", requests, failed, counts.StoreTime)
		}
		for _, line := range l.lines {
			line.cut(false)
		}
	})
}

// TestExitedNodeIsNotHealthy checks that a node that has exited does not report that it is healthy.
func TestExitedNodeIsNotHealthy(t *testing.T) {
	inLab(t, func(l *lab) {
		node := l.nodes[l.healthy(1)]
		if ago, hangs := node.Pulse(); hangs || ago > ha.DefaultTTL {
			l.Errorf("decided %v ago, hangs: %v", ago, hangs)
		}
		if err := node.Close(l.Context()); err != nil {
			l.Fatal(err)
		}
		if _, hangs := node.Pulse(); !hangs || node.Status().TakesWrites {
			l.Errorf("hangs = %v with the status %+v, want true and no writes", hangs, node.Status())
		}
	})
}

// TestRequestIsRecorded checks that if the context expires during a request, the caller still gets
// the request's ID and can use it to wait for the answer again.
func TestRequestIsRecorded(t *testing.T) {
	inLab(t, func(l *lab) {
		primary := l.healthy(2)
		admin := l.admin.As("anna")
		if admin.Cluster() != "c1" {
			l.Errorf("Cluster = %q, want c1", admin.Cluster())
		}
		for _, e := range l.engines {
			e.set(func(ctx context.Context, call string) error {
				if call == "promote" {
					select {
					case <-time.After(2 * time.Second):
					case <-ctx.Done():
					}
				}
				return nil
			})
		}
		plan, err := admin.Plan(l.Context(), ha.Order{Kind: ha.OrderSwitchover})
		if err != nil {
			l.Fatal(err)
		}
		short, cancel := context.WithTimeout(l.Context(), time.Second)
		defer cancel()
		first, err := admin.Apply(short, plan)
		if first.ID == "" || !errors.Is(err, context.DeadlineExceeded) {
			l.Fatalf("answer = %+v, %v; want an ID and a timeout", first, err)
		}
		last, err := admin.AwaitAnswer(l.Context(), first.ID)
		if err != nil || last.ID != first.ID || last.Code != ha.AnswerDone || last.Primary == primary {
			l.Errorf("answer = %+v, %v; want the request %s done with a new primary", last, err, first.ID)
		}
		if by := l.status().Reign.Actor; by != "anna" {
			l.Errorf("ordered by %q; want \"anna\"", by)
		}
	})
}
