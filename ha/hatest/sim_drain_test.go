// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package hatest_test

import (
	"slices"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/hatest"
)

// TestClientsAreHeldOnlyForPlannedChanges runs random faults in all modes. Clients must be held when a requested
// change begins, and must not stay held on a server that accepts writes.
func TestClientsAreHeldOnlyForPlannedChanges(t *testing.T) {
	seen := map[string]bool{}
	for seed := range uint64(640) {
		o := hatest.WithClients(hatest.ThemedOptions(seed, 0, hatest.ThemeOf(seed)))
		heldSince, drained := map[string]ha.Instant{}, map[string]bool{}
		o.Decided = func(in *ha.Input, d *ha.Decision) {
			if m := &d.Machine.Drain; !m.Holding || !in.Machine.Drain.Holding || !in.View.Obs.Writable || d.Machine.Job.Step == ha.JobBegun {
				heldSince[in.Self.Instance] = in.Now
			} else if drained[m.ID] = true; m.Until != 0 && in.Now > max(m.Until, heldSince[in.Self.Instance].Add(10*time.Second)) {
				t.Errorf("seed %d: %s still holds its clients at %v", seed, in.Self.Name, in.Now)
			}
			if kind, held := plannedChange(in, d, drained); kind != "" {
				if seen[kind] = true; !held {
					t.Errorf("seed %d: %s begins a %s at %v without holding clients", seed, in.Self.Name, kind, in.Now)
				}
			}
		}
		if r := hatest.RunSchedule(o, hatest.RandomSchedule(seed, o, hatest.ThemeOf(seed))); r.Broken != nil {
			t.Errorf("seed %d: %v", seed, r.Broken)
		}
	}
	if len(seen) != 3 {
		t.Errorf("the seeds covered only %v", seen)
	}
}

// plannedChange returns the kind of requested change that a decision begins, if any.
func plannedChange(in *ha.Input, d *ha.Decision, drained map[string]bool) (kind string, held bool) {
	c := in.View.Cluster
	promotes := slices.ContainsFunc(d.Actions, func(a ha.Action) bool { return a.Kind == ha.ActPromote })
	switch {
	case d.Trigger == ha.TriggerHandOver && c.Request.Kind != ha.RequestFailover:
		return "switchover", in.Machine.Drain.Holding
	case d.To == ha.StatePrimary && d.Machine.Job.Step == ha.JobBegun && in.Machine.Job.Step == ha.JobSeen:
		return "restart", d.Machine.Drain.Holding
	case promotes && d.To == ha.StateStandby && d.Machine.Group.AskedID == c.Request.ID && c.Request.To == in.Self.Name:
		if leader := c.Member(c.Reign.Holder); leader.Alive() && leader.Status.HasClients {
			return "change of the database's leader", drained[c.Request.ID]
		}
	}
	return "", false
}
