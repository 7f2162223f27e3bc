// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package testbed

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/hatest"
)

// Simulated is a member with a simulated server. Its manager is a node in this process, with its
// own connection to etcd.
type Simulated struct {
	server *hatest.Server
	gate   *gated    // the server, as the manager sees it
	config ha.Config // the node's configuration, without the store
	hooks  Hooks
	net    *Network
	kills  atomic.Int64 // number of kills, used to detect server restarts

	node  *ha.Node
	store *Store
	local Latest[ha.LocalStatus]

	unwatch  context.CancelFunc // stops watching the node's status
	watching sync.WaitGroup
	thaw     func() // resumes the frozen manager
}

func newSimulated(server *hatest.Server, config ha.Config, net *Network, hooks Hooks) *Simulated {
	m := &Simulated{server: server, gate: &gated{Server: server}, config: config, net: net, hooks: hooks}
	m.config.Engine = m.gate
	return m
}

// Name is the member's name.
func (m *Simulated) Name() ha.MemberID { return m.config.Name }

// Start starts the node.
func (m *Simulated) Start(ctx context.Context) error {
	store, err := openStore("http://" + m.net.Way(Party(m.Name()), PartyEtcd))
	if err != nil {
		return err
	}
	cfg := m.config
	cfg.Store = store
	node, err := ha.Start(ctx, cfg)
	if err != nil {
		return errors.Join(err, store.Close())
	}
	m.node, m.store = node, store
	watched, unwatch := context.WithCancel(context.Background())
	m.unwatch = unwatch
	m.watching.Go(func() {
		for st := range node.Watch(watched) {
			m.local.Update(func(s *ha.LocalStatus) { *s = st })
		}
	})
	return nil
}

// Local returns the manager's own status.
func (m *Simulated) Local() *Latest[ha.LocalStatus] { return &m.local }

// drop releases the node after it has stopped.
func (m *Simulated) drop() {
	m.unwatch()
	m.watching.Wait()
	m.node = nil
}

// Stop shuts the node down gracefully.
func (m *Simulated) Stop(ctx context.Context) error {
	if m.node == nil {
		return nil
	}
	err := errors.Join(m.node.Close(ctx), m.store.Close())
	m.drop()
	return err
}

// KillServer kills the server.
func (m *Simulated) KillServer() error {
	m.server.Kill()
	m.kills.Add(1)
	return nil
}

// Crash can only imitate a kill, because the node is part of this process. It cuts the node's
// connection to etcd so that the lease expires, kills the server, and discards the node without a
// graceful shutdown.
func (m *Simulated) Crash() error {
	if m.node == nil {
		return nil
	}
	err := errors.Join(m.store.Close(), m.KillServer())
	gone, cancel := context.WithCancel(context.Background())
	cancel()
	if cerr := m.node.Close(gone); !errors.Is(cerr, context.Canceled) {
		err = errors.Join(err, cerr)
	}
	m.drop()
	return err
}

// FreezeManager imitates SIGSTOP: the manager receives nothing from its server or etcd, and its
// operations are not executed. It may still report state changes. The returned function resumes it.
func (m *Simulated) FreezeManager() (thaw func() error, err error) {
	back := m.hooks.Absent(m.Name())
	open := m.gate.freeze()
	m.net.Impair(Party(m.Name()), PartyEtcd, TroubleSilent)
	m.thaw = func() {
		m.net.Heal(Party(m.Name()), PartyEtcd)
		open()
		back()
	}
	return m.goOn, nil
}

// goOn resumes a frozen manager.
func (m *Simulated) goOn() error {
	if m.thaw != nil {
		m.thaw()
		m.thaw = nil
	}
	return nil
}

// Freeze freezes the manager and the server. The returned function resumes both.
func (m *Simulated) Freeze() (thaw func() error, err error) {
	thawManager, err := m.FreezeManager()
	m.server.Freeze()
	return func() error {
		m.server.Thaw()
		return thawManager()
	}, err
}

// Destroy is like Crash, and also works on a frozen member.
func (m *Simulated) Destroy() error {
	m.server.Thaw()
	return errors.Join(m.goOn(), m.Crash())
}

// Probe returns the server's state.
func (m *Simulated) Probe(ctx context.Context) (Probe, error) {
	kills := m.kills.Load() // read first, so that a killed server is not mistaken for a restarted one
	o, err := m.server.Observe(ctx)
	if err != nil {
		return Probe{}, err
	}
	if !o.Running {
		return Probe{}, fmt.Errorf("%s: server is down", m.Name())
	}
	return Probe{Writable: o.Writable, Run: fmt.Sprintf("%d/%d", o.Timeline, kills), LSN: o.LSN}, nil
}

// Rows returns the rows that the server has applied.
func (m *Simulated) Rows(context.Context) ([]int64, error) {
	var out []int64
	for _, row := range m.server.Rows() {
		n, err := strconv.ParseInt(row, 10, 64)
		if err != nil {
			return nil, err
		}
		out = append(out, n)
	}
	slices.Sort(out) // concurrent clients may insert rows out of order
	return out, nil
}

// simulatedClient writes to whichever simulated server accepts writes, starting with the last one
// that did. A server that fails to acknowledge is tried last.
type simulatedClient struct {
	members []*Simulated
	now     func() time.Duration
	first   int // index of the member to try first
}

var errNoPrimary = errors.New("no server accepts writes")

// Insert writes row n.
func (c *simulatedClient) Insert(ctx context.Context, n int64) (Ack, error) {
	for i := range c.members {
		at := (c.first + i) % len(c.members)
		m := c.members[at]
		if !m.server.Writable() {
			continue
		}
		c.first = at
		p, err := m.Probe(ctx) // identifies the server instance that receives the write
		if err != nil {
			continue
		}
		sent := c.now()
		if err = m.server.Write(ctx, strconv.FormatInt(n, 10)); err != nil {
			c.first = at + 1
		}
		return Ack{N: n, Member: m.Name(), Run: p.Run, When: Interval{From: sent, To: c.now()}}, err
	}
	return Ack{}, errNoPrimary
}

// Rows returns the rows of the primary.
func (c *simulatedClient) Rows(ctx context.Context) ([]int64, error) {
	for _, m := range c.members {
		if m.server.Writable() {
			return m.Rows(ctx)
		}
	}
	return nil, errNoPrimary
}

// Close does nothing.
func (c *simulatedClient) Close() {}
