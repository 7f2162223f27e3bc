// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"context"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/internal/storewatch"
	"github.com/gausskit/gausskit/internal/data/poweroff"
	"github.com/gausskit/gausskit/internal/host/wait"
)

// powerOffHistory records this member's power-offs for "gausskit history". It writes in the background, because the
// host that is off may have had a vote in the store.
type powerOffHistory struct {
	cluster string
	name    ha.MemberID
	store   dcs.Store
	log     *zap.Logger

	records atomic.Pointer[ha.Cluster] // the last that were read

	mu      sync.Mutex
	off     map[ha.MemberID]poweroff.Entry // the members that have not returned
	unsaved []poweroff.Entry
}

func newPowerOffHistory(c *Config, store dcs.Store, log *zap.Logger) *powerOffHistory {
	return &powerOffHistory{cluster: c.Cluster, name: c.Name, store: store, log: log, off: map[ha.MemberID]poweroff.Entry{}}
}

// note adds a confirmation. A query that finds a host still off is no new event.
func (h *powerOffHistory) note(e poweroff.Entry) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if _, known := h.off[e.Member]; known && !e.Requested {
		return
	}
	e.By, e.Wall = h.name, time.Now().UnixNano()
	h.off[e.Member] = e
	h.unsaved = append(h.unsaved, e)
}

// isOff reports whether a member's host was confirmed off, and the member has not returned.
func (h *powerOffHistory) isOff(name ha.MemberID) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	_, off := h.off[name]
	return off
}

func (h *powerOffHistory) run(ctx context.Context) {
	var reader sync.WaitGroup
	defer reader.Wait()
	reader.Go(func() { h.readRecords(ctx) })
	const interval = 250 * time.Millisecond
	for ctx.Err() == nil && h.load(ctx) != nil {
		wait.For(ctx, interval)
	}
	for wait.For(ctx, interval) {
		h.noteReturns()
		if err := h.save(ctx); err != nil {
			h.log.Debug("cannot record a power-off yet", zap.Error(err))
		}
	}
	last, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Second)
	defer cancel()
	if err := h.save(last); err != nil {
		h.log.Warn("the history lacks a power-off", zap.Error(err))
	}
}

func (h *powerOffHistory) readRecords(ctx context.Context) {
	keys := ha.KeysOf(h.cluster)
	for snapshot := range storewatch.Snapshots(ctx, h.store, keys.State()) {
		c, _ := keys.Decode(snapshot) // the node reports an error, and without records no host is powered off
		h.records.Store(c)
	}
}

// load continues where the previous manager has stopped.
func (h *powerOffHistory) load(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	entries, err := poweroff.List(ctx, h.store, h.cluster)
	if err != nil {
		return err
	}
	open := map[ha.MemberID]poweroff.Entry{}
	for _, e := range entries {
		if e.By == h.name {
			open[e.Member] = e
		}
	}
	maps.DeleteFunc(open, func(_ ha.MemberID, e poweroff.Entry) bool { return e.Returned != 0 })
	h.mu.Lock()
	defer h.mu.Unlock()
	maps.Copy(open, h.off)
	h.off = open
	return nil
}

func (h *powerOffHistory) noteReturns() {
	h.mu.Lock()
	defer h.mu.Unlock()
	for name, e := range h.off {
		if e.IsOver(h.records.Load()) {
			e.Returned = time.Now().UnixNano()
			h.unsaved = append(h.unsaved, e)
			delete(h.off, name)
		}
	}
}

func (h *powerOffHistory) save(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	h.mu.Lock()
	unsaved := slices.Clone(h.unsaved)
	h.mu.Unlock()
	for _, e := range unsaved {
		if err := poweroff.Save(ctx, h.store, h.cluster, e); err != nil {
			return err
		}
		h.mu.Lock()
		h.unsaved = h.unsaved[1:]
		h.mu.Unlock()
	}
	return nil
}
