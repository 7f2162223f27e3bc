// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package postgres_test

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

const (
	bigRows   = "SELECT i, repeat(md5(i::text), 30) AS v FROM generate_series(1, 100000) i"
	bigDigest = "SELECT count(*) || ' ' || sum(hashtext(v)) FROM big"
)

func mountOver(t *testing.T, volume, dir string) {
	t.Helper()
	if err := syscall.Mount(volume, dir, "", syscall.MS_BIND, ""); err != nil {
		t.Skipf("cannot mount here: %v", err)
	}
	t.Cleanup(func() { testkit.Must(t, syscall.Unmount(dir, syscall.MNT_DETACH)) })
}

func (m *member) wantAnswer(ctx context.Context, t *testing.T, query, want string) {
	t.Helper()
	if got := m.ask(ctx, t, query); got != want {
		t.Errorf("on %s, %s = %s, want %s", m.cfg.Member, query, got, want)
	}
}

// onAnotherHost runs the test again on a host that has its own volume at the path of the primary's
// tablespace, which holds the table big. Only that second run gets a member.
func onAnotherHost(t *testing.T, test func(ctx context.Context, m *member, up ha.Upstream, space, digest string)) {
	needPostgres(t)
	ctx := testContext(t)
	if part := strings.Split(os.Getenv(elsewhereVar), "\n"); len(part) > 1 {
		test(ctx, newMember(t, part[1], "m2"), ha.Upstream{Member: "m1", Address: part[0]}, part[2], part[3])
		return
	}
	base := tempDir(t)
	if exec.Command("unshare", "-m", "--propagation", "private", "mount", "-t", "tmpfs", "none", base).Run() != nil {
		t.Skip("needs permission to mount file systems")
	}
	primary, space := newCopy(t, base, "m1"), filepath.Join(base, "space=1")
	primary.start(ctx, t)
	primary.makeSpace(t, space)
	primary.exec(ctx, t, "CREATE TABLESPACE s LOCATION '"+space+"'", "CREATE TABLE big TABLESPACE s AS "+bigRows, "CREATE TABLE later TABLESPACE s AS SELECT 1")
	cmd := exec.CommandContext(ctx, "unshare", "-m", "--propagation", "private", "sh", "-c",
		`mount -t tmpfs none "$0" && chown postgres "$0" && exec "$@"`, space, os.Args[0], "-test.run=^"+t.Name()+"$", "-test.v")
	cmd.Env = append(os.Environ(), elsewhereVar+"="+strings.Join([]string{primary.Upstream().Address, base, space, primary.ask(ctx, t, bigDigest)}, "\n"))
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Errorf("on the other host: %v\n%s", err, out)
	}
}

// otherInstance returns a stopped server of another database with 1000 rows in a tablespace.
func otherInstance(ctx context.Context, t *testing.T) (other *member, space string) {
	base := tempDir(t)
	other, space = newCopy(t, base, "other"), filepath.Join(base, "space")
	other.start(ctx, t)
	other.makeSpace(t, space)
	other.exec(ctx, t, "CREATE TABLESPACE s LOCATION '"+space+"'", "CREATE TABLE big TABLESPACE s AS SELECT 'other' AS v FROM generate_series(1, 1000)",
		"CREATE TABLE later TABLESPACE s AS SELECT 2 AS n")
	testkit.Must(t, other.engine.Stop(ctx, ha.StopFast))
	return other, space
}

func TestVolumeMountedDuringACopyIsKept(t *testing.T) {
	ctx, primary := newPrimary(t)
	primary.exec(ctx, t, "CREATE TABLE big AS "+bigRows)
	base := tempDir(t)
	volume, m := newCopy(t, base, "volume"), newMember(t, base, "m2")
	volume.start(ctx, t)
	volume.commitRows(ctx, t, "only here", 20)
	testkit.Must(t, volume.engine.Stop(ctx, ha.StopFast))

	done := make(chan error, 1)
	go func() { done <- m.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: primary.Upstream()}) }()
	eventually(ctx, t, func() bool { return len(glob(t, m.cfg.DataDir, "backup_label")) > 0 })
	mountOver(t, volume.cfg.DataDir, m.cfg.DataDir)
	expectError(t, "the copy", <-done, "was mounted or moved there")
	expectError(t, "the next copy", m.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: primary.Upstream()}), "was replaced during an interrupted copy")

	testkit.Must(t, os.Remove(m.cfg.DataDir+".run/incomplete")) // as that error advises
	m.start(ctx, t)
	m.wantAnswer(ctx, t, "SELECT count(*)::text FROM rows WHERE key LIKE 'only here%'", "20")
	testkit.Must(t, m.engine.Stop(ctx, ha.StopFast))
}

