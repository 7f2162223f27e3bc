// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package etcdtest

import (
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"strconv"
	"sync"
	"time"
)

// Proxy forwards connections between clients and a server, and injects faults into them. It does
// not interpret the data.
type Proxy struct {
	target   string
	listener net.Listener
	wg       sync.WaitGroup

	mu struct {
		sync.Mutex
		conns  map[net.Conn]struct{}
		fault  fault
		change chan struct{} // closed when the injected fault changes
		made   uint64        // number of connections
		closed bool
	}
}

// fault is the current network fault. The zero value means none.
type fault struct {
	cut         bool // existing and new connections are closed
	holdAsks    bool // data from clients is held back
	holdAnswers bool // data from the server is held back
	delay       time.Duration
	loss        float64 // fraction of packets that are lost; see lateness
}

// NewProxy creates a proxy for the server at addr (host:port), on a free port of 127.0.0.1. Close
// stops it.
func NewProxy(addr string) (*Proxy, error) { return NewProxyAt(0, addr) }

// NewProxyAt creates a proxy on the given port of 127.0.0.1. Use it when clients expect the port at
// a fixed offset from another port. Port 0 selects a free one.
func NewProxyAt(port int, addr string) (*Proxy, error) {
	l, err := net.Listen("tcp", net.JoinHostPort("127.0.0.1", strconv.Itoa(port)))
	if err != nil {
		return nil, fmt.Errorf("etcdtest: proxy: %w", err)
	}
	p := &Proxy{target: addr, listener: l}
	p.mu.conns = map[net.Conn]struct{}{}
	p.mu.change = make(chan struct{})
	p.wg.Go(p.accept)
	return p, nil
}

// Addr returns host:port for clients.
func (p *Proxy) Addr() string { return p.listener.Addr().String() }

// Cut closes all connections, and closes new ones immediately.
func (p *Proxy) Cut() { p.set(fault{cut: true}) }

// Freeze imitates a hung server or network by forwarding nothing in either direction. If one side
// closes its connection, the other side does not notice.
func (p *Proxy) Freeze() { p.set(fault{holdAsks: true, holdAnswers: true}) }

// HoldAnswers forwards requests and holds back the server's responses.
func (p *Proxy) HoldAnswers() { p.set(fault{holdAnswers: true}) }

// HoldAsks forwards the server's responses, including those held earlier, and holds back requests.
func (p *Proxy) HoldAsks() { p.set(fault{holdAsks: true}) }

// Delay delays all data by the given time, in each direction.
func (p *Proxy) Delay(d time.Duration) { p.set(fault{delay: d}) }

// Lose makes connections behave as if packets were lost with the given probability in each
// direction, so data arrives late but is never missing. loss.go describes the model. The probability
// must be at least 0 and less than 1.
func (p *Proxy) Lose(share float64) { p.set(fault{loss: min(max(share, 0), 0.99)}) }

// Heal removes all faults and forwards any held data.
func (p *Proxy) Heal() { p.set(fault{}) }

// Close stops the proxy and closes all its connections.
func (p *Proxy) Close() {
	p.mu.Lock()
	p.mu.closed = true
	p.mu.Unlock()
	p.set(fault{cut: true})
	p.listener.Close()
	p.wg.Wait()
}

func (p *Proxy) set(f fault) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.mu.closed && !f.cut {
		return
	}
	p.mu.fault = f
	close(p.mu.change)
	p.mu.change = make(chan struct{})
	if f.cut {
		for c := range p.mu.conns {
			c.Close()
		}
	}
}

// now returns the fault and a channel that is closed when it changes.
func (p *Proxy) now() (fault, <-chan struct{}) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.mu.fault, p.mu.change
}

// keep tracks a connection, or closes it if the network is cut.
func (p *Proxy) keep(c net.Conn) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.mu.fault.cut {
		c.Close()
		return false
	}
	p.mu.conns[c] = struct{}{}
	return true
}

func (p *Proxy) forget(c net.Conn) {
	c.Close()
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.mu.conns, c)
}

func (p *Proxy) accept() {
	for {
		client, err := p.listener.Accept()
		if err != nil {
			return
		}
		if !p.keep(client) {
			continue
		}
		p.wg.Go(func() {
			defer p.forget(client)
			server, err := net.Dial("tcp", p.target)
			if err != nil || !p.keep(server) {
				return
			}
			id := p.number()
			var wg sync.WaitGroup
			wg.Go(func() { p.pump(server, client, id, func(f fault) bool { return f.holdAsks }) })
			p.pump(client, server, id+1, func(f fault) bool { return f.holdAnswers })
			wg.Wait()
			p.forget(server)
		})
	}
}

// number assigns a number to each direction of each connection, so that each has its own random
// source.
func (p *Proxy) number() uint64 {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.mu.made += 2
	return p.mu.made
}

// piece is the data of one read, with its earliest delivery time.
type piece struct {
	data []byte
	due  time.Time
	last bool // the connection was closed
}

// underWay is the maximum number of data chunks queued in each direction.
const underWay = 64

// pump forwards one direction until either side closes.
func (p *Proxy) pump(to io.WriteCloser, from io.ReadCloser, id uint64, held func(fault) bool) {
	pieces, stop := make(chan piece, underWay), make(chan struct{})
	var reading sync.WaitGroup
	reading.Go(func() { p.read(from, id, pieces, stop) })
	defer reading.Wait()
	defer close(stop)
	defer to.Close()
	defer from.Close()
	for next := range pieces {
		// The close is held back too, because a machine that has vanished does not close its
		// connections.
		if !p.pass(held) || !p.await(next.due) || next.last {
			return
		}
		if _, err := to.Write(next.data); err != nil {
			return
		}
	}
}

// read reads from one side and computes each piece's delivery time.
func (p *Proxy) read(from io.Reader, id uint64, pieces chan<- piece, stop <-chan struct{}) {
	rng := rand.New(rand.NewPCG(id, 0))
	buf := make([]byte, 32<<10)
	began := false
	for {
		n, err := from.Read(buf)
		f, _ := p.now()
		next := piece{data: append([]byte(nil), buf[:n]...), last: err != nil}
		if f.loss > 0 {
			late := lateness(rng, n, f.loss)
			if !began {
				late += handshake(rng, f.loss)
			}
			next.due = time.Now().Add(late)
		}
		began = true
		select {
		case pieces <- next:
		case <-stop:
			return
		}
		if err != nil {
			return
		}
	}
}

// await waits until the given delivery time and reports whether forwarding should continue. It
// returns early if the injected fault changes, so that delayed data is delivered immediately.
func (p *Proxy) await(due time.Time) bool {
	f, change := p.now()
	wait := time.Until(due)
	if f.cut || wait <= 0 {
		return !f.cut
	}
	t := time.NewTimer(wait)
	defer t.Stop()
	select {
	case <-t.C:
	case <-change:
	}
	f, _ = p.now()
	return !f.cut
}

// pass waits while a fault holds data back, and reports whether to continue.
func (p *Proxy) pass(held func(fault) bool) bool {
	for {
		f, change := p.now()
		switch {
		case f.cut:
			return false
		case held(f):
			<-change
		case f.delay > 0:
			select {
			case <-time.After(f.delay):
				return true
			case <-change:
			}
		default:
			return true
		}
	}
}
