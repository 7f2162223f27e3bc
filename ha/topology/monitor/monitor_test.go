// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package monitor_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/zap/zaptest"

	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/dcs/memory"
	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/ha/topology/monitor"
	"github.com/gausskit/gausskit/ha/topology/recovery"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// bench is a test fixture that runs in virtual time. It has one cluster, "db", with the primary
// db0:1 and two replicas.
type bench struct {
	*servers
	t        *testing.T
	store    *memory.Store
	settings monitor.Settings
	client   *monitor.Client
	started  int
}

func inVirtualTime(t *testing.T, test func(*bench)) {
	synctest.Test(t, func(t *testing.T) {
		b := &bench{servers: new(servers).add("db", 2), t: t, store: memory.New()}
		b.settings.Clusters = []monitor.ClusterSettings{{Name: "db", Seeds: []string{"db1:1"}, Recover: true}}
		b.client = monitor.NewClient(b.store, "alice")
		t.Cleanup(func() { b.store.Close() })
		test(b)
	})
}

func pass(d time.Duration) {
	<-time.After(d)
	synctest.Wait()
}

// start runs a monitor, and lets it poll a few times.
func (b *bench) start(store dcs.Store) (m *monitor.Monitor, stop func()) {
	b.started++
	name := fmt.Sprint("m", b.started)
	m, err := monitor.New(monitor.Config{Settings: b.settings, Store: store, Drivers: []topology.Driver{b.servers}, Name: name, Logger: zaptest.NewLogger(b.t).Named(name)})
	b.ok(err)
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { m.Run(ctx) })
	stop = func() { cancel(); running.Wait() }
	b.t.Cleanup(stop)
	pass(3 * time.Second)
	return m, stop
}

func (b *bench) ok(err error) {
	b.t.Helper()
	if err != nil {
		b.t.Fatal(err)
	}
}

func (b *bench) show() monitor.Cluster {
	b.t.Helper()
	c, err := b.client.Show(b.t.Context(), "db")
	b.ok(err)
	return c
}

// expect checks the operations that the servers have seen, other than detach, follow and wait.
func (b *bench) expect(want ...string) {
	b.t.Helper()
	got := slices.DeleteFunc(b.log(), func(call string) bool {
		operation, _, _ := strings.Cut(call, " ")
		return slices.Contains([]string{"detach", "follow", "wait", "reconnect", "read-only=false"}, operation)
	})
	if !slices.Equal(got, want) {
		b.t.Fatalf("the servers saw %q, want %q", b.log(), want)
	}
}

func (b *bench) expectTree(primary string, replicas ...string) {
	b.t.Helper()
	c := b.show()
	if m := c.Snapshot.Member(primary); c.Primary != primary || !m.Writable || c.Running != nil {
		b.t.Fatalf("want the writable primary %s: %+v", primary, c)
	}
	for _, address := range replicas {
		if m := c.Snapshot.Member(address); m.Parent != primary || !m.Replicating() {
			b.t.Fatalf("%s does not follow %s: %+v", address, primary, c)
		}
	}
}

func (b *bench) last() recovery.Record {
	b.t.Helper()
	history, err := b.client.History(b.t.Context(), "db", 1)
	b.ok(err)
	return history[0]
}

// hangAt makes the first operation that starts with the given prefix hang until it is cancelled.
func (b *bench) hangAt(prefix string) {
	var hung atomic.Bool
	b.intercept(func(ctx context.Context, call string) error {
		if strings.HasPrefix(call, prefix) && hung.CompareAndSwap(false, true) {
			<-ctx.Done()
		}
		return ctx.Err()
	})
}

func TestFailsOverWithinTwoSecondsOfDefaultTimeouts(t *testing.T) {
	for _, failure := range []topology.Failure{topology.Refused, topology.Unreachable} {
		inVirtualTime(t, func(b *bench) {
			b.start(b.store)
			b.fail("db0:1", failure)
			pass(2 * time.Second)
			b.expect("promote db1:1")
			b.fail("db0:1", "")
			pass(3 * time.Second)
			b.expect("promote db1:1", "fence db0:1", "rejoin db0:1")
			b.expectTree("db1:1", "db0:1", "db2:1")
		})
	}
}

