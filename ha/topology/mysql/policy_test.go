// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package mysql_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/ha/topology/monitor"
	"github.com/gausskit/gausskit/ha/topology/recovery"
	"github.com/gausskit/gausskit/internal/testinfra/monitortest"
	"github.com/gausskit/gausskit/internal/testinfra/mysqltest"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// watched is a cluster with a monitor that recovers it.
type watched struct {
	*bed
	monitor *monitor.Monitor
}

func (b *bed) watch(settings monitor.Settings) watched {
	cluster := monitor.ClusterSettings{Name: "db", Recover: true}
	for _, s := range b.Servers {
		cluster.Seeds = append(cluster.Seeds, s.Address)
	}
	settings.Clusters = []monitor.ClusterSettings{cluster}
	drivers := []topology.Driver{newDriver(b.t, configFor(mysqltest.Operator))}
	return watched{b, monitortest.Start(b.t, monitor.Config{Settings: settings, Drivers: drivers})}
}

// await waits for a poll that begins after the call, finds the monitor idle, and satisfies a condition.
func (w watched) await(what string, holds func(monitor.Cluster) bool) monitor.Cluster {
	w.t.Helper()
	since := time.Now()
	return monitortest.AwaitCluster(w.t, w.monitor, "db", what, func(c monitor.Cluster) bool {
		return c.Snapshot.Taken.After(since) && c.Running == nil && holds(c)
	})
}

func (w watched) awaitPrediction(target int) *recovery.Plan {
	w.t.Helper()
	return w.await("a prediction without loss", func(c monitor.Cluster) bool {
		return c.Up == len(w.Servers) && c.Failover != nil && c.Failover.NoLoss && c.Failover.Target == w.Servers[target].Address
	}).Failover
}

func (w watched) awaitPrimary(i int) monitor.Cluster {
	w.t.Helper()
	return w.await("a new primary", func(c monitor.Cluster) bool { return c.Primary == w.Servers[i].Address })
}

func prefer(s *mysqltest.Server) []monitor.MemberSettings {
	return []monitor.MemberSettings{{Address: s.Address, Promotion: recovery.Prefer}}
}

func TestCoPrimaryOnlyOverridesThePromotionRule(t *testing.T) {
	eachLong(t, mysqltest.Options{Parents: []int{0, 0}}, func(b *bed) {
		primary, partner, preferred := b.Servers[0], b.Servers[1], b.Servers[2]
		if b.Flavor == mysqltest.MariaDB {
			primary.Exec("SET GLOBAL gtid_slave_pos=@@gtid_binlog_pos")
		}
		b.Follow(primary, partner)
		b.insert(0, 1, 5)
		w := b.watch(monitor.Settings{Members: prefer(preferred), Recovery: monitor.Recovery{CoPrimaryOnly: true}})
		w.awaitPrediction(1)
		primary.Kill()
		w.await("the dead primary", func(c monitor.Cluster) bool { return !c.Snapshot.Member(primary.Address).Up() })
		w.awaitPrimary(1)
		b.insert(1, 6, 10)
		preferred.Await(countRows, "10")
	})
}

func TestManualWritesLeavesTheNewPrimaryReadOnly(t *testing.T) {
	eachLong(t, mysqltest.Options{Parents: []int{0, 0}}, func(b *bed) {
		successor := b.Servers[1]
		b.insert(0, 1, 5)
		w := b.watch(monitor.Settings{Members: prefer(successor), Recovery: monitor.Recovery{ManualWrites: true}})
		if plan := w.awaitPrediction(1); !strings.Contains(strings.Join(plan.Notes, " "), "manualWrites") {
			b.t.Errorf("the notes of the prediction are %q, want one about manualWrites", plan.Notes)
		}
		b.Servers[0].Kill()
		for range 4 { // no later repair may allow writes either
			if c := w.awaitPrimary(1); c.Snapshot.Member(successor.Address).Writable {
				b.t.Fatal("the new primary accepts writes, want it read-only")
			}
		}
		successor.Exec("SET GLOBAL read_only=OFF")
		b.insert(1, 6, 10)
		b.Servers[2].Await(countRows, "10")
		w.await("strict replication", func(c monitor.Cluster) bool { return c.Snapshot.Member(successor.Address).Sync.Strict() })
	})
}

// A former co-primary still receives from its partner, but no replica acknowledges what it applies.
func TestFenceOfCoPrimaryWhoseApplierWaits(t *testing.T) {
	eachLong(t, mysqltest.Options{Parents: []int{0}}, func(b *bed) {
		former, partner := b.Servers[0], b.Servers[1]
		if b.Flavor == mysqltest.MariaDB {
			former.Exec("SET GLOBAL gtid_slave_pos=@@gtid_binlog_pos")
		}
		b.Follow(former, partner)
		b.refresh()
		partner.Exec("STOP REPLICA", "SET GLOBAL read_only=OFF", "INSERT INTO app.ledger VALUES (1)")
		former.Await("SELECT COUNT(*) FROM information_schema.processlist WHERE user = 'system user' AND state LIKE 'Waiting for semi-sync ACK%'", "1")
		results, app := make(chan error, 1), mysqltest.Open(b.t, former.Direct, mysqltest.Application)
		go func() {
			_, err := app.ExecContext(b.ctx, "INSERT INTO app.ledger VALUES (2)")
			results <- err
		}()
		former.Await("SELECT COUNT(*) FROM information_schema.processlist WHERE user = 'app' AND info LIKE 'INSERT%'", "1")

		ctx, cancel := context.WithTimeout(b.ctx, time.Minute)
		defer cancel()
		testkit.Must(b.t, b.driver.Fence(ctx, b.member(0)))
		if <-results == nil {
			b.t.Error("the client's commit was acknowledged, but no replica has it")
		}
		if got := former.Value("SELECT CONCAT(@@read_only + 0, @@rpl_semi_sync_source_enabled + 0)"); got != "11" {
			b.t.Errorf("read_only and semi-sync are %q after the fence, want both on", got)
		}
	})
}

func TestFenceOfAFullServer(t *testing.T) {
	eachLong(t, mysqltest.Options{}, func(b *bed) {
		primary := b.Servers[0]
		primary.Exec("SET GLOBAL max_connections=12")
		for app := mysqltest.Open(b.t, primary.Direct, mysqltest.Application); ; {
			session, err := app.Conn(b.ctx)
			if err != nil {
				break
			}
			b.t.Cleanup(func() { _ = session.Close() }) // the fence has disconnected it
		}
		testkit.Must(b.t, newDriver(b.t, configFor(mysqltest.Operator)).Fence(b.ctx, b.member(0)))
		primary.Await("SELECT @@read_only + 0", "1")
	})
}
