// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package pgdata_test

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgdata"
	"github.com/gausskit/gausskit/internal/data/custody"
)

type files = map[string]string

func conversion() ha.Conversion {
	return ha.Conversion{FromMajor: 15, ToMajor: 18, From: "old", To: "new", Timeline: 2, Checkpoint: 100}
}

func caughtUp() pgdata.Control {
	return pgdata.Control{SystemID: "old", State: "shut down in recovery", Timeline: 2, Checkpoint: 100}
}

func succeed(t testing.TB, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

func writeTree(t testing.TB, dir string, tree files) {
	for name, text := range tree {
		path := filepath.Join(dir, name)
		succeed(t, os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(text), 0o600))
	}
}

func readTree(t testing.TB, dir string) files {
	tree := files{}
	succeed(t, fs.WalkDir(os.DirFS(dir), ".", func(name string, entry fs.DirEntry, err error) error {
		if err == nil && entry.Type().IsRegular() {
			var text []byte
			text, err = os.ReadFile(filepath.Join(dir, name))
			tree[name] = string(text)
		}
		return err
	}))
	return tree
}

// oldDatabase creates a data directory with the given tables in base/1. Every file contains the owner's
// name.
func oldDatabase(t testing.TB, owner string, tables ...string) *pgdata.Dir {
	d := &pgdata.Dir{DataDir: t.TempDir(), RunDir: t.TempDir()}
	tree := files{"postgresql.conf": owner, "global/pg_control": owner, "base/1/1259": owner, "pg_wal/00000002.history": owner,
		"pg_wal/000000020000000000000009": owner, "pg_wal/archive_status/000000020000000000000001.ready": owner}
	for _, name := range tables {
		tree["base/1/"+name] = owner + name
	}
	writeTree(t, d.DataDir, tree)
	succeed(t, os.Mkdir(d.Path("pg_tblspc"), 0o700))
	return d
}

func newCatalogs() files {
	return files{"global/pg_control": "new", "base/2/1259": "new", "pg_wal/000000020000000000000003": "new"}
}

// linkTables does what pg_upgrade does to a primary's files, and returns the bundle.
func linkTables(t testing.TB, d *pgdata.Dir, tables ...string) []byte {
	writeTree(t, d.Path(pgdata.NewDir), newCatalogs())
	for _, name := range tables {
		succeed(t, os.Link(d.Path("base/1/"+name), d.Path(pgdata.NewDir+"/base/2/"+name)))
	}
	succeed(t, os.Rename(d.Path("global/pg_control"), d.Path("global/pg_control.old")), d.WriteBundle(conversion()))
	bundle, err := os.ReadFile(d.Path(pgdata.BundleFile))
	succeed(t, err)
	return bundle
}

func unpack(d *pgdata.Dir, bundle []byte, c pgdata.Control) error {
	b, err := pgdata.OpenBundle(bytes.NewReader(bundle))
	if err != nil {
		return err
	}
	return d.Unpack(b, c)
}

// A standby ends up with the primary's catalogs and its own tables and configuration, wherever the
// replacement of its files is interrupted.
func TestStandbyRepeatsTheConversion(t *testing.T) {
	for seed := range uint64(6) {
		random := rand.New(rand.NewPCG(seed, 0))
		var tables []string
		want := newCatalogs()
		want["postgresql.conf"], want["pg_wal/00000002.history"] = "standby", "standby"
		for i := range 1 + random.IntN(8) {
			name := fmt.Sprint(20000+i, []string{"", ".1", "_vm", "_init"}[random.IntN(4)])
			tables, want["base/2/"+name] = append(tables, name), "standby"+name
		}
		standby := oldDatabase(t, "standby", tables...)
		for _, name := range tables {
			if unlogged, ok := strings.CutSuffix(name, "_init"); ok {
				tables = append(tables, unlogged, unlogged+"_fsm")
			}
		}
		succeed(t, unpack(standby, linkTables(t, oldDatabase(t, "primary", tables...), tables...), caughtUp()))

		permit := custody.Judge(custody.Upgrade, custody.Facts{Consent: true}).Permit
		obstacle := standby.Path(pgdata.UpgradeDir + "/old/" + []string{"base", "global", "pg_wal"}[seed%3])
		writeTree(t, obstacle, files{"file": ""})
		if standby.FinishConversion(permit, conversion(), nil) == nil {
			t.Fatal("the obstacle did not interrupt the conversion")
		}
		succeed(t, os.RemoveAll(standby.RunDir)) // as after a reboot with the run directory on tmpfs
		v, err := standby.Conversion()
		succeed(t, err)
		if _, err := standby.State(); !errors.Is(err, pgdata.ErrConverting) || standby.DiscardConversion(*v) == nil {
			t.Fatalf("seed %d: half-replaced data can be used or discarded: %v", seed, err)
		}
		succeed(t, os.RemoveAll(obstacle), standby.FinishConversion(permit, *v, nil))
		if got := readTree(t, standby.DataDir); !maps.Equal(got, want) || standby.Converting() {
			t.Errorf("seed %d: got %v, want %v", seed, got, want)
		}
	}
}

func TestDiscardedConversionLeavesNoTrace(t *testing.T) {
	d := oldDatabase(t, "primary", "20000")
	want := readTree(t, d.DataDir)
	linkTables(t, d, "20000")
	succeed(t, d.RecordConversion(conversion()), d.DiscardConversion(conversion()))
	if got := readTree(t, d.DataDir); !maps.Equal(got, want) || d.Converting() {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestUnusableBundles(t *testing.T) {
	bundle := linkTables(t, oldDatabase(t, "primary", "20000"), "20000")
	behind, crashed := caughtUp(), caughtUp()
	behind.Checkpoint, crashed.State = 99, "in archive recovery"
	for name, err := range map[string]error{
		"the standby is behind":     unpack(oldDatabase(t, "standby", "20000"), bundle, behind),
		"the standby has crashed":   unpack(oldDatabase(t, "standby", "20000"), bundle, crashed),
		"the standby lacks a table": unpack(oldDatabase(t, "standby"), bundle, caughtUp()),
		"the bundle is truncated":   unpack(oldDatabase(t, "standby", "20000"), bundle[:len(bundle)-1], caughtUp()),
	} {
		if err == nil {
			t.Errorf("%s, but the bundle was accepted", name)
		}
	}
}

func FuzzUnpack(f *testing.F) {
	f.Add(linkTables(f, oldDatabase(f, "primary", "20000"), "20000"))
	f.Fuzz(func(t *testing.T, bundle []byte) {
		d := oldDatabase(t, "standby", "20000")
		want := readTree(t, d.DataDir)
		err := unpack(d, bundle, caughtUp())
		succeed(t, os.RemoveAll(d.Path(pgdata.UpgradeDir)))
		if got := readTree(t, d.DataDir); !maps.Equal(got, want) {
			t.Errorf("the old database has changed to %v (%v)", got, err)
		}
	})
}

func TestDataIsNotReplacedWithoutAPermit(t *testing.T) {
	d := oldDatabase(t, "standby")
	target, err := d.HoldForCopy()
	succeed(t, err)
	defer target.Close()
	var none custody.Permit
	_, rewind := target.BeginRewind(none, "m1", 15, nil)
	for _, err := range []error{rewind, target.Begin(none, "m1"), d.SwapInStaging(none, "m1"), d.FinishConversion(none, conversion(), nil)} {
		wantError(t, err, "has no permit")
	}
}
