// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package mysql_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/internal/testinfra/mysqltest"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// twoReplicasAndCascade returns options for a primary, two direct replicas, and a cascading replica
// that follows the first replica.
func twoReplicasAndCascade() mysqltest.Options { return mysqltest.Options{Parents: []int{0, 0, 1}} }

// provoke runs a statement on some servers, checks for the expected problems, and then reverts the
// statement's effect.
func (b *bed) provoke(servers []int, do, undo, want string) {
	b.t.Helper()
	for _, step := range [][2]string{{do, want}, {undo, ""}} {
		for _, i := range servers {
			b.Servers[i].Exec(strings.Split(step[0], ";")...)
		}
		b.expect(step[1])
	}
}

func TestProblemsOfRunningServers(t *testing.T) {
	eachLong(t, twoReplicasAndCascade(), func(b *bed) {
		b.expect("")
		b.provoke([]int{0}, "SET GLOBAL read_only=ON", "SET GLOBAL read_only=OFF", "read-only-primary@0")
		b.provoke([]int{0}, "SET GLOBAL rpl_semi_sync_source_wait_no_replica=OFF", "SET GLOBAL rpl_semi_sync_source_wait_no_replica=ON",
			"sync-not-strict@0 configuration-drift@1 configuration-drift@2 configuration-drift@3")
		b.provoke([]int{2}, "SET GLOBAL read_only=OFF", "SET GLOBAL read_only=ON", "writable-replica@2")
		b.provoke([]int{2}, "STOP REPLICA IO_THREAD", "START REPLICA", "replica-not-receiving@2")
		b.provoke([]int{2}, "STOP REPLICA SQL_THREAD", "START REPLICA", "replica-not-applying@2")
		b.provoke([]int{3}, "STOP REPLICA IO_THREAD", "START REPLICA", "broken-cascade@1 replica-not-receiving@3")
		b.provoke([]int{2}, "STOP REPLICA;SET GLOBAL binlog_format=MIXED;START REPLICA", "STOP REPLICA;SET GLOBAL binlog_format=ROW;START REPLICA",
			"mixed-log-formats@0 configuration-drift@2")
		byFile := "SOURCE_AUTO_POSITION=0"
		if b.Flavor == mysqltest.MariaDB {
			byFile = "MASTER_USE_GTID=no"
		}
		const change = "STOP REPLICA;CHANGE REPLICATION SOURCE TO %s;START REPLICA"
		b.provoke([]int{2}, fmt.Sprintf(change, byFile), fmt.Sprintf(change, "SOURCE_AUTO_POSITION=1"), "no-gtid@2")
		if b.Flavor == mysqltest.MySQL {
			b.provoke([]int{3}, "STOP REPLICA;CHANGE REPLICATION FILTER REPLICATE_IGNORE_DB=(x);START REPLICA",
				"STOP REPLICA;CHANGE REPLICATION FILTER REPLICATE_IGNORE_DB=();START REPLICA", "filtered-replica@3")
			b.provoke([]int{3}, fmt.Sprintf(change, "SOURCE_RETRY_COUNT=10"), fmt.Sprintf(change, "SOURCE_RETRY_COUNT=86400"), "short-retry-window@0")
		}
		b.provoke([]int{2}, "SET GLOBAL server_id=2;STOP REPLICA", "SET GLOBAL server_id=3;START REPLICA",
			"duplicate-server-id@0 replica-not-applying@2 replica-not-receiving@2")

		lock, err := b.Servers[2].DB.Conn(b.ctx)
		testkit.Must(b.t, err)
		_, err = lock.ExecContext(b.ctx, "LOCK TABLES app.ledger READ")
		testkit.Must(b.t, err)
		b.insert(0, 1, 1)
		b.expect("replica-lagging@2 replica-hindered@2")
		_, err = lock.ExecContext(b.ctx, "UNLOCK TABLES")
		testkit.Must(b.t, errors.Join(err, lock.Close()))
		b.expect("")

		if b.Flavor == mysqltest.MariaDB {
			for _, s := range b.Servers {
				s.Exec("SET GLOBAL gtid_strict_mode=OFF")
			}
		}
		b.Servers[3].Exec("INSERT INTO app.ledger VALUES (50)")
		b.insert(0, 2, 5) // on MariaDB, GTID positions no longer reveal the errant transaction after these inserts
		b.Sync(b.Servers[0], b.Servers[1:]...)
		b.expect("errant-transactions@3")
		testkit.Must(b.t, b.driver.Follow(b.ctx, b.member(3), b.member(2)))
		if err := b.driver.Rejoin(b.ctx, b.member(3), b.member(0)); !errors.Is(err, topology.ErrNeedsRebuild) {
			b.t.Errorf("rejoin with an errant transaction: %v", err)
		}
		b.insert(0, 50, 50)
		problems := b.expect("errant-transactions@3 replica-not-applying@3")
		if text := fmt.Sprint(problems); !strings.Contains(text, "error 1062") {
			b.t.Errorf("the duplicate key is not named: %s", text)
		}
	})
}

