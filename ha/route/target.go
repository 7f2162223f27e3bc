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
// member stops being eligible for reads.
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

// Dial makes one attempt to connect to the target. It enables keepalives and, on Linux,
// TCP_USER_TIMEOUT. If the member loses its role before the connection is established, the error
// matches [ErrMoved].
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
	if tcp, ok := socket.(*net.TCPConn); ok {
		// Keepalives detect a dead server while the client waits for a response. TCP_USER_TIMEOUT
		// detects one while the client is sending.
		const probes = 4
		every := max(t.timeout/(probes+1), time.Second)
		err := errors.Join(tcp.SetKeepAliveConfig(net.KeepAliveConfig{Enable: true, Idle: every, Interval: every, Count: probes}), setUserTimeout(tcp, t.timeout))
		if err != nil {
			return nil, fmt.Errorf("route: cannot set the timeouts of the connection to %s: %w", t.Address, errors.Join(err, socket.Close()))
		}
	}
	return &conn{socket, context.AfterFunc(t.life, func() { abort(socket) })}, nil
}

// abort closes a connection and discards its unsent data, which must not reach the server later.
func abort(socket net.Conn) {
	if tcp, ok := socket.(*net.TCPConn); ok {
		_ = tcp.SetLinger(0) // fails only if it is already closed
	}
	_ = socket.Close() // likewise
}

// conn is a connection that is closed when its target expires.
type conn struct {
	net.Conn
	release func() bool
}

// Close closes the connection.
func (c *conn) Close() error {
	c.release()
	return c.Conn.Close()
}

// NetConn returns the underlying connection.
func (c *conn) NetConn() net.Conn { return c.Conn }

// CloseWrite shuts down the sending side, if the underlying connection supports that.
func (c *conn) CloseWrite() error {
	if half, ok := c.Conn.(interface{ CloseWrite() error }); ok {
		return half.CloseWrite()
	}
	return errors.ErrUnsupported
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
