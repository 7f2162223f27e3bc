// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package setaside_test

import (
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/internal/backup/setaside"
	"github.com/gausskit/gausskit/internal/host/filelock"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

func accept(*setaside.Plan) error { return nil }

// newHost creates a member with a linked WAL directory, and a tablespace directory that it shares with
// a server of another version.
func newHost(t *testing.T) (root string, h setaside.Host) {
	root, err := filepath.EvalSymlinks(t.TempDir())
	testkit.Must(t, err)
	for name, text := range map[string]string{
		"data/PG_VERSION": "15\n", "data/base/1/1": "rows", "data/pg_tblspc/.keep": "", "wal/000000010000000000000001": "wal",
		"wal/archive_status/000000010000000000000001.ready": "", "odd space/PG_15_1/5/7": "cold rows", "odd space/PG_14_1/5/7": "other rows",
		"data.store/etcd/db": "records", "data.run/records.json": "{}", "data.run/server.log": "log", "data.run/password": "secret",
	} {
		testkit.Must(t, os.MkdirAll(filepath.Dir(filepath.Join(root, name)), 0o700))
		testkit.Must(t, os.WriteFile(filepath.Join(root, name), []byte(text), 0o600))
	}
	testkit.Must(t, errors.Join(os.Symlink(root+"/wal", root+"/data/pg_wal"), os.Symlink(root+"/odd space", root+"/data/pg_tblspc/16384")))
	return root, setaside.Host{DataDir: root + "/data", RunDir: root + "/data.run", StoreDir: root + "/data.store", Keep: []string{root + "/data.run/password"}}
}

// contents returns the files and links below root, without those of the command itself.
func contents(t *testing.T, root string) map[string]string {
	all := map[string]string{}
	testkit.Must(t, filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		if name := entry.Name(); strings.HasPrefix(name, "set-aside") || name == "claim" || name == "restore.tablespaces" {
			return nil
		}
		text, err := os.Readlink(path)
		if err != nil {
			var content []byte
			content, err = os.ReadFile(path)
			text = string(content)
		}
		all[strings.TrimPrefix(path, root+"/")] = text
		return err
	}))
	return all
}

func TestSetAsideAndUndo(t *testing.T) {
	root, h := newHost(t)
	before := contents(t, root)
	p, err := h.Run(t.Context(), "", accept)
	testkit.Must(t, err)
	aside := ".before-" + p.ID
	after := contents(t, root)
	for name, want := range map[string]string{
		"data" + aside + "/base/1/1": "rows", "data" + aside + "/pg_wal": root + "/wal" + aside, "data" + aside + "/pg_tblspc/16384": root + "/odd space" + aside,
		"odd space" + aside + "/PG_15_1/5/7": "cold rows", "odd space/PG_14_1/5/7": "other rows", "data.store" + aside + "/etcd/db": "records",
		"data.run/" + aside[1:] + "/records.json": "{}", "data.run/server.log": "log", "data.run/password": "secret",
	} {
		if after[name] != want {
			t.Errorf("%s: got %q, want %q", name, after[name], want)
		}
	}
	if len(after) != len(before) || p.Unarchived != 1 {
		t.Errorf("got %d files and %d unarchived segments, want %d and 1", len(after), p.Unarchived, len(before))
	}

	// A failed restore leaves files in the tablespace, but no link to it.
	testkit.Must(t, os.WriteFile(root+"/odd space/PG_15_1", []byte("restored"), 0o600))
	undo, err := h.Run(t.Context(), p.ID, accept)
	testkit.Must(t, err)
	before["odd space.before-"+undo.ID+"/PG_15_1"] = "restored"
	if got := contents(t, root); !maps.Equal(got, before) {
		t.Errorf("after the undo: got %v, want %v", got, before)
	}
}

func TestRefusalChangesNothing(t *testing.T) {
	root, h := newHost(t)
	before := contents(t, root)
	no := errors.New("not confirmed")
	if _, err := h.Run(t.Context(), "", func(*setaside.Plan) error { return no }); !errors.Is(err, no) {
		t.Errorf("without a confirmation: got %v, want %v", err, no)
	}
	if _, err := h.Run(t.Context(), "20200101-000000", accept); !errors.Is(err, setaside.ErrRefused) {
		t.Errorf("with an unknown ID: got %v, want a refusal", err)
	}
	claim, err := os.Open(h.RunDir + "/claim")
	testkit.Must(t, err)
	defer claim.Close()
	testkit.Must(t, filelock.Try(claim))
	if _, err := h.Run(t.Context(), "", accept); !errors.Is(err, setaside.ErrRefused) {
		t.Errorf("with a running manager: got %v, want a refusal", err)
	}
	if got := contents(t, root); !maps.Equal(got, before) || setaside.CheckFinished(h.RunDir) != nil {
		t.Errorf("got the files %v, want %v and no journal", got, before)
	}
}

