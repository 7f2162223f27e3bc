// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package filelock

import (
	"errors"
	"fmt"
	"io"
	"os"
	"syscall"
)

// ofdSetlk is F_OFD_SETLK (Linux 3.15), whose lock belongs to the open file description. An F_SETLK
// lock belongs to the process, is lost when any descriptor of the file is closed, and does not
// exclude other goroutines. The two kinds conflict with each other.
const ofdSetlk = 37

// TryRecord takes the fcntl(2) lock on the whole file, or returns ErrHeld. The file must be open
// for writing.
func TryRecord(f *os.File) error {
	for {
		whole := syscall.Flock_t{Type: syscall.F_WRLCK, Whence: io.SeekStart}
		err := syscall.FcntlFlock(f.Fd(), ofdSetlk, &whole)
		switch {
		case err == nil:
			return nil
		case errors.Is(err, syscall.EINTR):
		case errors.Is(err, syscall.EAGAIN), errors.Is(err, syscall.EACCES):
			return ErrHeld
		default:
			return fmt.Errorf("lock %s: %w", f.Name(), err)
		}
	}
}
