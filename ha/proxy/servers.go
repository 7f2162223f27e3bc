// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package proxy

import (
	"context"
	"maps"
	"math/rand/v2"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/gausskit/gausskit/ha/route"
)

// placement records where the sessions of one port are. It is safe for concurrent use.
type placement struct {
	mu       sync.Mutex
	sessions map[string]int  // by server address
	pins     map[string]*pin // by client host; used only with Config.ReadAffinity
}

// pin is the server for the connections of one client host.
type pin struct {
	target      *route.Target
	connections int
}

// upstream is a connection to a server.
type upstream struct {
	net.Conn
	address string
	leave   func() // closes the connection, and removes it from the placement
}

// candidates returns the servers that may have a session of the given port. These include servers
// that no longer get new connections, and servers whose sessions pass through another proxy.
func (p *Proxy) candidates(purpose route.Purpose) []string {
	s := p.Status()
	var addresses []string
	if purpose == route.Read {
		addresses = s.Standbys
	}
	if s.Primary != "" && (purpose == route.Write || p.cfg.Route.ReadFromPrimary) {
		addresses = append(addresses, s.Primary)
	}
	where := &p.ports[purpose].placement
	where.mu.Lock()
	defer where.mu.Unlock()
	addresses = slices.AppendSeq(addresses, maps.Keys(where.sessions))
	slices.Sort(addresses)
	return slices.Compact(addresses)
}

// dial connects to a server for a client. It waits until one is available or ctx ends.
func (p *Proxy) dial(ctx context.Context, client net.Conn, purpose route.Purpose) (*upstream, error) {
	where := &p.ports[purpose].placement
	var conn net.Conn
	var target *route.Target
	var err error
	unpin := func() {}
	if purpose == route.Read && p.cfg.ReadAffinity {
		host, _, _ := net.SplitHostPort(client.RemoteAddr().String()) // clients without a host share one server
		var pinned *pin
		pinned, unpin = where.pin(host)
		conn, target, err = p.dialPinned(ctx, pinned)
	} else {
		conn, target, err = p.router.Dial(ctx, purpose, new(net.Dialer).DialContext)
	}
	if err != nil {
		unpin()
		return nil, err
	}
	where.count(target.Address, 1)
	return &upstream{conn, target.Address, func() {
		_ = conn.Close() // it may be closed already
		where.count(target.Address, -1)
		unpin()
	}}, nil
}

// dialPinned connects to a pin's server. It moves the pin if that server no longer qualifies for reads,
// or is unreachable.
func (p *Proxy) dialPinned(ctx context.Context, pinned *pin) (net.Conn, *route.Target, error) {
	const attemptTimeout = 2 * time.Second
	where := &p.ports[route.Read].placement
	// Skip a random number of turns, or all proxies would choose the same standby.
	var proposed *route.Target
	for range 1 + rand.IntN(max(len(p.Status().Standbys), 1)) {
		var err error
		if proposed, err = p.router.Await(ctx, route.Read); err != nil {
			return nil, nil, err
		}
	}
	target := where.move(pinned, nil, proposed)
	attempt, cancel := context.WithTimeout(ctx, attemptTimeout)
	defer cancel()
	conn, err := target.Dial(attempt, new(net.Dialer).DialContext)
	if err == nil {
		return conn, target, nil
	}
	conn, other, err := p.router.Dial(ctx, route.Read, new(net.Dialer).DialContext)
	if err == nil {
		where.move(pinned, target, other)
	}
	return conn, other, err
}

// move sets a pin's server if it has none that qualifies, or has the failed one. It returns the server.
func (w *placement) move(pinned *pin, failed, to *route.Target) *route.Target {
	w.mu.Lock()
	defer w.mu.Unlock()
	if pinned.target == nil || pinned.target == failed || !pinned.target.Current() {
		pinned.target = to
	}
	return pinned.target
}

// pin returns a host's pin, which exists until each caller has called release.
func (w *placement) pin(host string) (pinned *pin, release func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.pins[host] == nil {
		w.pins[host] = &pin{}
	}
	pinned = w.pins[host]
	pinned.connections++
	return pinned, func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		if pinned.connections--; pinned.connections == 0 {
			delete(w.pins, host)
		}
	}
}

func (w *placement) count(address string, change int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.sessions[address] += change; w.sessions[address] == 0 {
		delete(w.sessions, address)
	}
}
