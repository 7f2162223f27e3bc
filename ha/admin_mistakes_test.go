// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"encoding/json"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/hatest"
)

// TestMistypedClusterIsRefused checks that a request for an unknown cluster writes nothing, and
// that the status does not report the unknown cluster as an outage.
func TestMistypedClusterIsRefused(t *testing.T) {
	inLab(t, func(l *lab) {
		l.healthy(1)
		admin := ha.NewAdmin(l.store, "ordres", "ann")
		const want = `the store has no cluster "ordres"`
		if err := admin.Pause(l.Context(), "upgrade"); !errors.Is(err, ha.ErrRefused) || !strings.Contains(err.Error(), want) {
			l.Errorf("Pause = %v, want a refusal with %q", err, want)
		}
		if s, err := admin.Status(l.Context()); err != nil || !strings.Contains(strings.Join(s.Alarms(), "\n"), want) {
			l.Errorf("alarms = %q, %v; want %q", s.Alarms(), err, want)
		}
		all, err := l.store.Load(l.Context(), "")
		if err != nil {
			l.Fatal(err)
		}
		for _, e := range all.Entries {
			if strings.Contains(e.Key, "ordres") {
				l.Errorf("%s was written", e.Key)
			}
		}
	})
}

// TestSizeWithoutUnitIsExplained checks the error for a size without a unit. Patroni users are
// likely to write one, because Patroni's lag limit is a bare number.
func TestSizeWithoutUnitIsExplained(t *testing.T) {
	var s ha.Settings
	if err := json.Unmarshal([]byte(`{"maxLag": 1048576}`), &s); err == nil || !strings.Contains(err.Error(), `like "16 MiB"`) {
		t.Error(err)
	}
}

// played returns a simulated cluster that has settled and then run the given commands.
func played(t *testing.T, o hatest.Options, commands ...string) *hatest.Cluster {
	t.Helper()
	c := hatest.NewCluster(o)
	if !c.Settle(time.Minute) {
		t.Fatalf("the cluster did not settle; broken rule: %v", c.Broken())
	}
	for _, command := range commands {
		if err := c.Do(command); err != nil {
			t.Fatal(err)
		}
	}
	return c
}

// TestApprovalShowsTheRiskOfAFailover checks that the plan for an approval shows the risk of the
// failover. This must hold even if an old synchronous rule is still stored after K was lowered to
// 0.
func TestApprovalShowsTheRiskOfAFailover(t *testing.T) {
	c := played(t, hatest.Options{Members: 2, Settings: ha.Settings{Approve: true, Durability: ha.Durability{K: 1}}},
		"sync 0", "run 1s", "slow-log standby 5m", "run 1s", "crash primary", "run 20s")
	r := c.Records()
	if len(r.Rules) == 0 {
		t.Fatal("the record has no rule, so this shows nothing")
	}
	for _, kind := range []ha.OrderKind{ha.OrderFailover, ha.OrderApprove} {
		if p := ha.MakePlan("sim", r, ha.Order{Kind: kind}, nil); p.Refused != "" || !strings.Contains(p.Risk, "may be lost") {
			t.Errorf("%v: refusal %q, risk %q; want no refusal and a risk of loss", kind, p.Refused, p.Risk)
		}
	}
}

// TestDeadProbeWaitsForADowntime checks that a primary steps down only when another member may
// succeed it.
func TestDeadProbeWaitsForADowntime(t *testing.T) {
	c := played(t, hatest.Options{Members: 2}, "downtime standby 2h", "run 20s")
	primary := c.Primary()
	if err := c.Do("probe primary dead"); err != nil {
		t.Fatal(err)
	}
	c.Run(time.Minute)
	acked := c.Acked()
	c.Run(5 * time.Second)
	if c.Primary() != primary || c.Acked() == acked || c.Broken() != nil {
		t.Errorf("the primary is %q, was %q; %d rows in 5 s; %v", c.Primary(), primary, c.Acked()-acked, c.Broken())
	}
}
