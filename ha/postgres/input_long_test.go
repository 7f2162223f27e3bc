// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package postgres_test

import (
	"errors"
	"os"
	"os/user"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

func TestForeignDirectoryIsNotTouched(t *testing.T) {
	needPostgres(t)
	ctx := testContext(t)
	base := tempDir(t)
	m, other := newMember(t, base, "m1"), newCopy(t, base, "m2")
	other.start(ctx, t)
	file := filepath.Join(m.cfg.DataDir, "thesis.txt")
	testkit.Must(t, os.Mkdir(m.cfg.DataDir, 0o755))
	testkit.Must(t, os.WriteFile(file, []byte("ten years of work"), 0o644))
	for name, err := range map[string]error{
		"start":  m.engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary}),
		"rejoin": m.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: other.Upstream()}),
	} {
		if !errors.Is(err, postgres.ErrForeignData) || !strings.Contains(err.Error(), m.cfg.DataDir) {
			t.Errorf("%s on a foreign directory: %v", name, err)
		}
	}
	if err := m.engine.Init(ctx); !errors.Is(err, ha.ErrDataExists) {
		t.Errorf("init of a foreign directory: %v", err)
	}
	if o := m.observe(ctx, t); o.Data != ha.DataForeign || o.Running {
		t.Errorf("observed: %+v; want foreign data, and no server", o)
	}
	if text, err := os.ReadFile(file); err != nil || string(text) != "ten years of work" {
		t.Errorf("the file: %q, %v; want string(text) = \"ten years of work\" and no error", text, err)
	}
	info, err := os.Stat(m.cfg.DataDir)
	testkit.Must(t, err)
	if info.Mode().Perm() != 0o755 {
		t.Errorf("its directory has mode %v", info.Mode())
	}
}

func TestDataOfAnotherClusterIsNotReplaced(t *testing.T) {
	needPostgres(t)
	ctx := testContext(t)
	base := tempDir(t)
	stranger, primary := newMember(t, base, "m1"), newCopy(t, base, "m2")
	testkit.Must(t, stranger.engine.Init(ctx))
	stranger.start(ctx, t)
	testkit.Must(t, stranger.engine.Stop(ctx, ha.StopFast))
	primary.start(ctx, t)
	before := stranger.observe(ctx, t)
	for name, err := range map[string]error{
		"start":  stranger.engine.Start(ctx, ha.StartSpec{Mode: ha.StartStandby, Upstream: primary.Upstream()}),
		"rejoin": stranger.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: primary.Upstream()}),
		"copy":   stranger.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: primary.Upstream(), Copy: true}),
	} {
		if !errors.Is(err, postgres.ErrForeignData) || !strings.Contains(err.Error(), before.SystemID) {
			t.Errorf("%s with another cluster's data: %v", name, err)
		}
	}
	if after := stranger.observe(ctx, t); after.SystemID != before.SystemID || after.Running || !after.Clean {
		t.Errorf("observed: %+v; want the same database, cleanly stopped", after)
	}
}

func TestMembersCannotFollowThemselves(t *testing.T) {
	needPostgres(t)
	ctx := testContext(t)
	m := newCopy(t, tempDir(t), "m1")
	for name, err := range map[string]error{
		"follow": m.engine.Follow(ctx, m.Upstream()),
		"rejoin": m.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: m.Upstream()}),
	} {
		if err == nil || !strings.Contains(err.Error(), "this member itself") {
			t.Errorf("%s = %v, want an error that the upstream is this member itself", name, err)
		}
	}
	for _, address := range []string{"", "host", "host:0", "host:x", ":5432"} {
		if err := m.engine.Follow(ctx, ha.Upstream{Member: "m2", Address: address}); err == nil || !strings.Contains(err.Error(), "want host:port") {
			t.Errorf("follow %q: %v; want an error with \"want host:port\"", address, err)
		}
	}
}

// TestCopyNeedsThePassword verifies that a copy without a password fails with advice.
func TestCopyNeedsThePassword(t *testing.T) {
	needPostgres(t)
	ctx := testContext(t)
	base := tempDir(t)
	primary, m := newCopy(t, base, "m1"), newMember(t, base, "m2")
	primary.start(ctx, t)
	m.cfg.Replication.Password = ""
	m.replaceEngine()
	spec := ha.RejoinSpec{Upstream: primary.Upstream()}
	if err := m.engine.Rejoin(ctx, spec); err == nil || !strings.Contains(err.Error(), "copy the file from the member that created the database") {
		t.Errorf("without a password: %v", err)
	}
	if o := m.observe(ctx, t); o.Data != ha.DataNone {
		t.Errorf("observed: %+v; want o.Data = DataNone", o)
	}
	m.cfg.Replication.Password = "wrong"
	m.replaceEngine()
	if err := m.engine.Rejoin(ctx, spec); err == nil || strings.Contains(err.Error(), "wrong") || !strings.Contains(err.Error(), "password authentication failed") {
		t.Errorf("with a wrong password: %v", err)
	}
	m.cfg.Replication.Password = testPassword // replaces the wrong password in the file
	m.replaceEngine()
	testkit.Must(t, m.engine.Rejoin(ctx, spec))
	m.streams(ctx, t)
}

// TestServerRunsAsTheConfiguredUser applies only if the tests run as root.
func TestServerRunsAsTheConfiguredUser(t *testing.T) {
	needPostgres(t)
	cfg := config("m1", filepath.Join(tempDir(t), "m1"), freePort(t))
	if os.Getuid() != 0 {
		cfg.OSUser = "root"
		if _, err := postgres.New(cfg); err == nil || !strings.Contains(err.Error(), "only root can") {
			t.Errorf("another user without being root: %v", err)
		}
		return
	}
	cfg.OSUser = "root"
	if _, err := postgres.New(cfg); err == nil || !strings.Contains(err.Error(), "refuses to run as root") {
		t.Errorf("as root: %v; want an error with \"refuses to run as root\"", err)
	}
	cfg.OSUser = "no such user"
	if _, err := postgres.New(cfg); err == nil || !strings.Contains(err.Error(), "no such user") {
		t.Errorf("New with an unknown user = %v, want an error that names it", err)
	}
	nobody, err := user.Lookup("nobody")
	if err != nil {
		t.Skip(err)
	}
	cfg.OSUser = "nobody"
	ctx := testContext(t)
	m := &member{t: t, cfg: cfg}
	m.engine = m.newEngine()
	testkit.Must(t, m.engine.Init(ctx))
	m.start(ctx, t)
	defer func() { testkit.Must(t, m.engine.Stop(ctx, ha.StopImmediate)) }()
	pid, err := m.pid()
	testkit.Must(t, err)
	info, err := os.Stat("/proc/" + strconv.Itoa(pid))
	testkit.Must(t, err)
	if got := strconv.Itoa(ownerOf(info)); got != nobody.Uid {
		t.Errorf("the server runs as uid %s, want %s", got, nobody.Uid)
	}
	if o := m.observe(ctx, t); !o.Writable {
		t.Errorf("observed: %+v; want a writable server", o)
	}
}
