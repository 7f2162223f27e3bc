// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package opengauss_test

import (
	"os"
	"syscall"

	"github.com/gausskit/gausskit/internal/host/atomicfile"
)

// ownerOf returns the owner of a file.
func ownerOf(info os.FileInfo) atomicfile.Owner {
	st := info.Sys().(*syscall.Stat_t)
	return atomicfile.Owner{UID: int(st.Uid), GID: int(st.Gid), Set: true}
}
