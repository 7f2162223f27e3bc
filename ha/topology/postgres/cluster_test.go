// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && unix

package postgres_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/ha/topology/postgres"
	"github.com/gausskit/gausskit/ha/topology/topologytest"
	"github.com/gausskit/gausskit/internal/testinfra/pgtest"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// lab is a cluster with a collector that watches it.
type lab struct {
	*pgtest.Cluster
	t         *testing.T
	driver    *postgres.Driver
	collector *topology.Collector
	limits    topology.Thresholds
	snapshot  topology.Snapshot
}

func newLab(t *testing.T, settings ...string) *lab {
	l := &lab{Cluster: pgtest.New(t, settings...), t: t}
	l.Primary.SQL("CREATE TABLE t (n int)")
	l.login(l.Credentials())
	return l
}

func (l *lab) login(credentials topology.Credentials) {
	driver := postgres.New(postgres.Config{Credentials: credentials, Hosts: l.Hosts()})
	l.t.Cleanup(func() { testkit.Must(l.t, driver.Close()) })
	l.driver = driver
}

func (l *lab) ctx() context.Context {
	ctx, cancel := context.WithTimeout(l.t.Context(), 2*time.Minute)
	l.t.Cleanup(cancel)
	return ctx
}

// discover runs discovery from the given server, allowing it to try the ports of all servers.
func (l *lab) discover(from *pgtest.Server) {
	l.t.Helper()
	l.collector = &topology.Collector{Drivers: []topology.Driver{l.driver}, Ports: l.Ports()}
	testkit.Eventually(l.t, func() (err error) {
		l.snapshot, err = l.collector.Discover(l.t.Context(), from.Address)
		return err
	})
}

// expect waits until the problems are exactly the given ones, each written as "code server".
func (l *lab) expect(want ...string) []topology.Problem {
	l.t.Helper()
	slices.Sort(want)
	var problems []topology.Problem
	testkit.Eventually(l.t, func() error {
		l.snapshot = l.collector.Refresh(l.t.Context(), l.snapshot)
		problems = topology.Analyze(l.snapshot, l.limits)
		var got []string
		for _, p := range problems {
			name := p.Member
			if i := slices.IndexFunc(l.Servers, func(s *pgtest.Server) bool { return s.Address == p.Member }); i >= 0 {
				name = l.Servers[i].Name
			}
			got = append(got, fmt.Sprint(p.Code, " ", name))
		}
		if slices.Sort(got); !slices.Equal(got, want) {
			return fmt.Errorf("problems are %q, want %q\n%+v", got, want, problems)
		}
		return nil
	})
	for _, p := range problems {
		l.t.Logf("%s: %s", p.Code, p.Evidence)
	}
	return problems
}

func (l *lab) member(s *pgtest.Server) topology.Member { return *l.snapshot.Member(s.Address) }

func (l *lab) conformance(parents map[*pgtest.Server]*pgtest.Server) topologytest.Cluster {
	c := topologytest.Cluster{
		Driver: l.driver, Ports: l.Ports(), Parents: map[string]string{l.Primary.Address: ""},
		Write: func(ctx context.Context, address string) error {
			_, err := l.Server(address).Try(ctx, "INSERT INTO t VALUES (1)")
			return err
		},
		Count: func(ctx context.Context, address string) (int, error) {
			text, err := l.Server(address).Try(ctx, "SELECT count(*) FROM t")
			if err != nil {
				return 0, err
			}
			return strconv.Atoi(text)
		},
		Kill: func(address string) { l.Server(address).Kill() },
	}
	for child, parent := range parents {
		c.Parents[child.Address] = parent.Address
	}
	return c
}

func TestConformance(t *testing.T) {
	l := newLab(t)
	p := l.Primary
	s1, s2 := l.Standby("s1", p), l.Standby("s2", p)
	c1, c2 := l.Standby("c1", s1), l.Standby("c2", s2)
	p.Set("synchronous_standby_names", "ANY 1 (s1, s2)")
	cluster := l.conformance(map[*pgtest.Server]*pgtest.Server{s1: p, s2: p, c1: s1, c2: s2})
	topologytest.TestDiscovery(t, cluster)
	topologytest.TestOperations(t, cluster)
}

