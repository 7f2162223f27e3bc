// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package colsync

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
)

// columnFile matches the name of a segment of a column (custorage.cpp: CUStorage::GetFileName).
var columnFile = regexp.MustCompile(`_C\d+\.\d+$`) // read-only

// stamp changes when a file is written.
type stamp struct{ size, modified int64 }

// list returns the column files of all databases and tablespaces. With an error, it returns those that it has found.
func list(dataDir string) (map[string]stamp, error) {
	files := map[string]stamp{}
	var failure error
	for _, pattern := range []string{"base/*", "pg_tblspc/*/*/*"} {
		dirs, _ := fs.Glob(os.DirFS(dataDir), pattern) // the patterns are valid
		for _, dir := range dirs {
			failure = firstFault(failure, listDatabase(filepath.Join(dataDir, dir), files))
		}
	}
	return files, failure
}

func listDatabase(dir string, files map[string]stamp) error {
	entries, failure := os.ReadDir(dir)
	for _, e := range entries {
		if !strings.Contains(e.Name(), "_C") || !e.Type().IsRegular() || !columnFile.MatchString(e.Name()) {
			continue
		}
		info, err := e.Info()
		if err != nil {
			failure = firstFault(failure, err)
			continue
		}
		files[filepath.Join(dir, e.Name())] = stamp{info.Size(), info.ModTime().UnixNano()}
	}
	return failure
}

// firstFault returns the first error that does not come from a dropped relation, or from a stray file among the databases.
func firstFault(errs ...error) error {
	for _, err := range errs {
		if err != nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, syscall.ENOTDIR) {
			return err
		}
	}
	return nil
}

// synced has the files that earlier passes have synced.
type synced map[string]record

type record struct {
	stamp
	// settled is true if the file was synced twice with this stamp. A write can be in progress during the first
	// time, or follow it within the resolution of the clock.
	settled bool
}

// advance syncs the files that may have changed, and the directories of new ones. It omits a file that fails from the
// result, so that the next pass tries it again.
func (before synced) advance(ctx context.Context, files map[string]stamp, sync func(path string) error) (synced, error) {
	after := make(synced, len(files))
	grown := map[string]bool{}
	var failure error
	for path, now := range files {
		if ctx.Err() != nil {
			return before, ctx.Err()
		}
		last, known := before[path]
		unchanged := known && last.stamp == now
		if !unchanged || !last.settled {
			if err := sync(path); err != nil {
				failure = firstFault(failure, err)
				continue
			}
		}
		after[path] = record{now, unchanged}
		if !known {
			grown[filepath.Dir(path)] = true
		}
	}
	for dir := range grown {
		failure = firstFault(failure, sync(dir))
	}
	return after, failure
}
