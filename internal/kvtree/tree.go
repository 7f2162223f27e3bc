// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package kvtree

import (
	"bytes"
	"container/heap"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha/dcs"
)

// Options configures a [Tree]. With the zero value, leases are removed as soon as they expire.
type Options struct {
	// Sweep is how often the tree checks for expired leases. Their entries are removed at the first
	// multiple of Sweep at or after the expiry. etcd checks every 500 ms. Zero or less means
	// continuously.
	Sweep time.Duration
}

// Tree is a key-value map with revisions, transactions and leases; see the package comment. Create
// it with [New].
//
// Methods that take the current time first expire any leases that are due. To detect changes,
// compare Revision before and after every call.
type Tree struct {
	sweep     time.Duration
	revision  dcs.Revision
	entries   []*dcs.Entry // sorted by key; entries are replaced, never modified in place
	leases    map[dcs.LeaseID]*lease
	queue     leaseHeap
	lastLease dcs.LeaseID

	loaded PrefixMap[[]dcs.Entry] // results of Load that are still valid
	onKey  func(key string)
}

// maxLoaded limits the number of prefixes whose Load results are cached.
const maxLoaded = 1 << 16

// New creates an empty tree at revision 0.
func New(o Options) *Tree {
	return &Tree{sweep: o.Sweep, leases: make(map[dcs.LeaseID]*lease)}
}

// Backup is a snapshot of a tree's entries and leases.
type Backup struct {
	entries []*dcs.Entry
	leases  []lease
}

// Backup returns a snapshot for [Tree.Restore].
func (t *Tree) Backup() *Backup {
	b := &Backup{entries: slices.Clone(t.entries)}
	for _, l := range t.queue {
		b.leases = append(b.leases, lease{id: l.id, ttl: l.ttl, keys: slices.Clone(l.keys)})
	}
	return b
}

// Restore reverts to a backup, as etcd does with --bump-revision: entries keep their old revisions,
// the tree gets a new revision, and every lease's TTL restarts. The OnChange function is not called.
func (t *Tree) Restore(b *Backup, now time.Duration) {
	t.revision++
	t.entries, t.queue = slices.Clone(b.entries), nil
	t.loaded.Clear()
	clear(t.leases)
	for _, l := range b.leases {
		l.keys = slices.Clone(l.keys)
		t.renew(&l, now)
		t.leases[l.id] = &l
		heap.Push(&t.queue, &l)
	}
}

// OnChange sets a function that is called immediately for each key that is put or removed, for any
// reason. It must not call the tree.
func (t *Tree) OnChange(f func(key string)) { t.onKey = f }

// Revision returns the number of changes so far.
func (t *Tree) Revision() dcs.Revision { return t.revision }

// Load returns the entries under prefix without expiring any lease. The slice is shared with other
// callers and must not be modified; the tree never modifies it either.
func (t *Tree) Load(prefix string) dcs.Snapshot {
	s := dcs.Snapshot{Revision: t.revision}
	entries, ok := t.loaded.Get(prefix)
	if !ok {
		first, _ := t.find(prefix)
		last := first
		for last < len(t.entries) && strings.HasPrefix(t.entries[last].Key, prefix) {
			last++
		}
		if last > first {
			entries = make([]dcs.Entry, 0, last-first)
			for _, e := range t.entries[first:last] {
				entries = append(entries, *e)
			}
		}
		if t.loaded.Len() >= maxLoaded {
			t.loaded.Clear()
		}
		t.loaded.Set(prefix, entries)
	}
	s.Entries = entries
	return s
}

// Commit applies a transaction as dcs.Store specifies. A transaction that changes nothing (no Op,
// or only deletes of absent keys) returns the current revision. An empty key, or a key in two Ops,
// results in dcs.ErrInvalid. Values are copied.
func (t *Tree) Commit(txn dcs.Txn, now time.Duration) (dcs.Revision, error) {
	if err := txn.Validate(); err != nil {
		return 0, fmt.Errorf("dcs: commit: %w", err)
	}
	t.Expire(now)
	for _, c := range txn.If {
		if is := t.modified(c.Key); is != c.Modified {
			return 0, fmt.Errorf("dcs: commit: key %q is at revision %d, not %d: %w", c.Key, is, c.Modified, dcs.ErrConflict)
		}
	}
	for _, op := range txn.Then {
		if !op.Delete && op.Lease != 0 && t.leases[op.Lease] == nil {
			return 0, fmt.Errorf("dcs: commit: put %q on lease %d: %w", op.Key, op.Lease, dcs.ErrLeaseNotFound)
		}
	}
	next := t.revision + 1
	for _, op := range txn.Then {
		if op.Delete {
			t.remove(op.Key, next)
		} else {
			t.put(op, next)
		}
	}
	return t.revision, nil
}

// modified returns the revision at which key was last changed, or 0 if key does not exist.
func (t *Tree) modified(key string) dcs.Revision {
	if i, ok := t.find(key); ok {
		return t.entries[i].Modified
	}
	return 0
}

func (t *Tree) put(op dcs.Op, at dcs.Revision) {
	e := &dcs.Entry{Key: op.Key, Modified: at, Lease: op.Lease}
	if len(op.Value) > 0 {
		e.Value = bytes.Clone(op.Value)
	}
	i, ok := t.find(op.Key)
	if ok {
		t.unbind(t.entries[i])
		t.entries[i] = e
	} else {
		t.entries = slices.Insert(t.entries, i, e)
	}
	if op.Lease != 0 {
		t.leases[op.Lease].attach(op.Key)
	}
	t.revision = at
	t.changed(op.Key)
}

func (t *Tree) remove(key string, at dcs.Revision) {
	i, ok := t.find(key)
	if !ok {
		return
	}
	t.unbind(t.entries[i])
	t.entries = slices.Delete(t.entries, i, i+1)
	t.revision = at
	t.changed(key)
}

// unbind detaches an entry from its lease before the entry is removed.
func (t *Tree) unbind(e *dcs.Entry) {
	if l := t.leases[e.Lease]; l != nil {
		l.detach(e.Key)
	}
}

// find returns the index of key. If key does not exist, it returns the insertion point and false.
func (t *Tree) find(key string) (int, bool) {
	return slices.BinarySearchFunc(t.entries, key, func(e *dcs.Entry, k string) int {
		return strings.Compare(e.Key, k)
	})
}

// changed invalidates the cached loads that cover key and notifies the observer.
func (t *Tree) changed(key string) {
	t.loaded.Match(key, func(prefix string, _ []dcs.Entry) { t.loaded.Delete(prefix) })
	if t.onKey != nil {
		t.onKey(key)
	}
}
