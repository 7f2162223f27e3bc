// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"sync"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/internal/host/wait"
)

// A server never flushes the files that it has checkpointed while fsync was off, not even at a restart. A power
// loss could destroy them after fsync is on again, so the engine flushes the whole data directory then.
// Likewise, a page that was changed without full_page_writes can be torn until a checkpoint has written it.

// unflushedWarning is the warning while that flush is due.
const unflushedWarning = "fsync or full_page_writes was off, and the data is not on disk yet: a power loss can destroy it"

// flusher is the state of that flush.
type flusher struct {
	sync.Mutex
	loaded, due, running bool
	timesOff             int // observations with a setting off
}

// watchFsync handles the observed settings, and reports whether a flush is due although both are on.
func (cu *custodian) watchFsync(off bool) bool {
	f := &cu.flusher
	f.Lock()
	defer f.Unlock()
	if !cu.reconnectWatch.isActive() { // the engine only observes this server
		return false
	}
	if !f.loaded {
		f.due, f.loaded = cu.gate.Unflushed(), true
	}
	switch {
	case off:
		if !f.due {
			cu.tasks.run(func(context.Context) { _ = cu.gate.SetUnflushed(true) }) // only a restarted manager needs it
		}
		f.due, f.timesOff = true, f.timesOff+1
	case f.due && !f.running:
		f.running = true
		timesOff := f.timesOff
		cu.tasks.run(func(ctx context.Context) { cu.flush(ctx, timesOff) })
	}
	return f.due && !off
}

// flush writes the data directory to disk. The flush stays due if it fails, or if a setting was seen off meanwhile.
func (cu *custodian) flush(ctx context.Context, timesOff int) {
	const retryDelay = 5 * time.Second
	err := cu.local.checkpoint(ctx) // a checkpoint in progress may still have the old setting
	if err == nil {
		_, err = cu.programs.run(ctx, "initdb", nil, "--sync-only", "-D", cu.cfg.DataDir)
	}
	if err != nil && ctx.Err() == nil {
		cu.log.Warn("cannot flush the data that was written while fsync or full_page_writes was off", zap.Error(err))
		wait.For(ctx, retryDelay)
	}
	f := &cu.flusher
	f.Lock()
	defer f.Unlock()
	f.running = false
	if err == nil && f.timesOff == timesOff {
		f.due = false
		cu.log.Info("flushed the data that was written while fsync or full_page_writes was off")
		_ = cu.gate.SetUnflushed(false) // if it stays, the next manager flushes again
	}
}
