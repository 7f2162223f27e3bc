// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package pgdata_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha/postgres/internal/pgdata"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// volumes is a data directory with two tablespaces.
type volumes struct {
	*testing.T
	*pgdata.Dir
	root        string
	checkpoints int
}

func newVolumes(t *testing.T) *volumes {
	v := &volumes{T: t, root: t.TempDir()}
	v.Dir = &pgdata.Dir{DataDir: filepath.Join(v.root, "data")}
	testkit.Must(v.T, os.MkdirAll(v.Path("global"), 0o700), os.Mkdir(v.Path("pg_tblspc"), 0o700), v.Write("PG_VERSION", "15\n"))
	for oid, name := range []string{"a", "b"} {
		testkit.Must(v.T, os.MkdirAll(filepath.Join(v.root, name, "PG_15_1"), 0o700), os.Symlink(filepath.Join(v.root, name), v.Path(fmt.Sprint("pg_tblspc/", oid))))
	}
	v.checkpoint()
	return v
}

func (v *volumes) checkpoint() {
	v.Helper()
	v.checkpoints++
	testkit.Must(v.T, v.Write("global/pg_control", fmt.Sprintf("%40d", v.checkpoints)), v.AdvanceMarks())
}

// snapshot returns a function that returns a volume to its present state.
func (v *volumes) snapshot(name string) (restore func()) {
	volume, saved := filepath.Join(v.root, name), v.TempDir()
	testkit.Must(v.T, os.CopyFS(saved, os.DirFS(volume)))
	return func() { testkit.Must(v.T, os.RemoveAll(volume), os.CopyFS(volume, os.DirFS(saved))) }
}

func (v *volumes) finds(want string) {
	v.Helper()
	if err := v.CheckVolumes(); (err == nil) != (want == "") || !strings.Contains(fmt.Sprint(err), want) {
		v.Errorf("CheckVolumes() = %v, want %q", err, want)
	}
}

func TestVolumesFromDifferentTimesAreFound(t *testing.T) {
	v := newVolumes(t)
	oldData, oldA, oldB := v.snapshot("data"), v.snapshot("a"), v.snapshot("b")
	v.checkpoint()
	newB := v.snapshot("b")
	oldB()
	v.finds("b is older than")
	v.checkpoint() // must not adopt the outdated volume
	v.finds("b is older than")
	newB()
	v.finds("")
	oldData()
	v.finds("is newer than")
	oldA()
	oldB()
	v.finds("")

	testkit.Must(v.T, os.Remove(v.Path("pgsql_tmp.volumes.json"))) // as after a new copy
	v.checkpoint()
	v.finds("")
	oldA()
	v.finds("a belongs to a different copy")
}

func TestCopySinceTheLastCheckpointIsAccepted(t *testing.T) {
	v := newVolumes(t)
	restore := v.snapshot("a")
	testkit.Must(v.T, v.AdvanceMarks())
	restore()
	v.finds("")
}

func TestInterruptedMarkingIsAccepted(t *testing.T) {
	v := newVolumes(t)
	marks, _ := filepath.Glob(filepath.Join(v.root, "b/PG_15_1/*"))
	// A directory in the way of the next marks fails the call after it has changed the first tablespace.
	for _, generation := range []string{"2", "3"} {
		obstacle := strings.TrimSuffix(marks[0], "1") + generation
		testkit.Must(v.T, os.Mkdir(obstacle, 0o700), v.Write("global/pg_control", strings.Repeat("x", 40)))
		if err := v.AdvanceMarks(); err == nil {
			t.Fatal("AdvanceMarks succeeded despite the obstacle")
		}
		testkit.Must(v.T, os.Remove(obstacle))
		v.finds("")
	}
	oldB := v.snapshot("b")
	v.checkpoint()
	v.finds("")
	oldB()
	v.finds("b is older than")
}

func TestVolumesThatAToolHasWrittenAreAccepted(t *testing.T) {
	v := newVolumes(t)
	oldA := v.snapshot("a")
	v.checkpoint()
	oldA()
	testkit.Must(v.T, v.Write("backup_label", "START WAL LOCATION: 0/2000028\n"))
	v.finds("")
	testkit.Must(v.T, os.Rename(v.Path("backup_label"), v.Path("backup_label.old"))) // the server has recovered the backup
	v.finds("")
	v.checkpoint()
	v.finds("")

	testkit.Must(v.T, os.RemoveAll(filepath.Join(v.root, "a/PG_15_1")), os.Mkdir(filepath.Join(v.root, "a/PG_15_1"), 0o700))
	v.finds("") // a tool has skipped the mark
	testkit.Must(v.T, v.AdvanceMarks())
	oldA()
	v.finds("a belongs to a different copy")
}
