// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package filelock

import "os"

// ofdSetlk is F_OFD_SETLK (Linux 3.15), whose lock belongs to the open file description. An F_SETLK
// lock belongs to the process, is lost when any descriptor of the file is closed, and does not
// exclude other goroutines. The two kinds conflict with each other.
const ofdSetlk = 37

// TryRecord takes the fcntl(2) lock on the whole file, or returns ErrHeld. The file must be open
// for writing.
func TryRecord(f *os.File) error { return tryFcntl(f, ofdSetlk) }
