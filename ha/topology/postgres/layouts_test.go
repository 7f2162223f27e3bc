// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && unix

package postgres_test

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/ha/topology/postgres"
	"github.com/gausskit/gausskit/internal/testinfra/pgtest"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
	"github.com/gausskit/gausskit/plan"
)

// These tests repeat the rejoin scenarios of package ha/postgres for the monitor's driver.

func (l *lab) glob(pattern string) []string {
	l.t.Helper()
	paths, err := filepath.Glob(pattern)
	testkit.Must(l.t, err)
	return paths
}

func (l *lab) wantLink(path, want string) {
	l.t.Helper()
	if got, err := os.Readlink(path); err != nil || got != want {
		l.t.Errorf("%s links to %q (%v), want %q", path, got, err, want)
	}
}

func (l *lab) wantSQL(s *pgtest.Server, sql, want string) {
	l.t.Helper()
	if got := s.SQL(sql); got != want {
		l.t.Errorf("%s on %s returns %q, want %q", sql, s.Name, got, want)
	}
}

func TestRebuildWithTablespaceAndLinks(t *testing.T) {
	l := newLab(t)
	p := l.Primary
	p.Tablespace()
	p.SQL("CREATE TABLE spaced TABLESPACE space AS SELECT generate_series(1, 1000) AS n")
	walDir := p.DataDir + "-s1 wal"
	s1 := l.StandbyWith("s1", p, []string{"--waldir", walDir})
	s1.Stop()
	volume := s1.DataDir + "-volume"
	testkit.Must(l.t, errors.Join(os.Rename(s1.DataDir, volume), os.Symlink(volume, s1.DataDir)))
	s1.Configure("include 'local.conf'")
	testkit.Must(l.t, os.WriteFile(volume+"/local.conf", []byte("work_mem = 5MB\n"), 0o644))
	s1.Start()
	l.discover(p)
	l.expect()

	// pg_basebackup fails when it reaches a file that the upstream cannot read.
	obstacle := p.DataDir + "/unreadable"
	testkit.Must(l.t, os.WriteFile(obstacle, nil, 0))
	started := s1.SQL("SELECT pg_postmaster_start_time()")
	if err := l.driver.Rebuild(l.ctx(), l.member(s1), l.member(p)); err == nil || !strings.Contains(err.Error(), "unreadable") {
		t.Fatalf("the failing rebuild returned %v, want an error that names the file", err)
	}
	l.wantSQL(s1, "SELECT pg_postmaster_start_time()", started)
	if left := slices.Concat(l.glob(s1.DataDir+"*gausskit*"), l.glob(s1.TablespaceDir()+"/gausskit*"), l.glob(walDir+"/gausskit*")); len(left) > 0 {
		t.Errorf("the failed rebuild left %q", left)
	}
	testkit.Must(l.t, os.Remove(obstacle))

	testkit.Must(l.t, l.driver.Rebuild(l.ctx(), l.member(s1), l.member(p)))
	l.expect()
	p.SQL("INSERT INTO spaced VALUES (0)")
	s1.Await("SELECT count(*) FROM spaced", "1001")
	l.wantSQL(s1, "SHOW work_mem", "5MB")
	oid := p.SQL("SELECT oid FROM pg_tablespace WHERE spcname = 'space'")
	l.wantLink(s1.DataDir, volume)
	l.wantLink(volume+"/pg_wal", walDir)
	l.wantLink(volume+"/pg_tblspc/"+oid, s1.TablespaceDir())

	// The old data is complete: it starts, and has the rows from before the rebuild.
	s1.Stop()
	old := l.glob(volume + ".gausskit-old-*")
	if len(old) != 1 {
		t.Fatalf("the old data directories are %q, want one", old)
	}
	testkit.Must(l.t, errors.Join(os.Remove(s1.DataDir), os.Symlink(old[0], s1.DataDir)))
	s1.Configure("recovery_min_apply_delay = 1h")
	s1.Start()
	l.wantSQL(s1, "SELECT count(*) FROM spaced", "1000")
}

// The first attempt fails while it moves the directories, after the copy is complete.
func TestRebuildFinishesAnInterruptedSwap(t *testing.T) {
	l := newLab(t)
	p := l.Primary
	p.Tablespace()
	p.SQL("CREATE TABLE spaced TABLESPACE space AS SELECT 1")
	s1 := l.StandbyWith("s1", p, []string{"--waldir", p.DataDir + "-s1-wal"})
	l.discover(p)
	l.expect()
	broken := p.DataDir + "-bin"
	l.Mkdir(broken)
	testkit.Must(l.t, os.Symlink("/bin/false", broken+"/rmdir"))
	hosts := l.Hosts()
	hosts.Env = []string{"PATH=" + broken + ":/usr/bin:/bin"}
	driver := postgres.New(postgres.Config{Credentials: l.Credentials(), Hosts: hosts})
	defer driver.Close()
	if driver.Rebuild(l.ctx(), l.member(s1), l.member(p)) == nil {
		t.Fatal("the rebuild succeeded without a working rmdir")
	}
	testkit.Must(l.t, l.driver.Rebuild(l.ctx(), l.member(s1), l.member(p)))
	l.wantSQL(s1, "SELECT current_setting('cluster_name') || count(*) FROM spaced", "s11")
	l.wantLink(s1.DataDir+"/pg_wal", p.DataDir+"-s1-wal")
	if old := l.glob(s1.DataDir + ".gausskit-old-*/pg_tblspc/*/PG_*"); len(old) != 1 {
		t.Errorf("the old tablespaces are %q, want one", old)
	}
}

