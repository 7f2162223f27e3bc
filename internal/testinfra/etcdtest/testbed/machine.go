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

// MakeDir makes a temporary directory that the servers' user can enter; their
// own directories below are closed. inMemory prefers a file system in memory
// that is large enough, unless TMPDIR says otherwise: most of the time of a
// short run goes into copies of small files.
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

// RemoveAll removes a directory. Programs that were killed a moment ago may
// have children that still write for a moment.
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
