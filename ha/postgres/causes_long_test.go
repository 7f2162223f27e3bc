// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package postgres_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// TestFailedStartWaitsForTheLoggingCollector suspends the collector until the postmaster has exited,
// as a busy machine can. The restore_command does that, and then fails in a way that ends recovery.
func TestFailedStartWaitsForTheLoggingCollector(t *testing.T) {
	needPostgres(t)
	ctx := testContext(t)
	base := tempDir(t)
	script := filepath.Join(base, "restore")
	testkit.Must(t, os.WriteFile(script, []byte(`#!/bin/sh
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

// TestArchiveIsNotPolledContinuously verifies that a waiting standby runs restore_command once per
// interval.
func TestArchiveIsNotPolledContinuously(t *testing.T) {
	needPostgres(t)
	for name, set := range map[string]func(*testing.T, *member){
		"parameter": func(_ *testing.T, m *member) { m.cfg.Parameters["restore_command"] = "/bin/false" },
		"file": func(t *testing.T, m *member) {
			path := filepath.Join(m.cfg.DataDir, "postgresql.conf")
			text, err := os.ReadFile(path)
			testkit.Must(t, err)
			testkit.Must(t, os.WriteFile(path, append([]byte("Restore_Command = '/bin/false'\n"), text...), 0o644))
		},
		"included": func(t *testing.T, m *member) {
			dir := filepath.Join(m.cfg.DataDir, "conf.d")
			testkit.Must(t, os.Mkdir(dir, 0o755))
			testkit.Must(t, os.WriteFile(filepath.Join(dir, "10-backup.conf"), []byte("include 'archive'\n"), 0o644))
			testkit.Must(t, os.WriteFile(filepath.Join(dir, "20-off.conf.disabled"), []byte("restore_command = ''\n"), 0o644))
			testkit.Must(t, os.WriteFile(filepath.Join(dir, "archive"), []byte("restore_command = '/bin/false'\n"), 0o644))
			path := filepath.Join(m.cfg.DataDir, "postgresql.conf")
			text, err := os.ReadFile(path)
			testkit.Must(t, err)
			testkit.Must(t, os.WriteFile(path, append(text, "include_dir = 'conf.d'\n"...), 0o644))
		},
		"none": func(*testing.T, *member) {},
	} {
		t.Run(name, func(t *testing.T) {
			ctx := testContext(t)
			m := newCopy(t, tempDir(t), "m1")
			set(t, m)
			m.replaceEngine()
			testkit.Must(t, m.engine.Start(ctx, ha.StartSpec{Mode: ha.StartStandby}))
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
