// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/gausskit/gausskit/internal/host/atomicfile"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// scatteredData creates a database whose data directory, WAL and tablespaces are links. It returns the directory above all of them.
func scatteredData(t *testing.T) string {
	top, err := filepath.EvalSymlinks(t.TempDir())
	testkit.Must(t, err)
	for _, file := range []string{"a/data/base/1", "a/data/pg_location/in/2", "b/wal/3", "c/far/4", "c/unrelated", "logs/5"} {
		testkit.Must(t, os.MkdirAll(filepath.Join(top, filepath.Dir(file)), 0o700))
		testkit.Must(t, os.WriteFile(filepath.Join(top, file), nil, 0o600))
	}
	testkit.Must(t, os.Mkdir(top+"/a/data/pg_tblspc", 0o700))
	for link, target := range map[string]string{
		"link": "a/data", "a/data/pg_xlog": top + "/b/wal", "a/data/pg_log": top + "/logs",
		"a/data/pg_tblspc/10": top + "/link/pg_location/in", "a/data/pg_tblspc/11": "../../../c/far", "a/data/pg_tblspc/12": top + "/dropped",
	} {
		testkit.Must(t, os.Symlink(target, filepath.Join(top, link)))
	}
	return top
}

func TestSyncReachesEachFileOfTheDatabaseOnce(t *testing.T) {
	top := scatteredData(t)
	var got []string
	testkit.Must(t, walkData(t.Context(), top+"/link", func(path string) error {
		got = append(got, strings.TrimPrefix(path, top+"/"))
		return nil
	}))
	slices.Sort(got)
	want := strings.Fields("a a/data a/data/base a/data/base/1 a/data/pg_location a/data/pg_location/in a/data/pg_location/in/2 a/data/pg_tblspc " +
		"b b/wal b/wal/3 c c/far c/far/4")
	if !slices.Equal(got, want) {
		t.Errorf("the synced paths are %q, want %q", got, want)
	}
	testkit.Must(t, SyncData(t.Context(), top+"/link", atomicfile.Owner{}))
}

func TestFailedSyncIsReported(t *testing.T) {
	top := scatteredData(t)
	for failure, want := range map[error]error{syscall.EIO: syscall.EIO, fs.ErrPermission: nil, fs.ErrNotExist: nil} {
		for _, broken := range []string{"/c/far/4", "/b"} {
			got := walkData(t.Context(), top+"/link", func(path string) error {
				if path == top+broken {
					return failure
				}
				return nil
			})
			if !errors.Is(got, want) {
				t.Errorf("after %q for %s, the result is %v, want %v", failure, broken, got, want)
			}
		}
	}
	if err := SyncData(t.Context(), top+"/absent", atomicfile.Owner{}); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("the sync of an absent directory gives %v, want %v", err, fs.ErrNotExist)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := SyncData(ctx, top+"/link", atomicfile.Owner{}); !errors.Is(err, context.Canceled) {
		t.Errorf("an interrupted sync gives %v, want %v", err, context.Canceled)
	}
}
