// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"sync"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
)

// volumeFault is why a member for which pgdata.Dir.CheckVolumes fails is not promoted.
const volumeFault = "a tablespace or its WAL directory is missing or outdated"

// volumeMarker serializes the calls of pgdata.Dir.AdvanceMarks.
type volumeMarker struct {
	sync.Mutex
	failing bool // the last call failed, which was logged
}

// markVolumes records that the tablespaces belong to the last checkpoint. A failure only delays that.
func (hk *housekeeper) markVolumes() {
	hk.marker.Lock()
	defer hk.marker.Unlock()
	if !hk.dir.HasTablespaces() {
		return
	}
	if state, err := hk.dir.State(); err != nil || state != ha.DataPresent {
		return
	}
	err := hk.dir.AdvanceMarks()
	if err != nil && !hk.marker.failing {
		hk.log.Warn("cannot mark the tablespaces, so an outdated copy of one may not be detected", zap.Error(err))
	}
	hk.marker.failing = err != nil
}

// markAfterShutdown calls markVolumes, but does not let a hung volume delay a role change.
func (hk *housekeeper) markAfterShutdown(ctx context.Context) {
	const timeout = 2 * time.Second
	ctx, done := context.WithTimeout(ctx, timeout)
	defer done()
	hk.tasks.run(func(context.Context) {
		defer done()
		hk.markVolumes()
	})
	select {
	case <-ctx.Done():
	case <-hk.tasks.ctx.Done():
	}
}
