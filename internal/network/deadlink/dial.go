// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package deadlink

import (
	"context"
	"errors"
	"net"
	"time"
)

// attempt ends before the second retransmission of a connection request, which the kernel may delay by 2 s.
const attempt = 2 * time.Second

// Dial is like [net.Dialer.DialContext] for an IP address, but sends a request about once a second until ctx ends.
func Dial(ctx context.Context, network, address string) (net.Conn, error) {
	for {
		began := time.Now()
		conn, err := (&net.Dialer{Timeout: attempt}).DialContext(ctx, network, address)
		failure, ok := errors.AsType[net.Error](err)
		unanswered := ok && failure.Timeout() && time.Since(began) >= attempt
		if !unanswered || ctx.Err() != nil {
			return conn, err
		}
	}
}

// Silence returns how long a host of a store with the given election timeout may be silent before its connections
// are closed. The minimum tolerates the loss of one probe, or of three transmissions of the same data.
func Silence(electionTimeout time.Duration) time.Duration {
	return max(2500*time.Millisecond, 2*electionTimeout)
}
