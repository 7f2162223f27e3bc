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
	"github.com/gausskit/gausskit/internal/network/slowstart"
)

// placement records where the sessions of one port are. It is safe for concurrent use.
type placement struct {
	mu       sync.Mutex
	sessions map[string]usage // by server address
	pins     map[string]*pin  // by client host; used only with Config.ReadAffinity
}

// usage describes the sessions on one server.
type usage struct {
	sessions int
	since    time.Time // when the server last had none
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
	login   *slowstart.Login
	arrived time.Time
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

// dial connects to a server for a client. It waits until one is available and can take another login,
// or ctx ends.
func (p *Proxy) dial(ctx context.Context, client net.Conn, purpose route.Purpose, r slowstart.Request) (*upstream, error) {
	where := &p.ports[purpose].placement
	var conn slowstart.Conn
	var err error
	unpin := func() {}
	r.Dial = new(net.Dialer).DialContext
	if purpose == route.Read && p.cfg.ReadAffinity {
		host, _, _ := net.SplitHostPort(client.RemoteAddr().String()) // clients without a host share one server
		var pinned *pin
		pinned, unpin = where.pin(host)
		conn, err = p.dialPinned(ctx, pinned, r)
	} else {
		conn, err = p.ports[purpose].dialer.Dial(ctx, r)
	}
	if err != nil {
		unpin()
		return nil, err
	}
	where.count(conn.Target.Address, 1)
	return &upstream{conn.Socket, conn.Target.Address, conn.Login, r.Arrived, func() {
		_ = conn.Socket.Close() // it may be closed already
		where.count(conn.Target.Address, -1)
		conn.Login.Done()
		unpin()
	}}, nil
}

// dialPinned connects to a pin's server. It moves the pin if that server no longer qualifies for reads,
// or is unreachable.
func (p *Proxy) dialPinned(ctx context.Context, pinned *pin, r slowstart.Request) (slowstart.Conn, error) {
	port := &p.ports[route.Read]
	// Skip a random number of turns, or all proxies would choose the same standby.
	var proposed *route.Target
	for range 1 + rand.IntN(max(len(p.Status().Standbys), 1)) {
		var err error
		if proposed, err = port.dialer.Await(ctx); err != nil {
			return slowstart.Conn{}, err
		}
	}
	r.Preferred = port.placement.move(pinned, nil, proposed)
	conn, err := port.dialer.Dial(ctx, r)
	if err == nil && conn.Target != r.Preferred {
		port.placement.move(pinned, r.Preferred, conn.Target)
	}
	return conn, err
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
		pinned.connections--
		if pinned.connections == 0 {
			delete(w.pins, host)
		}
	}
}

func (w *placement) count(address string, change int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	u, used := w.sessions[address]
	if !used {
		u.since = time.Now()
	}
	u.sessions += change
	w.sessions[address] = u
	if u.sessions == 0 {
		delete(w.sessions, address)
	}
}

// usedBefore reports whether a server can have a session that began before the given time.
func (w *placement) usedBefore(address string, t time.Time) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	u, used := w.sessions[address]
	return used && !u.since.After(t)
}
