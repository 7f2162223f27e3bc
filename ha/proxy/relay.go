// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package proxy

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net"
	"os"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/gausskit/gausskit/ha/route"
)

const (
	bufferSize = 16 << 10
	// lingerTime is how long a connection is still served after the client has left, or has closed its
	// side before the server has sent anything.
	lingerTime = time.Second
	// openingTime is how long the choice of a server waits for the client's first packet.
	openingTime = time.Second
)

// awaitOpening returns what the client sends first, or as much of it as arrives in time.
func awaitOpening(client net.Conn) opening {
	_ = client.SetReadDeadline(time.Now().Add(openingTime)) // if the connection is broken, the read fails anyway
	first, _ := readOpening(client)                         // the next read fails too, unless this one timed out
	_ = client.SetReadDeadline(time.Time{})                 // as above
	return first
}

// hold connects to a server on behalf of a client, and returns any data that the client sent while
// waiting. It keeps reading from the client to detect a disconnect, so that clients that have left
// do not count against the limit.
func (p *Proxy) hold(ctx context.Context, client net.Conn, purpose route.Purpose, first opening) (server *upstream, early []byte, err error) {
	ctx, cancel := context.WithTimeout(ctx, p.cfg.Wait)
	var reader sync.WaitGroup
	reader.Go(func() {
		var err error
		early, err = io.ReadAll(io.LimitReader(client, bufferSize))
		if len(early) == bufferSize || errors.Is(err, os.ErrDeadlineExceeded) {
			return
		}
		select {
		case <-time.After(lingerTime):
			cancel()
		case <-ctx.Done():
		}
	})
	// Dialing needs a large stack, which this goroutine would keep for as long as the session lasts.
	var dialer sync.WaitGroup
	dialer.Go(func() { server, err = p.dial(ctx, client, purpose, p.ports[purpose].request(first)) })
	dialer.Wait()
	cancel()
	_ = client.SetReadDeadline(time.Unix(1, 0)) // if the connection is broken, the read fails anyway
	reader.Wait()
	_ = client.SetReadDeadline(time.Time{}) // likewise
	return server, early, err
}

// relay copies in both directions, and closes both connections when the server's ends, the client's
// fails, or ctx is done. It returns the cause if the router or a TCP timeout ended the session.
func (p *Proxy) relay(ctx context.Context, client net.Conn, to *upstream, early []byte, purpose route.Purpose) (cause error) {
	server := to.Conn
	closeBoth := func() { _ = errors.Join(client.Close(), server.Close()) } // either may be closed already
	defer context.AfterFunc(ctx, closeBoth)()
	socket := server
	if routed, ok := server.(interface{ NetConn() net.Conn }); ok { // the router's wrapper only explains errors
		socket = routed.NetConn()
	}
	toServer, toClient := &stream{to: fastIO(socket), total: &p.ports[purpose].sent}, &stream{to: fastIO(client), total: &p.ports[purpose].received}
	if to.login.Paced() {
		w := &loginWatch{login: to.login, arrived: to.arrived, places: p.ports[purpose].places}
		toServer.watch, toClient.watch = w.request, w.response
	}
	if purpose == route.Write {
		s := &session{began: time.Now(), end: func() { closeWrite(server) }}
		toServer.note, toClient.note = s.noteRequest, s.noteResponse
		defer p.writers.add(s)()
	}
	var sender sync.WaitGroup
	ended := make(chan struct{})
	sender.Go(func() {
		held, from := bytes.NewBuffer(early), fastIO(client)
		if request := toServer.pumpOpenings(io.MultiReader(held, from)); request != nil {
			p.broadcast(ctx, purpose, request)
			closeBoth()
			return
		}
		if toServer.healthy() {
			toServer.write(held.Bytes())
		}
		toServer.pump(from, &p.buffers)
		closeWrite(server)
		select {
		case <-time.After(lingerTime):
			// A client that has closed only its side still waits for the results of its statements.
			if toServer.readErr != io.EOF || !toClient.started.Load() {
				closeBoth()
			}
		case <-ended:
		}
	})
	toClient.pump(fastIO(socket), &p.buffers)
	closeBoth()
	close(ended)
	sender.Wait()
	if routed, ok := server.(interface{ Cause() error }); ok && routed.Cause() != nil {
		return routed.Cause()
	}
	if err := errors.Join(toClient.readErr, toServer.writeErr); errors.Is(err, syscall.ETIMEDOUT) {
		return err
	}
	return nil
}

// closeWrite closes only the write side, so that the client still receives the server's last message.
func closeWrite(server net.Conn) {
	if half, ok := server.(interface{ CloseWrite() error }); ok {
		_ = half.CloseWrite() // if the connection is broken, the other direction ends too
	}
}

// stream is one direction of a session. One goroutine pumps it until the first error.
type stream struct {
	to                io.Writer
	total             *atomic.Int64
	watch             func([]byte) bool // if set, it is called with the data until it returns false
	note              func([]byte)      // if set, it is called with all data
	started           atomic.Bool       // data has been forwarded
	readErr, writeErr error
}

func (s *stream) write(b []byte) {
	if len(b) > 0 {
		if s.watch != nil && !s.watch(b) {
			s.watch = nil
		}
		if s.note != nil {
			s.note(b)
		}
		s.started.Store(true)
		s.total.Add(int64(len(b)))
		_, s.writeErr = s.to.Write(b)
	}
}

func (s *stream) healthy() bool { return s.readErr == nil && s.writeErr == nil }

// pumpOpenings forwards the client's requests for encryption. If the server declines them, a cancel
// request can follow in clear text. That request is returned instead of being forwarded.
func (s *stream) pumpOpenings(from io.Reader) (request opening) {
	for s.healthy() {
		var o opening
		if o, s.readErr = readOpening(from); o.cancels() {
			return o
		}
		s.write(o)
		if !o.negotiates() {
			break
		}
	}
	return nil
}

// pump copies until the first error. It avoids io.Copy, because that would use splice(2), which
// needs four more file descriptors for each connection and does not count bytes until the end.
func (s *stream) pump(from io.Reader, pool *bufferPool) {
	borrowing, borrows := from.(borrower)
	for s.healthy() {
		var b *buffer
		var n int
		if borrows {
			b, n, s.readErr = borrowing.readBorrowed(pool)
		} else {
			b = pool.get()
			n, s.readErr = from.Read(b[:])
		}
		if b != nil {
			s.write(b[:n])
			pool.put(b)
		}
	}
}

// borrower is a connection that needs no buffer while it waits for data.
type borrower interface {
	// readBorrowed reads into a buffer of the pool, which the caller must return unless it is nil.
	readBorrowed(pool *bufferPool) (b *buffer, n int, err error)
}

type buffer [bufferSize]byte

// bufferPool shares buffers among all sessions, most of which are idle. The zero value is ready to use.
type bufferPool struct{ pool sync.Pool }

func (p *bufferPool) get() *buffer {
	if b, ok := p.pool.Get().(*buffer); ok {
		return b
	}
	return new(buffer)
}

func (p *bufferPool) put(b *buffer) { p.pool.Put(b) }
