// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package testbed

import (
	"context"
	"os"
	"path/filepath"
	"syscall"
	"time"
)

// MakeDir creates a temporary directory that the servers' user can access. The servers' own
// directories in it are private. If inMemory is true and TMPDIR is not set, MakeDir prefers a memory
// file system with enough space, because a short run spends most of its time copying small files.
func MakeDir(pattern string, inMemory bool) (string, error) {
	const memory, enough = "/dev/shm", 2 << 30
	var fs syscall.Statfs_t
	where := ""
	if inMemory && os.Getenv("TMPDIR") == "" && syscall.Statfs(memory, &fs) == nil && fs.Bavail*uint64(fs.Bsize) > enough {
		where = memory
	}
	dir, err := os.MkdirTemp(where, pattern)
	if err != nil {
		return "", err
	}
	return dir, os.Chmod(dir, 0o755)
}

// RemoveAll removes a directory, even if children of killed programs are still writing to it.
func RemoveAll(dir string) error {
	const patience = 5 * time.Second
	for began := time.Now(); ; {
		err := os.RemoveAll(filepath.Clean(dir))
		if err == nil || time.Since(began) > patience {
			return err
		}
		Wait(context.Background(), 20*time.Millisecond)
	}
}
