// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package proxy

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha/route"
	"github.com/gausskit/gausskit/internal/network/slowstart"
)

const (
	// cancelTime limits the delivery of a cancel request.
	cancelTime = 5 * time.Second
	// closingTime is how long a server may take to close a connection after its last message.
	closingTime = 250 * time.Millisecond

	// Beyond the connection limit, this many connections are examined for cancel requests at a time.
	// Fewer may be encrypted, because those reach a server even if they turn out to be logins.
	reserve          = 64
	encryptedReserve = 8
)

// broadcast sends a cancel request to every server that may have its session. The others ignore it,
// because they do not know its key. Like a server, broadcast returns only when the request has been
// processed, so that it cannot hit the client's next statement.
func (p *Proxy) broadcast(ctx context.Context, purpose route.Purpose, request opening) {
	ctx, cancel := context.WithTimeout(ctx, cancelTime)
	defer cancel()
	var deliveries sync.WaitGroup
	for _, address := range p.candidates(purpose) {
		deliveries.Go(func() {
			if err := deliver(ctx, address, request); err != nil {
				p.drops.Warn("cannot deliver a cancel request", zap.String("server", address), zap.Error(err))
			}
		})
	}
	deliveries.Wait()
}

func deliver(ctx context.Context, address string, request opening) error {
	server, err := new(net.Dialer).DialContext(ctx, "tcp", address)
	if err != nil {
		return err
	}
	defer server.Close()
	defer context.AfterFunc(ctx, func() { _ = server.Close() })() // ends the read below
	if _, err := server.Write(request); err != nil {
		return err
	}
	_, _ = io.Copy(io.Discard, server) // the server responds by closing or resetting the connection
	return ctx.Err()
}

// admitCancel serves a connection beyond the limit, and reports whether it was a cancel request. A
// client needs one most when slow statements occupy all connections.
func (p *Proxy) admitCancel(ctx context.Context, client net.Conn, purpose route.Purpose) bool {
	port := &p.ports[purpose]
	if !take(&port.examined, reserve) {
		return false
	}
	defer port.examined.Add(-1)
	first := awaitOpening(client)
	if first.cancels() {
		p.broadcast(ctx, purpose, first)
		return true
	}
	if encrypted := first.negotiates() || first.startsTLS(); !encrypted || !take(&port.encrypted, encryptedReserve) {
		return false
	}
	defer port.encrypted.Add(-1)
	limited, cancel := context.WithTimeout(ctx, cancelTime)
	defer cancel()
	server, err := p.dial(limited, client, purpose, slowstart.Request{Urgent: func(string) bool { return true }})
	if err != nil {
		return false
	}
	defer server.leave()
	defer context.AfterFunc(limited, func() { _ = errors.Join(client.Close(), server.Close()) })() // ends the reads below
	switch next := negotiate(client, server, first); {
	case next.cancels():
		p.broadcast(ctx, purpose, next)
		return true
	case next.startsTLS():
		return relayUntilLogin(client, server, next)
	}
	return false
}

// negotiate relays requests for encryption and their one-byte responses. It returns the opening that
// follows, or nil after an error.
func negotiate(client, server net.Conn, o opening) opening {
	for o.negotiates() {
		_, err := server.Write(o)
		if err == nil {
			_, err = io.CopyN(client, server, 1)
		}
		if err == nil {
			o, err = readOpening(client)
		}
		if err != nil {
			return nil
		}
	}
	return o
}

// relayUntilLogin relays a TLS handshake, and the data that the client sends next. A cancel request is
// then complete, and the server closes the connection. A login needs the server's response, which is
// withheld. relayUntilLogin reports whether the server closed the connection.
func relayUntilLogin(client, server net.Conn, first opening) (closed bool) {
	var established atomic.Bool // the client needs nothing more from the server to send its request
	var sender sync.WaitGroup
	defer sender.Wait()
	defer client.Close()
	defer server.Close()
	sender.Go(func() {
		from := io.MultiReader(bytes.NewReader(first), client)
		for header := make([]byte, 5); ; {
			if _, err := io.ReadFull(from, header); err != nil {
				_ = server.SetReadDeadline(time.Now().Add(closingTime)) // fails only if closed
				return
			}
			if header[0] == tlsApplicationData {
				established.Store(true)
			}
			record := io.MultiReader(bytes.NewReader(header), io.LimitReader(from, int64(binary.BigEndian.Uint16(header[3:]))))
			if _, err := io.Copy(server, record); err != nil {
				return
			}
		}
	})
	for buffer := make([]byte, bufferSize); ; {
		n, err := server.Read(buffer)
		if established.Load() {
			_ = server.SetReadDeadline(time.Now().Add(closingTime)) // fails only if closed
			rest, err := io.ReadAll(io.LimitReader(server, bufferSize))
			if err != nil || len(rest) == bufferSize {
				return false
			}
			_, _ = client.Write(append(buffer[:n], rest...)) // the TLS closure alert; the client need not wait for it
			return true
		}
		if _, writeErr := client.Write(buffer[:n]); err != nil || writeErr != nil {
			return false
		}
	}
}