func TestLeavesAloneWhatIsNotDead(t *testing.T) {
	for name, prepare := range map[string]func(*bench){
		"only the monitor is cut off": func(b *bench) { b.fail("db0:1", firewalled) },
		"changed password":            func(b *bench) { b.fail("db0:1", topology.Denied) },
		"recovery is off": func(b *bench) {
			b.ok(b.client.Edit(b.t.Context(), "db", monitor.Edit{Recovery: monitor.Off}))
			b.fail("db0:1", topology.Refused)
		},
		"downtime of the cluster": func(b *bench) {
			b.ok(b.client.BeginDowntime(b.t.Context(), "db", "", "upgrade", time.Time{}))
			b.fail("db0:1", topology.Refused)
		},
		"downtime of the primary": func(b *bench) {
			b.ok(b.client.BeginDowntime(b.t.Context(), "db0:1", "db0:1", "upgrade", time.Now().Add(time.Hour)))
			b.fail("db0:1", topology.Refused)
		},
	} {
		t.Run(name, func(t *testing.T) {
			inVirtualTime(t, func(b *bench) {
				b.start(b.store)
				prepare(b)
				pass(30 * time.Second)
				if i := slices.IndexFunc(b.log(), func(call string) bool { return !strings.HasPrefix(call, "reconnect") }); i >= 0 {
					b.t.Fatalf("driver calls = %q, want only reconnects", b.log())
				}
			})
		})
	}
}

func TestChoosesByThePositionAfterDetaching(t *testing.T) {
	inVirtualTime(t, func(b *bench) {
		b.start(b.store)
		b.intercept(func(_ context.Context, call string) error {
			if call == "detach db2:1" {
				b.edit("db2:1", func(s *server) { s.position.LSN = 200 })
			}
			return nil
		})
		b.fail("db0:1", topology.Refused)
		pass(time.Second)
		b.expect("promote db2:1")
	})
}

func TestFailedDetachPreventsThePromotion(t *testing.T) {
	inVirtualTime(t, func(b *bench) {
		b.start(b.store)
		b.intercept(func(_ context.Context, call string) error {
			return map[string]error{"detach db2:1": errors.New("disk full")}[call]
		})
		b.fail("db0:1", topology.Refused)
		pass(10 * time.Second)
		if r := b.last(); r.Outcome != recovery.Failed || !strings.Contains(r.Error, "cannot detach db2:1") {
			b.t.Fatalf("last operation = %+v, want a failure to detach db2:1", r)
		}
		b.fail("db0:1", "")
		pass(time.Second)
		b.expect()
		b.expectTree("db0:1", "db1:1", "db2:1")
	})
}

func TestCoolDownBlocksOnlyItsOwnKind(t *testing.T) {
	inVirtualTime(t, func(b *bench) {
		b.start(b.store)
		b.fail("db0:1", topology.Refused)
		pass(time.Second)
		b.fail("db0:1", "")
		pass(2 * time.Second)
		b.fail("db1:1", topology.Refused)
		pass(time.Minute)
		b.expect("promote db1:1", "fence db0:1", "rejoin db0:1")
		if c := b.show(); !strings.Contains(c.Blocked, "cool-down") || c.CoolDown.IsZero() {
			b.t.Fatalf("cluster = %+v, want it blocked by a cool-down with an end time", c.Summary)
		}
		b.ok(b.client.Acknowledge(b.t.Context(), "db", "seen"))
		pass(time.Second)
		b.expectTree("db0:1", "db2:1")
	})
}

func TestHopelessRejoinIsNotRepeated(t *testing.T) {
	inVirtualTime(t, func(b *bench) {
		_, stop := b.start(b.store)
		var attempts atomic.Int32
		b.intercept(func(_ context.Context, call string) error {
			if call != "rejoin db0:1" {
				return nil
			}
			attempts.Add(1)
			return topology.ErrNeedsRebuild
		})
		b.fail("db0:1", topology.Refused)
		pass(time.Second)
		b.fail("db0:1", "")
		pass(20 * time.Second)
		if c := b.show(); !strings.Contains(c.Blocked, "needs a rebuild") {
			b.t.Errorf("cluster = %+v, want it blocked because a member needs a rebuild", c.Summary)
		}
		stop()
		b.settings.Recovery.Rebuild = true
		b.start(b.store)
		b.expect("promote db1:1", "fence db0:1", "rebuild db0:1")
		if n := attempts.Load(); n != 1 {
			b.t.Errorf("%d attempts to rejoin, want 1", n)
		}
	})
}

func TestAnotherInstanceResumesAtEveryStep(t *testing.T) {
	for _, step := range []string{"detach db1", "detach db2", "promote", "follow", "read-only=false"} {
		t.Run(step, func(t *testing.T) {
			inVirtualTime(t, func(b *bench) {
				link := &testkit.Severed{Store: b.store}
				first, _ := b.start(link)
				b.start(b.store)
				b.start(b.store)
				b.hangAt(step)
				b.fail("db0:1", topology.Refused)
				pass(time.Second)
				link.Off.Store(true)
				pass(5 * time.Second)
				b.expect("promote db1:1")
				b.expectTree("db1:1", "db2:1")
				if r := b.last(); r.Outcome != recovery.Done || !r.Plan.NoLoss || first.Status().Active {
					b.t.Fatalf("last operation = %+v with first instance %+v; want it done without loss, and that instance inactive", r, first.Status())
				}
			})
		})
	}
}