func TestSwitchoverNeedsNoRewind(t *testing.T) {
	l := newLab(t)
	p, s1 := l.Primary, l.Standby("s1", l.Primary)
	l.discover(p)
	l.expect()
	testkit.Must(l.t, l.driver.Fence(l.ctx(), l.member(p)))
	testkit.Must(l.t, l.driver.Stop(l.ctx(), l.member(p)))
	testkit.Must(l.t, l.driver.Promote(l.ctx(), l.member(s1), topology.Promotion{Former: l.member(p)}))
	testkit.Must(l.t, l.driver.Rejoin(l.ctx(), l.member(p), l.member(s1)))
	l.expect()
	if saved, _ := filepath.Glob(p.DataDir + ".gausskit-*"); len(saved) > 0 {
		t.Errorf("a clean switchover left %q", saved)
	}
	if got := p.SQL("SELECT current_setting('default_transaction_read_only') || current_setting('synchronous_standby_names')"); got != "off" {
		t.Errorf("the fence is still in place: %q", got)
	}

	testkit.Must(l.t, l.driver.Stop(l.ctx(), l.member(p)))
	testkit.Must(l.t, l.driver.Start(l.ctx(), l.member(p)))
	l.expect()
}

func TestRejoinAndRebuildKeepDivergedData(t *testing.T) {
	l := newLab(t)
	p, s1, s2 := l.Primary, l.Standby("s1", l.Primary), l.Standby("s2", l.Primary)
	l.discover(p)
	l.expect()
	s1.SQL("SELECT pg_promote()")
	p.SQL("INSERT INTO t VALUES (1)")
	s2.Await("SELECT count(*) FROM t", "1")
	l.expect("multiple-primaries s1", "diverged-history s1", "inactive-slot p")

	if err := l.driver.Follow(l.ctx(), l.member(s2), l.member(s1)); !errors.Is(err, topology.ErrNeedsRebuild) {
		t.Fatalf("Follow of a diverged standby: %v", err)
	}
	testkit.Must(l.t, l.driver.Fence(l.ctx(), l.member(p)))
	l.expect("stray-primary p", "diverged-history p", "diverged-history s2", "inactive-slot p")
	testkit.Must(l.t, l.driver.Rejoin(l.ctx(), l.member(s2), l.member(s1)))
	testkit.Must(l.t, l.driver.Rebuild(l.ctx(), l.member(p), l.member(s1)))
	l.expect()
	for _, pattern := range []string{s2.DataDir + ".gausskit-wal-*/00000001*", p.DataDir + ".gausskit-old-*/PG_VERSION"} {
		if saved, _ := filepath.Glob(pattern); len(saved) == 0 {
			t.Errorf("nothing was saved as %s", pattern)
		}
	}
	p.Await("SELECT count(*) FROM t", "0")
	s2.Await("SELECT count(*) FROM t", "0")
}

// Stop is used for fencing, so it must fail if it cannot see the server's process.
func TestStopFailsWithWrongAccess(t *testing.T) {
	l := newLab(t)
	l.discover(l.Primary)
	onlyShell := l.Primary.DataDir + ".bin"
	testkit.Must(l.t, errors.Join(os.Mkdir(onlyShell, 0o755), os.Symlink("/bin/sh", onlyShell+"/sh")))
	mistakes := map[string]topology.Hosts{"pg_ctl": {Executor: l.Hosts().Executor, BinDir: onlyShell, Env: []string{"PATH=" + onlyShell}}}
	if os.Getuid() == 0 {
		mistakes["does not belong to the user root"] = topology.Hosts{Executor: pgtest.As{}, BinDir: l.BinDir}
	}
	for want, hosts := range mistakes {
		if err := postgres.New(postgres.Config{Hosts: hosts}).Stop(l.ctx(), l.member(l.Primary)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got the error %v, want one with %q", err, want)
		}
	}
}

