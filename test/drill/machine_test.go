// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package drill

import (
	"context"
	"crypto/sha256"
	"os"
	"time"
)

// logStalls logs each stall of the computer that runs all hosts, as a diagnosis for a failure. No check depends on it.
// It times a probe that needs what a heartbeat needs: a timer, a few milliseconds of a processor, and a write to the disk.
func (c *cluster) logStalls() {
	const interval, noteworthy = 250 * time.Millisecond, time.Second
	file, err := os.OpenFile(c.Path("probe"), os.O_CREATE|os.O_WRONLY|os.O_SYNC, 0o600)
	c.Must(err)
	c.Go(func(ctx context.Context) {
		defer file.Close()
		work := make([]byte, 1<<20)
		for last, tick := time.Now(), time.NewTicker(interval); next(ctx, tick); last = time.Now() {
			sum := sha256.Sum256(work)
			if _, err := file.WriteAt(sum[:], 0); err != nil {
				c.Error(err)
				return
			}
			if delay := time.Since(last) - interval; delay > noteworthy {
				c.logf("the machine stalled for %.1fs", delay.Seconds())
			}
		}
	})
}
