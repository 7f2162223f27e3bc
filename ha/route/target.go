// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package route

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync/atomic"
	"time"
)

// Target is a member that the router has chosen for either writes or reads. Write connections to it
// are closed as soon as another member is elected. Read connections are closed 30 seconds after the
// member stops being eligible for reads, unless it is the primary and [Config].ReadFromPrimary is set.
type Target struct {
	Address string // host:port of the database server

	timeout  time.Duration
	life     context.Context
	end      context.CancelCauseFunc
	draining atomic.Pointer[time.Time] // when the member ceased to qualify for reads, or nil
}

// Current reports whether the target's connections should be used for new work.
func (t *Target) Current() bool { return t.life.Err() == nil && t.draining.Load() == nil }

// DialFunc opens a connection, like [net.Dialer.DialContext].
type DialFunc func(ctx context.Context, network, address string) (net.Conn, error)

// Dial makes one attempt to connect to the target. The connection is closed if the server stops
// responding; see [Config].TCPTimeout. If the member loses its role, the error of Dial, or of a later
// read or write, matches [ErrMoved].
func (t *Target) Dial(ctx context.Context, dial DialFunc) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, t.timeout)
	defer cancel()
	defer context.AfterFunc(t.life, cancel)()
	if t.life.Err() != nil {
		cancel() // AfterFunc runs asynchronously
	}
	socket, err := dial(ctx, "tcp", t.Address)
	switch {
	case err != nil && t.life.Err() != nil:
		return nil, fmt.Errorf("cannot connect to %s: %w", t.Address, context.Cause(t.life))
	case err != nil:
		return nil, err
	}
	c, err := newConn(socket, t)
	if err != nil {
		return nil, fmt.Errorf("route: cannot set the timeouts of the connection to %s: %w", t.Address, errors.Join(err, socket.Close()))
	}
	return c, nil
}

// Dial connects to a member for the given purpose. It waits until a suitable member is available,
// and retries until ctx ends.
func (r *Router) Dial(ctx context.Context, purpose Purpose, dial DialFunc) (net.Conn, *Target, error) {
	const attemptTimeout, longestPause = 2 * time.Second, 200 * time.Millisecond
	for pause := 5 * time.Millisecond; ; pause = min(pause+pause/4, longestPause) {
		t, err := r.Await(ctx, purpose)
		if err != nil {
			return nil, nil, err
		}
		attempt, cancel := context.WithTimeout(ctx, attemptTimeout)
		c, err := t.Dial(attempt, dial)
		cancel()
		if err == nil {
			return c, t, nil
		}
		select {
		case <-time.After(pause):
		case <-t.life.Done():
		case <-ctx.Done():
			return nil, nil, fmt.Errorf("%w for %ss: %w: %w", ErrUnavailable, purpose, err, ctx.Err())
		}
	}
}
