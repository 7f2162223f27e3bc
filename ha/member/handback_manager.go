// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"context"
	"fmt"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/opengauss"
	"github.com/gausskit/gausskit/ha/postgres"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
)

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

// handBack waits for the marker file of [HandBack], and then gives up the server.
type handBack struct {
	config      func() *Config
	engine      Engine
	watchdog    Stopper // nil for none
	store       dcs.Store
	releaseNode func(context.Context) error
	log         *zap.Logger
}

func (h handBack) run(ctx context.Context) {
	engine, ok := h.engine.(returnable)
	if !ok {
		return
	}
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	for logged := ""; ; {
		if words, marked, _ := h.config().readHandBackMarker(); marked { // the engine reports an unreadable run directory
			err := h.giveUpServer(ctx, engine, words)
			if err == nil {
				h.log.Warn("the server was handed back; this manager only answers health checks while the marker file exists",
					zap.String("marker", h.config().handBackMarker()))
				return
			}
			if err.Error() != logged && ctx.Err() == nil {
				logged = err.Error()
				h.log.Error("cannot hand the server back yet", zap.Error(err))
			}
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
	}
}

// giveUpServer carries out a hand-back. Each step is safe to repeat, even after the manager
// restarts.
func (h handBack) giveUpServer(ctx context.Context, engine returnable, words []string) error {
	const timeout = 30 * time.Second
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	if err := h.releaseNode(ctx); err != nil {
		return err
	}
	if h.watchdog != nil && !engine.IsUnmanaged() { // an earlier manager may have armed it
		if err := h.watchdog.Disarm(ctx); err != nil {
			return err
		}
	}
	c := h.config()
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
	cluster, err := loadCluster(ctx, h.store, c.Cluster)
	if err != nil {
		return err
	}
	me := cluster.Member(c.Name)
	if me == nil {
		return nil // the cluster's records are already deleted
	}
	_, err = h.store.Commit(ctx, dcs.Txn{Then: []dcs.Op{{Key: c.handBackKey(c.Name), Value: []byte(me.Status.Instance)}}})
	if err != nil || !me.Alive() {
		return err
	}
	return h.store.Revoke(ctx, me.Lease)
}
