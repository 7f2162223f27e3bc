// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package posix

// Stat is the part of a file's status that [io/fs.FileInfo] omits.
type Stat struct {
	Device, Inode uint64
	Links         uint64
	UID, GID      uint32
}
