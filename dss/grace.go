// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dss

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/gausskit/gausskit/internal/host/wait"
)

// lockGrace is how long a command that locks the volume groups may run after its context is done. One
// that takes longer is waiting for the lock or for the disk.
const lockGrace = 3 * time.Second

// locksGroups reports whether a command takes the lock of each volume group. That lock is a block on the
// disk with the instance's ID, so it outlives the process. Until the same instance locks the group again
// or is fenced, no other host can register, fence or become the master (dss_lock_disk_vg).
func locksGroups(verb string) bool {
	return slices.Contains([]string{"reghl", "unreghl", "kickh", "inq_reg", "inq"}, verb)
}

// withGrace returns a context that is done some time after its parent, with the same cause.
func withGrace(parent context.Context, grace time.Duration) (ctx context.Context, release func()) {
	ctx, cancel := context.WithCancelCause(context.WithoutCancel(parent))
	var watcher sync.WaitGroup
	watcher.Go(func() {
		select {
		case <-parent.Done():
			wait.For(ctx, grace)
			cancel(context.Cause(parent))
		case <-ctx.Done():
		}
	})
	return ctx, func() {
		cancel(nil)
		watcher.Wait()
	}
}
