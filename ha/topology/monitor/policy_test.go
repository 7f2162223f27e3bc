// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package monitor_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha/dcs/memory"
	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/ha/topology/monitor"
)

func TestGlobalSwitchSurvivesARestart(t *testing.T) {
	inVirtualTime(t, func(b *bench) {
		_, stop := b.start(b.store)
		b.ok(b.client.SetGlobalRecovery(b.t.Context(), false))
		stop()
		b.start(b.store)
		b.fail("db0:1", topology.Refused)
		pass(30 * time.Second)
		b.expect()
		if blocked := b.show().Blocked; !strings.Contains(blocked, "alice disabled recovery for all clusters") {
			b.t.Errorf("recovery is blocked by %q, want the global switch", blocked)
		}
		b.ok(b.client.SetGlobalRecovery(b.t.Context(), true))
		pass(2 * time.Second)
		b.expect("promote db1:1")
	})
}

func TestFailoverStaysInTheRegion(t *testing.T) {
	inVirtualTime(t, func(b *bench) {
		b.settings.Recovery.SameRegion = true
		b.settings.Members = []monitor.MemberSettings{{Match: "db[02]", Region: "east"}, {Match: "(db1)", Region: "$1", Promotion: "prefer"}}
		b.start(b.store)
		b.fail("db0:1", topology.Refused)
		pass(2 * time.Second)
		b.expect("promote db2:1")
	})
}

// labelled adds labels to the results of a driver's probes.
type labelled struct {
	*servers
	labels map[string]topology.Labels
}

func (d labelled) Probe(ctx context.Context, address string) (topology.Member, error) {
	m, err := d.servers.Probe(ctx, address)
	m.Labels = d.labels[address]
	return m, err
}

func TestLabelsSelectRecoveryAndTheCandidate(t *testing.T) {
	inVirtualTime(t, func(b *bench) {
		driver := labelled{b.servers.add("x", 1).add("y", 1), map[string]topology.Labels{"db0:1": {ClusterAlias: "shop"}, "db1:1": {Promotion: "never"}}}
		settings := monitor.Settings{
			Seeds: []string{"db0:1", "x0:1", "y0:1"}, Recovery: monitor.Recovery{Clusters: []string{"shop"}},
			Aliases: []monitor.AliasRule{{Match: "0:1", Alias: "twin"}},
		}
		store := memory.New()
		defer store.Close()
		m, err := monitor.New(monitor.Config{Settings: settings, Store: store, Drivers: []topology.Driver{driver}})
		b.ok(err)
		ctx, cancel := context.WithCancel(b.t.Context())
		done := make(chan struct{})
		go func() { defer close(done); m.Run(ctx) }()
		defer func() { cancel(); <-done }()
		pass(3 * time.Second)
		if _, err := m.Cluster("twin"); !errors.Is(err, monitor.ErrInvalid) {
			b.t.Errorf("the lookup of an alias that two clusters have returned %v, want ErrInvalid", err)
		}
		b.fail("db0:1", topology.Refused)
		pass(2 * time.Second)
		b.expect("promote db2:1")
	})
}

func TestShowsOnlyTheStepThatIsStillRunning(t *testing.T) {
	inVirtualTime(t, func(b *bench) {
		b.start(b.store)
		b.hangAt("detach db2:1")
		b.fail("db0:1", topology.Refused)
		pass(5 * time.Second)
		active := b.show().Running.Active
		if len(active) != 1 || !strings.HasPrefix(active[0].Text, "detach db2:1") || time.Since(active[0].At) < 4*time.Second {
			b.t.Errorf("the running steps are %+v, want the detach of db2:1 since the failure", active)
		}
	})
}

func TestIntermediateClustersAreSelectedSeparately(t *testing.T) {
	for name, c := range map[string]struct {
		recovery monitor.Recovery
		parent   string // of db2:1, after db1:1 has failed
	}{
		"by default as for failovers": {monitor.Recovery{Clusters: []string{"db"}}, "db0:1"},
		"only for failovers":          {monitor.Recovery{Clusters: []string{"db"}, IntermediateClusters: []string{"other"}}, "db1:1"},
		"only for intermediates":      {monitor.Recovery{IntermediateClusters: []string{"d."}}, "db0:1"},
	} {
		inVirtualTime(t, func(b *bench) {
			b.settings.Clusters[0].Recover, b.settings.Recovery = false, c.recovery
			b.edit("db2:1", func(s *server) { s.parent = "db1:1" })
			b.start(b.store)
			b.fail("db1:1", topology.Refused)
			pass(30 * time.Second)
			cluster := b.show()
			if got := cluster.Snapshot.Member("db2:1").Parent; got != c.parent {
				b.t.Errorf("%s: db2:1 follows %s, want %s", name, got, c.parent)
			}
			if want := len(c.recovery.Clusters) > 0; cluster.Recovery != want {
				b.t.Errorf("%s: automatic failover is enabled: %v, want %v", name, cluster.Recovery, want)
			}
		})
	}
}
