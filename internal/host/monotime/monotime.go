// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package monotime provides a clock that never goes backwards, is unaffected by wall clock changes,
// and keeps running while the machine is suspended.
//
// Go's monotonic clock (CLOCK_MONOTONIC on Linux) stops during a suspend, but leases keep expiring.
// A primary on a virtual machine that was paused for a minute would otherwise trust a lease that
// expired long ago.
package monotime

import "time"

// Clock measures the time since it was started.
type Clock struct {
	start time.Time
	boot  time.Duration
}

// Start returns a clock that begins now.
func Start() Clock {
	b, _ := boottime()
	return Clock{start: time.Now(), boot: b}
}

// Since returns the time since the clock was started. It reads both Go's monotonic clock and the
// system clock that keeps running during a suspend, and returns the larger value.
func (c Clock) Since() time.Duration {
	d := time.Since(c.start)
	if b, ok := boottime(); ok {
		d = max(d, b-c.boot)
	}
	return d
}

// Uptime returns the time since boot, including suspends. It is the same for all processes. It
// returns false if the system has no such clock.
func Uptime() (time.Duration, bool) { return boottime() }
