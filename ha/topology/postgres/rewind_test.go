// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && unix

package postgres_test

import (
	"errors"
	"os"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/internal/testinfra/pgtest"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// wantRebuild checks that a rejoin of member is refused with ErrNeedsRebuild, and that a rebuild then
// gives it the upstream's rows.
func (l *lab) wantRebuild(member, upstream *pgtest.Server) {
	l.t.Helper()
	if err := l.driver.Rejoin(l.ctx(), l.member(member), l.member(upstream)); !errors.Is(err, topology.ErrNeedsRebuild) {
		rows, _ := member.Try(l.ctx(), rowsOfT)
		l.t.Fatalf("the rejoin of %s returned %v, want ErrNeedsRebuild; it has the rows %q, and its upstream has %q", member.Name, err, rows, upstream.SQL(rowsOfT))
	}
	testkit.Must(l.t, l.driver.Rebuild(l.ctx(), l.member(member), l.member(upstream)))
	member.Await(rowsOfT, upstream.SQL(rowsOfT))
}

const rowsOfT = "SELECT count(*) || ' rows with the sum ' || coalesce(sum(n), 0) FROM t"

// Both sides write dozens of WAL segments, and change, create and drop tables in a tablespace.
func TestRewindUndoesManyChangesInATablespace(t *testing.T) {
	l := newLab(t, "wal_keep_size = 256MB")
	p := l.Primary
	p.Tablespace()
	p.SQL("CREATE TABLE spaced TABLESPACE space AS SELECT generate_series(1, 50000) AS n", "CREATE INDEX ON spaced (n) TABLESPACE space",
		"CREATE TABLE dropped TABLESPACE space AS SELECT generate_series(1, 1000) AS n")
	s1 := l.Standby("s1", p)
	l.discover(p)
	l.expect()
	s1.SQL("SELECT pg_promote()", "UPDATE spaced SET n = n + 1", "CREATE TABLE added TABLESPACE space AS SELECT generate_series(1, 200000) AS n")
	p.SQL("UPDATE spaced SET n = -n", "CHECKPOINT", "DROP TABLE dropped", "CREATE TABLE lost TABLESPACE space AS SELECT generate_series(1, 200000) AS n")
	lastCommit := p.SQL("INSERT INTO t VALUES (1) RETURNING xmin")
	p.Kill()

	testkit.Must(l.t, l.driver.Rejoin(l.ctx(), l.member(p), l.member(s1)))
	s1.SQL("INSERT INTO t VALUES (2)")
	p.Await(rowsOfT, s1.SQL(rowsOfT))
	for _, sql := range []string{
		"SELECT sum(n) FROM spaced", "SET enable_seqscan = off; SELECT count(*) FROM spaced WHERE n > 0",
		"SELECT sum(n) FROM dropped", "SELECT sum(n) FROM added", "SELECT to_regclass('lost') IS NULL",
	} {
		l.wantSQL(p, sql, s1.SQL(sql))
	}
	saved := l.glob(p.DataDir + ".gausskit-wal-*/00000001*")
	if len(saved) < 15 {
		t.Fatalf("the saved segments are %q, want at least 15", saved)
	}
	// pg_waldump fails if the WAL ends before it has found a record of the transaction.
	l.Run("pg_waldump", "--rmgr=Transaction", "--xid="+lastCommit, "--limit=1", saved[1], saved[len(saved)-1])
}

func TestRewindReturnsToALowerTimeline(t *testing.T) {
	l := newLab(t)
	p, s1 := l.Primary, l.Standby("s1", l.Primary)
	l.discover(p)
	l.expect()
	s1.SQL("SELECT pg_promote()", "INSERT INTO t VALUES (1)")
	p.SQL("INSERT INTO t VALUES (2)")
	l.snapshot = l.collector.Refresh(l.ctx(), l.snapshot)
	testkit.Must(l.t, l.driver.Rejoin(l.ctx(), l.member(s1), l.member(p)))
	p.SQL("INSERT INTO t VALUES (3)")
	s1.Await(rowsOfT, p.SQL(rowsOfT))
	if m, err := l.driver.Probe(l.ctx(), s1.Address); err != nil || m.Received.Timeline != 1 {
		t.Errorf("after the rewind the standby is at %s (%v), want timeline 1", m.Received, err)
	}
}

// pg_rewind does nothing if both servers have the same timeline ID, whatever their WAL holds.
func TestTwoPromotionsToOneTimelineNeedARebuild(t *testing.T) {
	for name, lag := range map[string]bool{"at the same position": false, "at different positions": true} {
		t.Run(name, func(t *testing.T) {
			l := newLab(t)
			p, s1, s2 := l.Primary, l.Standby("s1", l.Primary), l.Standby("s2", l.Primary)
			c2 := l.Standby("c2", s2)
			l.discover(p)
			l.expect()
			if lag {
				s2.SQL("SELECT pg_promote()")
				p.SQL("INSERT INTO t VALUES (1)")
			}
			p.Stop()
			if !lag {
				s2.SQL("SELECT pg_promote()")
			}
			s1.SQL("SELECT pg_promote()", "INSERT INTO t SELECT generate_series(1, 1000)")
			s2.SQL("INSERT INTO t VALUES (-1)", "CHECKPOINT")
			c2.Await("SELECT pg_last_wal_replay_lsn() >= '"+s2.SQL("SELECT pg_current_wal_lsn()")+"'", "t")
			l.wantRebuild(s2, s1)
			l.wantRebuild(c2, s1)
		})
	}
}

// A standby that starts without standby.signal becomes a primary, but stays on its timeline.
func TestSecondPrimaryOnOneTimelineNeedsARebuild(t *testing.T) {
	for name, test := range map[string]struct{ crash, failover bool }{"running": {}, "crashed": {crash: true}, "before a failover": {failover: true}} {
		t.Run(name, func(t *testing.T) {
			l := newLab(t)
			p, s1, s2 := l.Primary, l.Standby("s1", l.Primary), l.Standby("s2", l.Primary)
			l.discover(p)
			l.expect()
			s1.Stop()
			testkit.Must(l.t, os.Remove(s1.DataDir+"/standby.signal"))
			s1.Start()
			s1.SQL("INSERT INTO t VALUES (-1)")
			p.SQL("INSERT INTO t SELECT generate_series(1, 1000)")
			if test.crash {
				s1.Kill()
			}
			if test.failover {
				p.Stop()
				s2.SQL("SELECT pg_promote()")
				p = s2
			}
			l.wantRebuild(s1, p)
		})
	}
}

// The standby has all of the primary's WAL when it takes over, so nothing has diverged.
func TestFormerPrimaryFollowsOnItsOwnTimeline(t *testing.T) {
	l := newLab(t)
	p, s1 := l.Primary, l.Standby("s1", l.Primary)
	l.discover(p)
	l.expect()
	p.Stop()
	s1.Stop()
	testkit.Must(l.t, os.Remove(s1.DataDir+"/standby.signal"))
	s1.Start()
	s1.SQL("INSERT INTO t VALUES (1)")
	testkit.Must(l.t, l.driver.Rejoin(l.ctx(), l.member(p), l.member(s1)))
	p.Await(rowsOfT, s1.SQL(rowsOfT))
}

// An empty mount point must not receive the upstream's files, which the volume would later hide.
func TestRejoinWaitsForTheVolumesOfTheMember(t *testing.T) {
	l := newLab(t)
	p := l.Primary
	p.Tablespace()
	p.SQL("CREATE TABLE spaced TABLESPACE space AS SELECT 1 AS n")
	walDir := p.DataDir + "-s1-wal"
	s1, s2 := l.StandbyWith("s1", p, []string{"--waldir", walDir}), l.Standby("s2", p)
	l.discover(p)
	l.expect()
	s2.SQL("SELECT pg_promote()", "INSERT INTO spaced VALUES (2)")
	p.SQL("INSERT INTO spaced VALUES (-1)")
	s1.Await("SELECT sum(n) FROM spaced", "0")
	s1.Stop()
	for _, volume := range []string{s1.TablespaceDir(), walDir} {
		testkit.Must(l.t, os.Rename(volume, volume+"-unmounted"))
		l.Mkdir(volume)
		if err := l.driver.Rejoin(l.ctx(), l.member(s1), l.member(s2)); err == nil || errors.Is(err, topology.ErrNeedsRebuild) || !strings.Contains(err.Error(), volume) {
			t.Fatalf("without %s, the rejoin returned %v, want an error that names the directory and needs no rebuild", volume, err)
		}
		testkit.Must(l.t, errors.Join(os.Remove(volume), os.Rename(volume+"-unmounted", volume)))
	}
	testkit.Must(l.t, l.driver.Rejoin(l.ctx(), l.member(s1), l.member(s2)))
	s1.Await("SELECT sum(n) FROM spaced", "3")
}

func TestHalfRewoundDataIsNotStarted(t *testing.T) {
	l := newLab(t)
	p := l.Primary
	p.SQL("CREATE TABLE big AS SELECT generate_series(1, 1000) AS n")
	s1 := l.Standby("s1", p)
	l.discover(p)
	l.expect()
	s1.SQL("SELECT pg_promote()", "INSERT INTO t VALUES (1)")
	p.SQL("INSERT INTO t VALUES (2)", "DELETE FROM big")
	table := p.DataDir + "/" + p.SQL("SELECT pg_relation_filepath('big')")
	p.Stop()
	testkit.Must(l.t, os.Chmod(table, 0o400)) // pg_rewind fails when it reaches this file
	if err := l.driver.Rejoin(l.ctx(), l.member(p), l.member(s1)); !errors.Is(err, topology.ErrNeedsRebuild) {
		t.Fatalf("the failing rejoin returned %v, want ErrNeedsRebuild", err)
	}
	testkit.Must(l.t, os.Chmod(table, 0o600))
	if err := l.driver.Start(l.ctx(), l.member(p)); err == nil || !strings.Contains(err.Error(), "pg_rewind") {
		t.Fatalf("the start returned %v, want an error that names pg_rewind", err)
	}
	l.wantRebuild(p, s1)
	l.wantSQL(p, "SHOW cluster_name", "p")
	if left := l.glob(p.DataDir + ".gausskit-rewind*"); len(left) > 0 {
		t.Errorf("the rebuild left %q", left)
	}
}

// Without the WAL since the last common checkpoint, pg_rewind fails before it changes a file.
func TestDataCanStartAfterARewindThatChangedNothing(t *testing.T) {
	l := newLab(t, "wal_keep_size = 0")
	p, s1 := l.Primary, l.Standby("s1", l.Primary, "wal_keep_size = 32MB")
	l.discover(p)
	l.expect()
	s1.SQL("SELECT pg_promote()")
	p.Await("SELECT count(pg_drop_replication_slot(slot_name)) FROM pg_replication_slots WHERE NOT active", "1")
	for range 3 {
		p.SQL("INSERT INTO t VALUES (1)", "SELECT pg_switch_wal()", "CHECKPOINT")
	}
	if err := l.driver.Rejoin(l.ctx(), l.member(p), l.member(s1)); !errors.Is(err, topology.ErrNeedsRebuild) {
		t.Fatalf("the rejoin returned %v, want ErrNeedsRebuild", err)
	}
	testkit.Must(l.t, l.driver.Start(l.ctx(), l.member(p)))
	l.wantSQL(p, "SELECT pg_is_in_recovery() || ' ' || count(*) FROM t", "true 3")
}
