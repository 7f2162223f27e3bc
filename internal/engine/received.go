// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package engine

import "time"

// Traffic is the kernel's account of the data that a connection has received.
type Traffic struct {
	Bytes uint64
	Idle  time.Duration // since the last byte; setting the clock does not affect it
}
