// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package prewarm

import (
	"os"

	"golang.org/x/sys/unix"
)

// willNeed starts to read a part of a file into the page cache. It copies nothing, so a part that is
// already cached costs only the system call.
func willNeed(f *os.File, offset, length int64) error {
	return unix.Fadvise(int(f.Fd()), offset, length, unix.FADV_WILLNEED)
}