func TestTablespaceMountedDuringACopyIsKept(t *testing.T) {
	onAnotherHost(t, func(ctx context.Context, m *member, up ha.Upstream, space, _ string) {
		other, volume := otherInstance(ctx, t)
		done := make(chan error, 1)
		go func() { done <- m.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: up}) }()
		eventually(ctx, t, func() bool { return len(glob(t, space, "*", "*", "*")) > 0 })
		mountOver(t, volume, space)
		expectError(t, "the copy", <-done, "was mounted or moved there")
		other.start(ctx, t)
		other.wantAnswer(ctx, t, "SELECT count(*) || ' ' || (SELECT n FROM later) FROM big WHERE v = 'other'", "1000 2")
	})
}

// TestReinitOfAStoppedServerDeletesNoTablespaceFile covers data whose catalog cannot be read.
func TestReinitOfAStoppedServerDeletesNoTablespaceFile(t *testing.T) {
	onAnotherHost(t, func(ctx context.Context, m *member, up ha.Upstream, space, digest string) {
		testkit.Must(t, m.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: up}))
		m.streams(ctx, t)
		file := m.ask(ctx, t, "SELECT regexp_replace(pg_relation_filepath('later'), '^pg_tblspc/[0-9]+/', '')")
		testkit.Must(t, m.engine.Stop(ctx, ha.StopFast))
		check := shareTablespace(ctx, t, filepath.Join(space, file))
		testkit.Must(t, m.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: up, Copy: true}))
		m.streams(ctx, t)
		m.wantAnswer(ctx, t, bigDigest, digest)
		check(strings.Join(glob(t, space, "replaced-*", file), ""))
	})
}

// Two instances share a tablespace directory if a standby replays CREATE TABLESPACE on a host where the
// other one already uses that path.
func TestReinitKeepsAnotherInstancesTablespaceFiles(t *testing.T) {
	onAnotherHost(t, func(ctx context.Context, m *member, up ha.Upstream, space, digest string) {
		reinit := ha.RejoinSpec{Upstream: up, Copy: true}
		wal := m.cfg.DataDir + ".wal"
		testkit.Must(t, m.engine.Rejoin(ctx, reinit))
		testkit.Must(t, m.engine.Stop(ctx, ha.StopFast))
		testkit.Must(t, errors.Join(os.Rename(m.cfg.DataDir+"/pg_wal", wal), os.Symlink(wal, m.cfg.DataDir+"/pg_wal")))
		testkit.Must(t, m.engine.Start(ctx, ha.StartSpec{Mode: ha.StartStandby, Upstream: up}))
		m.streams(ctx, t)
		testkit.Must(t, m.engine.Rejoin(ctx, reinit))
		m.streams(ctx, t)
		if left := glob(t, space, "*"); len(left) != 1 {
			t.Fatalf("after a reinit the tablespace has %v, want only the new copy", left)
		}
		if to, err := os.Readlink(m.cfg.DataDir + "/pg_wal"); to != wal {
			t.Errorf("pg_wal links to %q, %v, want %s", to, err, wal)
		}

		other, own := otherInstance(ctx, t)
		other.start(ctx, t)
		other.exec(ctx, t, "DROP TABLE big, later", "CREATE TABLE theirs TABLESPACE s AS SELECT generate_series(1, 500) AS n", "CHECKPOINT")
		file := other.ask(ctx, t, "SELECT pg_relation_filepath('theirs')")
		testkit.Must(t, other.engine.Stop(ctx, ha.StopFast))
		parts := strings.SplitN(file, "/", 3) // pg_tblspc, the OID and the rest
		link := filepath.Join(other.cfg.DataDir, parts[0], parts[1])
		relink := func(to string) { testkit.Must(t, errors.Join(os.Remove(link), os.Symlink(to, link))) }
		testkit.Must(t, exec.Command("cp", "-a", filepath.Join(own, parts[2]), filepath.Join(space, parts[2])).Run())
		relink(space)
		pgCtl := func(action string) {
			testkit.Must(t, other.command(ctx, t, "pg_ctl", action, "-D", other.cfg.DataDir, "-l", other.engine.LogFile()).Run())
		}
		pgCtl("start")
		if err := m.engine.Rejoin(ctx, reinit); !errors.Is(err, ha.ErrCannotCopy) {
			t.Errorf("reinit beside the running instance: %v, want %v", err, ha.ErrCannotCopy)
		}
		other.wantAnswer(ctx, t, "SELECT sum(n)::text FROM theirs", "125250")
		m.wantAnswer(ctx, t, bigDigest, digest)

		pgCtl("stop")
		testkit.Must(t, m.engine.Rejoin(ctx, reinit))
		m.streams(ctx, t)
		m.wantAnswer(ctx, t, bigDigest, digest)
		aside := glob(t, space, "replaced-*")
		if len(aside) != 1 || len(glob(t, aside[0], parts[2])) != 1 {
			t.Fatalf("set aside: %v, want one directory with the other instance's file", glob(t, space, "replaced-*", "*", "*", "*"))
		}
		relink(aside[0])
		pgCtl("start")
		other.wantAnswer(ctx, t, "SELECT sum(n)::text FROM theirs", "125250")
	})
}

