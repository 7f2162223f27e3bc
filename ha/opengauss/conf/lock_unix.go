// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build unix

package conf

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strconv"
	"syscall"

	"github.com/gausskit/gausskit/internal/host/atomicfile"
	"github.com/gausskit/gausskit/internal/host/filelock"
)

// lockSize is the number of zero bytes that gs_guc writes to a new lock file. Without them, gs_guc
// reports the file as damaged.
const lockSize = 1024

// lock locks the lock file next to the file being changed. gs_guc, ALTER SYSTEM, the server's
// reload and configuration sync take the same lock. It is an fcntl(2) lock, although their sources
// call it flock (pgut_flock in flock.cpp). The server never waits for the lock, and gs_guc waits
// two seconds. This function keeps trying until ctx is done. A newly created lock file is assigned
// to the given owner, because a server that cannot open it ignores every reload.
func lock(ctx context.Context, path string, owner atomicfile.Owner) (unlock func() error, err error) {
	f, err := openLock(path, owner)
	if err != nil {
		return nil, err
	}
	if info, err := f.Stat(); err != nil {
		return nil, errors.Join(err, f.Close())
	} else if info.Size() == 0 {
		if _, err := f.WriteAt(make([]byte, lockSize), 0); err != nil {
			return nil, errors.Join(err, f.Close())
		}
	}
	if err := filelock.WaitRecord(ctx, f); err != nil {
		if errors.Is(err, filelock.ErrHeld) {
			err = fmt.Errorf("%w: %s: %w", ErrLocked, path, context.Cause(ctx))
		}
		return nil, errors.Join(err, f.Close())
	}
	return f.Close, nil // closing releases the lock
}

// openLock opens the lock file, creating it if necessary. It never changes the owner of an existing
// file. Otherwise, when this code runs as root, a user with write access to the directory could
// gain ownership of any file by substituting it for the lock file.
func openLock(path string, owner atomicfile.Owner) (*os.File, error) {
	f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o600)
	switch {
	case errors.Is(err, fs.ErrExist):
		return os.OpenFile(path, os.O_RDWR|syscall.O_NOFOLLOW, 0)
	case err != nil || !owner.Set:
		return f, err
	}
	if err := f.Chown(owner.UID, owner.GID); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}

// isAlive reports whether text is the ID of a running process. gs_ctl writes 0 to its PID file when
// it has finished.
func isAlive(text string) bool {
	pid, err := strconv.Atoi(text)
	if err != nil || pid <= 0 {
		return false
	}
	err = syscall.Kill(pid, 0)
	return err == nil || errors.Is(err, syscall.EPERM)
}
