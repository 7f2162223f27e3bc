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

// damage stops a member, changes its data directory, and starts a new manager.
func (f *family) damage(name ha.MemberID, change func(dir string) error) {
	f.Helper()
	m := f.members[name]
	f.abandon(name)
	testkit.Must(f, m.engine.Stop(f.ctx, ha.StopImmediate))
	testkit.Must(f, change(m.cfg.DataDir))
	before := f.report(name).Status.Instance
	m.replaceEngine()
	f.start(name, ha.Tags{})
	f.until("the new manager has seen the data", func() bool {
		r := f.report(name)
		return r.Alive && r.Status.Instance != before && r.Status.Data != ha.DataUnknown
	})
}

func spoilControl(dir string) error {
	file, err := os.OpenFile(filepath.Join(dir, "global", "pg_control"), os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	defer file.Close()
	_, err = file.WriteAt([]byte(strings.Repeat("x", 60)), 20)
	return err
}

// TestReinitReplacesDamagedData verifies that reinit succeeds even if the existing data directory
// is damaged.
func TestReinitReplacesDamagedData(t *testing.T) {
	f := newFamily(t, 3)
	f.startAll()
	remove := func(name string) func(string) error {
		return func(dir string) error { return os.RemoveAll(filepath.Join(dir, name)) }
	}
	for _, c := range []struct {
		name    string
		change  func(dir string) error
		problem string
	}{
		{"damaged control file", spoilControl, "control file is damaged"},
		{"another release", func(dir string) error {
			testkit.Must(t, spoilControl(dir))
			return os.WriteFile(filepath.Join(dir, "PG_VERSION"), []byte("11\n"), 0o600)
		}, "the data is of release 11"},
		{"empty control file", func(dir string) error { return os.Truncate(filepath.Join(dir, "global", "pg_control"), 0) }, "pg_control"},
		{"no PG_VERSION", remove("PG_VERSION"), "PG_VERSION"},
		{"no global", remove("global"), "pg_control"},
		{"no pg_wal", remove("pg_wal"), ""},
		{"no postgresql.conf", remove("postgresql.conf"), ""},
	} {
		t.Log(c.name)
		f.damage("m-3", c.change)
		f.until("the problem is "+c.problem, func() bool { return strings.Contains(f.report("m-3").Status.Problem, c.problem) })
		_, err := f.admin.Reinit(f.ctx, "m-3", false)
		testkit.Must(t, err)
		f.arrives("m-1", "m-3")
	}

	// A reinit that cannot succeed fails at once and deletes nothing.
	m := f.members["m-3"]
	m.cfg.BinDir = fakeRelease(t, "99.1")
	f.damage("m-3", func(string) error { return nil })
	if _, err := f.admin.Reinit(f.ctx, "m-3", false); err == nil || !strings.Contains(err.Error(), "the upstream is of release") {
		t.Errorf("reinit with the programs of another release: %v", err)
	}
	m.cfg.BinDir = ""
	f.damage("m-3", func(dir string) error { _, err := os.Stat(filepath.Join(dir, "base")); return err })
	f.streams("m-3", "m-1")

	f.kill("m-2")
	f.damage("m-3", spoilControl)
	f.until("m-2 is down", func() bool { return !f.report("m-2").Alive })
	if _, err := f.admin.Reinit(f.ctx, "m-3", false); err == nil || !strings.Contains(err.Error(), "only copy") {
		t.Errorf("reinit of the last standby: %v", err)
	}
}

// TestReinitKeepsForeignData checks that reinit replaces another cluster's data only if forced, and
// then moves that data aside instead of deleting it. The data may be the only copy of another
// database.
func TestReinitKeepsForeignData(t *testing.T) {
	f := newFamily(t, 3)
	f.startAll()
	m := f.members["m-3"]
	for keep, create := range map[string]func(dir string) error{
		"PG_VERSION": func(string) error { return m.engine.Init(f.ctx) },
		"notes.txt":  func(dir string) error { return os.WriteFile(filepath.Join(dir, "notes.txt"), nil, 0o600) },
	} {
		f.damage("m-3", func(dir string) error {
			entries, err := os.ReadDir(dir)
			testkit.Must(t, err)
			for _, entry := range entries {
				testkit.Must(t, os.RemoveAll(filepath.Join(dir, entry.Name())))
			}
			testkit.Must(t, create(dir))
			return os.RemoveAll(dir + ".run/unserved") // mark the database as having served clients
		})
		f.until("m-3 is fenced", func() bool { return f.report("m-3").Status.State == ha.StateFenced })
		if _, err := f.admin.Reinit(f.ctx, "m-3", false); err == nil || !strings.Contains(err.Error(), "only copy") {
			t.Errorf("reinit without force: %v; want an error with \"only copy\"", err)
		}
		_, err := f.admin.Reinit(f.ctx, "m-3", true)
		testkit.Must(t, err)
		f.arrives("m-1", "m-3")
		if kept, err := filepath.Glob(m.cfg.DataDir + ".run/replaced-*/" + keep); len(kept) != 1 {
			t.Errorf("%s was kept in %v, %v; want len(kept) = 1", keep, kept, err)
		}
	}
}
