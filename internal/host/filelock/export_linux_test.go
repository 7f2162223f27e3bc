// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package filelock

import "os"

// TryRecordOnOldKernel uses a command that the kernel rejects, as Linux 3.10 does with F_OFD_SETLK.
func TryRecordOnOldKernel(f *os.File) error { return tryRecord(f, 9999) }