func TestRestartResumesOrCancelsAFailover(t *testing.T) {
	for _, primaryReturns := range []bool{false, true} {
		inVirtualTime(t, func(b *bench) {
			_, stop := b.start(b.store)
			b.hangAt("detach db2")
			b.fail("db0:1", topology.Refused)
			pass(time.Second)
			stop()
			if !primaryReturns {
				b.start(b.store)
				b.expectTree("db1:1", "db2:1")
				return
			}
			b.fail("db0:1", "")
			b.start(b.store)
			b.expect()
			b.expectTree("db0:1", "db1:1", "db2:1")
		})
	}
}

// The deposed instance still assumes that it holds the lease, as it would after its process was
// paused.
func TestDeposedInstanceTakesNoFurtherStep(t *testing.T) {
	inVirtualTime(t, func(b *bench) {
		b.start(b.store)
		b.intercept(func(ctx context.Context, _ string) error {
			_, err := b.store.Commit(ctx, dcs.Txn{Then: []dcs.Op{{Key: "active", Value: []byte(`{"name":"other"}`)}}})
			return err
		})
		b.fail("db0:1", topology.Refused)
		pass(time.Minute)
		b.expect()
	})
}

func (b *bench) emptyStore() {
	all, err := b.store.Load(b.t.Context(), "")
	b.ok(err)
	var txn dcs.Txn
	for _, e := range all.Entries {
		txn.Then = append(txn.Then, dcs.Op{Key: e.Key, Delete: true})
	}
	_, err = b.store.Commit(b.t.Context(), txn)
	b.ok(err)
}

func TestEmptiedStoreIsRefilled(t *testing.T) {
	inVirtualTime(t, func(b *bench) {
		b.add("other", 1)
		_, stop := b.start(b.store)
		_, err := b.client.Discover(b.t.Context(), "other1:1", "")
		b.ok(err)
		b.ok(b.client.BeginDowntime(b.t.Context(), "db", "db2:1", "disk", time.Time{}))
		b.emptyStore()
		pass(3 * time.Second)
		stop()
		m, _ := b.start(b.store)
		if _, err := m.Cluster("other0:1"); err != nil || len(b.show().Downtimes) != 1 {
			b.t.Fatalf("lookup of other0:1 = %v with cluster %+v; want success and 1 downtime", err, b.show())
		}
	})
}

func TestOldPrimaryIsFencedWithoutRecords(t *testing.T) {
	inVirtualTime(t, func(b *bench) {
		b.settings.Clusters[0].Seeds = []string{"db0:1", "db1:1"}
		_, stop := b.start(b.store)
		b.fail("db0:1", topology.Refused)
		pass(time.Second)
		stop()
		b.emptyStore()
		b.fail("db0:1", "")
		b.edit("db0:1", func(s *server) { s.position.LSN += 5 })
		b.start(b.store)
		b.expect("promote db1:1", "fence db0:1") // the old primary's data is kept, because its extra WAL may hold acknowledged commits
	})
}

func TestTwoMonitorsWithSeparateStoresAgree(t *testing.T) {
	for offset := time.Duration(0); offset < 300*time.Millisecond; offset += 60 * time.Millisecond {
		inVirtualTime(t, func(b *bench) {
			other := memory.New()
			b.t.Cleanup(func() { other.Close() })
			b.start(b.store)
			pass(offset)
			b.start(other)
			b.intercept(func(ctx context.Context, _ string) error { <-time.After(50 * time.Millisecond); return ctx.Err() })
			b.fail("db0:1", topology.Refused)
			pass(10 * time.Second)
			c := b.show()
			if primaries := slices.DeleteFunc(c.Snapshot.Primaries(), (*topology.Member).Down); len(primaries) != 1 {
				b.t.Fatalf("offset %v: %q; want len(primaries) = 1", offset, b.log())
			}
			b.expectTree(c.Primary, map[string]string{"db1:1": "db2:1", "db2:1": "db1:1"}[c.Primary])
		})
	}
}

func TestFailedSwitchoverIsRolledBack(t *testing.T) {
	inVirtualTime(t, func(b *bench) {
		b.start(b.store)
		b.hangAt("detach db1")
		id, err := b.client.Start(b.t.Context(), "db", recovery.Request{Operation: recovery.Switchover, To: "db1:1"}, "")
		b.ok(err)
		if r, err := b.client.Await(b.t.Context(), id, nil); err != nil || r.Outcome != recovery.Failed || r.Actor != "alice" {
			b.t.Fatalf("Await = %+v, %v; want a failed operation by alice", r, err)
		}
		pass(time.Second)
		b.expectTree("db0:1", "db1:1", "db2:1")
	})
}

