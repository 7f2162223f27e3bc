// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package pgdata_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha/postgres/internal/pgdata"
	"github.com/gausskit/gausskit/internal/data/custody"
)

func TestDiscardKeepsTheNewDatabaseUntilTheOldOneIsDurable(t *testing.T) {
	d := &pgdata.Dir{DataDir: t.TempDir(), RunDir: t.TempDir()} // it has no directory "global" to flush
	writeTree(t, d.Path(pgdata.NewDir), files{"base/1/2": "rows"})
	err := d.DiscardConversion(conversion())
	if left := readTree(t, d.DataDir); err == nil || len(left) != 1 {
		t.Errorf("DiscardConversion = %v, and leaves %v; want an error and the new database", err, left)
	}
}

func TestFailedCheckOfTheVolumesDeletesNothing(t *testing.T) {
	permit := custody.Judge(custody.Rewind, custody.Facts{Empty: true}).Permit
	for name, step := range map[string]func(*pgdata.CopyTarget) error{
		"ClearTablespaces": func(target *pgdata.CopyTarget) error { return target.ClearTablespaces(15, nil) },
		"BeginRewind": func(target *pgdata.CopyTarget) error {
			_, err := target.BeginRewind(permit, "upstream", 15, nil)
			return err
		},
	} {
		d, space := &pgdata.Dir{DataDir: filepath.Join(t.TempDir(), "data"), RunDir: t.TempDir()}, t.TempDir()
		target, err := d.HoldForCopy()
		succeed(t, err)
		t.Cleanup(target.Close)
		succeed(t, target.HoldOuter([]string{space}))
		_, incoming, found := strings.Cut(strings.Join(target.Args(), " "), space+"=")
		if !found {
			t.Fatalf("Args() = %q, want a mapping of the tablespace", target.Args())
		}
		writeTree(t, incoming, files{"PG_15_1/1/2": "rows"})
		succeed(t, os.Rename(d.DataDir, d.DataDir+".moved"))
		err = step(target)
		if left := readTree(t, space); err == nil || len(left) != 1 {
			t.Errorf("%s = %v, and leaves %v in the tablespace; want an error and its file", name, err, left)
		}
	}
}

func TestFailedBundleDoesNotLookComplete(t *testing.T) {
	d := oldDatabase(t, "primary")
	writeTree(t, d.Path(pgdata.NewDir), newCatalogs())
	succeed(t, os.Symlink(t.TempDir(), d.Path(pgdata.NewDir+"/stray")))
	if d.WriteBundle(conversion()) == nil {
		t.Fatal("WriteBundle accepts a stray link, want an error")
	}
	file, err := os.Open(d.Path(pgdata.BundleFile))
	succeed(t, err)
	defer file.Close()
	b, err := pgdata.OpenBundle(file)
	if err == nil {
		err = oldDatabase(t, "standby").Unpack(b, caughtUp())
	}
	if err == nil {
		t.Error("a standby unpacks the bundle of a failed WriteBundle, want an error")
	}
}
