// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package setaside_test

import (
	"encoding/json"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/gausskit/gausskit/internal/backup/setaside"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// newUsersHost is like newHost, but gives the database's directories and the named ones to another user.
func newUsersHost(t *testing.T, more ...string) (string, setaside.Host) {
	if os.Getuid() != 0 {
		t.Skip("needs root")
	}
	root, h := newHost(t)
	h.Owner = atomicfile.Owner{UID: 65534, GID: 65534, Set: true}
	testkit.Must(t, errors.Join(os.Chmod(filepath.Dir(root), 0o755), os.Chmod(root, 0o755)))
	for _, dir := range []string{"data", "data.run", "wal", "odd space"} {
		testkit.Must(t, filepath.WalkDir(filepath.Join(root, dir), func(path string, _ fs.DirEntry, err error) error {
			return errors.Join(err, os.Lchown(path, h.Owner.UID, h.Owner.GID))
		}))
	}
	for _, dir := range more {
		testkit.Must(t, os.Chown(filepath.Join(root, dir), h.Owner.UID, h.Owner.GID))
	}
	return root, h
}

func TestRootSetsAsideAndUndoesWithAnyOwners(t *testing.T) {
	for _, owned := range [][]string{{}, {"."}, {"data.store"}, {".", "data.store"}} {
		for _, witness := range []bool{false, true} {
			root, h := newUsersHost(t, owned...)
			if testkit.Must(t, os.Mkdir(h.RunDir+"/of-root", 0o700)); witness {
				h.DataDir, h.RunDir = "", h.StoreDir+".run"
				testkit.Must(t, os.Mkdir(h.RunDir, 0o700))
			}
			before := contents(t, root)
			p, err := h.Run(t.Context(), "", accept)
			if testkit.Must(t, err); contents(t, root)["data.store.before-"+p.ID+"/etcd/db"] != "records" {
				t.Errorf("the user owns %q: the store was not moved", owned)
			}
			_, err = h.Run(t.Context(), p.ID, accept)
			testkit.Must(t, err)
			left, _ := filepath.Glob(root + "/*.before-*") // the pattern is valid
			if got := contents(t, root); !maps.Equal(got, before) || len(left) > 0 {
				t.Errorf("the user owns %q: after the undo got %v and %v, want %v", owned, got, left, before)
			}
		}
	}
}

func TestRootMovesNothingThatTheUserCannot(t *testing.T) {
	const id = "20260101-000000"
	journal := func(from, to, name string) func(string) error {
		return func(root string) error {
			text, err := json.Marshal(setaside.Plan{ID: id, Own: 1, Moves: []setaside.Move{{From: root + from, To: root + to, Names: []string{name}}}})
			return errors.Join(err, os.WriteFile(root+"/data.run/set-aside.json", text, 0o644))
		}
	}
	link := func(name string) func(string) error {
		return func(root string) error {
			return errors.Join(os.RemoveAll(root+name), os.Symlink(root+"/private", root+name))
		}
	}
	for name, prepare := range map[string]func(string) error{
		"journal, out": journal("/private", "/data", "PG_15_1"), "journal, in": journal("/data", "/private", "base"),
		"journal, beside": journal("/private", "/private.before-"+id, "PG_15_1"), "journal, path": journal("/data.store", "/data.store.before-"+id, "../private/PG_15_1"),
		"tablespace": link("/data/pg_tblspc/16384"), "data": link("/data"), "store": link("/data.store"), "run directory": link("/data.run"),
	} {
		root, h := newUsersHost(t, ".")
		testkit.Must(t, errors.Join(os.Mkdir(root+"/private", 0o755), os.WriteFile(root+"/private/PG_15_1", nil, 0o600), prepare(root)))
		_, err := h.Run(t.Context(), "", accept)
		if left, _ := os.ReadDir(root + "/private"); err == nil || len(left) != 1 || left[0].Name() != "PG_15_1" {
			t.Errorf("%s: got the error %v and the entries %v, want an error and root's directory unchanged", name, err, left)
		}
	}
}

func TestTablespaceOnAVolumeOfItsOwnMovesInside(t *testing.T) {
	root, h := newHost(t)
	space := root + "/odd space"
	if err := syscall.Mount("tmpfs", space, "tmpfs", 0, "size=1m"); err != nil {
		t.Skipf("cannot mount a volume: %v", err)
	}
	t.Cleanup(func() { testkit.Must(t, syscall.Unmount(space, syscall.MNT_DETACH)) })
	testkit.Must(t, os.Mkdir(space+"/PG_15_1", 0o700), os.WriteFile(space+"/PG_15_1/table", []byte("cold rows"), 0o600))
	before := contents(t, root)
	testkit.Must(t, h.CheckMovable())
	p, err := h.Run(t.Context(), "", accept)
	testkit.Must(t, err)
	if text, err := os.ReadFile(root + "/data.before-" + p.ID + "/pg_tblspc/16384/PG_15_1/table"); string(text) != "cold rows" {
		t.Errorf("the former database has the table %q, %v, want its rows", text, err)
	}

	// A restore fails after it has filled the tablespace.
	testkit.Must(t, os.Mkdir(space+"/PG_15_1", 0o700), os.WriteFile(space+"/PG_15_1/table", []byte("restored"), 0o600))
	undo, err := h.Run(t.Context(), p.ID, accept)
	testkit.Must(t, err)
	testkit.Must(t, h.Discard(undo.ID))
	if left, _ := os.ReadDir(space); len(left) != 1 || !maps.Equal(contents(t, root), before) {
		t.Errorf("after the undo and the discard, the host has %v and the tablespace %v, want %v", contents(t, root), left, before)
	}
}