func TestProblemsOfDeadServers(t *testing.T) {
	o := twoReplicasAndCascade()
	o.Proxied = true
	eachLong(t, o, func(b *bed) {
		b.collector = &topology.Collector{Drivers: b.collector.Drivers, Timeout: 2 * time.Second}
		for _, c := range []struct {
			server  int
			traffic mysqltest.Traffic
			want    string
		}{
			{0, mysqltest.Clients, "unreachable-primary@0"},
			{0, mysqltest.Everything, "dead-primary@0"},
			{1, mysqltest.Clients, "unreachable-intermediate@1"},
			{1, mysqltest.Everything, "dead-intermediate@1"},
			{1, mysqltest.Replicas, "broken-cascade@1 replica-not-receiving@3"},
		} {
			b.Servers[c.server].Cut(c.traffic)
			b.expect(c.want)
			b.Servers[c.server].Cut(mysqltest.Nothing)
			b.expect("")
		}
		b.Servers[3].Kill()
		b.expect("dead-replica@3")
		b.Servers[0].Kill()
		b.expect("dead-primary@0 dead-replica@3")
		b.Servers[1].Kill()
		b.expect("dead-primary-and-some-replicas@0 dead-replica@1 dead-replica@3")
		b.Servers[2].Kill()
		b.expect("dead-primary-and-replicas@0 dead-replica@1 dead-replica@2 dead-replica@3")
	})
}

func TestProblemsOfOneServer(t *testing.T) {
	eachLong(t, mysqltest.Options{}, func(b *bed) {
		s := b.Servers[0]
		b.expect("no-replicas@0")
		for _, c := range [][3]string{
			{"REVOKE PROCESS ON *.* FROM gausskit", "GRANT PROCESS ON *.* TO gausskit", "missing-rights@0"},
			{"ALTER USER gausskit ACCOUNT LOCK", "ALTER USER gausskit ACCOUNT UNLOCK", "login-denied@0"},
			{"ALTER USER gausskit WITH MAX_QUERIES_PER_HOUR 1", "ALTER USER gausskit WITH MAX_QUERIES_PER_HOUR 0", "unavailable-primary@0"},
		} {
			for _, step := range [][2]string{{c[0], c[2]}, {c[1], "no-replicas@0"}} {
				// An account restriction takes effect at the next login. The driver must detect its removal
				// without being forced to reconnect.
				if s.Exec(step[0]); step[0] == c[0] {
					b.collector = &topology.Collector{Drivers: []topology.Driver{newDriver(b.t, configFor(mysqltest.Operator))}, Timeout: time.Minute}
				}
				b.expect(step[1])
			}
		}
		s.Kill()
		b.expect("dead-primary-without-replicas@0")
	})
}

// TestMixedVersions simulates a mixed-version cluster by making a MariaDB replica report a
// different version.
func TestMixedVersions(t *testing.T) {
	b := newBed(t, mysqltest.MariaDB, mysqltest.Options{Parents: []int{0}})
	b.Servers[1].Stop()
	b.Servers[1].Start("--version=99.1.0-MariaDB")
	b.expect("mixed-versions@1")
}

