// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"context"
	"errors"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs/memory"
)

// errHandedBack is returned for a reload after a hand-back, when the member only answers health
// checks.
var errHandedBack = errors.New("member: cannot reload: the server was handed back to another HA tool")

// handedBack reports whether a hand-back has begun, so that the member only observes its server.
func (m *Member) handedBack() bool { return m.observer.Load() != nil }

// startNode starts the member's node. If the server was handed back, it starts a node that only
// observes.
func (m *Member) startNode(ctx context.Context, cfg ha.Config) (*ha.Node, error) {
	_, marked, err := m.Config().readHandBackMarker()
	switch {
	case err != nil:
		return nil, err
	case marked:
		return m.startObserver(ctx)
	}
	m.suspendProbes(cfg.Probes)
	return ha.Start(ctx, cfg)
}

// startObserver starts a node that answers health checks for a server that was handed back. The
// node is in shadow mode and has a private store, so no command can put it in charge.
func (m *Member) startObserver(ctx context.Context) (*ha.Node, error) {
	c := m.Config()
	basic := struct{ ha.Engine }{m.engine} // hide the optional interfaces for the directory lock, the note and saved records
	node, err := ha.Start(ctx, ha.Config{Cluster: c.Cluster, Name: c.Name, Address: c.Address, Engine: basic, Store: memory.New(), Shadow: true})
	if err != nil {
		return nil, err
	}
	m.observer.Store(node)
	m.workers.Go(func() {
		<-m.life.Done()
		_ = node.Close(context.Background()) // it has no server to stop
	})
	return node, nil
}

// syncParameters applies the cluster's parameters until the member's node ends. After a hand-back,
// the parameter agent must not run, because it would change the other tool's server and restore the deleted
// records.
func (m *Member) syncParameters(ctx context.Context) {
	if m.handedBack() {
		return
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	m.workers.Go(func() { m.parameters.Run(ctx, m.node) })
	select {
	case <-m.node.Done():
	case <-ctx.Done():
	}
}

// releaseNode ends the member's node for a hand-back, and leaves the server running. It is safe to repeat.
func (m *Member) releaseNode(ctx context.Context) error {
	if m.observer.Load() == m.node {
		return nil
	}
	if err := m.serveFromObserver(ctx); err != nil {
		return err
	}
	if err := m.node.HandBack(ctx); err != nil && !errors.Is(err, ha.ErrClosed) {
		return err
	}
	return nil
}

// serveFromObserver moves the HTTP server to the observer node, once that node can pass the health
// checks.
func (m *Member) serveFromObserver(ctx context.Context) (err error) {
	m.reloads.Lock()
	defer m.reloads.Unlock()
	node := m.observer.Load()
	if node == nil {
		if node, err = m.startObserver(ctx); err != nil {
			return err
		}
	}
	const timeout = 5 * time.Second // the server may be down
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	for s := range node.Watch(ctx) {
		if s.State == ha.StateShadow && s.Answers {
			break
		}
	}
	m.site.mu.Lock()
	m.site.node = node
	m.site.mu.Unlock()
	return m.site.show(m.Config())
}
