// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/internal/latest"
	"github.com/gausskit/gausskit/ha/internal/storewatch"
	"github.com/gausskit/gausskit/ha/wal"
)

// A full store still renews leases and serves reads, but rejects writes, so managers cannot record
// the condition there. Each reader therefore queries the store's usage directly.

// spaceWarnings returns the warnings about a store's use of its quota.
func spaceWarnings(s dcs.Space) Warnings {
	usage := ""
	if s.Quota > 0 {
		usage = fmt.Sprintf(" (%d%% of its %.0f MiB quota)", 100*s.Size/s.Quota, float64(s.Quota)/float64(wal.MiB))
	}
	switch {
	case s.Full:
		return warningsOf([]Warning{{
			Code: AlarmStoreFull,
			Text: "etcd is full" + usage + " and rejects writes: no failover or switchover is possible, and member status is out of date",
		}})
	case s.NearlyFull():
		return warningsOf([]Warning{{
			Code: AlarmStoreNearlyFull,
			Text: "etcd is nearly full" + usage + ": once it is full, no failover is possible",
		}})
	}
	return Warnings{}
}

// WatchStore delivers the warnings about the store itself, such as [AlarmStoreFull], each
// time they change. It is for programs that call [StatusOf] and fill in
// [ClusterStatus].Warnings; [Admin.Status] and [Admin.Watch] include them. The channel is
// closed when ctx ends, or immediately if the store has no quota.
func (a *Admin) WatchStore(ctx context.Context) <-chan Warnings {
	out := make(chan Warnings)
	go func() {
		defer close(out)
		var last Warnings
		storewatch.PollSpace(ctx, a.store, func(space dcs.Space) {
			if next := spaceWarnings(space); next != last {
				select {
				case out <- next:
					last = next
				case <-ctx.Done():
				}
			}
		})
	}()
	return out
}

// withStoreWarnings adds the warnings about the store to each status, and sends the last status
// again whenever those warnings change.
func (a *Admin) withStoreWarnings(ctx context.Context, statuses <-chan reading) <-chan reading {
	if _, ok := a.store.(dcs.SpaceReporter); !ok {
		return statuses
	}
	return latest.Combine(statuses, a.WatchStore(ctx), func(r reading, w Warnings) reading { return reading{r.withWarnings(w), r.records} })
}

// withWarnings returns the status with the given warnings added. The status must not already have
// warnings with the same codes.
func (s ClusterStatus) withWarnings(more Warnings) ClusterStatus {
	s.Warnings.set += more.set
	return s.withStoreInForecast()
}

// commit writes a request's transaction to the store. If the store is known to be full, commit does
// not send the transaction, because a write that a full store rejects may still take effect.
func (a *Admin) commit(ctx context.Context, txn dcs.Txn) (dcs.Revision, error) {
	if slices.ContainsFunc(txn.Then, func(op dcs.Op) bool { return !op.Delete }) {
		if space, _ := storewatch.Space(ctx, a.store); space.Full {
			return 0, &dcs.UnavailableError{Op: "commit", Cause: dcs.ErrFull}
		}
	}
	return a.store.Commit(ctx, txn)
}

// StoreSpace returns how much of the store's quota was in use as of the manager's last check. It is
// zero before the first check, and for a store without a quota.
func (n *Node) StoreSpace() dcs.Space {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.mu.space
}

// watchSpace updates StoreSpace and logs alarms about the store's quota until ctx is done.
func (n *Node) watchSpace(ctx context.Context) {
	var logged Warnings
	storewatch.PollSpace(ctx, n.cfg.Store, func(space dcs.Space) {
		active := spaceWarnings(space)
		n.mu.Lock()
		n.mu.space, n.mu.ofStore = space, active
		n.mu.Unlock()
		if !active.sameCodes(logged) {
			active = active.dated(Warnings{}, time.Now())
			logWarnings(n.log, logged, active)
			logged = active
		}
	})
}