func TestFollowOfAServerThatPurgedItsLog(t *testing.T) {
	eachLong(t, mysqltest.Options{Parents: []int{0, 0}}, func(b *bed) {
		primary := b.Servers[0]
		b.detach(2)
		b.insert(0, 1, 3)
		primary.Exec("FLUSH BINARY LOGS")
		b.insert(0, 4, 4)
		b.Sync(primary, b.Servers[1])
		mysqltest.Eventually(b.t, "the purge", func() error { // retry, because the purge skips a log that is still in use
			primary.Exec("PURGE BINARY LOGS TO 'binlog.000002'")
			if b.refresh(); b.member(0).Purged.GTIDs.Empty() {
				return errors.New("nothing is purged")
			}
			return nil
		})
		b.Servers[2].Exec("START REPLICA")
		b.expect("log-purged@2")
		if err := b.driver.Follow(b.ctx, b.member(2), b.member(0)); !errors.Is(err, topology.ErrNeedsRebuild) {
			b.t.Errorf("following a server that has purged its log: %v", err)
		}
		testkit.Must(b.t, b.driver.Follow(b.ctx, b.member(2), b.member(1)))
		b.Servers[2].Await(countRows, "4")
		b.expect("")
	})
}

func TestCoPrimariesAndSeveralSources(t *testing.T) {
	eachLong(t, mysqltest.Options{Parents: []int{0, 0}, Async: true}, func(b *bed) {
		b.Follow(b.Servers[0], b.Servers[1])
		b.expect("")
		b.provoke([]int{1}, "SET GLOBAL read_only=OFF", "SET GLOBAL read_only=ON", "multiple-primaries@1")
		second := fmt.Sprintf("CHANGE REPLICATION SOURCE TO SOURCE_HOST='127.0.0.1', SOURCE_PORT=%d, SOURCE_USER='repl' FOR CHANNEL 'x'", b.Servers[1].Port)
		b.Servers[2].Exec(second)
		b.expect("several-sources@2")
		err := b.driver.Promote(b.ctx, b.member(2), topology.Promotion{})
		if !errors.Is(err, errors.ErrUnsupported) || b.driver.Supports(topology.OpPromote, b.member(2)) {
			b.t.Errorf("promoting a replica with two sources: %v", err)
		}
	})
}

func TestReplicasThatCannotTakeOver(t *testing.T) {
	eachLong(t, mysqltest.Options{Parents: []int{0, 0}, Async: true}, func(b *bed) {
		b.Servers[1].Start("--log-slave-updates=OFF")
		b.Servers[2].Start("--log-slave-updates=OFF")
		b.insert(0, 1, 2)
		b.Sync(b.Servers[0], b.Servers[1:]...)
		b.expect("no-logging-replicas@0")
		wantError(b.t, b.driver.Follow(b.ctx, b.member(1), b.member(2)), "does not write a complete binary log")
		if b.Flavor == mysqltest.MySQL {
			b.Servers[2].Exec("SET GLOBAL gtid_mode=ON_PERMISSIVE")
			b.expect("no-logging-replicas@0 mixed-gtid-modes@2")
			if _, err := b.driver.Detach(b.ctx, b.member(2)); !errors.Is(err, errors.ErrUnsupported) {
				b.t.Errorf("detaching a replica without GTIDs: %v", err)
			}
		}
	})
}

// TestNamedChannel tests a named replication channel. It also covers a MySQL login that works only
// while the source has the password cached.
func TestNamedChannel(t *testing.T) {
	eachLong(t, mysqltest.Options{Parents: []int{0, 0}}, func(b *bed) {
		former := b.member(0)
		for _, s := range b.Servers[1:] {
			s.Exec("STOP REPLICA", "RESET REPLICA ALL", fmt.Sprintf("CHANGE REPLICATION SOURCE TO SOURCE_HOST='127.0.0.1', SOURCE_PORT=%d, SOURCE_USER='repl', "+
				"SOURCE_PASSWORD=%q, SOURCE_AUTO_POSITION=1 FOR CHANNEL 'replica 1'", b.Servers[0].Port, mysqltest.Password), "START REPLICA FOR CHANNEL 'replica 1'")
		}
		b.insert(0, 1, 1)
		b.Sync(b.Servers[0], b.Servers[1:]...)
		b.Servers[0].Kill()
		b.promote(1, former, 2)
		b.insert(1, 2, 2)
		b.Servers[2].Await(countRows, "2")
	})
}

