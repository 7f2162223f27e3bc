// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package reuse

import (
	"os"
	"syscall"
)

// TempDir returns the directory for the temporary files of a run. Unless TMPDIR is set, it prefers
// a large file system in memory. The tests kill processes but never the kernel, so a disk would add
// only waiting.
func TempDir() string {
	const memory, enough = "/dev/shm", 8 << 30
	var fs syscall.Statfs_t
	if os.Getenv("TMPDIR") != "" || syscall.Statfs(memory, &fs) != nil {
		return os.TempDir()
	}
	if fs.Bavail*uint64(fs.Bsize) < enough || fs.Flags&(syscall.MS_NOEXEC|syscall.MS_RDONLY) != 0 {
		return os.TempDir()
	}
	return memory
}
