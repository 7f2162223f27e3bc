// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres_test

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// makeSpace creates a tablespace directory that belongs to the server's user.
func (m *member) makeSpace(t testing.TB, dir string) {
	t.Helper()
	testkit.Must(t, os.Mkdir(dir, 0o700))
	info, err := os.Stat(m.cfg.DataDir)
	testkit.Must(t, err)
	testkit.Must(t, os.Chown(dir, ownerOf(info), -1))
}

// fakeRelease creates fake PostgreSQL binaries of another major version and puts their directory
// first in $PATH.
func fakeRelease(t *testing.T, version string) string {
	t.Helper()
	dir := tempDir(t)
	for _, name := range []string{"postgres", "initdb", "pg_basebackup", "pg_controldata", "pg_rewind"} {
		testkit.Must(t, os.WriteFile(filepath.Join(dir, name), []byte("#!/bin/sh\necho 'postgres (PostgreSQL) "+version+"'\n"), 0o755))
	}
	t.Setenv("PATH", dir+":"+os.Getenv("PATH"))
	return dir
}

// TestBinariesMatchTheDataVersion verifies that the engine chooses the binaries that match the data
// directory's version if several versions are installed.
func TestBinariesMatchTheDataVersion(t *testing.T) {
	needPostgres(t)
	ctx := testContext(t)
	real, err := postgres.FindBinaries(ctx)
	testkit.Must(t, err)
	base := tempDir(t)
	primary := newCopy(t, base, "m1")
	primary.start(ctx, t)
	testkit.Must(t, primary.engine.Stop(ctx, ha.StopFast))
	newer := fakeRelease(t, "99.1")
	if b, err := postgres.FindBinaries(ctx); err != nil || b.Dir != newer {
		t.Fatalf("found %+v, %v; want the binaries in %s", b, err, newer)
	}
	primary.replaceEngine()
	if b := primary.engine.Binaries(); b.Major != real.Major {
		t.Errorf("for data of release %d: %+v", real.Major, b)
	}
	primary.start(ctx, t)
	// A member without data uses the upstream's major version.
	standby := newMember(t, base, "m2")
	testkit.Must(t, standby.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: primary.Upstream()}))
	standby.streams(ctx, t)
}

// stoppedWithTablespace returns a stopped member that has a table in a tablespace, and its directory.
func stoppedWithTablespace(ctx context.Context, t *testing.T) (*member, string) {
	base := tempDir(t)
	m, space := newCopy(t, base, "m1"), filepath.Join(base, "space")
	m.start(ctx, t)
	m.makeSpace(t, space)
	m.exec(ctx, t, "CREATE TABLESPACE s LOCATION '"+space+"'", "CREATE TABLE cold TABLESPACE s AS SELECT 1")
	testkit.Must(t, m.engine.Stop(ctx, ha.StopFast))
	return m, space
}

func TestServerDoesNotStartWithoutItsTablespace(t *testing.T) {
	needPostgres(t)
	ctx := testContext(t)
	m, space := stoppedWithTablespace(ctx, t)
	testkit.Must(t, os.Rename(space, space+".unmounted"))
	m.makeSpace(t, space)
	for _, mode := range []ha.StartMode{ha.StartPrimary, ha.StartStandby} {
		if err := m.engine.Start(ctx, ha.StartSpec{Mode: mode, Term: 1}); err == nil || !strings.Contains(err.Error(), space) {
			t.Fatalf("Start(%v) = %v, want an error that names %s", mode, err, space)
		}
	}
	o := m.observe(ctx, t)
	if _, raised := o.Warnings.Get(ha.AlarmFilesMissing); !raised || o.Unfit == "" {
		t.Errorf("the warnings are %v and Unfit is %q, want %s and a reason", o.Warnings, o.Unfit, ha.AlarmFilesMissing)
	}
	testkit.Must(t, os.Remove(space))
	testkit.Must(t, os.Rename(space+".unmounted", space))
	m.start(ctx, t)
	if got := m.ask(ctx, t, "SELECT count(*)::text FROM cold"); got != "1" {
		t.Errorf("the table has %s rows after the volume has returned, want 1", got)
	}
}
