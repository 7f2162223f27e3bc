// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"slices"
	"sync"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/host/wait"
)

// With enable_cbm_tracking, a rewind waits until the upstream has begun a new file of changed blocks (pg_rewind.cpp:
// libpqRotateCbmFile). The thread that writes those files sleeps until the next checkpoint (cbmwriter.cpp).

// rotationQuery returns a row for each rewind that waits.
const rotationQuery = `SELECT 1 FROM pg_stat_get_activity(NULL) WHERE state = 'active'
AND query LIKE 'select * from pg_catalog.pg_cbm_rotate_file(%' AND current_setting('enable_cbm_tracking') = 'on'`

// hurryRewind requests checkpoints on the upstream while a rewind waits for one, until stop is called.
func (pc *peerClient) hurryRewind(ctx context.Context, up ha.Upstream) (stop func()) {
	const interval = 500 * time.Millisecond
	cfg, err := pc.peerConfig(up)
	if err != nil || pc.cfg.Password == "" {
		return func() {}
	}
	ctx, cancel := context.WithCancel(ctx)
	var watcher sync.WaitGroup
	watcher.Go(func() {
		c := NewClient(cfg)
		defer c.Close()
		for wait.For(ctx, interval) {
			all, err := c.rows(ctx, rotationQuery)
			pc.noteRefusal(up, cfg, err)
			if len(slices.Concat(all...)) > 0 {
				pc.log.Info("requesting a checkpoint on the upstream, for which the rewind waits", zap.String("upstream", string(up.Member)))
				err = c.Checkpoint(ctx)
			}
			if refusesSession(err) || isStatementError(err) {
				pc.log.Info("cannot request a checkpoint on the upstream, so the rewind may pause", zap.Error(err))
				return
			}
		}
	})
	return func() {
		cancel()
		watcher.Wait()
	}
}
