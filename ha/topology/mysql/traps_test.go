// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package mysql_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/internal/testinfra/mysqltest"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

func eachLong(t *testing.T, o mysqltest.Options, test func(*bed)) {
	t.Helper()
	mysqltest.Each(t, func(t *testing.T, f mysqltest.Flavor) { test(newBed(t, f, o)) })
}

func (b *bed) detach(i int) topology.Position {
	b.t.Helper()
	received, err := b.driver.Detach(b.ctx, b.member(i))
	testkit.Must(b.t, err)
	return received
}

// TestWaitingCommitsAreNeverAcknowledged covers two pitfalls with a commit that is waiting for a
// replica. First, the commit blocks SET read_only. Second, its client sees success if the commit is
// released or the server shuts down.
func TestWaitingCommitsAreNeverAcknowledged(t *testing.T) {
	eachLong(t, mysqltest.Options{Parents: []int{0}}, func(b *bed) {
		const writers = 12
		primary := b.Servers[0]
		primary.Exec("GRANT SHUTDOWN ON *.* TO gausskit")
		b.detach(1)
		for round, c := range []struct {
			user string
			end  func(context.Context, topology.Member) error
		}{{mysqltest.Application, b.driver.Fence}, {mysqltest.Root, b.driver.Fence}, {mysqltest.Application, b.driver.Stop}} {
			testkit.Must(b.t, b.driver.SetReadOnly(b.ctx, b.member(0), false))
			results := b.blockedInserts(0, c.user, 100*(round+1), writers)
			b.expect("commits-blocked@0 no-replica-replicating@0 replica-not-receiving@1")
			if round == 0 {
				wantError(b.t, b.driver.SetReadOnly(b.ctx, b.member(0), true), "commit that is waiting for an acknowledgement")
			}
			start := time.Now()
			testkit.Must(b.t, c.end(b.ctx, b.member(0)))
			b.t.Logf("round %d took %s", round, time.Since(start))
			for range writers {
				if <-results == nil {
					b.t.Errorf("round %d: a commit was acknowledged although no replica has it", round)
				}
			}
			if round == 2 {
				break
			}
			if b.refresh(); b.member(0).Writable || !b.member(0).Sync.Strict() || b.member(0).Sync.Waiting > 0 {
				b.t.Errorf("after the fence: writable %v, %+v", b.member(0).Writable, b.member(0).Sync)
			}
		}
	})
}

// TestFenceUnderLoad lets clients reconnect and write while the fence is being set up.
func TestFenceUnderLoad(t *testing.T) {
	eachLong(t, mysqltest.Options{Parents: []int{0}}, func(b *bed) {
		app := mysqltest.Open(b.t, b.Servers[0].Direct, mysqltest.Application)
		b.detach(1)
		for range 10 {
			testkit.Must(b.t, b.driver.SetReadOnly(b.ctx, b.member(0), false))
			ctx, stop := context.WithCancel(b.ctx)
			const writers = 8
			acknowledged := make(chan bool, writers)
			for range writers {
				go func() {
					ok := false
					for ctx.Err() == nil && !ok {
						_, err := app.ExecContext(ctx, "INSERT INTO app.ledger VALUES (UUID_SHORT())")
						ok = err == nil
					}
					acknowledged <- ok
				}()
			}
			b.Servers[0].Await("SELECT COUNT(*) > 0 FROM information_schema.processlist WHERE state LIKE 'Waiting for semi-sync ACK%'", "1")
			testkit.Must(b.t, b.driver.Fence(b.ctx, b.member(0)))
			stop()
			for range writers {
				if <-acknowledged {
					b.t.Fatal("a commit was acknowledged although no replica has it")
				}
			}
		}
	})
}

// TestRelayLogSurvives checks that the driver preserves relay logs. Several ordinary commands
// discard them, although they may hold the only copy of an acknowledged transaction.
func TestRelayLogSurvives(t *testing.T) {
	for name, stop := range map[string]string{"receiver retries": "DO 1", "both threads stopped": "STOP REPLICA"} {
		t.Run(name, func(t *testing.T) {
			eachLong(t, mysqltest.Options{Parents: []int{0, 0, 0}}, func(b *bed) {
				former := b.member(0)
				b.Servers[3].Exec("STOP REPLICA IO_THREAD")
				for _, s := range b.Servers[1:3] {
					s.Exec("STOP REPLICA SQL_THREAD")
				}
				b.insert(0, 1, 20)
				mysqltest.Eventually(b.t, "both relay logs", func() error {
					if b.refresh(); !b.member(1).Received.Contains(b.member(0).Received) || !b.member(2).Received.Contains(b.member(0).Received) {
						return errors.New("a replica is behind")
					}
					return nil
				})
				b.Servers[0].Kill()
				b.Servers[1].Exec(stop)
				b.Servers[2].Exec(stop)
				if b.refresh(); b.member(1).Applied.Lacks(b.member(1).Received).Transactions != 20 {
					b.t.Fatalf("received %s, applied %s", b.member(1).Received, b.member(1).Applied)
				}
				wantError(b.t, b.driver.Follow(b.ctx, b.member(2), b.member(3)), "is not receiving")
				if received := b.detach(1); received.Compare(b.member(0).Received) != topology.Equal {
					b.t.Fatalf("detached at %s, want %s", received, b.member(0).Received)
				}
				b.promote(1, former, 2, 3)
				b.insert(1, 21, 21)
				for _, s := range b.Servers[1:] {
					s.Await(countRows, "21")
				}
				b.expect("dead-former-primary@0")
				if u := b.member(2).Upstream; u.Heartbeat > time.Second {
					b.t.Errorf("repointing has changed the heartbeat to %s", u.Heartbeat)
				}
			})
		})
	}
}

