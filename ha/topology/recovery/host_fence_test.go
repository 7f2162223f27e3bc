// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package recovery_test

import (
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/ha/topology/recovery"
)

// stopper is a stub driver with access to the hosts, and hostFencer is one that can also store a fence.
type (
	stopper    struct{ topology.Lifecycle }
	hostFencer struct{ stopper }
)

func (stopper) Supports(topology.Operation, topology.Member) bool     { return true }
func (hostFencer) FenceOnHost(context.Context, topology.Member) error { return nil }

func TestPredictsWhetherTheFenceSurvivesARestart(t *testing.T) {
	for name, test := range map[string]struct {
		operator topology.Operator
		policy   recovery.Policy
		unfenced bool
	}{
		"stored fence":   {hostFencer{}, recovery.Policy{}, false},
		"optional fence": {hostFencer{}, recovery.Policy{AllowUnfenced: true}, true},
		"only a stop":    {stopper{}, recovery.Policy{}, true},
	} {
		w := newWorld(false, 0, 0, 0)
		w.cluster.Operator, w.cluster.Policy = test.operator, test.policy
		if plan := w.cluster.Rehearse(); plan.Refusal != "" || plan.Unfenced != test.unfenced {
			t.Errorf("%s: got %+v, want a plan with Unfenced = %t", name, plan, test.unfenced)
		}
	}
}

func TestSynchronousOpenGaussPrimaryIsFencedAfterwards(t *testing.T) {
	w := newWorld(false, 1, 0, 0)
	w.servers[0].edit = func(m *topology.Member) { m.Kind = topology.OpenGauss }
	w.poll()
	w.cluster.Operator = hostFencer{}
	plan := w.kill(0).cluster.Plan(recovery.Request{Operation: recovery.Failover})
	if len(plan.Steps) == 0 || plan.Steps[len(plan.Steps)-1].Action != recovery.ActFenceHost {
		t.Errorf("got %+v, want a plan that ends by fencing the host", plan)
	}
}

// A promotion lists a former primary that never had a name by its address.
func TestStandbyNameMayBeAnAddress(t *testing.T) {
	w := newWorld(false, 1, 0, 0)
	w.sync.Names = []string{name(1), name(2), address(0)}
	w.poll()
	if plan := w.cluster.Rehearse(); !plan.NoLoss {
		t.Errorf("got the refusal %q, want a lossless failover", plan.Refusal)
	}
	w.sync.Names = append(slices.Clone(w.sync.Names), "gone")
	w.poll()
	if plan := w.cluster.Rehearse(); !strings.Contains(plan.Refusal, "remove it from synchronous_standby_names") {
		t.Errorf("got the refusal %q, want one with a remedy", plan.Refusal)
	}
}
