// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package verify

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"
)

const guardInterval = 200 * time.Millisecond

// blockingQuery returns the start of the backend's statement if a lock request or WAL replay may be
// waiting for it. The server does not show which backend replay is waiting for.
const blockingQuery = `SELECT 'clear', pg_stat_clear_snapshot();
SELECT 'blocking', query_start FROM pg_stat_activity WHERE pid = %[1]d AND state = 'active' AND wait_event_type IS DISTINCT FROM 'Lock' AND (
  EXISTS (SELECT FROM pg_locks l WHERE NOT granted AND locktype = 'relation' AND %[1]d = ANY (pg_blocking_pids(l.pid)))
  OR EXISTS (SELECT FROM pg_stat_activity WHERE backend_type = 'startup'
    AND (wait_event_type IN ('Lock', 'BufferPin') OR wait_event = 'BufferCleanup' OR wait_event LIKE 'RecoveryConflict%%')))`

// guard runs work while it watches the work session from the side. It cancels a statement that blocks
// other processes in two consecutive looks, and stops the work if the server does not respond.
func (w *worker) guard(ctx context.Context, work func(context.Context) error) error {
	var watcher sync.WaitGroup
	defer watcher.Wait()
	ctx, cancel := context.WithCancelCause(ctx)
	finished := make(chan struct{})
	defer close(finished)
	gauss := w.work.gauss
	watcher.Go(func() {
		defer cancel(nil) // not earlier: a canceled query would close the side session
		for previous := ""; ; {
			select {
			case <-finished:
				return
			case <-time.After(guardInterval):
			}
			var err error
			if gauss {
				_, err = w.side.query(ctx, "SELECT 1")
			} else {
				previous, err = w.side.cancelIfBlocking(ctx, w.work.pid.Load(), previous)
			}
			if errors.Is(err, context.DeadlineExceeded) {
				cancel(fmt.Errorf("the server does not respond: %w", err))
			} else if err != nil {
				w.side.close() // its transaction may have failed
			}
		}
	})
	return work(ctx)
}

// cancelIfBlocking returns the start of the backend's statement if it blocks another process. It
// cancels the statement if the previous look had the same result.
func (s *session) cancelIfBlocking(ctx context.Context, pid uint32, previous string) (string, error) {
	rows, err := s.query(ctx, blockingQuery, pid)
	if err != nil || len(rows) < 2 {
		return "", err
	}
	started := rows[1][1]
	if started == previous {
		_, err = s.query(ctx, "SELECT pg_cancel_backend(%d)", pid)
	}
	return started, err
}