// TestFormerPrimaryWithExtraTransaction covers a crashed primary that comes back writable and has a
// transaction that no other server has. MySQL would let it become a replica without reporting an
// error.
func TestFormerPrimaryWithExtraTransaction(t *testing.T) {
	eachLong(t, mysqltest.Options{Parents: []int{0, 0}}, func(b *bed) {
		former, old := b.member(0), b.Servers[0]
		b.insert(0, 1, 3)
		b.Sync(old, b.Servers[1:]...)
		b.detach(1)
		b.detach(2)
		result := b.blockedInserts(0, mysqltest.Application, 100, 1)
		old.Kill()
		if <-result == nil {
			b.t.Fatal("the commit was acknowledged")
		}
		b.promote(1, former, 2)
		b.insert(1, 4, 6)
		old.Start("--read-only=OFF")
		b.expect("multiple-primaries@0 errant-transactions@0 writable-at-start@1")

		if err := b.driver.Rejoin(b.ctx, b.member(0), b.member(1)); !errors.Is(err, topology.ErrNeedsRebuild) {
			b.t.Fatalf("rejoin: %v; want ErrNeedsRebuild", err)
		}
		if b.refresh(); b.member(0).Writable || b.member(0).Upstream != nil || old.Value(countRows) != "4" {
			b.t.Fatalf("the former primary is not fenced and intact: %+v", b.member(0))
		}
		if b.Flavor == mysqltest.MySQL {
			if old.Start("--read-only=OFF"); old.Value("SELECT @@super_read_only") != "1" {
				b.t.Error("a restart has lifted the fence")
			}
		} else if err := b.driver.Rebuild(b.ctx, b.member(0), b.member(1)); !errors.Is(err, errors.ErrUnsupported) {
			b.t.Errorf("rebuild without a command: %v; want ErrUnsupported", err)
		}
		testkit.Must(b.t, b.withHosts().Rebuild(b.ctx, b.member(0), b.member(1)))
		if b.Flavor == mysqltest.MariaDB {
			old.Start() // restart with read_only back in the server's options
		}
		b.insert(1, 7, 7)
		old.Await("SELECT GROUP_CONCAT(id ORDER BY id) FROM app.ledger", "1,2,3,4,5,6,7")
		b.expect("")
	})
}

// TestFrozenPrimaryIsDetected covers a frozen primary. It is hard to detect, because its replicas report no
// problem for a minute.
func TestFrozenPrimaryIsDetected(t *testing.T) {
	for name, slow := range map[string]bool{"heartbeats": false, "reconnection": true} {
		t.Run(name, func(t *testing.T) {
			eachLong(t, mysqltest.Options{Parents: []int{0, 0}, SlowHeartbeat: slow}, func(b *bed) {
				reconnect := func() {
					for i := 1; slow && i <= 2; i++ {
						testkit.Must(b.t, b.driver.Reconnect(b.ctx, b.member(i)))
					}
				}
				reconnect()
				b.expect("")
				if got := b.Servers[1].Value("SELECT @@slave_net_timeout"); got != "60" {
					b.t.Errorf("slave_net_timeout is left at %s", got)
				}
				former := b.member(0)
				b.collector = &topology.Collector{Drivers: b.collector.Drivers, Timeout: 2 * time.Second}
				b.Servers[0].Freeze()
				start := time.Now()
				if slow {
					b.expect("unreachable-primary@0")
				}
				reconnect()
				b.expect("dead-primary@0")
				if took := time.Since(start); took > 45*time.Second {
					b.t.Errorf("the detection took %s, so it came from the server's timeout", took)
				}
				start = time.Now()
				b.detach(1)
				b.t.Logf("detach took %s", time.Since(start))
				b.detach(2)
				start = time.Now()
				b.promote(1, former, 2)
				b.insert(1, 1, 1)
				b.t.Logf("promotion took %s", time.Since(start))

				b.Servers[0].Thaw()
				b.expect("multiple-primaries@0")
				testkit.Must(b.t, b.driver.Rejoin(b.ctx, b.member(0), b.member(1)))
				b.Servers[0].Await(countRows, "1")
				b.expect("")
			})
		})
	}
}

// TestSemiSyncFallback covers the case in which semi-sync silently becomes asynchronous after its
// timeout.
func TestSemiSyncFallback(t *testing.T) {
	eachLong(t, mysqltest.Options{Parents: []int{0}, Arguments: []string{"--loose-rpl-semi-sync-source-timeout=1000", "--loose-rpl-semi-sync-master-timeout=1000"}}, func(b *bed) {
		if b.expect("sync-not-strict@0"); b.member(0).Sync.Strict() {
			b.t.Error("a timeout of one second counts as strict")
		}
		b.detach(1)
		b.insert(0, 1, 2)
		b.expect("sync-fell-back@0 sync-not-strict@0 no-replica-replicating@0 replica-not-receiving@1")
		testkit.Must(b.t, b.driver.Follow(b.ctx, b.member(1), b.member(0)))
		if b.expect("sync-not-strict@0"); b.member(0).Sync.Unacknowledged < 2 {
			b.t.Errorf("after the recovery: %+v", b.member(0).Sync)
		}
	})
}
