// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build unix

package filelock

import (
	"errors"
	"fmt"
	"os"
	"syscall"
)

// TryProcess takes an fcntl(2) lock that belongs to the process, so that [Holder] can name it, or
// returns ErrHeld. The file must be open for writing. The process loses the lock when it closes any
// descriptor of the file.
func TryProcess(f *os.File) error { return tryFcntl(f, syscall.F_SETLK) }

// Holder reports whether another process has locked the file with TryProcess, and returns its ID.
// The ID is 0 if that process runs in another PID namespace or on another host.
func Holder(f *os.File) (pid int, held bool, err error) {
	whole := syscall.Flock_t{Type: syscall.F_WRLCK}
	if err := syscall.FcntlFlock(f.Fd(), syscall.F_GETLK, &whole); err != nil {
		return 0, false, fmt.Errorf("test the lock of %s: %w", f.Name(), err)
	}
	if whole.Type == syscall.F_UNLCK {
		return 0, false, nil
	}
	return max(int(whole.Pid), 0), true, nil
}

func tryFcntl(f *os.File, command int) error {
	for {
		err := syscall.FcntlFlock(f.Fd(), command, &syscall.Flock_t{Type: syscall.F_WRLCK})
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
