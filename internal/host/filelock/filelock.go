// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package filelock takes exclusive locks on open files. The operating system releases a lock when
// the file is closed or the process exits.
//
// There are two kinds of lock, and on Linux they are independent: each excludes only locks of the
// same kind. Try and Wait use flock(2), for gausskit's own files. TryRecord and WaitRecord use
// fcntl(2), as openGauss does on postgresql.conf.lock, pg_hba.conf.lock and pg_ctl.lock. So does
// TryProcess, for a lock whose holder other processes must find.
package filelock

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/gausskit/gausskit/internal/host/wait"
)

// ErrHeld means that the file is already locked.
var ErrHeld = errors.New("file is locked")

// Wait takes the flock(2) lock, retrying while the file is locked. If ctx is done first, the error
// wraps both ErrHeld and context.Cause(ctx). Wait always tries at least once, even if ctx is
// already done.
func Wait(ctx context.Context, f *os.File) error { return retry(ctx, f, Try) }

// WaitRecord is like Wait for the fcntl(2) lock. The file must be open for writing.
func WaitRecord(ctx context.Context, f *os.File) error { return retry(ctx, f, TryRecord) }

func retry(ctx context.Context, f *os.File, try func(*os.File) error) error {
	const pause = 20 * time.Millisecond
	for {
		err := try(f)
		if !errors.Is(err, ErrHeld) {
			return err
		}
		if !wait.For(ctx, pause) {
			return fmt.Errorf("%w: %w", ErrHeld, context.Cause(ctx))
		}
	}
}
