// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"time"

	"go.uber.org/zap"
)

// Without logging_collector, a server writes its entire log to the file that it was started with.
// That file is next to the data and can grow for months.

// maxLogSize is the maximum size of the server log.
const maxLogSize = 64 << 20

// limitLogSize limits the size of the log until the engine is closed.
func (hk *housekeeper) limitLogSize() {
	hk.logs.Do(func() {
		hk.tasks.run(func(ctx context.Context) {
			tick := time.NewTicker(time.Minute)
			defer tick.Stop()
			for {
				select {
				case <-ctx.Done():
					return
				case <-tick.C:
				}
				if err := hk.dir.RotateLog(maxLogSize); err != nil {
					hk.log.Warn("cannot rotate the server's log", zap.String("file", hk.logFile()), zap.Error(err))
				}
			}
		})
	})
}
