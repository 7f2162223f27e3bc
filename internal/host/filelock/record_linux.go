// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package filelock

import (
	"errors"
	"os"
	"syscall"
)

// ofdSetlk is F_OFD_SETLK (Linux 3.15), whose lock belongs to the open file description. An F_SETLK
// lock belongs to the process, is lost when any descriptor of the file is closed, and does not
// exclude other goroutines. The two kinds conflict with each other.
const ofdSetlk = 37

// TryRecord takes the fcntl(2) lock on the whole file, or returns ErrHeld. The file must be open
// for writing.
func TryRecord(f *os.File) error { return tryRecord(f, ofdSetlk) }

// tryRecord falls back to two locks on a kernel that does not know the command. The one of flock(2) excludes other
// goroutines, and that of F_SETLK excludes openGauss. The second is lost if another goroutine closes the file meanwhile.
func tryRecord(f *os.File, command int) error {
	err := tryFcntl(f, command)
	if !errors.Is(err, syscall.EINVAL) {
		return err
	}
	if err := Try(f); err != nil {
		return err
	}
	if err = TryProcess(f); err != nil {
		_ = syscall.Flock(int(f.Fd()), syscall.LOCK_UN) // closing the file releases it too
	}
	return err
}
