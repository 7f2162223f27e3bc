// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package monitortest starts monitors for tests of code that uses a monitor.
package monitortest

import (
	"cmp"
	"context"
	"fmt"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha/dcs/memory"
	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/ha/topology/monitor"
	"github.com/gausskit/gausskit/ha/wal"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// Start runs a monitor until the test ends. If cfg has no store, Start creates one and waits until
// the monitor is active.
func Start(t testing.TB, cfg monitor.Config) *monitor.Monitor {
	t.Helper()
	alone := cfg.Store == nil
	if alone {
		store := memory.New()
		t.Cleanup(func() { _ = store.Close() }) // cannot fail
		cfg.Store = store
	}
	// Use long timeouts so that a slow test machine is not mistaken for a monitor or server
	// failure.
	cfg.Lease, cfg.Poll.Timeout = cmp.Or(cfg.Lease, time.Hour), cmp.Or(cfg.Poll.Timeout, time.Minute)
	m, err := monitor.New(cfg)
	if err != nil {
		t.Fatal(err)
	}
	var running sync.WaitGroup
	running.Go(func() { m.Run(t.Context()) })
	t.Cleanup(running.Wait)
	Await(t, m, "an active monitor", func() bool { s := m.Status(); return s.Active || (!alone && s.Leader.Name != "") })
	return m
}

// Await waits until a condition on the monitor holds.
func Await(t testing.TB, m *monitor.Monitor, what string, holds func() bool) {
	t.Helper()
	if testkit.Retry(2*time.Minute, 20*time.Millisecond, testkit.Check(holds)) != nil {
		all := m.Clusters()
		t.Fatalf("timed out waiting for %s: %+v", what, all[:min(len(all), 2)])
	}
}

// AwaitCluster waits until a condition on one cluster holds, and returns the cluster.
func AwaitCluster(t testing.TB, m *monitor.Monitor, name, what string, holds func(monitor.Cluster) bool) (c monitor.Cluster) {
	t.Helper()
	Await(t, m, what, func() bool {
		var err error
		c, err = m.Cluster(name)
		return err == nil && holds(c)
	})
	return c
}

// Canned is a driver that answers probes from a table, so that a test can simulate more clusters
// than it could really run. It supports no operations, and opens no connections. The zero value has
// no servers.
type Canned struct {
	mu      sync.Mutex
	servers map[string]topology.Member
}

// Add adds a healthy cluster with a primary and two replicas, at NAME-1:5432 to NAME-3:5432.
func (c *Canned) Add(name string, kind topology.Kind) monitor.ClusterSettings {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.servers == nil {
		c.servers = map[string]topology.Member{}
	}
	address := func(n int) string { return fmt.Sprintf("%s-%d:5432", name, n) }
	server := func(n int) topology.Member {
		at := topology.Position{LSN: wal.LSN(1 << 24), Timeline: 1}
		return topology.Member{
			ID:       address(n),
			Name:     fmt.Sprint("s", n),
			SystemID: name,
			Kind:     kind,
			Version:  "16.4",
			Role:     topology.Replica,
			Received: at,
			Applied:  at,
		}
	}
	primary := server(1)
	primary.Role = topology.Primary
	primary.Writable = true
	primary.Sync = topology.Sync{Required: 1, Connected: 2}
	for n := 2; n <= 3; n++ {
		m := server(n)
		m.Upstream = &topology.Upstream{Address: address(1), State: topology.Streaming, Applying: true, Acknowledges: true}
		c.servers[address(n)] = m
		primary.Downstreams = append(primary.Downstreams, topology.Downstream{
			Addresses:   []string{address(n)},
			ID:          m.ID,
			Name:        m.Name,
			Streaming:   true,
			Synchronous: n == 2,
		})
	}
	c.servers[address(1)] = primary
	return monitor.ClusterSettings{Name: name, Seeds: []string{address(1)}}
}

// Edit changes the probe result for a server. If the callback sets the member's Failure field,
// probes of that server fail.
func (c *Canned) Edit(address string, edit func(*topology.Member)) {
	c.mu.Lock()
	defer c.mu.Unlock()
	m := c.servers[address]
	if m.Upstream != nil {
		m.Upstream = new(*m.Upstream)
	}
	edit(&m)
	c.servers[address] = m
}

// Kinds implements [topology.Driver].
func (*Canned) Kinds() []topology.Kind {
	return []topology.Kind{topology.PostgreSQL, topology.OpenGauss, topology.MySQL, topology.MariaDB}
}

// Probe implements [topology.Driver].
func (c *Canned) Probe(_ context.Context, address string) (topology.Member, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	m, ok := c.servers[address]
	if !ok || !m.Up() {
		return topology.Member{}, &topology.ProbeError{Failure: cmp.Or(m.Failure, topology.Refused), Err: syscall.ECONNREFUSED}
	}
	m.Downstreams = append([]topology.Downstream(nil), m.Downstreams...) // copy the slice, because the collector modifies its elements
	return m, nil
}

// Close implements [topology.Driver].
func (*Canned) Close() error { return nil }
