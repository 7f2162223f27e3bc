// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/test/testbed"
)

// hiccup is the longest write gap that still counts as uninterrupted service. It allows for delays
// on a busy machine.
const hiccup = 2 * time.Second

// unmoved checks that writes continued on the same server.
func (w *walker) unmoved(before map[string]bool) error {
	if after := w.watcher.Runs(); !maps.Equal(after, before) {
		return errors.New("another server was promoted unnecessarily")
	}
	if s := w.result.Steps[len(w.result.Steps)-1]; s.Gap > hiccup {
		return fmt.Errorf("writes were blocked unnecessarily for %s", seconds(s.Gap))
	}
	return nil
}

// freezeManager suspends the primary's manager for longer than its lease TTL. The server still has
// its standbys, so it may keep accepting writes.
func (w *walker) freezeManager(ctx context.Context) error {
	m, _, err := w.primary(ctx)
	if err != nil {
		return err
	}
	// etcd's minimum lease TTL is two seconds.
	hold := max(w.opts.settings.TTL, 2*time.Second) + ha.StoreSlack + 500*time.Millisecond
	w.t.say(kindFault, "SIGSTOP of the manager of %s for %v; its lease lasts %v", m.Name(), hold, w.opts.settings.TTL)
	thaw, err := m.FreezeManager()
	if err != nil {
		return err
	}
	testbed.Wait(ctx, hold)
	if _, err = w.cluster.Status.Await(ctx, func(st *ha.ClusterStatus) bool { return !alive(st, m.Name()) }); err != nil {
		return errors.Join(fmt.Errorf("while waiting for the session of %s to end: %w", m.Name(), err), thaw())
	}
	w.t.say(kindNote, "the lease of %s has expired; its server stays primary because its standbys still follow it", m.Name())
	w.t.say(kindFault, "SIGCONT of the manager of %s", m.Name())
	if err := thaw(); err != nil {
		return err
	}
	_, err = w.cluster.Status.Await(ctx, func(st *ha.ClusterStatus) bool { return alive(st, m.Name()) })
	return err
}

// alive reports whether a member has a live session in the coordination store.
func alive(st *ha.ClusterStatus, name ha.MemberID) bool {
	return slices.ContainsFunc(st.Members, func(m ha.MemberReport) bool { return m.Name == name && m.Alive })
}

// etcdAway returns how long etcd is stopped: longer than the default TTL, and long enough for every
// member to notice.
func etcdAway(s ha.Settings) time.Duration {
	s = s.WithDefaults()
	return max(7*time.Second, (s.Heartbeat + s.StoreLimit + 3*time.Second).Round(time.Second))
}

// stopEtcd stops the store. No member can be promoted in that state. The current primary continues,
// and every member reports the time at which the store became unreachable.
func (w *walker) stopEtcd(ctx context.Context) error {
	hold := etcdAway(w.opts.settings)
	w.t.say(kindFault, "etcd is stopped for %v", hold)
	start := sync.OnceValue(w.cluster.StopEtcd())
	defer func() { _ = start() }() // restart etcd even if the function returns early
	away, cancel := context.WithTimeout(ctx, hold)
	defer cancel()
	for _, m := range w.cluster.Members {
		st, err := m.Local().Await(away, func(st *ha.LocalStatus) bool { return !st.StoreSince.IsZero() })
		if err != nil {
			return fmt.Errorf("%s does not report that etcd is unreachable: %w", m.Name(), err)
		}
		w.t.say(kindNote, "%s is %s; etcd has been unreachable since %s: %s", m.Name(), st.State, st.StoreSince.Format("15:04:05.000"), short(st.StoreProblem))
	}
	<-away.Done()
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	w.t.say(kindFault, "etcd is started again")
	if err := start(); err != nil {
		return err
	}
	for _, m := range w.cluster.Members {
		st, err := m.Local().Await(ctx, func(st *ha.LocalStatus) bool { return st.StoreSince.IsZero() })
		if err != nil {
			return fmt.Errorf("%s has not reconnected to etcd: %w: %s", m.Name(), err, st.StoreProblem)
		}
	}
	return nil
}