// TestMariaDBRestoredFromBackup promotes a server whose binary log lacks the original primary's
// transactions.
func TestMariaDBRestoredFromBackup(t *testing.T) {
	b := newBed(t, mysqltest.MariaDB, mysqltest.Options{Parents: []int{0, 0}})
	b.insert(0, 1, 3)
	b.Sync(b.Servers[0], b.Servers[1:]...)
	testkit.Must(t, b.driver.SetReadOnly(b.ctx, b.member(0), true))
	b.promote(1, b.member(0), 0, 2)
	b.insert(1, 4, 6)
	b.Sync(b.Servers[1], b.Servers[0], b.Servers[2])
	b.Servers[2].Exec("STOP REPLICA", "RESET MASTER", "START REPLICA")
	b.Servers[2].Start()
	b.insert(1, 7, 7)
	b.Sync(b.Servers[1], b.Servers[0], b.Servers[2])
	b.expect("")
	testkit.Must(t, b.driver.SetReadOnly(b.ctx, b.member(1), true))
	b.promote(2, b.member(1), 0, 1)
	b.insert(2, 8, 8)
	b.expect("")
	b.Servers[0].Await(countRows, "8")
}

func TestGroupReplicationIsShownAndNotChanged(t *testing.T) {
	b := newBed(t, mysqltest.MySQL, mysqltest.Options{Parents: []int{0}, Async: true, Arguments: []string{
		"--plugin-load-add=group_replication.so", "--report-host=127.0.0.1", "--group-replication-start-on-boot=OFF",
		"--group-replication-communication-stack=MYSQL", "--group-replication-recovery-get-public-key=ON",
	}})
	b.Servers[0].Exec("GRANT GROUP_REPLICATION_STREAM, CONNECTION_ADMIN ON *.* TO repl")
	b.Sync(b.Servers[0], b.Servers[1])
	b.Servers[1].Exec("STOP REPLICA", "RESET REPLICA ALL")
	for i, s := range b.Servers {
		s.Exec("SET GLOBAL group_replication_group_name='aaaaaaaa-aaaa-aaaa-aaaa-aaaaaaaaaaaa'", "SET GLOBAL group_replication_local_address='"+s.Address+"'",
			"SET GLOBAL group_replication_group_seeds='"+b.Servers[0].Address+"'", fmt.Sprint("SET GLOBAL group_replication_bootstrap_group=", i == 0),
			fmt.Sprintf("START GROUP_REPLICATION USER='repl', PASSWORD=%q", mysqltest.Password))
	}
	b.expect("")
	s, err := b.collector.Discover(b.ctx, b.Servers[1].Address)
	testkit.Must(t, err)
	if g := b.member(1).Group; b.parents(s) != "[-1 0]" || g == nil || g.Kind != topology.GroupReplication || g.Role != "SECONDARY" {
		t.Errorf("parents %s, group %+v", b.parents(s), g)
	}
	if err := b.driver.Fence(b.ctx, topology.Member{Address: b.Servers[0].Address}); !errors.Is(err, errors.ErrUnsupported) {
		t.Errorf("fencing a group member: %v; want ErrUnsupported", err)
	}
	b.Servers[1].Kill()
	b.expect("no-quorum@0 dead-group-member@1")
}

func TestGTIDSetAgreesWithServer(t *testing.T) {
	s := mysqltest.NewCluster(t, mysqltest.MySQL, mysqltest.Options{}).Servers[0]
	random := rand.New(rand.NewPCG(3, 4))
	generate := func() (string, topology.GTIDSet) {
		var parts []string
		for range random.IntN(8) {
			first := 1 + random.IntN(30)
			parts = append(parts, fmt.Sprintf("%08X-aaaa-aaaa-aaaa-aaaaaaaaaaaa%s:%d-%d",
				9+random.IntN(2), []string{"", "", ":a", ":B_1"}[random.IntN(4)], first, first+random.IntN(10)))
		}
		text := strings.Join(parts, ",")
		set, err := topology.ParseGTIDSet(text)
		testkit.Must(t, err)
		return text, set
	}
	for range 1000 {
		x, a := generate()
		y, b := generate()
		want := strings.ReplaceAll(s.Value(fmt.Sprintf("SELECT CONCAT(GTID_SUBTRACT('%s', '%s'), ' ', GTID_SUBSET('%[2]s', '%[1]s') + 0)", x, y)), "\n", "")
		if got := a.Subtract(b).String() + map[bool]string{false: " 0", true: " 1"}[a.Contains(b)]; got != want {
			t.Fatalf("%s minus %s, and whether it contains it:\n got %s\nwant %s", x, y, got, want)
		}
	}
}
