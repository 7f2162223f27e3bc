// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package pgdata

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/gausskit/gausskit/ha"
)

func TestMarkerDoesNotDescribeADirectoryThatWasMovedInPlace(t *testing.T) {
	base := t.TempDir()
	d, old := &Dir{DataDir: filepath.Join(base, "data"), RunDir: filepath.Join(base, "run")}, filepath.Join(base, "old")
	step := func(want ha.DataState, errs ...error) {
		t.Helper()
		if err := errors.Join(errs...); err != nil {
			t.Fatal(err)
		}
		if got, err := d.State(); got != want || (err != nil) != (want == ha.DataUnknown) {
			t.Fatalf("State = %v, %v; want %v", got, err, want)
		}
	}
	fill := func(dir string) error {
		return errors.Join(os.MkdirAll(filepath.Join(dir, "global"), 0o700),
			os.WriteFile(filepath.Join(dir, "global/pg_control"), nil, 0o600), os.WriteFile(filepath.Join(dir, "PG_VERSION"), nil, 0o600))
	}
	step(ha.DataNone, fill(old), d.MarkIncomplete(InitMark), d.BindMarker(), fill(d.DataDir))
	step(ha.DataUnknown, os.RemoveAll(d.DataDir), os.Rename(old, d.DataDir))
	step(ha.DataPresent, os.Remove(d.RunPath(IncompleteMarker)))

	// A new dataDir with unrelated files is not the remains of the copy.
	marked := d.DataDir
	step(ha.DataBroken, d.MarkIncomplete(CopyMark), d.BindMarker())
	d.DataDir = filepath.Join(base, "volume")
	step(ha.DataUnknown, os.MkdirAll(d.Path("backups"), 0o700))
	d.DataDir = marked
	step(ha.DataPresent, os.Remove(d.RunPath(IncompleteMarker)))

	// The same with files that are moved into the marked directory.
	d.TagIfComplete()
	step(ha.DataNone, os.Rename(d.DataDir, old), d.MarkIncomplete(InitMark), d.BindMarker())
	for _, name := range []string{"global", "PG_VERSION", completeTag} {
		if err := os.Rename(filepath.Join(old, name), d.Path(name)); err != nil {
			t.Fatal(err)
		}
	}
	step(ha.DataUnknown)
}
