// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"os"
	"time"
)

// watchStateFile signals each replacement of the file in which the server records its role and state, until ctx is done.
// A DCF group promotes its leader without the manager, which would otherwise notice that only at its next heartbeat.
func (in *instance) watchStateFile(ctx context.Context) <-chan struct{} {
	const interval = 50 * time.Millisecond
	modified := func() time.Time {
		info, err := os.Stat(in.dir.Path(stateFile))
		if err != nil {
			return time.Time{}
		}
		return info.ModTime()
	}
	changed := make(chan struct{}, 1)
	known := modified()
	in.workers.Go(func() {
		tick := time.NewTicker(interval)
		defer tick.Stop()
		for {
			select {
			case <-ctx.Done():
				return
			case <-in.background.Done():
				return
			case <-tick.C:
			}
			if now := modified(); !now.Equal(known) {
				known = now
				select {
				case changed <- struct{}{}:
				default:
				}
			}
		}
	})
	return changed
}
