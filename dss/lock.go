// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dss

import (
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/gausskit/gausskit/internal/host/filelock"
)

// lockDir prevents other processes that use this package from changing the files of a directory.
// DSS has no lock for its configuration, and locking the directory itself leaves no lock file
// behind. On systems that cannot lock directories, the files can be read but not edited. DSS itself
// runs only on Linux.
func lockDir(ctx context.Context, dir string) (unlock func() error, err error) {
	d, err := os.Open(dir)
	if err != nil {
		return nil, err
	}
	if err := filelock.Wait(ctx, d); err != nil {
		if errors.Is(err, filelock.ErrHeld) {
			err = fmt.Errorf("%w: %s: %w", ErrLocked, dir, context.Cause(ctx))
		}
		return nil, errors.Join(err, d.Close())
	}
	return d.Close, nil // closing releases the lock
}
