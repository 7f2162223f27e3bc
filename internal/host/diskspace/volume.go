// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package diskspace

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
)

// Usage is the state of a file system.
type Usage struct {
	Device uint64
	// Free is the space that an unprivileged user can write, in bytes. Size is the used space plus
	// Free, so the space reserved for root is left out, as in the percentage that df prints.
	Free, Size         uint64
	FreeInodes, Inodes uint64 // 0 if the file system has no fixed number
}

// Volume is a directory that a member writes to.
type Volume struct {
	Use  string // "data", "wal", "tablespace", "run" or "store"
	Path string
	Usage
}

// Directories are the directories of a member. Those that it does not have are empty.
type Directories struct{ Data, Run, Store string }

// Measure returns the volumes of the directories, and of the WAL and the tablespaces in the data
// directory. It omits those that cannot be measured. It blocks while a file system hangs.
func (d Directories) Measure() []Volume {
	var volumes []Volume
	add := func(use, path string) {
		if path == "" {
			return
		}
		if usage, err := nearestUsage(path); err == nil && usage.Size > 0 {
			volumes = append(volumes, Volume{use, path, usage})
		}
	}
	add("data", d.Data)
	if d.Data != "" {
		add("wal", resolve(filepath.Join(d.Data, "pg_wal")))
		add("wal", resolve(filepath.Join(d.Data, "pg_xlog")))
		links, _ := os.ReadDir(filepath.Join(d.Data, "pg_tblspc")) // missing until the data exists
		for _, link := range links {
			add("tablespace", resolve(filepath.Join(d.Data, "pg_tblspc", link.Name())))
		}
	}
	add("run", d.Run)
	add("store", d.Store)
	return volumes
}

// resolve follows symbolic links. It returns "" if the path does not exist.
func resolve(path string) string {
	target, err := filepath.EvalSymlinks(path)
	if err != nil {
		return ""
	}
	return target
}

// nearestUsage measures the file system in which a directory is, or will be created.
func nearestUsage(path string) (Usage, error) {
	for {
		usage, err := usageOf(path)
		if parent := filepath.Dir(path); errors.Is(err, fs.ErrNotExist) && parent != path {
			path = parent
			continue
		}
		return usage, err
	}
}