func TestCopyFailsIfItLacksALinkedDatabase(t *testing.T) {
	ctx, primary, standby := newPair(t)
	primary.exec(ctx, t, "CREATE DATABASE moved")
	primary.execIn(ctx, t, "moved", "CREATE TABLE kept AS SELECT generate_series(1, 500) AS n")
	testkit.Must(t, primary.Write(ctx, "a"))
	standby.has(ctx, t, "a")
	name := "base/" + primary.ask(ctx, t, "SELECT oid::text FROM pg_database WHERE datname = 'moved'")
	dir, elsewhere := filepath.Join(primary.cfg.DataDir, name), primary.cfg.DataDir+".moved"
	testkit.Must(t, errors.Join(os.Rename(dir, elsewhere), os.Symlink(elsewhere, dir)))

	err := standby.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: primary.Upstream(), Copy: true})
	if expectError(t, "reinit", err, "the copy lacks "+name); !errors.Is(err, ha.ErrCannotCopy) {
		t.Errorf("reinit: %v, want %v", err, ha.ErrCannotCopy)
	}
	standby.follow(ctx, t, primary)
	standby.execIn(ctx, t, "moved", "SELECT 1 / (sum(n) = 125250)::int FROM kept")
}

// divergedWithLinkedWAL is like divergedBy, and also returns the directory to which the former primary's pg_wal links.
func divergedWithLinkedWAL(ctx context.Context, t *testing.T) (old, next *member, volume string) {
	old, next = divergedBy(ctx, t, 2)
	wal, volume := filepath.Join(old.cfg.DataDir, "pg_wal"), old.cfg.DataDir+".wal"
	testkit.Must(t, errors.Join(os.Rename(wal, volume), os.Symlink(volume, wal), next.Write(ctx, "new")))
	old.cfg.Parameters["restore_command"] = "false" // the engine then keeps a file of its own in pg_wal
	old.replaceEngine()
	return old, next, volume
}

func TestLinkedWALIsRewound(t *testing.T) {
	ctx := testContext(t)
	old, next, _ := divergedWithLinkedWAL(ctx, t)
	testkit.Must(t, old.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: next.Upstream(), NoCopy: true}))
	old.has(ctx, t, "new")
}

func TestArchiveBesideTheWALSurvivesARejoin(t *testing.T) {
	ctx := testContext(t)
	old, next, volume := divergedWithLinkedWAL(ctx, t)
	archived := filepath.Join(volume, "archive", "000000010000000000000001")
	testkit.Must(t, errors.Join(os.Mkdir(filepath.Dir(archived), 0o755), os.WriteFile(archived, nil, 0o644)))
	testkit.Must(t, old.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: next.Upstream()}))
	old.has(ctx, t, "new")
	_, err := os.Stat(archived)
	testkit.Must(t, err)
}

func TestCopyKeepsADatabaseOfAnotherVersion(t *testing.T) {
	ctx, primary := newPrimary(t)
	m := newCopy(t, tempDir(t), "m2")
	control := strings.Repeat("another database", 512)
	testkit.Must(t, errors.Join(os.WriteFile(m.cfg.DataDir+"/PG_VERSION", []byte("9.6\n"), 0o600), os.WriteFile(m.cfg.DataDir+"/global/pg_control", []byte(control), 0o600)))
	m.replaceEngine()
	testkit.Must(t, m.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: primary.Upstream(), Copy: true}))
	m.streams(ctx, t)
	if kept, _ := filepath.Glob(m.cfg.DataDir + ".run/replaced-*/global/pg_control"); len(kept) != 1 {
		t.Errorf("the run directory has the control files %v, want that of the other database", kept)
	}
}

