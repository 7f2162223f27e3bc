// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package route

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"time"
)

// conn is a connection that is closed when its target expires or its server stops responding.
type conn struct {
	net.Conn
	tcp     *net.TCPConn // nil for other kinds of connection
	timeout time.Duration
	release func() bool

	mu    sync.Mutex
	check *time.Timer // nil if the connection is closed or is not TCP
	cause error
}

// newConn starts watching a socket on behalf of a target.
func newConn(socket net.Conn, t *Target) (*conn, error) {
	c := &conn{Conn: socket, timeout: t.timeout}
	c.tcp, _ = socket.(*net.TCPConn)
	if c.tcp != nil {
		// Keepalives give the server something to acknowledge while the client waits for a response.
		if err := c.tcp.SetKeepAliveConfig(net.KeepAliveConfig{Enable: true, Idle: c.interval(), Interval: c.interval(), Count: keepalives}); err != nil {
			return nil, err
		}
		limitProbeInterval(c.tcp, c.interval())
		c.mu.Lock()
		c.check = time.AfterFunc(c.timeout, c.checkServer)
		c.mu.Unlock()
	}
	c.release = context.AfterFunc(t.life, func() { c.abort(context.Cause(t.life)) })
	return c, nil
}

// keepalives is the number of unanswered keepalives after which the timeout has expired.
const keepalives = 4

func (c *conn) interval() time.Duration { return max(c.timeout/(keepalives+1), time.Second) }

// checkServer aborts the connection if the server is dead, and otherwise schedules the next check for
// the earliest time at which it can be.
func (c *conn) checkServer() {
	state, open := readTCPState(c.tcp)
	if open && state.dead(c.timeout) {
		c.abort(fmt.Errorf("route: the server has acknowledged nothing within the TCP timeout of %v", c.timeout))
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if open && c.check != nil {
		c.check.Reset(max(c.timeout-state.silence, c.interval()/4))
	}
}

// stop ends the checks, and records the first cause.
func (c *conn) stop(cause error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.check != nil {
		c.check.Stop()
		c.check = nil
	}
	if c.cause == nil {
		c.cause = cause
	}
}

// abort closes the connection and discards its unsent data, which must not reach the server later.
func (c *conn) abort(cause error) {
	c.stop(cause)
	if c.tcp != nil {
		_ = c.tcp.SetLinger(0) // fails only if it is already closed
	}
	_ = c.Conn.Close() // likewise
}

// Cause returns the reason why the router has closed the connection, or nil.
func (c *conn) Cause() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.cause
}

// explain adds the cause to the error of an operation on an aborted connection.
func (c *conn) explain(err error) error {
	if errors.Is(err, net.ErrClosed) {
		if cause := c.Cause(); cause != nil {
			return fmt.Errorf("%w: %w", cause, err)
		}
	}
	return err
}

// Read implements [net.Conn].
func (c *conn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	return n, c.explain(err)
}

// Write implements [net.Conn].
func (c *conn) Write(b []byte) (int, error) {
	n, err := c.Conn.Write(b)
	return n, c.explain(err)
}

// Close closes the connection.
func (c *conn) Close() error {
	c.release()
	c.stop(nil)
	if c.tcp != nil {
		limitDelivery(c.tcp, c.timeout)
	}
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