// Both servers run on one host, so the upstream's new tablespace has no place of its own.
func TestTablespaceOfAnotherServerIsNotTouched(t *testing.T) {
	l := newLab(t)
	p, s1 := l.Primary, l.Standby("s1", l.Primary)
	l.discover(p)
	l.expect()
	s1.Stop()
	p.Tablespace()
	p.SQL("CREATE TABLE spaced TABLESPACE space AS SELECT 1")
	for name, operation := range map[string]func(context.Context, topology.Member, topology.Member) error{"rejoin": l.driver.Rejoin, "rebuild": l.driver.Rebuild} {
		if err := operation(l.ctx(), l.member(s1), l.member(p)); err == nil || !strings.Contains(err.Error(), p.TablespaceDir()) {
			t.Fatalf("the %s returned %v, want an error that names the directory", name, err)
		}
	}
	l.wantSQL(p, "SELECT count(*) FROM spaced", "1")
}

// otherHost runs commands in a mount namespace in which the directory own appears at the path seen.
type otherHost struct{ own, seen string }

func (h otherHost) Run(ctx context.Context, host string, c plan.Command) (plan.Result, error) {
	const enter = `mount --bind "$1" "$2" && shift 2 && exec setpriv --reuid postgres --regid postgres --init-groups "$@"`
	c.Args = append([]string{"unshare", "-m", "--propagation", "private", "sh", "-c", enter, "sh", h.own, h.seen}, c.Args...)
	return pgtest.As{}.Run(ctx, host, c)
}

func TestRejoinNamesMissingTablespaceAndKeepsSettings(t *testing.T) {
	l := newLab(t, "synchronous_commit = remote_apply")
	if exec.Command("unshare", "-m", "--propagation", "private", "setpriv", "mount", "-t", "tmpfs", "none", "/mnt").Run() != nil {
		t.Skip("needs permission to mount file systems")
	}
	p, s1 := l.Primary, l.Standby("s1", l.Primary)
	host := otherHost{own: p.DataDir + "-volumes", seen: s1.DataDir + "-volumes"}
	for _, dir := range []string{host.own, host.seen, host.seen + "/new"} {
		l.Mkdir(dir)
	}
	l.discover(p)
	l.expect()
	p.Kill()
	s1.SQL("SELECT pg_promote()", "CREATE TABLESPACE new LOCATION '"+host.seen+"/new'", "CREATE TABLE spaced TABLESPACE new AS SELECT 1")
	p.Start()
	testkit.Must(l.t, l.driver.Fence(l.ctx(), l.member(p)))

	driver := postgres.New(postgres.Config{Credentials: l.Credentials(), Hosts: topology.Hosts{Executor: host, BinDir: l.BinDir}})
	defer driver.Close()
	err := driver.Rejoin(l.ctx(), l.member(p), l.member(s1))
	if err == nil || errors.Is(err, topology.ErrNeedsRebuild) || !strings.Contains(err.Error(), host.seen+"/new") {
		t.Errorf("the rejoin returned %v, want an error that names the directory and needs no rebuild", err)
	}
	l.Mkdir(host.own + "/new")
	testkit.Must(l.t, driver.Rejoin(l.ctx(), l.member(p), l.member(s1)))
	p.Await("SELECT count(*) FROM pg_class WHERE relname = 'spaced'", "1")
	l.wantSQL(p, "SELECT count(*) FROM spaced", "1")
	l.wantSQL(p, "SELECT setting || ' from ' || regexp_replace(sourcefile, '.*/', '') FROM pg_settings WHERE name = 'synchronous_commit'", "remote_apply from postgresql.conf")
}

// An earlier failure has left an outdated copy of the configuration. This rejoin cannot finish either,
// because the upstream rejects the login, but the standby would later start to stream by itself.
func TestInterruptedRejoinKeepsSettings(t *testing.T) {
	l := newLab(t, "synchronous_commit = remote_apply")
	p, s1 := l.Primary, l.Standby("s1", l.Primary)
	l.Mkdir(p.DataDir + ".gausskit-conf")
	testkit.Must(l.t, os.WriteFile(p.DataDir+".gausskit-conf/postgresql.auto.conf", []byte("synchronous_commit = on\n"), 0o644))
	testkit.Must(l.t, os.Chtimes(p.DataDir+".gausskit-conf", time.Time{}, time.Now().Add(-time.Hour)))
	l.discover(p)
	l.expect()
	testkit.Must(l.t, l.driver.Fence(l.ctx(), l.member(p)))
	p.Stop()
	s1.SQL("SELECT pg_promote()", "CREATE ROLE repl REPLICATION PASSWORD 'r'")
	s1.Set("primary_conninfo", "user=repl password=r")
	ctx, cancel := context.WithCancel(l.ctx())
	result := make(chan error, 1)
	go func() { result <- l.driver.Rejoin(ctx, l.member(p), l.member(s1)) }()
	defer func() { cancel(); <-result }()
	p.Await("SELECT pg_is_in_recovery() || ' ' || current_setting('synchronous_commit')", "true remote_apply")
}

