// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build unix

package atomicfile

import (
	"io/fs"
	"os"
	"syscall"
)

// OwnerOf returns the Owner that preserves a file's ownership when the file is replaced. It returns
// the zero Owner if the current user already owns the file.
func OwnerOf(info fs.FileInfo) Owner {
	s, ok := info.Sys().(*syscall.Stat_t)
	if !ok || int(s.Uid) == os.Geteuid() && int(s.Gid) == os.Getegid() {
		return Owner{}
	}
	return Owner{UID: int(s.Uid), GID: int(s.Gid), Set: true}
}