// TestInterruptedPlanIsFinished stops a plan after the data directory, and its links, have been moved.
func TestInterruptedPlanIsFinished(t *testing.T) {
	root, h := newHost(t)
	obstacle := ""
	_, err := h.Run(t.Context(), "", func(p *setaside.Plan) error {
		obstacle = p.Moves[1].To
		return os.WriteFile(obstacle, nil, 0o600)
	})
	if err == nil || errors.Is(err, setaside.ErrRefused) || setaside.CheckFinished(h.RunDir) == nil {
		t.Fatalf("got %v, want a failure that keeps the member from starting", err)
	}
	testkit.Must(t, os.Remove(obstacle))
	p, err := h.Run(t.Context(), "", accept)
	testkit.Must(t, errors.Join(err, setaside.CheckFinished(h.RunDir)))
	if got := contents(t, root)["odd space.before-"+p.ID+"/PG_15_1/5/7"]; got != "cold rows" {
		t.Errorf("the tablespace that was set aside has %q, want its rows", got)
	}
}

// TestLinksOfAnInterruptedRestoreAreNotFollowed has links that may point into a backup.
func TestLinksOfAnInterruptedRestoreAreNotFollowed(t *testing.T) {
	root, h := newHost(t)
	testkit.Must(t, os.WriteFile(h.RunDir+"/restore.unchecked", nil, 0o600))
	_, err := h.Run(t.Context(), "", accept)
	testkit.Must(t, err)
	if got := contents(t, root)["odd space/PG_15_1/5/7"]; got != "cold rows" {
		t.Errorf("the linked directory has %q, want it unchanged", got)
	}
}

func FuzzJournal(f *testing.F) {
	for _, text := range []string{"", "{}", `{"moves":[{}],"done":2}`, `{"moves":[{}],"own":-1}`} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		h, no := setaside.Host{RunDir: t.TempDir()}, errors.New("not confirmed")
		testkit.Must(t, os.WriteFile(h.RunDir+"/set-aside.json", []byte(text), 0o600))
		if p, err := h.Run(t.Context(), "", func(*setaside.Plan) error { return no }); err == nil && len(p.Moves) > 0 {
			t.Errorf("the journal %q was executed without a confirmation", text)
		}
	})
}

func TestUndoNotesSubscriptions(t *testing.T) {
	for size, want := range map[int]bool{8: false, 24: true} {
		_, h := newHost(t)
		p, err := h.Run(t.Context(), "", accept)
		testkit.Must(t, err)
		dir := filepath.Join(h.DataDir, "pg_logical")
		testkit.Must(t, errors.Join(os.MkdirAll(dir, 0o700), os.WriteFile(filepath.Join(dir, "replorigin_checkpoint"), make([]byte, size), 0o600)))
		undo, err := h.Run(t.Context(), p.ID, accept)
		testkit.Must(t, err)
		if undo.Subscribes != want {
			t.Errorf("with %d bytes of origins, Subscribes = %t, want %t", size, undo.Subscribes, want)
		}
	}
}

func TestArchiveOnTheWALVolumeStays(t *testing.T) {
	root, h := newHost(t)
	for _, dir := range []string{"/wal/archive", "/data.run/unarchived"} {
		testkit.Must(t, errors.Join(os.Mkdir(root+dir, 0o700), os.WriteFile(root+dir+"/000000010000000000000001", []byte("wal"), 0o600)))
	}
	if setaside.HasRun(h.RunDir) {
		t.Error("HasRun is true on a new host")
	}
	p, err := h.Run(t.Context(), "", accept)
	testkit.Must(t, err)
	for _, dir := range []string{root + "/wal/archive", p.Backlog} {
		_, err := os.Stat(dir + "/000000010000000000000001")
		testkit.Must(t, err)
	}
	if !setaside.HasRun(h.RunDir) {
		t.Error("HasRun is false after a run")
	}
}
