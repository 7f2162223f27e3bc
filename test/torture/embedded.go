// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"slices"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/test/testbed"
)

// kinds returns the kinds of faults that apply to the run's store.
func (s *stage) kinds() []kind {
	if s.opts.embedded != nil {
		return s.opts.kinds
	}
	return slices.DeleteFunc(slices.Clone(s.opts.kinds), func(k kind) bool { return k >= killStore })
}

// storeParts returns the store nodes that must be reserved before the fault is injected.
func (s *stage) storeParts(k kind, victim ha.MemberID) []string {
	var parts []string
	for _, name := range memberNames() {
		hit := name == victim && (k >= killStore || k == isolate || k == vanish)
		if s.opts.embedded != nil && (hit || k == stopEtcd) {
			parts = append(parts, "store "+string(name))
		}
	}
	if k == wipeStore {
		parts = append(parts, "wipe") // only one wipe at a time, or the store would lose its majority
	}
	return parts
}

// hitStore applies a fault to a member's store node, and returns a function that undoes it. Traffic
// between store nodes does not pass through a proxy, so isolation is imitated by freezing the node.
func (s *stage) hitStore(ctx context.Context, k kind, victim ha.MemberID) (undo func() error, err error) {
	node := s.cluster.StoreNode(victim)
	start := func() error { return node.Start(ctx) }
	switch {
	case node == nil:
		return func() error { return nil }, nil
	case k == freezeStore || k == isolate:
		return node.Freeze()
	case k != wipeStore:
		return start, node.Kill()
	}
	return func() error {
		rejoin, cancel := context.WithTimeout(ctx, settleLimit)
		defer cancel()
		return errors.Join(start(), s.cluster.AwaitStore(rejoin))
	}, node.Wipe()
}

// hitHost isolates a member and its store node. For the "vanish" fault, it also kills both.
func (s *stage) hitHost(ctx context.Context, k kind, m *testbed.Real) (undo func() error, err error) {
	heal := s.cluster.Isolate(m.Name())
	undoStore, err := s.hitStore(ctx, k, m.Name())
	if k == isolate {
		return func() error { heal(); return undoStore() }, err
	}
	return func() error { heal(); return errors.Join(undoStore(), m.Start(ctx)) }, errors.Join(err, m.Crash())
}
