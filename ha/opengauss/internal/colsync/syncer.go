// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package colsync

import (
	"context"
	"sync"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsdata"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/host/privilege"
)

const (
	// interval is the shortest time between the starts of two passes.
	interval = time.Second
	// listingShare limits the listing of a very large database to this fraction of the time.
	listingShare = 20
	// finalPasses settle the files that the server replayed last before it became the primary.
	finalPasses = 2
)

// Syncer syncs the column files of one data directory. The zero value is ready to use, and safe for concurrent use.
type Syncer struct {
	mu        sync.Mutex
	busy      bool
	next      time.Time
	asPrimary int // the passes that have started since the server last was something else

	// Owned by the running pass.
	files   synced
	failing bool
}

// Observe passes a task to start if the files are due to be synced. It does not block.
func (s *Syncer) Observe(dir *gsdata.Dir, o *ha.Observation, start func(task func(context.Context))) {
	if s.begin(o, time.Now()) {
		start(func(ctx context.Context) { s.end(s.pass(ctx, dir)) })
	}
}

// begin reports whether a pass must start.
func (s *Syncer) begin(o *ha.Observation, now time.Time) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !o.Writable {
		s.asPrimary = 0
	}
	if o.Data != ha.DataPresent || s.busy || now.Before(s.next) || s.asPrimary >= finalPasses {
		return false
	}
	if o.Writable {
		s.asPrimary++
	}
	s.busy = true
	return true
}

func (s *Syncer) end(next time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.busy = false
	s.next = next
}

// pass syncs the files once, and returns the earliest time for the next pass.
func (s *Syncer) pass(ctx context.Context, dir *gsdata.Dir) time.Time {
	began := time.Now()
	pause := interval
	err := privilege.As(dir.Owner, func() (err error) {
		files, listErr := list(dir.DataDir)
		pause = max(pause, listingShare*time.Since(began))
		s.files, err = s.files.advance(ctx, files, engine.SyncEntry)
		return firstFault(listErr, err)
	})
	if err != nil && !s.failing && ctx.Err() == nil {
		dir.Log.Warn("cannot sync the files of column tables, so this member can lose their rows; check its disk, and run gausskit verify", zap.Error(err))
	}
	s.failing = err != nil
	return began.Add(pause)
}