func TestRejoinOfCrashedStandbyKeepsItsLogin(t *testing.T) {
	l := newLab(t)
	p, s1 := l.Primary, l.Standby("s1", l.Primary)
	p.SQL("CREATE ROLE repl LOGIN REPLICATION PASSWORD 'r'")
	s1.Set("primary_conninfo", "user=repl password=r host=127.0.0.1 port="+p.SQL("SHOW port"))
	p.Await("SELECT usename FROM pg_stat_replication", "repl")
	l.discover(p)
	l.expect()
	s1.Kill()
	p.SQL("INSERT INTO t SELECT generate_series(1, 1000)")
	testkit.Must(l.t, l.driver.Rejoin(l.ctx(), l.member(s1), l.member(p)))
	s1.Await("SELECT count(*) FROM t", "1000")
	l.wantSQL(p, "SELECT usename FROM pg_stat_replication", "repl")
}

func TestRemovedWALNeedsARebuild(t *testing.T) {
	l := newLab(t, "wal_keep_size = 0", "max_slot_wal_keep_size = 1MB")
	p, s1, s2 := l.Primary, l.Standby("s1", l.Primary), l.Standby("s2", l.Primary)
	l.discover(p)
	l.expect()
	s2.Stop()
	p.Kill()
	s1.SQL("SELECT pg_promote()", "SELECT pg_create_physical_replication_slot('s2', true)")
	for range 5 {
		s1.SQL("INSERT INTO t VALUES (1)", "SELECT pg_switch_wal()", "CHECKPOINT")
	}
	for _, s := range []*pgtest.Server{p, s2} {
		if err := l.driver.Rejoin(l.ctx(), l.member(s), l.member(s1)); !errors.Is(err, topology.ErrNeedsRebuild) {
			t.Fatalf("the rejoin of %s returned %v, want ErrNeedsRebuild", s.Name, err)
		}
	}
	testkit.Must(l.t, l.driver.Rebuild(l.ctx(), l.member(s2), l.member(s1)))
	s2.Await("SELECT count(*) FROM t", "5")
}

func TestHeldReplayIsDetachedAndStaysHeld(t *testing.T) {
	l := newLab(t)
	p, s1 := l.Primary, l.Standby("s1", l.Primary)
	delayed, paused := l.Standby("delayed", p, "recovery_min_apply_delay = 1h", "wal_receiver_timeout = 10min"), l.Standby("paused", p)
	l.discover(p)
	l.expect()
	paused.SQL("SELECT pg_wal_replay_pause()")
	p.SQL("INSERT INTO t VALUES (1)")
	p.Await("SELECT count(*) FROM pg_stat_replication WHERE flush_lsn = pg_current_wal_lsn()", "3")
	for _, s := range []*pgtest.Server{delayed, paused} {
		s.Await("SELECT wait_event IN ('RecoveryApplyDelay', 'RecoveryPause') FROM pg_stat_activity WHERE backend_type = 'startup'", "t")
	}
	p.Freeze()
	for _, s := range []*pgtest.Server{delayed, paused} {
		_, err := l.driver.Detach(l.ctx(), l.member(s))
		testkit.Must(l.t, err)
		l.wantSQL(s, "SELECT count(*) FROM pg_stat_wal_receiver", "0")
		testkit.Must(l.t, l.driver.Follow(l.ctx(), l.member(s), l.member(s1)))
		l.wantSQL(s, "SELECT count(*) FROM t", "0")
	}
	l.wantSQL(delayed, "SHOW wal_receiver_timeout", "10min")
	l.wantSQL(paused, "SELECT pg_is_wal_replay_paused()", "t")
	paused.SQL("SELECT pg_wal_replay_resume()")
	paused.Await("SELECT sender_port FROM pg_stat_wal_receiver", s1.SQL("SHOW port"))
}

func TestOperationsOnAFullServer(t *testing.T) {
	l := newLab(t, "max_connections = 8")
	p, s1 := l.Primary, l.Standby("s1", l.Primary)
	l.discover(p)
	l.expect()
	for {
		conn, err := s1.Connect(l.ctx())
		if err != nil {
			break
		}
		defer conn.Close(l.ctx())
	}
	_, err := l.driver.Detach(l.ctx(), l.member(s1))
	testkit.Must(l.t, err)
	testkit.Must(l.t, l.driver.Follow(l.ctx(), l.member(s1), l.member(p)))
	l.expect()
}
