// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package route

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"
)

var (
	// ErrUnavailable means that no suitable member was available before the context ended.
	ErrUnavailable = errors.New("route: no member is available")
	// ErrMoved means that a member no longer has the role for which it was chosen.
	ErrMoved = errors.New("route: the member's role has changed")
	// ErrClosed means that the router has been closed.
	ErrClosed = errors.New("route: the router is closed")
)

// Purpose is what a connection is used for.
type Purpose uint8

// The purposes for which a connection can be requested.
const (
	Write Purpose = iota // connections go to the primary
	Read                 // connections go to each standby in turn
)

// String returns "write" or "read".
func (p Purpose) String() string {
	if p == Write {
		return "write"
	}
	return "read"
}

// drainTime is how long queries may continue on a member that no longer qualifies for reads.
const drainTime = 30 * time.Second

// Status is a router's view of the cluster.
type Status struct {
	Term     uint64
	Primary  string   // address of the server that receives new connections for writes, or ""
	Standbys []string // addresses of the standbys that qualify for reads
	Problem  string   // why Primary is empty
}

// Router tracks the roles of a cluster's members. It is safe for concurrent use.
type Router struct {
	cfg      Config
	http     *http.Transport
	life     context.Context
	end      context.CancelCauseFunc
	workers  sync.WaitGroup
	name     string     // see HeaderClient
	draining sync.Mutex // held during Config.Drain

	mu      sync.Mutex
	peers   []peer
	choice  choice
	targets map[targetKey]*Target
	changed chan struct{} // closed and replaced after each report
	claims  uint64
	turn    int
	drain   *Drain // nil outside a planned change
}

type targetKey struct {
	purpose Purpose
	member  int
}

// New starts a router. It does not wait for the managers. Call Close when done with it.
func New(cfg Config) (*Router, error) {
	members, err := cfg.members()
	if err != nil {
		return nil, fmt.Errorf("route: invalid configuration: %w", err)
	}
	cfg.TCPTimeout = cmp.Or(cfg.TCPTimeout, DefaultTCPTimeout)
	r := &Router{cfg: cfg, name: rand.Text(), http: newTransport(cfg.TLS), targets: map[targetKey]*Target{}, changed: make(chan struct{})}
	r.life, r.end = context.WithCancelCause(context.Background())
	for _, m := range members {
		r.peers = append(r.peers, peer{Member: m})
	}
	r.choice = choose(r.peers)
	for i, m := range members {
		r.workers.Go(func() { r.poll(i, m.Manager) })
	}
	return r, nil
}

// Close stops the router and closes all of its connections.
func (r *Router) Close() {
	r.end(ErrClosed)
	r.workers.Wait()
	r.http.CloseIdleConnections()
}

// Status returns the current view of the cluster.
func (r *Router) Status() Status {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.status()
}

func (r *Router) status() Status {
	s := Status{Term: r.choice.term, Problem: r.choice.problem}
	if r.choice.ready {
		s.Primary = r.peers[r.choice.holder].Address
	}
	for _, i := range r.choice.standbys {
		s.Standbys = append(s.Standbys, r.peers[i].Address)
	}
	return s
}

// Await waits until a member is available for the given purpose, and returns it. If ctx ends first,
// the error matches [ErrUnavailable] and the context's error, and explains what the managers
// report.
func (r *Router) Await(ctx context.Context, purpose Purpose) (*Target, error) {
	for r.life.Err() == nil {
		target, changed := r.pick(purpose)
		if target != nil {
			return target, nil
		}
		select {
		case <-changed:
		case <-r.life.Done():
		case <-ctx.Done():
			return nil, fmt.Errorf("%w for %ss: %s: %w", ErrUnavailable, purpose, r.obstacle(purpose), ctx.Err())
		}
	}
	return nil, ErrClosed
}

func (r *Router) obstacle(purpose Purpose) string {
	r.mu.Lock()
	defer r.mu.Unlock()
	if purpose == Write {
		return cmp.Or(r.choice.problem, "a planned change is in progress")
	}
	return strings.Join(append([]string{"no standby passes the replica check"}, unreachable(r.peers)...), "; ")
}

func (r *Router) pick(purpose Purpose) (*Target, <-chan struct{}) {
	r.mu.Lock()
	defer r.mu.Unlock()
	members := r.eligible(purpose)
	if len(members) == 0 {
		return nil, r.changed
	}
	if purpose == Read {
		r.turn = (r.turn + 1) % len(members)
	}
	key := targetKey{purpose, members[r.turn%len(members)]}
	if r.targets[key] == nil {
		t := &Target{Address: r.peers[key.member].Address, timeout: r.cfg.TCPTimeout}
		t.life, t.end = context.WithCancelCause(r.life)
		r.targets[key] = t
	}
	return r.targets[key], nil
}

// eligible returns the members that accept new connections. The caller must hold r.mu.
func (r *Router) eligible(purpose Purpose) []int {
	switch c := &r.choice; {
	case purpose == Read && (len(c.standbys) > 0 || !r.cfg.ReadFromPrimary):
		return c.standbys
	case purpose == Write && r.drain != nil && r.drain.blocked:
	case c.ready:
		return []int{c.holder}
	}
	return nil
}

// update records a manager's report, or the error from fetching it, and recomputes the routing.
func (r *Router) update(member int, report Report, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	p := &r.peers[member]
	p.asked, p.problem = true, ""
	if err != nil {
		p.problem, report = err.Error(), p.report
	}
	if report.Term == 0 && report.Cluster == p.report.Cluster { // a restarted manager has not read the store yet
		report.Term = p.report.Term
		report.Holder = p.report.Holder
		report.Promoted = p.report.Promoted
	}
	if report.Primary && !p.report.Primary {
		r.claims++
		p.claim = r.claims
	}
	// Terms can go backwards when a cluster is recreated or restored. In that case, ignore the terms
	// last reported by members that are now unreachable.
	for i := range r.peers {
		if other := &r.peers[i]; p.live() && !other.live() && (report.Term < p.report.Term || unrelated(report, other.report)) {
			other.report = Report{}
		}
	}
	p.report = report
	before := r.status()
	r.choice = choose(r.peers)
	r.retire()
	r.followChange()
	close(r.changed)
	r.changed = make(chan struct{})
	if now := r.status(); r.cfg.Changed != nil && (now.Primary != before.Primary || !slices.Equal(now.Standbys, before.Standbys)) {
		r.cfg.Changed(now)
	}
}

// retire closes the connections to members that have lost their role. The caller must hold r.mu.
func (r *Router) retire() {
	for key, t := range r.targets {
		expired, role := false, "no longer qualifies for reads"
		switch {
		case key.purpose == Write:
			expired, role = key.member != r.choice.holder, "is no longer the primary"
		case slices.Contains(r.eligible(Read), key.member):
			t.draining.Store(nil)
		default:
			t.draining.CompareAndSwap(nil, new(time.Now()))
			mayServeReads := r.cfg.ReadFromPrimary && key.member == r.choice.holder
			expired = !mayServeReads && time.Since(*t.draining.Load()) >= drainTime
		}
		if expired {
			t.end(fmt.Errorf("%w: %s %s", ErrMoved, t.Address, role))
			delete(r.targets, key)
		}
	}
}
