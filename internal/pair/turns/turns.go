// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package turns

import "time"

// A turn is a window in which a request may begin, the device's timeout, and a gap for the difference between the hosts'
// measures of the silence.
const (
	// First is the silence at which the primary's first window opens.
	First = 1500 * time.Millisecond
	// Opening is the part of a window in which the first request begins.
	Opening = 1500 * time.Millisecond
	gap     = 1500 * time.Millisecond

	// QueriesPerTimeout is how many queries fit into the timeout of a device that passes its check. A power-off needs as many.
	QueriesPerTimeout = 4
	// Patience is how long a host that still answers may take to restart its store node.
	Patience = 8 * time.Second
	// DefaultTimeout is the default of fence.timeout.
	DefaultTimeout = 15 * time.Second
)

// Window returns how long a window is open, given the device's timeout.
func Window(timeout time.Duration) time.Duration { return Opening + timeout/QueriesPerTimeout }

// Length returns the length of a turn.
func Length(timeout time.Duration) time.Duration { return Window(timeout) + timeout + gap }

// Latest returns the time from the failure of the primary's host until the standby has powered it off and has queried its
// own device, if both calls take their full timeout.
func Latest(timeout time.Duration) time.Duration {
	return Patience + First + Length(timeout) + Window(timeout) + 2*timeout
}
