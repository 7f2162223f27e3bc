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
	// answered is when the last response was sent. The client that received it cannot have sent
	// another request before then.
	answered time.Time
}

// request is a lock request. The client sent it after the time in the since field, which gives an
// upper bound on how long the client has been waiting.
type request struct {
	message lockMessage
	since   time.Time
}

// reader reads from a client's connection. Data may have waited in the socket for as long as this
// process was paused. All that is known is that the data arrived after the socket was last empty.
type reader struct {
	raw   syscall.RawConn
	empty time.Time // when a read last found no data
}

// known returns the instance that the client identified itself as.
func (c *conn) known() (Local, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.instance, c.set
}

// served is like known, but only while the connection is open.
func (c *conn) served() (Local, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.instance, c.set && !c.closed
}

// leave removes the client from the list before its connection is closed, so that anyone who
// observes the close no longer finds it in Clients.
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
		// A deadline does not interrupt a read that finds data; see silence.
		now := time.Now()
		if now.Sub(last) > c.agent.idleTimeout {
			return fmt.Errorf("the client has read nothing for %v", now.Sub(last))
		}
		last = now
		since := in.empty
		// Anything sent after the response to this message cannot have arrived yet.
		if err := in.peek(); err != nil {
			return err
		}
		if err := c.take(ctx, k, text, since); err != nil {
			return err
		}
	}
}

// take handles one message. The since argument is the earliest time at which it can have arrived.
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
		// itself. The caller of a queued request may no longer be waiting, so a later request would
		// receive this response. Without a response, both requests time out.
		c.agent.log.Info("ignoring a lock request that was issued before this connection was opened", zap.Uint32("operation", uint32(m.op)), zap.String("lock", m.name))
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

// handleInit answers an init message. A rejected client gives up.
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

// heartbeat responds with the list if the client's version is older, even if the client got that
// version before this agent started. A client is never sent a list older than its own.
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
	case m.op == opOwner, code == CodeCannot: // clients poll these constantly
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

// send is like write, but for messages that no caller waits for. If the write fails, the reader
// closes the connection.
func (c *conn) send(message []byte) {
	if err := c.write(message); err != nil {
		c.leave()
		_ = c.socket.Close()
	}
}
