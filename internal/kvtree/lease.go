// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package kvtree

import (
	"container/heap"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/gausskit/gausskit/ha/dcs"
)

// lease holds the state of a lease, which may have expired but has not been removed yet.
type lease struct {
	id       dcs.LeaseID
	ttl      time.Duration
	deadline time.Duration // the time after which renewals are rejected
	sweep    time.Duration // when the entries are removed: deadline, rounded up to Options.Sweep
	keys     []string      // sorted keys of the entries attached to the lease
	index    int           // position in the heap
}

func (l *lease) attach(key string) {
	if i, ok := slices.BinarySearch(l.keys, key); !ok {
		l.keys = slices.Insert(l.keys, i, key)
	}
}

func (l *lease) detach(key string) {
	if i, ok := slices.BinarySearch(l.keys, key); ok {
		l.keys = slices.Delete(l.keys, i, i+1)
	}
}

// leaseHeap orders leases by sweep time, and then by ID.
type leaseHeap []*lease

func (h leaseHeap) Len() int { return len(h) }

func (h leaseHeap) Less(i, j int) bool {
	if h[i].sweep != h[j].sweep {
		return h[i].sweep < h[j].sweep
	}
	return h[i].id < h[j].id
}

func (h leaseHeap) Swap(i, j int) {
	h[i], h[j] = h[j], h[i]
	h[i].index, h[j].index = i, j
}

func (h *leaseHeap) Push(x any) {
	l := x.(*lease)
	l.index = len(*h)
	*h = append(*h, l)
}

func (h *leaseHeap) Pop() any {
	old := *h
	l := old[len(old)-1]
	old[len(old)-1] = nil
	*h = old[:len(old)-1]
	return l
}

// Grant creates a lease that expires at now + ttl. IDs count up from 1. If ttl is not positive, the
// error is dcs.ErrInvalid.
func (t *Tree) Grant(ttl, now time.Duration) (dcs.LeaseID, error) {
	if ttl <= 0 {
		return 0, fmt.Errorf("dcs: grant: ttl %v: must be positive: %w", ttl, dcs.ErrInvalid)
	}
	t.Expire(now)
	t.lastLease++
	l := &lease{id: t.lastLease, ttl: ttl}
	t.renew(l, now)
	t.leases[l.id] = l
	heap.Push(&t.queue, l)
	return l.id, nil
}

// KeepAlive renews a lease, counting its TTL from the given time. As in etcd, it returns
// dcs.ErrLeaseNotFound once the lease has expired, even if its entries have not been removed yet.
func (t *Tree) KeepAlive(id dcs.LeaseID, now time.Duration) error {
	t.Expire(now)
	l := t.leases[id]
	if l == nil || l.deadline <= now {
		return fmt.Errorf("dcs: cannot keep alive lease %d: %w", id, dcs.ErrLeaseNotFound)
	}
	t.renew(l, now)
	heap.Fix(&t.queue, l.index)
	return nil
}

// Revoke removes a lease and its entries. An unknown lease is ignored.
func (t *Tree) Revoke(id dcs.LeaseID) {
	if l := t.leases[id]; l != nil {
		t.end(l)
	}
}

// Expire removes the leases that are due and reports whether it removed any entry. All entries of a
// lease are removed at one revision.
func (t *Tree) Expire(now time.Duration) bool {
	before := t.revision
	for len(t.queue) > 0 && t.queue[0].sweep <= now {
		t.end(t.queue[0])
	}
	return t.revision != before
}

// NextExpiry returns when the next lease is due, unless it is renewed first. It returns false if
// there are no leases.
func (t *Tree) NextExpiry() (time.Duration, bool) {
	if len(t.queue) == 0 {
		return 0, false
	}
	return t.queue[0].sweep, true
}

// renew sets the expiry time of l. To avoid overflow, times are capped at the maximum
// time.Duration, about 292 years.
func (t *Tree) renew(l *lease, now time.Duration) {
	l.deadline = saturatingAdd(now, l.ttl)
	l.sweep = l.deadline
	if t.sweep > 0 {
		if late := l.deadline % t.sweep; late != 0 {
			l.sweep = saturatingAdd(l.deadline, t.sweep-late)
		}
	}
}

func saturatingAdd(a, b time.Duration) time.Duration {
	if a > math.MaxInt64-b {
		return math.MaxInt64
	}
	return a + b
}

// end removes l and its entries, at one revision.
func (t *Tree) end(l *lease) {
	heap.Remove(&t.queue, l.index)
	delete(t.leases, l.id)
	if len(l.keys) == 0 {
		return
	}
	t.revision++
	for _, key := range l.keys {
		i, _ := t.find(key)
		t.entries = slices.Delete(t.entries, i, i+1)
		t.changed(key)
	}
}

// LeaseAge returns the time since a lease was granted or last renewed.
func (t *Tree) LeaseAge(id dcs.LeaseID, now time.Duration) (time.Duration, error) {
	l := t.leases[id]
	if l == nil || l.deadline <= now {
		return 0, fmt.Errorf("dcs: cannot get the age of lease %d: %w", id, dcs.ErrLeaseNotFound)
	}
	return max(l.ttl-(l.deadline-now), 0), nil
}
