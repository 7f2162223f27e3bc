// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package cmagent

import (
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"sync"
	"syscall"
	"time"

	"go.uber.org/zap"
	"golang.org/x/sync/errgroup"
)

// conn is the connection to one client.
type conn struct {
	agent    *Agent
	socket   *net.UnixConn
	requests chan request // at most one is pending, because the library sends one at a time

	writing sync.Mutex // keeps messages from interleaving

	mu       sync.Mutex
	instance Local
	set      bool
	closed   bool // the connection is being closed
	// answered is when the last response was sent. The client waits for each response, so its next
	// request cannot be older than this.
	answered time.Time
}

// request is a lock request. Its "since" field is the earliest time at which the client could have
// sent it, and is used to detect requests that may have timed out.
type request struct {
	message lockMessage
	since   time.Time
}

// reader reads from a client's connection and tracks when the socket was last empty. That time
// bounds the age of the data, which may have waited in the socket while this process was paused.
type reader struct {
	raw   syscall.RawConn
	empty time.Time // when a read last found no data
}

// known returns the instance named in the client's init message.
func (c *conn) known() (Local, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.instance, c.set
}

// served is like conn.known, but returns false once the connection is being closed.
func (c *conn) served() (Local, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.instance, c.set && !c.closed
}

// leave removes the client from the result of Agent.Clients. It is called before the socket is
// closed, so that a closed connection is never listed.
func (c *conn) leave() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.closed = true
}

// late reports whether the client may have abandoned the request.
func (c *conn) late(q request) bool { return time.Since(q.since) > c.agent.requestTimeout }

// String names the client for the log.
func (c *conn) String() string {
	if who, ok := c.known(); ok {
		return fmt.Sprintf("%s %d", who.Group.resource, who.ID)
	}
	return "unknown"
}

// serve reads the client's messages until the client is silent for too long, violates the protocol,
// or ctx is done.
func (c *conn) serve(ctx context.Context) error {
	group, ctx := errgroup.WithContext(ctx)
	group.Go(func() error {
		<-ctx.Done()
		c.leave()
		c.send(frame(kindClose, []byte{1})) // makes a pending request fail immediately
		return c.socket.Close()
	})
	group.Go(func() error {
		defer close(c.requests)
		return c.read(ctx)
	})
	group.Go(func() error { return c.answer(ctx) })
	return group.Wait()
}

func (c *conn) read(ctx context.Context) error {
	var head [headSize]byte
	var body [listSize]byte
	raw, err := c.socket.SyscallConn()
	if err != nil {
		return err
	}
	in := &reader{raw: raw}
	last := time.Now()
	for {
		if err := c.socket.SetReadDeadline(last.Add(c.agent.idleTimeout)); err != nil {
			return err
		}
		if _, err := io.ReadFull(in, head[:]); err != nil {
			return err
		}
		k := kind(binary.LittleEndian.Uint32(head[:]))
		if k != kindInit && k != kindHeartbeat && k != kindLock {
			return fmt.Errorf("%w: unexpected message of type %d", errProtocol, k)
		}
		text := body[:bodySizes[k]]
		if _, err := io.ReadFull(in, text); err != nil {
			return err
		}
		// Check idleTimeout explicitly. If this process was paused, a read that finds buffered data can
		// succeed despite the deadline.
		now := time.Now()
		if now.Sub(last) > c.agent.idleTimeout {
			return fmt.Errorf("the client has read nothing for %v", now.Sub(last))
		}
		last = now
		since := in.empty
		// Record whether the socket is empty before responding. This gives a lower bound on the arrival
		// time of the client's next message.
		if err := in.peek(); err != nil {
			return err
		}
		if err := c.take(ctx, k, text, since); err != nil {
			return err
		}
	}
}

