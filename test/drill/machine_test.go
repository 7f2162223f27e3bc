// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package drill

import (
	"context"
	"crypto/sha256"
	"fmt"
	"os"
	"sync/atomic"
	"time"
)

// stallLimit is the members' storeLimit. A machine that holds up a process for longer than that is a fault of its own.
const stallLimit = time.Second

// machine observes the computer that runs all hosts. A member cannot tell a stall of that computer from a
// failure, and may rightly fail over.
type machine struct {
	probing atomic.Int64 // Unix nanoseconds at which the current probe was due
	stalled atomic.Int64 // Unix nanoseconds at which the latest slow probe ended
}

// watchMachine times a probe that needs what a heartbeat needs: a timer, a few milliseconds of a processor, and a
// write to the disk. The probe does not depend on the cluster, so no fault of gausskit can delay it.
func (c *cluster) watchMachine() *machine {
	const interval = 250 * time.Millisecond
	m := &machine{}
	m.probing.Store(time.Now().UnixNano())
	file, err := os.OpenFile(c.Path("probe"), os.O_CREATE|os.O_WRONLY|os.O_SYNC, 0o600)
	c.Must(err)
	c.Go(func(ctx context.Context) {
		defer file.Close()
		work := make([]byte, 1<<20)
		for tick := time.NewTicker(interval); next(ctx, tick); {
			sum := sha256.Sum256(work)
			if _, err := file.WriteAt(sum[:], 0); err != nil {
				c.Error(err)
				return
			}
			if m.isStalled() {
				m.stalled.Store(time.Now().UnixNano())
			}
			m.probing.Store(time.Now().Add(interval).UnixNano())
		}
	})
	return m
}

func (m *machine) isStalled() bool { return time.Since(time.Unix(0, m.probing.Load())) > stallLimit }

// stalledSince reports whether a stall can have affected the cluster at the given time or later. The effects of a
// stall last until the leases have expired.
func (m *machine) stalledSince(t time.Time) bool {
	return m.isStalled() || time.Unix(0, m.stalled.Load()).After(t.Add(-ttl))
}

// excuses reports whether a stall of the machine explains what has happened since the given time, and logs it.
// Call it only for guarantees that assume running processes. No stall excuses a lost row.
func (c *cluster) excuses(since time.Time, format string, args ...any) bool {
	if !c.machine.stalledSince(since) {
		return false
	}
	c.logf("NOT JUDGED, because the machine stalled for more than %v: %s", stallLimit, fmt.Sprintf(format, args...))
	return true
}
