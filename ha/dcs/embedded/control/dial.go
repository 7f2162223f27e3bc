// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package control

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gausskit/gausskit/ha/dcs/etcd"
	"github.com/gausskit/gausskit/internal/host/wait"
	"github.com/gausskit/gausskit/internal/network/deadlink"
)

const (
	// checkInterval is the time between health checks of the connected node.
	checkInterval = 3 * time.Second
	// stallAfter is how long a node may be silent after a request before an immediate health check is
	// triggered.
	stallAfter = 300 * time.Millisecond
	// checkTimeout is how long a check may take before another node is preferred.
	checkTimeout = 700 * time.Millisecond
	// headStart is how long to wait for this host's node to answer before choosing another node.
	headStart = 300 * time.Millisecond
)

// StoreConfig returns the settings for [etcd.Dial] and [etcd.Open]. The connection goes to one
// healthy voter, preferably the one on this host, and switches to another if that voter fails.
// etcd's client would rotate through all nodes instead, and wait for a timeout on each dead node.
func (c *Client) StoreConfig() etcd.Config {
	first, ok := c.cfg.Self()
	if !ok {
		first = c.cfg.Peers[0]
	}
	return etcd.Config{Endpoints: []string{first.ClientAddress()}, Dialer: c.dial}
}

// The dial method does the TLS handshake itself, because gRPC does not know which host to verify.
func (c *Client) dial(ctx context.Context, _ string) (net.Conn, error) {
	node, err := c.choose(ctx)
	if err != nil {
		return nil, err
	}
	config := c.tls.Clone()
	config.NextProtos = []string{"h2"}
	config.ServerName = cmp.Or(config.ServerName, node.Host)
	plain, err := c.hosts.Dial(ctx, "tcp", node.ClientAddress())
	if err != nil {
		return nil, err
	}
	conn := tls.Client(plain, config)
	if err := conn.HandshakeContext(ctx); err != nil {
		_ = plain.Close() // the handshake's error is the cause
		return nil, err
	}
	life, end := context.WithCancel(context.WithoutCancel(ctx))
	monitored := &monitoredConn{Conn: conn, end: end, stalled: time.NewTimer(stallAfter)}
	monitored.monitor.Go(func() {
		if c.awaitBetter(life, node, monitored.stalled.C) {
			_ = conn.Close() // gRPC notices and dials again
		}
	})
	return monitored, nil
}

// choose returns a node that serves clients, without waiting for nodes that are down.
func (c *Client) choose(ctx context.Context) (Peer, error) {
	ctx, cancel := context.WithCancel(ctx)
	var requests sync.WaitGroup
	defer requests.Wait()
	defer cancel()
	answers := make(chan Node, len(c.cfg.Peers))
	for _, p := range c.cfg.Peers {
		requests.Go(func() { answers <- c.Status(ctx, p) })
	}
	var nodes []Node
	self, awaitLocal := c.cfg.Self()
	ready := make(chan struct{})
	if awaitLocal && len(c.cfg.Peers) == 2 { // the local node may be restarting because the other host is off
		requests.Go(func() { c.awaitUsable(ctx, self, ready) })
	}
	for timeout := time.After(headStart); len(nodes) < len(c.cfg.Peers); {
		select {
		case n := <-answers:
			if n.Name == c.cfg.Name {
				awaitLocal, nodes = false, slices.Insert(nodes, 0, n)
			} else {
				nodes = append(nodes, n)
			}
		case <-timeout:
			awaitLocal = false
		case <-ready:
			return self, nil
		}
		if i := slices.IndexFunc(nodes, c.usable); i >= 0 && !awaitLocal {
			return nodes[i].Peer, nil
		}
	}
	var reasons []string
	for _, n := range nodes {
		if n.Problem != "" {
			reasons = append(reasons, fmt.Sprintf("%s: %s", n.Name, n.Problem))
		}
	}
	slices.Sort(reasons)
	return Peer{}, errors.New("no store node is ready: " + strings.Join(reasons, "; "))
}

// awaitUsable closes ready when a node serves clients, unless ctx ends first.
func (c *Client) awaitUsable(ctx context.Context, p Peer, ready chan<- struct{}) {
	for wait.For(ctx, headStart/6) {
		if c.usable(c.Status(ctx, p)) {
			close(ready)
			return
		}
	}
}

// usable rejects nodes that belong to a different store, such as nodes left over from before a
// recovery.
func (c *Client) usable(n Node) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	ours := !c.local.HasData || n.StoreID == c.local.StoreID || n.Epoch > c.local.Epoch
	return n.Serves() && ours
}

// awaitBetter returns true when the connection should move to another node, and false
// when ctx ends.
func (c *Client) awaitBetter(ctx context.Context, current Peer, stalled <-chan time.Time) bool {
	self, hasLocal := c.cfg.Self()
	for interval := checkInterval; ; {
		select {
		case <-ctx.Done():
			return false
		case <-stalled:
		case <-time.After(interval):
		}
		check, cancel := context.WithTimeout(ctx, checkTimeout)
		stay := c.usable(c.Status(check, current))
		if stay && hasLocal && current != self {
			stay = !c.usable(c.Status(check, self))
		}
		cancel()
		if stay {
			interval = checkInterval
			continue
		}
		interval = stallAfter
		if next, err := c.choose(ctx); err == nil && next != current {
			return true
		}
	}
}

// monitoredConn is a connection with a background goroutine that checks the remote node's health.
type monitoredConn struct {
	net.Conn
	end     context.CancelFunc
	monitor sync.WaitGroup
	stalled *time.Timer // started by the first write that follows a read
	waiting atomic.Bool
}

// Write starts the stall timer. Some HTTP/2 frames get no reply, but that only causes an extra
// health check.
func (m *monitoredConn) Write(b []byte) (int, error) {
	if !m.waiting.Swap(true) {
		m.stalled.Reset(stallAfter)
	}
	return m.Conn.Write(b)
}

// Read stops the timer.
func (m *monitoredConn) Read(b []byte) (int, error) {
	n, err := m.Conn.Read(b)
	m.stalled.Stop()
	m.waiting.Store(false)
	return n, err
}

// Close closes the connection and waits for the monitor.
func (m *monitoredConn) Close() error {
	m.end()
	err := m.Conn.Close()
	m.monitor.Wait()
	return err
}

// connect opens a connection that does not outlive a failed link. It has its own timeout, because package http continues to
// dial after a request has ended.
func (c *Config) connect(ctx context.Context, network, address string) (net.Conn, error) {
	silence := deadlink.Silence(c.ElectionTimeout)
	ctx, cancel := context.WithTimeout(ctx, 2*silence)
	defer cancel()
	conn, err := deadlink.Dial(ctx, network, address)
	if err == nil {
		deadlink.Limit(conn, silence)
	}
	return conn, err
}
