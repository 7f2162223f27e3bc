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
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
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
			must(t, err)
			for _, f := range wal {
				must(t, os.Remove(f))
			}
			err = m.engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary, Term: 1})
			if err == nil || !strings.Contains(err.Error(), "PANIC:  could not locate a valid checkpoint record") || strings.Contains(err.Error(), "Future log output") {
				t.Errorf("start: %v", err)
			}
		})
	}
}

// TestFailedStartWaitsForTheLoggingCollector suspends the collector until the postmaster has exited,
// as a busy machine can. The restore_command does that, and then fails in a way that ends recovery.
func TestFailedStartWaitsForTheLoggingCollector(t *testing.T) {
	longtest.Skip(t, "starts real servers")
	needPostgres(t)
	ctx := testContext(t)
	base := tempDir(t)
	script := filepath.Join(base, "restore")
	must(t, os.WriteFile(script, []byte(`#!/bin/sh
test -e postmaster.pid || exec cp "pg_wal/$1" "$2" # the manager's comparison before the start
postmaster=$(head -n 1 postmaster.pid)
for child in $(cat /proc/$postmaster/task/$postmaster/children); do
	grep -qa logger /proc/$child/cmdline || continue
	kill -STOP $child
	setsid -w sh -c "(tail -s 0.3 --pid=$postmaster -f /dev/null; kill -CONT $child) &" >/dev/null 2>&1
done
exit 127
`), 0o755))
	m := newCopy(t, base, "m1")
	m.cfg.Parameters["logging_collector"] = "on"
	m.cfg.Parameters["restore_command"] = script + " %f %p"
	m.replaceEngine()
	err := m.engine.Start(ctx, ha.StartSpec{Mode: ha.StartStandby})
	if want := "FATAL:  could not restore file"; err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("Start() = %v, want an error that contains %q", err, want)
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
	must(t, standby.engine.Stop(ctx, ha.StopFast))
	space := filepath.Join(base, "space")
	primary.makeSpace(t, space)
	primary.exec(ctx, t, "CREATE TABLESPACE s LOCATION '"+space+"'")
	must(t, primary.engine.Stop(ctx, ha.StopFast))
	must(t, os.Rename(space, space+".gone")) // the directory is missing on the standby's machine
	wal, err := filepath.Glob(filepath.Join(primary.cfg.DataDir, "pg_wal", "0*"))
	must(t, err)
	for _, f := range wal { // the standby has received the WAL but not applied it
		text, err := os.ReadFile(f)
		must(t, err)
		must(t, os.WriteFile(filepath.Join(standby.cfg.DataDir, "pg_wal", filepath.Base(f)), text, 0o666))
		must(t, os.Chmod(filepath.Join(standby.cfg.DataDir, "pg_wal", filepath.Base(f)), 0o666))
	}
	eventually(ctx, t, func() bool { // the standby may accept connections before it reaches that part of its WAL
		err = standby.engine.Start(ctx, ha.StartSpec{Mode: ha.StartStandby})
		return err != nil
	})
	if !strings.Contains(err.Error(), space) {
		t.Errorf("start: %v", err)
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
	must(t, err)
	text[0] ^= 0x55 // corrupt the system identifier
	must(t, os.WriteFile(path, text, 0o600))
	if o := m.observe(ctx, t); o.SystemID != "" || o.ProblemCode != cause.ControlFile || !strings.Contains(o.Problem, "control file is damaged") {
		t.Errorf("observed: %+v", o)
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
	must(t, os.Chmod(closed, 0o700))
	cfg := config("m1", filepath.Join(closed, "deep", "m1"), 5432)
	_, err := postgres.New(cfg)
	if err == nil || !strings.Contains(err.Error(), "cannot enter "+closed) {
		t.Errorf("New: %v", err)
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

// TestArchiveIsNotPolledContinuously verifies that a waiting standby runs restore_command once per
// interval.
func TestArchiveIsNotPolledContinuously(t *testing.T) {
	longtest.Skip(t, "starts real servers")
	needPostgres(t)
	for name, set := range map[string]func(*testing.T, *member){
		"parameter": func(_ *testing.T, m *member) { m.cfg.Parameters["restore_command"] = "/bin/false" },
		"file": func(t *testing.T, m *member) {
			path := filepath.Join(m.cfg.DataDir, "postgresql.conf")
			text, err := os.ReadFile(path)
			must(t, err)
			must(t, os.WriteFile(path, append([]byte("Restore_Command = '/bin/false'\n"), text...), 0o644))
		},
		"included": func(t *testing.T, m *member) {
			dir := filepath.Join(m.cfg.DataDir, "conf.d")
			must(t, os.Mkdir(dir, 0o755))
			must(t, os.WriteFile(filepath.Join(dir, "10-backup.conf"), []byte("include 'archive'\n"), 0o644))
			must(t, os.WriteFile(filepath.Join(dir, "20-off.conf.disabled"), []byte("restore_command = ''\n"), 0o644))
			must(t, os.WriteFile(filepath.Join(dir, "archive"), []byte("restore_command = '/bin/false'\n"), 0o644))
			path := filepath.Join(m.cfg.DataDir, "postgresql.conf")
			text, err := os.ReadFile(path)
			must(t, err)
			must(t, os.WriteFile(path, append(text, "include_dir = 'conf.d'\n"...), 0o644))
		},
		"none": func(*testing.T, *member) {},
	} {
		t.Run(name, func(t *testing.T) {
			ctx := testContext(t)
			m := newCopy(t, tempDir(t), "m1")
			set(t, m)
			m.replaceEngine()
			must(t, m.engine.Start(ctx, ha.StartSpec{Mode: ha.StartStandby}))
			want := "5s"
			if name == "none" {
				want = "250ms" // writes are blocked until a returning standby reconnects
			}
			if got := m.ask(ctx, t, "SELECT current_setting('wal_retrieve_retry_interval')"); got != want {
				t.Errorf("asks again after %s, want %s", got, want)
			}
		})
	}
}