func TestFailoverInterruptsARebuild(t *testing.T) {
	inVirtualTime(t, func(b *bench) {
		b.start(b.store)
		b.hangAt("rebuild")
		id, err := b.client.Start(b.t.Context(), "db", recovery.Request{Operation: recovery.Rebuild, Member: "db2:1"}, "")
		b.ok(err)
		if _, err := b.client.Start(b.t.Context(), "db", recovery.Request{Operation: recovery.Switchover}, ""); !errors.Is(err, monitor.ErrRefused) {
			b.t.Fatal("a second operation: ", err)
		}
		b.fail("db0:1", topology.Refused)
		pass(time.Second)
		b.expect("promote db1:1")
		if r, err := b.client.Operation(b.t.Context(), id); err != nil || r.Outcome != recovery.Cancelled {
			b.t.Fatalf("rebuild = %+v, %v; want it cancelled", r, err)
		}
	})
}

func TestInvalidRequestsAreRejected(t *testing.T) {
	inVirtualTime(t, func(b *bench) {
		ctx, c, switchover := b.t.Context(), b.client, recovery.Request{Operation: recovery.Switchover}
		if _, err := c.List(ctx); !errors.Is(err, monitor.ErrNotActive) {
			b.t.Errorf("without a monitor: %v; want ErrNotActive", err)
		}
		b.start(b.store)
		plan, err := c.Plan(ctx, "db", switchover)
		b.ok(err)
		b.ok(c.Edit(ctx, "db", monitor.Edit{Alias: new("Orders"), Member: plan.Target, Promotion: new(recovery.Never)}))
		_, stale := c.Start(ctx, "Orders", switchover, plan.State)
		_, absent := c.Discover(ctx, "nowhere:1", "")
		for i, pair := range [][2]error{
			{stale, monitor.ErrStale},
			{absent, monitor.ErrRefused},
			{c.Acknowledge(ctx, "typo", ""), monitor.ErrNotFound},
			{c.BeginDowntime(ctx, "db", "db9:1", "x", time.Time{}), monitor.ErrNotFound},
			{c.BeginDowntime(ctx, "db", "", "", time.Time{}), monitor.ErrInvalid},
			{c.BeginDowntime(ctx, "db", "", "a\nforged line", time.Time{}), monitor.ErrInvalid},
			{c.BeginDowntime(ctx, "db", "", "x", time.Now().Add(-time.Hour)), monitor.ErrInvalid},
			{c.EndDowntime(ctx, "db", ""), monitor.ErrRefused},
			{c.Edit(ctx, "db", monitor.Edit{Zone: new("east")}), monitor.ErrInvalid},
			{c.Edit(ctx, "db", monitor.Edit{Recovery: "maybe"}), monitor.ErrInvalid},
			{c.Forget(ctx, "db", ""), monitor.ErrRefused},
			{c.Forget(ctx, "db", "db2:1"), monitor.ErrRefused},
			{c.Cancel(ctx, "db"), monitor.ErrRefused},
		} {
			if !errors.Is(pair[0], pair[1]) {
				b.t.Errorf("case %d: got %v, want %v", i, pair[0], pair[1])
			}
		}
		b.expect()
	})
}

func TestMembersAreRememberedUntilForgotten(t *testing.T) {
	inVirtualTime(t, func(b *bench) {
		_, stop := b.start(b.store)
		b.fail("db2:1", topology.Refused)
		stop()
		_, stop = b.start(b.store)
		b.start(b.store)
		if c := b.show(); c.Members != 3 || c.Failover.Refusal == "" {
			b.t.Fatalf("cluster = %+v, want 3 members and a refused failover", c)
		}
		b.ok(b.client.Forget(b.t.Context(), "db", "db2:1"))
		pass(time.Second)
		stop()
		pass(time.Second)
		if c := b.show(); c.Members != 2 || !c.Failover.NoLoss {
			b.t.Fatalf("cluster = %+v, want 2 members and a failover without loss", c)
		}
	})
}

func TestOneClusterUnderTwoNamesRecoversOnce(t *testing.T) {
	inVirtualTime(t, func(b *bench) {
		b.settings.Clusters = append(b.settings.Clusters, monitor.ClusterSettings{Name: "twin", Seeds: []string{"db2:1"}, Recover: true})
		b.settings.Seeds = []string{"db0:1"}
		m, _ := b.start(b.store)
		b.fail("db0:1", topology.Refused)
		pass(10 * time.Second)
		b.expect("promote db1:1")
		if all := m.Clusters(); len(all) != 2 || !strings.Contains(all[0].Error, "also belongs to") {
			b.t.Fatalf("Clusters() = %+v, want 2, the first with the error \"also belongs to\"", all)
		}
	})
}
