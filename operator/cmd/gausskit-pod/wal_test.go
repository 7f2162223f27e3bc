// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
)

func TestMoveWALCompletesAnInterruptedMove(t *testing.T) {
	for name, files := range map[string]fs.FS{
		"not begun":        tree("data/pg_wal/status/a", "whole", "volume/lost+found/x", ""),
		"during the copy":  tree("data/pg_wal/status/a", "whole", "volume/pg_wal/status/a", "wh", "volume/pg_wal/status/stale", ""),
		"after the rename": tree("data/pgsql_tmp.moved-wal/status/a", "whole", "volume/pg_wal/status/a", "whole"),
	} {
		root := t.TempDir()
		data, volume := filepath.Join(root, "data"), filepath.Join(root, "volume")
		if err := errors.Join(os.CopyFS(root, files), moveWAL(data, volume, root+"/problem"), moveWAL(data, volume, root+"/problem")); err != nil {
			t.Fatalf("%s: cannot move the WAL: %v", name, err)
		}
		link, _ := os.Readlink(filepath.Join(data, "pg_wal"))
		text, _ := os.ReadFile(filepath.Join(link, "status/a"))
		if all, _ := filepath.Glob(data + "/*/status/*"); string(text) != "whole" || len(all) != 1 || filepath.Dir(link) != volume {
			t.Errorf("%s: found the link %q and the files %q with %q, want one whole file on the volume", name, link, all, text)
		}
	}
}

func TestAFailedCopyKeepsTheWAL(t *testing.T) {
	data, volume := t.TempDir(), t.TempDir()
	if err := errors.Join(os.CopyFS(data, tree("pg_wal/a", "whole")), os.Symlink("loop", data+"/pg_wal/loop"), moveWAL(data, volume, data+"/problem")); err != nil {
		t.Fatalf("the member cannot start: %v", err)
	}
	if cause, _ := os.ReadFile(data + "/problem"); len(cause) == 0 {
		t.Error("the cause was not recorded")
	}
	text, _ := os.ReadFile(data + "/pg_wal/a")
	if left, _ := os.ReadDir(volume); string(text) != "whole" || len(left) > 0 {
		t.Errorf("found the WAL %q and %v on the volume, want only the original", text, left)
	}
}
