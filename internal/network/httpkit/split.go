// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package httpkit

import (
	"bufio"
	"context"
	"net"
	"sync"
	"time"
)

// handshakeRecord is the first byte that a TLS client sends (RFC 8446, section 5.1). No HTTP method begins with it.
const handshakeRecord = 22

// Split passes the TLS connections of l to one server, and all others to a second one. It stops both when ctx is
// canceled or either returns, closes the listener, and returns the result of the server that ended first.
func Split(ctx context.Context, l net.Listener, secure, plain func(context.Context, net.Listener) error) error {
	ctx, cancel := context.WithCancel(ctx)
	var workers sync.WaitGroup
	defer workers.Wait()
	defer cancel()
	context.AfterFunc(ctx, func() { _ = l.Close() }) // only ends Accept
	results := make(chan error, 2)
	start := func(serve func(context.Context, net.Listener) error) *branch {
		b := &branch{address: l.Addr(), next: make(chan accepted)}
		b.open, b.close = context.WithCancel(context.Background())
		workers.Go(func() {
			defer b.close()
			results <- serve(ctx, b)
		})
		return b
	}
	withTLS, withoutTLS := start(secure), start(plain)
	workers.Go(func() {
		for few := (&limited{Listener: l, from: map[string]int{}}); ctx.Err() == nil; {
			if c, err := few.Accept(); err == nil {
				workers.Go(func() { dispatch(ctx, c, withTLS, withoutTLS) })
			} else if ctx.Err() == nil {
				withoutTLS.offer(accepted{err: err}) // the server decides whether to retry
			}
		}
	})
	return <-results
}

func dispatch(ctx context.Context, c net.Conn, secure, plain *branch) {
	ctx, cancel := context.WithTimeout(ctx, HeaderTimeout)
	defer cancel()
	stop := context.AfterFunc(ctx, func() { _ = c.SetReadDeadline(time.Now()) }) // fails only if Peek does too
	buffered := peeked{c, bufio.NewReaderSize(c, 1)}
	first, err := buffered.reader.Peek(1)
	to := plain
	if err == nil && first[0] == handshakeRecord {
		to = secure
	}
	if !stop() || err != nil || !to.offer(accepted{conn: buffered}) {
		_ = c.Close() // nothing was sent on it
	}
}

// peeked is a connection whose first bytes are in a buffer.
type peeked struct {
	net.Conn
	reader *bufio.Reader
}

// Read implements [net.Conn].
func (p peeked) Read(b []byte) (int, error) { return p.reader.Read(b) }

type accepted struct {
	conn net.Conn
	err  error
}

// branch is a listener for some of the connections of another.
type branch struct {
	address net.Addr
	next    chan accepted
	open    context.Context
	close   context.CancelFunc
}

func (b *branch) offer(a accepted) bool {
	select {
	case b.next <- a:
		return true
	case <-b.open.Done():
		return false
	}
}

// Accept implements [net.Listener].
func (b *branch) Accept() (net.Conn, error) {
	select {
	case a := <-b.next:
		return a.conn, a.err
	case <-b.open.Done():
		return nil, net.ErrClosed
	}
}

// Close implements [net.Listener].
func (b *branch) Close() error {
	b.close()
	return nil
}

// Addr implements [net.Listener].
func (b *branch) Addr() net.Addr { return b.address }
