// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"context"
	"errors"
	"fmt"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/dcs/memory"
	"github.com/gausskit/gausskit/ha/opengauss"
	"github.com/gausskit/gausskit/ha/postgres"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
)

// errHandedBack is returned for a reload after a hand-back, when the member only answers health
// checks.
var errHandedBack = errors.New("member: cannot reload: the server was handed back to another HA tool")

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
	m.holdProbes(cfg.Probes)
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
func (m *Member) syncParameters() {
	if m.observer.Load() != nil {
		return
	}
	ctx, cancel := context.WithCancel(m.life)
	defer cancel()
	m.workers.Go(func() { m.parameters.Run(ctx, m.node) })
	select {
	case <-m.node.Done():
	case <-ctx.Done():
	}
}

// returnable is implemented by the engines whose servers can be handed back.
type returnable interface {
	adoptable
	ha.NoteKeeper
	ha.RecordSaver
}

// handBackEngine prepares the server for the other HA tool, with the words of the marker file.
func handBackEngine(ctx context.Context, engine returnable, words []string) error {
	switch e := engine.(type) {
	case *postgres.Engine:
		return e.HandBack(ctx, words)
	case *opengauss.Engine:
		set, err := parseSyncWords(words)
		if err != nil {
			return err
		}
		return e.HandBack(ctx, set)
	}
	return fmt.Errorf("a server of type %T cannot be handed back", engine)
}

// awaitHandBack waits for the marker file of [HandBack], and then gives up the server.
func (m *Member) awaitHandBack(store dcs.Store) {
	engine, ok := m.engine.(returnable)
	if !ok {
		return
	}
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	for logged := ""; ; {
		if words, marked, _ := m.Config().readHandBackMarker(); marked { // the engine reports an unreadable run directory
			err := m.giveUpServer(engine, store, words)
			if err == nil {
				m.log.Warn("the server was handed back; this manager only answers health checks while the marker file exists", zap.String("marker", m.Config().handBackMarker()))
				return
			}
			if err.Error() != logged && m.life.Err() == nil {
				logged = err.Error()
				m.log.Error("cannot hand the server back yet", zap.Error(err))
			}
		}
		select {
		case <-tick.C:
		case <-m.life.Done():
			return
		}
	}
}

// giveUpServer carries out a hand-back. Each step is safe to repeat, even after the manager
// restarts.
func (m *Member) giveUpServer(engine returnable, store dcs.Store, words []string) error {
	const timeout = 30 * time.Second
	ctx, cancel := context.WithTimeout(m.life, timeout)
	defer cancel()
	if m.observer.Load() != m.node {
		if err := m.serveFromObserver(ctx); err != nil {
			return err
		}
		if err := m.node.HandBack(ctx); err != nil && !errors.Is(err, ha.ErrClosed) {
			return err
		}
	}
	if m.watchdog != nil && !engine.IsUnmanaged() { // an earlier manager may have armed it
		if err := m.watchdog.Disarm(ctx); err != nil {
			return err
		}
	}
	c := m.Config()
	if err := engine.KeepNote(ctx, ""); err != nil {
		return err
	}
	if err := engine.SaveRecords(ctx, ""); err != nil {
		return err
	}
	if err := atomicfile.Remove(c.parametersFile()); err != nil {
		return err
	}
	if err := handBackEngine(ctx, engine, words); err != nil {
		return err
	}
	cluster, err := c.loadCluster(ctx, store)
	if err != nil {
		return err
	}
	me := cluster.Member(c.Name)
	if me == nil {
		return nil // the cluster's records are already deleted
	}
	_, err = store.Commit(ctx, dcs.Txn{Then: []dcs.Op{{Key: c.handBackKey(c.Name), Value: []byte(me.Status.Instance)}}})
	if err != nil || !me.Alive() {
		return err
	}
	return store.Revoke(ctx, me.Lease)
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