func TestSecondManagerWithAnotherRunDirectory(t *testing.T) {
	ctx, first := newPrimary(t)
	claim := func(m *member) error { _, err := m.engine.Claim(ctx); return err }
	testkit.Must(t, claim(first))
	twin := func(dataDir string) *member {
		m := &member{t: t, cfg: first.cfg}
		m.cfg.DataDir, m.cfg.RunDir = dataDir, filepath.Join(tempDir(t), "run")
		m.engine = m.newEngine()
		return m
	}
	second := twin(first.cfg.DataDir)
	if err := claim(second); !errors.Is(err, ha.ErrClaimed) {
		t.Errorf("the second claim: %v, want %v", err, ha.ErrClaimed)
	}
	testkit.Must(t, first.engine.Stop(ctx, ha.StopFast))
	testkit.Must(t, exec.Command("cp", "-a", first.cfg.DataDir, first.cfg.DataDir+"2").Run())
	testkit.Must(t, claim(twin(first.cfg.DataDir+"2")))

	testkit.Must(t, errors.Join(first.engine.Release(), claim(second)))
	if err := claim(first); !errors.Is(err, ha.ErrClaimed) {
		t.Errorf("the first manager's return: %v, want %v", err, ha.ErrClaimed)
	}
}

// TestCopyKeepsASharedFileIfThereIsASecondInstance gives a stopped instance one file of its own, and one with the name
// of a relation of the member.
func TestCopyKeepsASharedFileIfThereIsASecondInstance(t *testing.T) {
	onAnotherHost(t, func(ctx context.Context, m *member, up ha.Upstream, space, digest string) {
		testkit.Must(t, m.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: up}))
		m.streams(ctx, t)
		file := m.ask(ctx, t, "SELECT regexp_replace(pg_relation_filepath('later'), '^pg_tblspc/[0-9]+/', '')")
		sign := filepath.Join(filepath.Dir(file), "99999")
		shared, own := shareTablespace(ctx, t, filepath.Join(space, file)), shareTablespace(ctx, t, filepath.Join(space, sign))
		testkit.Must(t, m.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: up, Copy: true}))
		m.streams(ctx, t)
		m.wantAnswer(ctx, t, bigDigest, digest)
		shared(strings.Join(glob(t, space, "replaced-*", file), ""))
		own(strings.Join(glob(t, space, "replaced-*", sign), ""))

		// Without room for two copies, only the file that is not the member's is kept.
		testkit.Must(t, os.RemoveAll(glob(t, space, "replaced-*")[0]))
		size := m.ask(ctx, t, "SELECT (pg_tablespace_size('s') * 3 / 2)::text")
		testkit.Must(t, errors.Join(os.WriteFile(filepath.Join(space, sign), []byte("other"), 0o600), syscall.Mount("", space, "", syscall.MS_REMOUNT, "size="+size)))
		testkit.Must(t, m.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: up, Copy: true}))
		m.streams(ctx, t)
		if aside := glob(t, space, "replaced-*", "*", "*", "*"); len(aside) != 1 {
			t.Errorf("set aside on a small volume: %v, want only the other instance's file", aside)
		}
	})
}

func TestUpgradeKeepsAnotherInstancesTablespaceFiles(t *testing.T) {
	for _, name := range []string{"same manager", "restarted manager"} {
		t.Run(name, func(t *testing.T) {
			p := newUpgradePair(t)
			ctx, m, space := p.ctx, p.primary, filepath.Join(tempDir(t), "space")
			testkit.Must(t, p.standby.engine.Stop(ctx, ha.StopFast)) // it would use the same directory
			m.makeSpace(t, space)
			m.exec(ctx, t, "SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE NOT active",
				"CREATE TABLESPACE s LOCATION '"+space+"'", "CREATE TABLE big TABLESPACE s AS "+bigRows, "CREATE DATABASE inside TABLESPACE s")
			digest, mine := m.ask(ctx, t, bigDigest), m.ask(ctx, t, "SELECT regexp_replace(pg_relation_filepath('big'), '^pg_tblspc/[0-9]+/', '')")
			theirs := filepath.Join(filepath.Dir(mine), "99999")
			check := shareTablespace(ctx, t, filepath.Join(space, theirs))
			testkit.Must(t, p.convert())
			if name == "restarted manager" {
				m.replaceEngine()
			}
			testkit.Must(t, m.engine.FinishUpgrade(ctx))
			m.start(ctx, t)
			m.wantAnswer(ctx, t, bigDigest, digest)
			check(strings.Join(glob(t, space, "replaced-*", theirs), ""))
			if left := append(glob(t, space, "replaced-*", mine), glob(t, space, filepath.Dir(mine))...); len(left) > 0 {
				t.Errorf("the tablespace still has %v, want nothing of the old version's tables", left)
			}
			if aside := glob(t, space, "replaced-*", "*", "*", "*"); name == "same manager" && len(aside) != 1 {
				t.Errorf("set aside: %v, want only the other instance's file", aside)
			}
		})
	}
}
