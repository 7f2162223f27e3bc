// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build linux || darwin || freebsd

package diskspace

import (
	"os"
	"syscall"
)

// usageOf measures the file system that holds a path.
func usageOf(path string) (Usage, error) {
	var fs syscall.Statfs_t
	if err := syscall.Statfs(path, &fs); err != nil {
		return Usage{}, &os.PathError{Op: "statfs", Path: path, Err: err}
	}
	var file syscall.Stat_t
	if err := syscall.Stat(path, &file); err != nil {
		return Usage{}, &os.PathError{Op: "stat", Path: path, Err: err}
	}
	block := uint64(fs.Bsize)
	free := uint64(max(int64(fs.Bavail), 0)) * block
	return Usage{
		Device: uint64(file.Dev), Free: free, Size: (fs.Blocks-fs.Bfree)*block + free,
		FreeInodes: uint64(max(int64(fs.Ffree), 0)), Inodes: fs.Files,
	}, nil
}