// take handles one message. The last argument is the earliest time at which the message could have
// arrived.
func (c *conn) take(ctx context.Context, k kind, body []byte, since time.Time) error {
	switch k {
	case kindInit:
		m, err := parseInit(body)
		if err != nil {
			return err
		}
		return c.handleInit(m)
	case kindHeartbeat:
		return c.heartbeat(binary.LittleEndian.Uint64(body))
	}
	m, err := parseLock(body)
	if err != nil {
		return err
	}
	if _, ok := c.known(); !ok {
		// After reconnecting, the library sends its queued requests first and only then identifies
		// itself. A queued request may already have timed out, and the library would mistake its
		// response for that of a later request. Send no response, and let the requests time out.
		c.agent.log.Info("ignoring a lock request that was issued before this connection was opened",
			zap.Uint32("operation", uint32(m.op)), zap.String("lock", m.name))
		return nil
	}
	c.mu.Lock()
	if c.answered.After(since) {
		since = c.answered
	}
	c.mu.Unlock()
	select {
	case c.requests <- request{m, since}:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	default:
		return fmt.Errorf("%w: a third request arrived before the first was answered", errProtocol)
	}
}

// handleInit answers an init message. A client that is rejected does not retry.
func (c *conn) handleInit(m initMessage) error {
	who, ok := c.agent.local(m)
	if ok {
		c.mu.Lock()
		c.instance, c.set = who, true
		c.mu.Unlock()
	}
	c.agent.log.Info("client", zap.String("resource", m.resource), zap.Uint32("instance", m.instance), zap.Bool("served", ok))
	return c.write(initAck(ok))
}

// heartbeat sends the current instance list if it is newer than the client's version. This also
// works for a version that the client received before this agent started. An older list is never
// sent.
func (c *conn) heartbeat(version uint64) error {
	who, ok := c.known()
	if ok {
		if list := c.agent.list(who.Group); list.Version > version {
			return c.write(listMessage(kindList, who.Group.resource, &list))
		}
	}
	return c.write(frame(kindHeartbeatAck, nil))
}

// answer responds to lock requests in order. A request that the client may have abandoned gets no
// response, because the library would mistake it for the response to its next request.
func (c *conn) answer(ctx context.Context) error {
	for q := range c.requests {
		var ack []byte
		if !c.late(q) {
			ack = c.do(ctx, q)
		}
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if c.late(q) {
			c.agent.log.Warn("dropping a lock response: the client's deadline has passed", zap.Stringer("client", c), zap.String("lock", q.message.name))
			continue
		}
		c.mu.Lock()
		c.answered = time.Now()
		c.mu.Unlock()
		if err := c.write(ack); err != nil {
			return err
		}
	}
	return nil
}

func (c *conn) do(ctx context.Context, q request) []byte {
	who, ok := c.known()
	if !ok {
		return nil // the connection is closed
	}
	limit := min(c.agent.cfg.AnswerLimit, time.Until(q.since.Add(c.agent.requestTimeout)))
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	g, m := who.Group, q.message
	var owner uint32
	var code Code
	var err error
	switch m.op {
	case opLock:
		code, err = g.Lock(ctx, m.name, who.ID)
	case opUnlock:
		code, err = g.Unlock(ctx, m.name, who.ID)
	case opOwner:
		owner, code, err = g.Owner(ctx, m.name)
	case opTransfer:
		code, err = g.Transfer(ctx, m.name, who.ID, m.target)
	default:
		code = CodeCannot
	}
	fields := []zap.Field{zap.Stringer("client", c), zap.Uint32("operation", uint32(m.op)), zap.String("lock", m.name),
		zap.Uint32("target", m.target), zap.Stringer("code", code), zap.Error(err)}
	switch {
	case err != nil:
		c.agent.log.Warn("lock request failed: the store did not respond", fields...)
	case m.op == opOwner, code == CodeCannot: // log at debug level, because clients repeat these requests constantly
		c.agent.log.Debug("lock", fields...)
	default:
		c.agent.log.Info("lock", fields...)
	}
	return lockAck(owner, code, m.name)
}

// write sends a message.
func (c *conn) write(message []byte) error {
	c.writing.Lock()
	defer c.writing.Unlock()
	if err := c.socket.SetWriteDeadline(time.Now().Add(writeTimeout)); err != nil {
		return err
	}
	_, err := c.socket.Write(message)
	return err
}

// send writes a message and closes the connection on failure instead of returning an error.
func (c *conn) send(message []byte) {
	if err := c.write(message); err != nil {
		c.leave()
		_ = c.socket.Close()
	}
}
