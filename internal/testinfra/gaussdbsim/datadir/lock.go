// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package datadir

import (
	"errors"
	"os"
	"syscall"
)

// ErrLocked is the error for a lock that another process holds.
var ErrLocked = errors.New("datadir: locked by another process")

// LockServer acquires the server's lock; closing the returned file releases it. This is the only
// lock that the real server takes with flock(2) (miscinit.cpp: CreatePidLockFile).
func (d Dir) LockServer() (*os.File, error) {
	return lock(d.Path(pidLock), func(fd uintptr) error { return syscall.Flock(int(fd), syscall.LOCK_EX|syscall.LOCK_NB) })
}

// LockCtl acquires the gs_ctl lock. Closing the returned file releases it.
func (d Dir) LockCtl() (*os.File, error) { return Lock(d.Path(CtlLock)) }

// ofdSetlk is F_OFD_SETLK. The real programs use F_SETLK, which excludes other processes in the
// same way, but does not exclude other threads of the process that holds the lock.
const ofdSetlk = 37

// lockSize is the length of the range that the real programs lock.
const lockSize = 1024

// Lock locks a file with fcntl(2), as openGauss's programs do (flock.cpp: pgut_flock).
func Lock(path string) (*os.File, error) {
	return lock(path, func(fd uintptr) error {
		return syscall.FcntlFlock(fd, ofdSetlk, &syscall.Flock_t{Type: syscall.F_WRLCK, Len: lockSize})
	})
}

func lock(path string, take func(fd uintptr) error) (*os.File, error) {
	f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, err
	}
	if err := take(f.Fd()); err != nil {
		f.Close()
		return nil, ErrLocked
	}
	return f, nil
}
