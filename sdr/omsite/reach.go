// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package omsite

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gausskit/gausskit/plan"
)

// Connections to a dead machine behind a router hang instead of failing, and a task runs hundreds
// of programs on each machine. Each machine is therefore probed with a short timeout before its
// first program and after each failure. A failure is cached for shortReuse or longReuse times as
// long as the probe took. A program that hangs, such as gsql on an overloaded server, does not make
// its machine unreachable.
const (
	probeTimeout = 10 * time.Second
	shortReuse   = 3  // amounts to 30 s if the probe timed out
	longReuse    = 60 // amounts to 10 min; used during a task when the machine is not required
)

// errUnreachable means that a program could not run because its machine failed the probe.
var errUnreachable = errors.New("the machine is unreachable")

// machines holds the reachability of a Site's machines. It is shared by all views of the Site.
type machines struct {
	of    map[*Node]*machine
	tasks atomic.Int32 // number of tasks that hold the site's lock
}

type machine struct {
	probing chan struct{} // holds one element while a probe is running
	// announced is set if the machine was reachable when the operator was asked to confirm the
	// failover. The operator therefore expects it to be fenced.
	announced atomic.Bool

	mu   sync.Mutex
	last probe
}

// probe is the result of a probe. The zero value means that none has run.
type probe struct {
	ended time.Time
	took  time.Duration
	err   error
}

func newMachines(nodes []*Node) *machines {
	all := &machines{of: map[*Node]*machine{}}
	for _, n := range nodes {
		all.of[n] = &machine{probing: make(chan struct{}, 1)}
	}
	return all
}

func (m *machine) set(p probe) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.last = p
}

func (m *machine) get() probe {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.last
}

// invalidate discards a successful probe result, so that the machine is probed again before the
// next program runs.
func (m *machine) invalidate() {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.last.err == nil {
		m.last = probe{}
	}
}

// view specifies how the steps in one part of a task treat unreachable machines.
type view struct {
	partial bool // skip unreachable machines; a failover works with the remaining ones
	eager   bool // retry failed probes sooner, so that a machine that comes back is used or stopped
}

// with returns a copy of the site that treats unreachable machines as the given view specifies.
func (s *Site) with(v view) *Site {
	twin := *s
	twin.view = v
	return &twin
}

// reach returns nil if programs can be run on the node's machine.
func (s *Site) reach(ctx context.Context, n *Node) error {
	m := s.machines.of[n]
	select {
	case m.probing <- struct{}{}:
		defer func() { <-m.probing }()
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	reuse := time.Duration(shortReuse)
	if !s.view.eager && s.machines.tasks.Load() > 0 {
		reuse = longReuse
	}
	if p := m.get(); !p.ended.IsZero() && (p.err == nil || time.Since(p.ended) < reuse*p.took) {
		return p.err
	}
	leave, err := s.acquire(ctx)
	if err != nil {
		return err
	}
	defer leave()
	began := time.Now()
	limited, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	_, err = s.c.Exec.Run(limited, n.Host, plan.Command{Args: []string{"id", "-un"}, Env: s.env(n)})
	switch {
	case err == nil:
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case limited.Err() != nil:
		err = fmt.Errorf("%w: no response within %v", errUnreachable, probeTimeout)
	default:
		err = fmt.Errorf("%w: %w", errUnreachable, err)
	}
	m.set(probe{ended: time.Now(), took: time.Since(began), err: err})
	return err
}

func (s *Site) isUnreachable(ctx context.Context, n *Node) bool {
	return errors.Is(s.reach(ctx, n), errUnreachable)
}

// skips reports whether the node is unreachable and the current view allows it to be skipped.
func (s *Site) skips(ctx context.Context, n *Node) bool {
	return s.view.partial && s.isUnreachable(ctx, n)
}

// probeAll probes all nodes concurrently and returns them. A caller that loops over the result then
// does not wait for one timeout after another.
func (s *Site) probeAll(ctx context.Context) []*Node {
	s.each(func(_ int, n *Node) { _ = s.reach(ctx, n) }) // the caller's loop gets the cached error
	return s.nodes()
}

// present returns all nodes except those that are skipped as unreachable.
func (s *Site) present(ctx context.Context) (nodes []*Node) {
	for _, n := range s.probeAll(ctx) {
		if !s.skips(ctx, n) {
			nodes = append(nodes, n)
		}
	}
	return nodes
}

// skipsAnyNode reports whether any node is skipped as unreachable.
func (s *Site) skipsAnyNode(ctx context.Context) bool { return len(s.present(ctx)) < len(s.c.Nodes) }
