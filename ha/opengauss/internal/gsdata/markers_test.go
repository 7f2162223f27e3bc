// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gsdata_test

import (
	"os"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsdata"
)

func TestUnreadableMarkerIsNotAbsent(t *testing.T) {
	state := func(d *gsdata.Dir) error { _, err := d.State(); return err }
	for _, c := range []struct {
		marker string
		use    func(*gsdata.Dir) error
	}{
		{"revoked", func(d *gsdata.Dir) error { _, err := d.Revoked(); return err }},
		{gsdata.NodeMarker, func(d *gsdata.Dir) error { _, err := d.TablespaceNodeName(); return err }},
		{gsdata.CatalogMarker, func(d *gsdata.Dir) error { _, err := d.Catalog("1"); return err }},
		{gsdata.SystemMarker, state},
		{gsdata.BrokenMarker, state},
	} {
		d := damagedDatabase(t)
		if err := c.use(d); err != nil {
			t.Errorf("without the marker %s: got %v, want no error", c.marker, err)
		}
		makeDirs(t, d.RunPath(c.marker)) // even root cannot read a directory as a file
		if c.use(d) == nil || !d.MayBeMarked(c.marker) || d.IsMarkedWith(c.marker, "") {
			t.Errorf("the unreadable marker %s counts as absent or empty, want an error", c.marker)
		}
	}
}

func TestUnreadableBindingDoesNotExposeTheDataToACopy(t *testing.T) {
	d := damagedDatabase(t)
	if err := d.Mark(gsdata.BrokenMarker, "build"); err != nil {
		t.Fatal(err)
	}
	makeDirs(t, d.RunPath("incomplete-inode"))
	if state, err := d.State(); state != ha.DataUnknown || err == nil {
		t.Errorf("State() = %v, %v; want an error", state, err)
	}
}

// damagedDatabase returns a directory with WAL and a tablespace, but no control file.
func damagedDatabase(t *testing.T) *gsdata.Dir {
	t.Helper()
	d := &gsdata.Dir{DataDir: t.TempDir(), RunDir: t.TempDir()}
	makeDirs(t, d.Path("pg_xlog"), d.Path(gsdata.TablespaceLinks+"/16384/PG_9.2_201611171_dn_1"))
	return d
}

func makeDirs(t *testing.T, paths ...string) {
	t.Helper()
	for _, path := range paths {
		if err := os.MkdirAll(path, 0o700); err != nil {
			t.Fatal(err)
		}
	}
}
