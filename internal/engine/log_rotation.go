// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"errors"
	"io"
	"os"

	"github.com/gausskit/gausskit/internal/host/posix"
)

// RotateLog rotates a log that has grown too large. The server keeps the file open for appending, so
// the log is copied and then truncated. A line written between the two steps may be lost.
func RotateLog(path string, limit int64) error {
	log, err := posix.OpenNoFollow(path, os.O_RDWR, 0)
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	defer log.Close()
	if info, err := log.Stat(); err != nil || info.Size() <= limit {
		return err
	}
	if err := os.Remove(path + ".1"); err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	old, err := os.OpenFile(path+".1", os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	_, err = io.Copy(old, log)
	if err := errors.Join(err, old.Close()); err != nil {
		// If the disk is full, truncating the log is the only way to free space.
		return errors.Join(err, os.Remove(old.Name()), log.Truncate(0))
	}
	return log.Truncate(0)
}
