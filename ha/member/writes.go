// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
)

const (
	// announceInterval is how often an announcement is renewed, or retried after a failure.
	announceInterval = time.Second
	// primaryKeyTTL is how long the primary's key remains in the store after the manager stops
	// renewing it.
	primaryKeyTTL = 5 * time.Second
)

// announcer publishes whether the member takes writes.
type announcer func(ctx context.Context, takesWrites bool) error

// announce calls the announcer whenever TakesWrites changes. It repeats the call every
// announceInterval while TakesWrites is true or the last call has failed. It returns when statuses
// is closed. A call in progress is cancelled if the member stops taking writes.
func announce(statuses <-chan ha.LocalStatus, leaving func() bool, to announcer, failed func(error)) {
	var (
		known, want, withdrawn, failing bool
		again                           <-chan time.Time
	)
	// A manager announces nothing while it starts, or when it exits and leaves its server running.
	// This way, replacing a manager does not move a virtual IP address.
	note := func(s ha.LocalStatus, open bool) (changed bool) {
		if !open {
			statuses = nil
		}
		starting := s.State == ha.StateStarting && open && !known
		undecided := leaving() || starting || s.ObservedPrimary
		if undecided && !s.TakesWrites {
			known = false
			return false
		}
		changed = !known || want != s.TakesWrites
		known, want = true, s.TakesWrites
		return changed
	}
	for due := false; statuses != nil || due; {
		if !due {
			select {
			case s, open := <-statuses:
				due = note(s, open)
			case <-again:
				due = known && !withdrawn
			}
			continue
		}
		ctx, cancel := context.WithCancel(context.Background())
		done, value := make(chan error), want
		go func() { done <- to(ctx, value) }()
		var err error
		due, again = false, time.After(announceInterval)
		for running := true; running; {
			select {
			case err = <-done:
				running = false
			case s, open := <-statuses:
				due = note(s, open) || due
				if value && !want {
					cancel()
				}
			}
		}
		if err != nil && ctx.Err() == nil && !failing {
			failed(err)
		}
		cancel()
		due = due && known
		failing = err != nil
		withdrawn = !value && err == nil
	}
}

// announceWrites starts the goroutines for hooks.writes and publishPrimary. They end with the node.
func (m *Member) announceWrites(store dcs.Store) {
	start := func(to announcer, failure string) {
		statuses := m.node.Watch(m.life)
		m.workers.Go(func() {
			silent := func() bool { return m.leaving.Load() || !m.inCharge() }
			announce(statuses, silent, to, func(err error) { m.log.Warn(failure, zap.Error(err)) })
		})
	}
	start(m.runWritesHook, "hooks.writes failed")
	if c := m.Config(); c.PublishPrimary {
		key := &primaryKey{store: store, key: c.Cluster + "/primary", name: string(c.Name), valid: func() bool { return m.node.Status().TakesWrites }}
		start(key.announce, "cannot update the primary's name in the store")
	}
}

func (m *Member) runWritesHook(ctx context.Context, takesWrites bool) error {
	c, s := m.Config(), m.node.Status()
	if len(c.Hooks.Writes.Run) == 0 {
		return nil
	}
	// The node's status is correct even if the primary role expired while the manager was frozen.
	return c.Hooks.Writes.run(ctx, DefaultHookLimit, nil,
		c.about(fmt.Sprintf("GAUSSKIT_TAKES_WRITES=%t", takesWrites && s.TakesWrites), fmt.Sprintf("GAUSSKIT_TERM=%d", cmp.Or(s.Term, s.Latest.Term)))...)
}

// primaryKey keeps the primary's name in a plain key, for tools such as vip-manager.
type primaryKey struct {
	store     dcs.Store
	key, name string
	valid     func() bool // reports whether the member takes writes at this moment
}

func (p *primaryKey) announce(ctx context.Context, takesWrites bool) error {
	ctx, cancel := context.WithTimeout(ctx, announceInterval)
	defer cancel()
	snapshot, err := p.store.Load(ctx, p.key)
	if err != nil {
		return err
	}
	entry, _ := snapshot.Get(p.key)
	// The role is checked after the read, so a delayed write cannot overwrite a successor's name.
	txn := dcs.Txn{If: []dcs.Cond{{Key: p.key, Modified: entry.Modified}}}
	ours := string(entry.Value) == p.name
	switch takesWrites = takesWrites && p.valid(); {
	case takesWrites && ours && entry.Lease != 0:
		return p.store.KeepAlive(ctx, entry.Lease)
	case takesWrites:
		lease, err := p.store.Grant(ctx, primaryKeyTTL)
		if err != nil {
			return err
		}
		txn.Then = []dcs.Op{{Key: p.key, Value: []byte(p.name), Lease: lease}}
	case ours:
		txn.Then = []dcs.Op{{Key: p.key, Delete: true}}
	default:
		return nil
	}
	if _, err = p.store.Commit(ctx, txn); errors.Is(err, dcs.ErrConflict) { // the other primary has just changed the key
		return p.announce(ctx, takesWrites)
	}
	return err
}
