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
	"time"

	"github.com/gausskit/gausskit/ha/route"
)

const (
	bufferSize = 16 << 10
	// lingerTime is how long a connection is still served after the client has closed its side. Some
	// drivers send a cancel request and close at once.
	lingerTime = time.Second
)

// hold connects to a server on behalf of a client, and returns any data that the client sent while
// waiting. It keeps reading from the client to detect a disconnect, so that clients that have left
// do not count against the limit.
func (p *Proxy) hold(ctx context.Context, client net.Conn, purpose route.Purpose) (server net.Conn, early []byte, err error) {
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
	server, _, err = p.router.Dial(ctx, purpose, new(net.Dialer).DialContext)
	cancel()
	_ = client.SetReadDeadline(time.Unix(1, 0)) // if the connection is broken, the read fails anyway
	reader.Wait()
	_ = client.SetReadDeadline(time.Time{}) // likewise
	return server, early, err
}

// relay copies in both directions, and closes both connections when either ends or ctx is done.
func relay(ctx context.Context, client, server net.Conn, early []byte, port *counters) {
	closeBoth := func() { _ = errors.Join(client.Close(), server.Close()) } // either may be closed already
	defer context.AfterFunc(ctx, closeBoth)()
	socket := server
	if routed, ok := server.(interface{ NetConn() net.Conn }); ok { // the router's wrapper only tracks Close
		socket = routed.NetConn()
	}
	var sender sync.WaitGroup
	sender.Go(func() {
		pump(fastIO(socket), io.MultiReader(bytes.NewReader(early), fastIO(client)), &port.sent)
		// Close only the write side, so that the client still receives the server's last message,
		// which may explain the disconnect.
		if half, ok := server.(interface{ CloseWrite() error }); ok {
			_ = half.CloseWrite() // the deadlines end the connection in any case
		}
		deadline := time.Now().Add(lingerTime)
		_ = errors.Join(server.SetDeadline(deadline), client.SetDeadline(deadline)) // fails only if closed
	})
	pump(fastIO(client), fastIO(socket), &port.received)
	closeBoth()
	sender.Wait()
}

// pump copies until the first error. It avoids io.Copy, because that would use splice(2), which
// needs four more file descriptors for each connection and does not count bytes until the end.
func pump(to io.Writer, from io.Reader, total *atomic.Int64) {
	buffer := make([]byte, bufferSize)
	for {
		n, err := from.Read(buffer)
		if n > 0 {
			total.Add(int64(n))
			if _, err := to.Write(buffer[:n]); err != nil {
				return
			}
		}
		if err != nil {
			return
		}
	}
}
