// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dcflog_test

import (
	"context"
	"fmt"
	"net/netip"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/gausskit/gausskit/dcf"
	"github.com/gausskit/gausskit/dcf/dcflog"
	"github.com/gausskit/gausskit/internal/host/freeport"
)

// patience is the timeout for operations that take seconds with the real library.
const patience = 60 * time.Second

// machine is the test application that runs on a node. It records the events that it receives.
type machine struct {
	mu      sync.Mutex
	entries []dcflog.Entry
	notices []string
	changed chan struct{} // closed and replaced on every change
}

func newMachine() *machine { return &machine{changed: make(chan struct{})} }

func (m *machine) change(f func()) {
	m.mu.Lock()
	defer m.mu.Unlock()
	f()
	close(m.changed)
	m.changed = make(chan struct{})
}

func (m *machine) note(format string, args ...any) {
	m.change(func() { m.notices = append(m.notices, fmt.Sprintf(format, args...)) })
}

// events returns the callbacks that deliver a node's events to m.
func (m *machine) events() dcflog.Events {
	return dcflog.Events{
		Entry:     func(e dcflog.Entry) { m.change(func() { m.entries = append(m.entries, e) }) },
		Role:      func(stream int, r dcf.Role) { m.note("role %d %v", stream, r) },
		Leader:    func(stream, node int) { m.note("leader %d %d", stream, node) },
		Exception: func(stream int, e dcflog.Exception) { m.note("exception %d %v", stream, e) },
		Message:   func(stream, from int, text []byte) { m.note("message %d %d %s", stream, from, text) },
		Stalled:   func(err error) { m.note("stalled %v", err) },
	}
}

// await waits until the machine satisfies a condition.
func (m *machine) await(t testing.TB, what string, is func(m *machine) bool) {
	t.Helper()
	ctx, stop := context.WithTimeout(t.Context(), patience)
	defer stop()
	for {
		m.mu.Lock()
		done, changed := is(m), m.changed
		m.mu.Unlock()
		if done {
			return
		}
		select {
		case <-changed:
		case <-ctx.Done():
			m.mu.Lock()
			defer m.mu.Unlock()
			t.Fatalf("timed out waiting for %s; %d entries, notices %q", what, len(m.entries), m.notices)
		}
	}
}

func (m *machine) awaitNotice(t testing.TB, notice string) {
	t.Helper()
	m.await(t, notice, func(m *machine) bool { return slices.Contains(m.notices, notice) })
}

// addresses reserves ports, so that no other test takes one while its node is down.
func addresses(t testing.TB, n int) []netip.AddrPort {
	t.Helper()
	ports, err := freeport.Take(n)
	if err != nil {
		t.Fatal(err)
	}
	var list []netip.AddrPort
	for _, port := range ports {
		list = append(list, netip.AddrPortFrom(netip.MustParseAddr("127.0.0.1"), uint16(port)))
	}
	return list
}

// calm returns an election timeout that keeps the leader stable even on a busy machine. With the
// real library, the first election takes more than twice this timeout.
func calm() time.Duration {
	if shared.real {
		return 3 * time.Second
	}
	return 5 * time.Second
}

// groupOf returns a group of followers in which the first node is the preferred leader.
func groupOf(t testing.TB, n int) dcf.Config {
	t.Helper()
	var c dcf.Config
	for i, addr := range addresses(t, n) {
		node := dcf.Node{ID: i + 1, Addr: addr, Role: dcf.RoleFollower}
		if i == 0 {
			node.Role = dcf.RoleLeader
		}
		c.Nodes = append(c.Nodes, node)
	}
	return c
}

// configOf returns a node's configuration, with its own directory.
func configOf(t testing.TB, group dcf.Config, id int) dcflog.Config {
	t.Helper()
	dir := t.TempDir()
	return dcflog.Config{
		Group: group, Node: id, DataDir: filepath.Join(dir, "data"), LogDir: filepath.Join(dir, "log"),
		Library: library(t, id), ElectionTimeout: calm(), FileSize: 10 << 20,
		Settings: dcf.Settings{"dcf_log_level": "RUN_ERR|RUN_WAR"},
	}
}

// member is an in-process node and its state machine.
type member struct {
	*dcflog.Node
	*machine
	cfg dcflog.Config
}

func (m *member) log() *dcflog.Log { return m.Log(dcf.ServerStream) }

// startGroup starts a group in this process, with a separate copy of the library for each node. The
// first member returned is the leader, ready for writes.
func startGroup(t testing.TB, group dcf.Config, change ...func(*dcflog.Config)) []*member {
	t.Helper()
	members := make([]*member, len(group.Nodes))
	var all sync.WaitGroup
	for i, n := range group.Nodes {
		m := &member{machine: newMachine(), cfg: configOf(t, group, n.ID)}
		m.cfg.Events = m.events()
		for _, f := range change {
			f(&m.cfg)
		}
		members[i] = m
		all.Go(func() {
			var err error
			if m.Node, err = dcflog.Start(m.cfg); err != nil {
				t.Error(err)
			}
		})
	}
	all.Wait()
	t.Cleanup(func() { closeAll(t, members) })
	if t.Failed() {
		t.FailNow()
	}
	ctx, stop := context.WithTimeout(t.Context(), patience)
	defer stop()
	leader, err := members[0].log().AwaitLeader(ctx)
	if err != nil {
		t.Fatal(err)
	}
	i := slices.IndexFunc(members, func(m *member) bool { return m.ID() == leader.ID })
	if err := members[i].log().AwaitWritable(ctx); err != nil {
		t.Fatal(err)
	}
	for _, m := range members { // a follower cannot forward writes until it knows the leader
		if _, err := m.log().AwaitLeader(ctx); err != nil {
			t.Fatal(err)
		}
	}
	members[0], members[i] = members[i], members[0]
	return members
}

// closeAll closes the members concurrently, because the real library takes seconds for each.
func closeAll(t testing.TB, members []*member) {
	t.Helper()
	var all sync.WaitGroup
	for _, m := range members {
		if m.Node != nil {
			all.Go(func() {
				if err := m.Close(); err != nil {
					t.Error(err)
				}
			})
		}
	}
	all.Wait()
}
