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
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// TestFirstCopyFromABackup verifies that a member without data is created from a backup, and
// fetches the newer WAL from its upstream. A backup of another database is discarded.
func TestFirstCopyFromABackup(t *testing.T) {
	needPostgres(t)
	ctx := testContext(t)
	dir := tempDir(t)
	first := newCopy(t, dir, "m1")
	first.start(ctx, t)
	testkit.Must(t, first.engine.SetSync(ctx, ha.SyncSet{}))
	backup := filepath.Join(dir, "backup")
	host, port, _ := strings.Cut(first.Upstream().Address, ":")
	bin, err := postgres.FindBinaries(ctx)
	testkit.Must(t, err)
	save := exec.Command(filepath.Join(bin.Dir, "pg_basebackup"), "-h", host, "-p", port, "-U", "gausskit", "-D", backup, "-X", "none", "-c", "fast", "--no-password")
	save.Env = append(os.Environ(), "PGPASSWORD="+string(first.cfg.Replication.Password))
	if out, err := save.CombinedOutput(); err != nil {
		t.Fatalf("cannot take the backup: %v: %s", err, out)
	}
	testkit.Must(t, first.Write(ctx, "after the backup"))
	restoreTo := func(to string) error {
		script := "cp -a " + backup + "/. " + to
		if os.Getuid() == 0 {
			script += " && chown -R postgres " + to
		}
		return exec.Command("sh", "-c", script).Run()
	}
	for name, restore := range map[ha.MemberID]func(to string) error{
		"m2": restoreTo,
		"m3": func(to string) error {
			return errors.Join(restoreTo(to), errors.New("the tape is torn"))
		},
		"m4": func(string) error { return nil },
	} {
		m := newMember(t, dir, name)
		called := 0
		m.cfg.FirstCopy = func(_ context.Context, up ha.Upstream) error {
			called++
			if up.Member != "m1" {
				t.Errorf("%s: the upstream is %+v; want up.Member = \"m1\"", name, up)
			}
			return restore(m.cfg.DataDir)
		}
		testkit.Must(t, m.engine.Close())
		m.replaceEngine()
		testkit.Must(t, m.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: first.Upstream()}))
		if called != 1 {
			t.Errorf("%s: FirstCopy was called %d times", name, called)
		}
		eventually(ctx, t, func() bool {
			has, err := m.Has(ctx, "after the backup")
			return err == nil && has && m.observe(ctx, t).Streaming
		})
		testkit.Must(t, m.engine.Stop(ctx, ha.StopFast))
	}
}

func TestFirstCopyMayCreateTheDirectoryAgain(t *testing.T) {
	ctx, primary := newPrimary(t)
	testkit.Must(t, primary.Write(ctx, "a"))
	base := tempDir(t)
	m, backup := newMember(t, base, "m2"), primary.backup(ctx, t, filepath.Join(base, "backup"))
	m.cfg.FirstCopy = func(context.Context, ha.Upstream) error {
		testkit.Must(t, os.WriteFile(filepath.Join(backup, "from-program"), nil, 0o644))
		testkit.Must(t, os.Remove(m.cfg.DataDir))
		return os.Rename(backup, m.cfg.DataDir)
	}
	m.replaceEngine()
	testkit.Must(t, m.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: primary.Upstream()}))
	m.has(ctx, t, "a")
	m.file(t, "from-program")
}

func TestAfterCopyAlsoFollowsARepeatedCopy(t *testing.T) {
	ctx, primary := newPrimary(t)
	testkit.Must(t, primary.Write(ctx, "a"))
	m, result := newMember(t, tempDir(t), "m2"), errors.New("interrupted")
	m.cfg.AfterCopy = func(context.Context, ha.Upstream) error {
		if result != nil {
			return result
		}
		return os.WriteFile(filepath.Join(m.cfg.DataDir, "adapted"), nil, 0o644)
	}
	m.replaceEngine()
	if err := m.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: primary.Upstream()}); !errors.Is(err, result) || m.observe(ctx, t).Running {
		t.Fatalf("Rejoin() = %v, want the error of AfterCopy and a stopped server", err)
	}
	result = nil
	testkit.Must(t, m.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: primary.Upstream()}))
	m.has(ctx, t, "a")
	m.file(t, "adapted")
}
