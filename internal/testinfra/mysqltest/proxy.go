// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package mysqltest

import (
	"bytes"
	"context"
	"net"
	"sync"
	"sync/atomic"
)

// Traffic selects a category of connections to a server.
type Traffic int32

// The kinds of traffic.
const (
	Nothing    Traffic = 0
	Replicas   Traffic = 1 // non-TLS connections that log in with the replication account
	Clients    Traffic = 2 // all other connections
	Everything         = Replicas | Clients
)

// proxy forwards connections, and holds their data back while a network cut is simulated.
type proxy struct {
	target string
	stop   context.CancelFunc
	group  sync.WaitGroup

	mu      sync.Mutex
	stalled Traffic
	changed chan struct{} // closed when the stalled field changes
}

func (p *proxy) cut(traffic Traffic) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.changed != nil {
		close(p.changed)
	}
	p.stalled, p.changed = traffic, make(chan struct{})
}

// pass blocks while the given kind of traffic is stalled.
func (p *proxy) pass(ctx context.Context, kind Traffic) {
	for ctx.Err() == nil {
		p.mu.Lock()
		stalled, changed := p.stalled, p.changed
		p.mu.Unlock()
		if stalled&kind != kind {
			return
		}
		select {
		case <-changed:
		case <-ctx.Done():
		}
	}
}

func (p *proxy) listen(address string) error {
	l, err := net.Listen("tcp", address)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(context.Background())
	p.stop = func() {
		cancel()
		_ = l.Close() // it may be closed already
	}
	p.group.Go(func() {
		for {
			client, err := l.Accept()
			if err != nil {
				return
			}
			p.group.Go(func() { p.serve(ctx, client) })
		}
	})
	return nil
}

func (p *proxy) close() {
	if p.stop != nil {
		p.stop()
	}
	p.group.Wait()
}

func (p *proxy) serve(ctx context.Context, client net.Conn) {
	defer client.Close()
	p.pass(ctx, Everything)
	server, err := net.Dial("tcp", p.target)
	if err != nil {
		return
	}
	defer server.Close()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var kind atomic.Int32
	kind.Store(int32(Everything)) // the kind is unknown until the client sends its user name
	forward := func(to, from net.Conn) {
		defer cancel()
		buffer := make([]byte, 32<<10)
		for {
			n, err := from.Read(buffer)
			if from == client && Traffic(kind.Load()) == Everything {
				kind.Store(int32(classify(buffer[:n])))
			}
			p.pass(ctx, Traffic(kind.Load()))
			if err != nil || ctx.Err() != nil {
				return
			}
			if _, err := to.Write(buffer[:n]); err != nil {
				return
			}
		}
	}
	p.group.Go(func() { forward(server, client) })
	p.group.Go(func() { forward(client, server) })
	<-ctx.Done()
}

func classify(login []byte) Traffic {
	if bytes.Contains(login, []byte(Replication+"\x00")) {
		return Replicas
	}
	return Clients
}
