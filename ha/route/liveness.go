// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package route

import "time"

// tcpState is what the kernel knows about the peer of a connection.
type tcpState struct {
	retransmits int           // consecutive retransmissions of the oldest unacknowledged data
	probes      int           // consecutive unanswered keepalive or window probes
	silence     time.Duration // time since the last acknowledgement
}

// dead reports whether the peer has stopped responding. Silence alone does not show that: while a
// server reads nothing, for example because COPY waits for a lock, the kernel probes its full window
// at growing intervals, and the latest probe may still be in flight.
//
// TCP_USER_TIMEOUT cannot replace this check, because it also expires while such a server answers
// every probe (tcp_probe_timer in Linux's net/ipv4/tcp_timer.c).
func (s tcpState) dead(timeout time.Duration) bool {
	return s.silence >= timeout && max(s.retransmits, s.probes) >= 2
}
