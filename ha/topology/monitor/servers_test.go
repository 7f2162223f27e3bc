// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package monitor_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/gausskit/gausskit/ha/topology"
)

// servers is a driver that simulates servers in memory. It lets tests control exactly when a
// failure occurs; postgres_test.go checks the same code against real servers.
type servers struct {
	mu     sync.Mutex
	all    map[string]*server
	calls  []string
	binlog *topology.Binlog // makes the servers resemble MySQL
	// before is an optional hook that runs before each operation. The mutex is not held during the
	// call.
	before func(ctx context.Context, call string) error
}

type server struct {
	parent, cluster          string
	failure                  topology.Failure
	detached, fenced, linked bool // linked means that the server has not yet noticed its parent's failure
	required                 int
	position                 topology.Position
}

// add creates a primary with synchronous replicas, named NAME0:1, NAME1:1 and so on.
func (d *servers) add(name string, replicas int) *servers {
	if d.all == nil {
		d.all = map[string]*server{}
	}
	for i := range replicas + 1 {
		s := &server{cluster: name, required: 1, linked: true, position: topology.Position{LSN: 100, Timeline: 1}}
		if i > 0 {
			s.parent = name + "0:1"
		}
		d.all[fmt.Sprint(name, i, ":1")] = s
	}
	return d
}

func (d *servers) edit(address string, change func(*server)) {
	d.mu.Lock()
	defer d.mu.Unlock()
	change(d.all[address])
}

func (d *servers) fail(address string, failure topology.Failure) {
	d.edit(address, func(s *server) { s.failure = failure })
}

func (d *servers) log() []string {
	d.mu.Lock()
	defer d.mu.Unlock()
	return slices.Clone(d.calls)
}

func (d *servers) intercept(before func(ctx context.Context, call string) error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.before = before
}

func (d *servers) Kinds() []topology.Kind { return []topology.Kind{topology.PostgreSQL} }
func (d *servers) Close() error           { return nil }

// firewalled marks a server that is unreachable from the monitor but reachable from the other
// servers.
const firewalled topology.Failure = "firewalled"

func (d *servers) Probe(ctx context.Context, address string) (topology.Member, error) {
	m, failure := d.read(address)
	switch failure {
	case "":
		return m, nil
	case topology.Refused:
		return m, syscall.ECONNREFUSED
	case topology.Unreachable, firewalled:
		<-ctx.Done()
		return m, ctx.Err()
	}
	return m, &topology.ProbeError{Failure: failure, Err: errors.New("password authentication failed")}
}

func (d *servers) read(address string) (topology.Member, topology.Failure) {
	d.mu.Lock()
	defer d.mu.Unlock()
	s := d.all[address]
	if s == nil {
		return topology.Member{}, topology.Refused
	}
	m := topology.Member{
		ID: address, SystemID: s.cluster, Name: address, Kind: topology.PostgreSQL, Version: "15.1", Started: time.Unix(1, 0), Binlog: d.binlog,
		Role: topology.Primary, Writable: !s.fenced, Received: s.position, Applied: s.position, Sync: topology.Sync{Required: s.required},
	}
	if s.parent != "" {
		m.Role, m.Writable = topology.Replica, false
		m.Upstream = &topology.Upstream{Address: s.parent, State: d.link(s), Applying: true, Acknowledges: true}
	}
	for i := 0; ; i++ {
		other := fmt.Sprint(s.cluster, i, ":1")
		child := d.all[other]
		if child == nil {
			return m, s.failure
		}
		if child.parent == address && child.failure == "" && d.link(child) == topology.Streaming {
			m.Downstreams = append(m.Downstreams, topology.Downstream{Addresses: []string{other}, ID: other, Name: other, Streaming: true})
			m.Sync.Connected++
		}
	}
}

func (d *servers) link(s *server) topology.LinkState {
	switch failure := d.all[s.parent].failure; {
	case s.detached:
		return topology.Stopped
	case failure == topology.Refused, failure == topology.Unreachable && !s.linked:
		return topology.Connecting
	}
	return topology.Streaming
}

func (d *servers) do(ctx context.Context, operation string, m topology.Member, change func(*server)) error {
	call := operation + " " + m.Address
	d.mu.Lock()
	before := d.before
	d.mu.Unlock()
	if before != nil {
		if err := before(ctx, call); err != nil {
			return err
		}
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if s := d.all[m.Address]; s.failure != "" {
		return errors.New(string(s.failure))
	}
	d.calls = append(d.calls, call)
	change(d.all[m.Address])
	return nil
}

func (d *servers) Supports(op topology.Operation, m topology.Member) bool {
	return op != topology.OpStart && op != topology.OpStop
}

func (d *servers) Reconnect(ctx context.Context, m topology.Member) error {
	return d.do(ctx, "reconnect", m, func(s *server) { s.linked = false })
}

func (d *servers) Detach(ctx context.Context, m topology.Member) (final topology.Position, err error) {
	err = d.do(ctx, "detach", m, func(s *server) { s.detached, final = true, s.position })
	return final, err
}

func (d *servers) WaitApplied(ctx context.Context, m topology.Member, p topology.Position) error {
	return d.do(ctx, "wait", m, func(s *server) { s.position = p })
}

func (d *servers) Promote(ctx context.Context, m topology.Member, p topology.Promotion) error {
	return d.do(ctx, "promote", m, func(s *server) {
		if s.parent != "" {
			at := s.position
			s.parent, s.detached, s.required = "", false, p.Sync.Required
			s.position = topology.Position{LSN: at.LSN + 1, Timeline: at.Timeline + 1, History: append(slices.Clip(at.History), topology.Fork{Timeline: at.Timeline, End: at.LSN})}
		}
	})
}

func (d *servers) follow(ctx context.Context, operation string, m, parent topology.Member) error {
	return d.do(ctx, operation, m, func(s *server) {
		s.parent, s.detached, s.fenced, s.linked, s.position = parent.Address, false, false, true, d.all[parent.Address].position
	})
}

func (d *servers) Follow(ctx context.Context, m, parent topology.Member) error {
	return d.follow(ctx, "follow", m, parent)
}

func (d *servers) Rejoin(ctx context.Context, m, parent topology.Member) error {
	return d.follow(ctx, "rejoin", m, parent)
}

func (d *servers) Rebuild(ctx context.Context, m, parent topology.Member) error {
	return d.follow(ctx, "rebuild", m, parent)
}

func (d *servers) SetReadOnly(ctx context.Context, m topology.Member, readOnly bool) error {
	return d.do(ctx, fmt.Sprint("read-only=", readOnly), m, func(s *server) { s.fenced = readOnly })
}

func (d *servers) Fence(ctx context.Context, m topology.Member) error {
	return d.do(ctx, "fence", m, func(s *server) { s.fenced = true })
}

func (d *servers) Start(context.Context, topology.Member) error { return errors.ErrUnsupported }
func (d *servers) Stop(context.Context, topology.Member) error  { return errors.ErrUnsupported }
