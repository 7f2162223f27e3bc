// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package pair

import "time"

const (
	// TickInterval is the pause between two readings of the clocks.
	TickInterval = 500 * time.Millisecond
	// maxPause is the longest gap between two readings that does not count as a suspension of the host.
	maxPause = 2 * time.Second
	// longPause is shorter than an operator needs to continue on the other host, where a forced failover waits for a lease.
	longPause = 10 * time.Second
)

// Clocks is one reading of a host's clocks. Which of them counts a suspension depends on the hypervisor: the kernel's
// clocks may stop with the machine, until a guest agent or NTP corrects the wall clock.
type Clocks struct {
	Steady   time.Duration // monotonic, and includes a suspension that the kernel knows of
	Wall     time.Duration // since 1970
	Hardware time.Duration // the real-time clock, in whole seconds; 0 if it cannot be read
}

// since returns the longest time that any clock has counted.
//
// For example, a machine is saved for a minute. Steady and Wall then advance by 0.5 s and Hardware by 60 s, so the result is 60 s.
func (c Clocks) since(earlier Clocks) time.Duration {
	longest := max(c.Steady-earlier.Steady, c.Wall-earlier.Wall)
	if c.Hardware == 0 || earlier.Hardware == 0 {
		return longest
	}
	return max(longest, c.Hardware-earlier.Hardware)
}
