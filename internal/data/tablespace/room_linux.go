// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package tablespace

import "syscall"

// lacksRoom reports whether the file system of a directory is known to have less than size bytes free.
func lacksRoom(dir string, size uint64) bool {
	var fs syscall.Statfs_t
	return syscall.Statfs(dir, &fs) == nil && fs.Bavail*uint64(fs.Bsize) < size
}
