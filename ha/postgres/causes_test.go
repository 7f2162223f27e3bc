// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres"
	"github.com/gausskit/gausskit/internal/message/cause"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// TestFailedStartReportsTheCause verifies that a startup error includes the cause, regardless of
// the server's log destination.
func TestFailedStartReportsTheCause(t *testing.T) {
	needPostgres(t)
	for name, parameters := range map[string]map[string]string{
		"standard error": {},
		"collector":      {"logging_collector": "on"},
		"csv":            {"logging_collector": "on", "log_destination": "csvlog", "log_directory": "elsewhere"},
		"json":           {"logging_collector": "on", "log_destination": "jsonlog"},
	} {
		t.Run(name, func(t *testing.T) {
			if name == "json" && release() < 15 {
				t.Skip("jsonlog needs PostgreSQL 15 or later")
			}
			ctx := testContext(t)
			m := newCopy(t, tempDir(t), "m1")
			for k, v := range parameters {
				m.cfg.Parameters[k] = v
			}
			m.replaceEngine()
			wal, err := filepath.Glob(filepath.Join(m.cfg.DataDir, "pg_wal", "0*"))
			testkit.Must(t, err)
			for _, f := range wal {
				testkit.Must(t, os.Remove(f))
			}
			err = m.engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary, Term: 1})
			if err == nil || !strings.Contains(err.Error(), "PANIC:  could not locate a valid checkpoint record") || strings.Contains(err.Error(), "Future log output") {
				t.Errorf("start: %v; want the server's PANIC line, without the hint about its log", err)
			}
		})
	}
}

// TestMissingTablespaceDirectoryIsNamed covers the case in which CREATE TABLESPACE names a
// directory that a standby does not have.
func TestMissingTablespaceDirectoryIsNamed(t *testing.T) {
	needPostgres(t)
	ctx := testContext(t)
	base := tempDir(t)
	primary, standby := newCopy(t, base, "m1"), newCopy(t, base, "m2")
	primary.start(ctx, t)
	standby.follow(ctx, t, primary)
	testkit.Must(t, standby.engine.Stop(ctx, ha.StopFast))
	space := filepath.Join(base, "space")
	primary.makeSpace(t, space)
	primary.exec(ctx, t, "CREATE TABLESPACE s LOCATION '"+space+"'")
	testkit.Must(t, primary.engine.Stop(ctx, ha.StopFast))
	testkit.Must(t, os.Rename(space, space+".gone")) // the directory is missing on the standby's machine
	wal, err := filepath.Glob(filepath.Join(primary.cfg.DataDir, "pg_wal", "0*"))
	testkit.Must(t, err)
	for _, f := range wal { // the standby has received the WAL but not applied it
		text, err := os.ReadFile(f)
		testkit.Must(t, err)
		testkit.Must(t, os.WriteFile(filepath.Join(standby.cfg.DataDir, "pg_wal", filepath.Base(f)), text, 0o666))
		testkit.Must(t, os.Chmod(filepath.Join(standby.cfg.DataDir, "pg_wal", filepath.Base(f)), 0o666))
	}
	eventually(ctx, t, func() bool { // the standby may accept connections before it reaches that part of its WAL
		err = standby.engine.Start(ctx, ha.StartSpec{Mode: ha.StartStandby})
		return err != nil
	})
	if !strings.Contains(err.Error(), space) {
		t.Errorf("start: %v; want the tablespace %s in the error", err, space)
	}
}

// TestDamagedControlFile verifies that data with a damaged control file is not mistaken for another
// cluster's.
func TestDamagedControlFile(t *testing.T) {
	needPostgres(t)
	ctx := testContext(t)
	m := newCopy(t, tempDir(t), "m1")
	path := filepath.Join(m.cfg.DataDir, "global", "pg_control")
	text, err := os.ReadFile(path)
	testkit.Must(t, err)
	text[0] ^= 0x55 // corrupt the system identifier
	testkit.Must(t, os.WriteFile(path, text, 0o600))
	if o := m.observe(ctx, t); o.SystemID != "" || o.ProblemCode != cause.ControlFile || !strings.Contains(o.Problem, "control file is damaged") {
		t.Errorf("observed: %+v; want o.SystemID = \"\", o.ProblemCode = ControlFile and the text \"control file is damaged\"", o)
	}
}

// TestUnreachableUpstream verifies that New reports an inaccessible path at once. Otherwise the
// server would report it two minutes later.
func TestUnreachableUpstream(t *testing.T) {
	needPostgres(t)
	if os.Getuid() != 0 {
		t.Skip("needs root to run the server as another user")
	}
	closed := t.TempDir()
	testkit.Must(t, os.Chmod(closed, 0o700))
	cfg := config("m1", filepath.Join(closed, "deep", "m1"), 5432)
	_, err := postgres.New(cfg)
	if err == nil || !strings.Contains(err.Error(), "cannot enter "+closed) {
		t.Errorf("New: %v; want an error that names the closed directory", err)
	}
}

func TestKernelFrom(t *testing.T) {
	for release, want := range map[string]bool{
		"5.8.0\n": true, "5.10.0-8-amd64": true, "6.1": true, "5.7.19": false, "4.18.0-553.el8.x86_64": false, "5.4.0-1-generic": false, "": false, "x.y": false,
	} {
		if got := postgres.KernelFrom(release, 5, 8); got != want {
			t.Errorf("KernelFrom(%q, 5, 8) = %v, want %v", release, got, want)
		}
	}
}

func TestReleasesWithKnownBugs(t *testing.T) {
	for version, want := range map[string]string{
		"15.18 (Debian 15.18-0+deb12u1)": "", "15.13": "", "18.0": "", "17beta1": "", "nonsense": "",
		"15.12": "install 15.13", "13.20 (Ubuntu)": "install 13.21", "16.8": "install 16.9", "17.4": "install 17.5", "12.22": "PostgreSQL 12 may",
	} {
		if got := postgres.Unsound(version); !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("%q: %q, want %q", version, got, want)
		}
	}
}
