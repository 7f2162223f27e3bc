// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package setaside_test

import (
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

func TestDiscardDeletesOnlyWhatWasSetAside(t *testing.T) {
	root, h := newHost(t)
	testkit.Must(t, h.CheckMovable())
	p, err := h.Run(t.Context(), "", accept)
	testkit.Must(t, err)
	testkit.Must(t, h.CheckKept(p.ID))
	dirs, err := h.Kept(p.ID)
	if err != nil || len(dirs) != len(p.Moves) || !h.IsFinished(p.ID) {
		t.Fatalf("Kept = %v, %v, want the %d directories of a finished plan", dirs, err, len(p.Moves))
	}
	for _, file := range []string{root + "/data/PG_VERSION", root + "/wal/000000010000000000000001", dirs[0] + "/notes"} {
		testkit.Must(t, os.WriteFile(file, []byte("new"), 0o600))
	}
	testkit.Must(t, os.RemoveAll(dirs[1])) // as after an interruption
	if err := h.CheckKept(p.ID); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("CheckKept = %v, want an error for the missing files", err)
	}

	testkit.Must(t, h.Discard(p.ID))
	testkit.Must(t, h.Discard(p.ID))
	want := []string{filepath.Base(dirs[0]) + "/notes", "data.run/password", "data.run/server.log", "data/PG_VERSION", "odd space/PG_14_1/5/7", "wal/000000010000000000000001"}
	if got := slices.Sorted(maps.Keys(contents(t, root))); !slices.Equal(got, want) || h.IsFinished(p.ID) {
		t.Errorf("the host has the files %q, want %q", got, want)
	}
}

func TestDiscardRejectsAJournalThatNamesTheDatabase(t *testing.T) {
	root, h := newHost(t)
	const id = "20260101-000000"
	journal := `{"id": "` + id + `", "own": 1, "moves": [{"from": "` + root + `/old", "to": "` + h.DataDir + `", "names": ["base"]}]}`
	testkit.Must(t, os.WriteFile(h.RunDir+"/set-aside-"+id+".json", []byte(journal), 0o600))
	if err := h.Discard(id); err == nil || !strings.Contains(err.Error(), "damaged") || contents(t, root)["data/base/1/1"] != "rows" {
		t.Errorf("Discard = %v, want an error and an unchanged database", err)
	}
}