// Debian keeps the configuration outside the data directory, and the programs outside PATH.
func TestRejoinAfterCrashWithDebianLayout(t *testing.T) {
	l := newLab(t, "wal_keep_size = 0")
	p, s1 := l.Primary, l.Standby("s1", l.Primary, "wal_keep_size = 32MB")
	p.Stop()
	file := p.DataDir + ".conf"
	testkit.Must(l.t, os.Rename(filepath.Join(p.DataDir, "postgresql.conf"), file))
	l.Run("pg_ctl", "start", "-D", p.DataDir, "-l", p.DataDir+".log", "-o", "-c config_file="+file)
	l.discover(p)
	l.expect()
	s1.SQL("SELECT pg_promote()")
	p.Await("SELECT count(pg_drop_replication_slot(slot_name)) FROM pg_replication_slots WHERE NOT active", "1")
	p.SQL("INSERT INTO t VALUES (1)", "SELECT pg_switch_wal()", "INSERT INTO t VALUES (2)")
	p.Kill()

	driver := postgres.New(postgres.Config{Credentials: l.Credentials(), Hosts: topology.Hosts{Executor: l.Hosts().Executor, Env: []string{"PATH=/usr/bin:/bin"}}})
	defer driver.Close()
	testkit.Must(l.t, driver.Rejoin(l.ctx(), l.member(p), l.member(s1)))
	p.Await("SELECT count(*) FROM t", "0")
}

func TestFenceAcknowledgesNoWaitingCommit(t *testing.T) {
	l := newLab(t)
	p := l.Primary
	p.Set("synchronous_standby_names", "absent")
	l.discover(p)
	l.expect("commits-blocked p", "no-replicas p")
	ctx, result := l.ctx(), make(chan error, 1)
	go func() {
		_, err := p.Try(ctx, "INSERT INTO t VALUES (1)")
		result <- err
	}()
	p.Await("SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'SyncRep'", "1")
	testkit.Must(l.t, l.driver.Fence(ctx, l.member(p)))
	if <-result == nil {
		t.Error("the waiting commit was acknowledged")
	}
	testkit.Must(l.t, l.driver.SetReadOnly(ctx, l.member(p), false))
	if got := p.SQL("SHOW synchronous_standby_names"); got != "absent" {
		t.Errorf("synchronous_standby_names is %q after the fence", got)
	}
}

func TestDetachFromSilentPrimarySurvivesRestart(t *testing.T) {
	l := newLab(t)
	p, s1, s2 := l.Primary, l.Standby("s1", l.Primary), l.Standby("s2", l.Primary)
	l.discover(p)
	l.expect()
	p.SQL("INSERT INTO t VALUES (1)")
	s1.Await("SELECT count(*) FROM t", "1")
	p.Freeze()
	final, err := l.driver.Detach(l.ctx(), l.member(s1))
	testkit.Must(l.t, err)
	p.Thaw()
	p.SQL("INSERT INTO t VALUES (2)")
	s1.Stop()
	s1.Start()
	if again, err := l.driver.Detach(l.ctx(), l.member(s1)); err != nil || again.Compare(final) != topology.Equal {
		t.Errorf("after a restart the standby is at %s (%v), want %s", again, err, final)
	}
	l.expect("replica-not-receiving s1", "inactive-slot p")

	testkit.Must(l.t, l.driver.Follow(l.ctx(), l.member(s1), l.member(p)))
	l.expect()
	testkit.Must(l.t, l.driver.Follow(l.ctx(), l.member(s1), l.member(s2)))
	l.expect() // the slot has moved too
	if parent := l.member(s1).Parent; parent != s2.Address {
		t.Errorf("the parent is %s", parent)
	}
}

func TestReconnectExposesSilentPrimary(t *testing.T) {
	l := newLab(t, "wal_receiver_timeout = 1h")
	p, s1 := l.Primary, l.Standby("s1", l.Primary)
	l.discover(p)
	l.expect()
	testkit.Must(l.t, l.driver.Reconnect(l.ctx(), l.member(s1)))
	l.expect()
	p.Freeze()
	l.expect("unreachable-primary p")
	testkit.Must(l.t, l.driver.Reconnect(l.ctx(), l.member(s1)))
	l.expect("dead-primary p")
	_, err := l.driver.Detach(l.ctx(), l.member(s1))
	testkit.Must(l.t, err)
	testkit.Must(l.t, l.driver.Reconnect(l.ctx(), l.member(s1)))
	p.Thaw()
	l.expect("replica-not-receiving s1", "no-replica-replicating p", "inactive-slot p")
}
