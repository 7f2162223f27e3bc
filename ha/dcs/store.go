// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dcs

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
)

// Revision is a store's change counter. It increases with every transaction that changes something,
// never repeats, and orders all snapshots.
type Revision int64

// LeaseID identifies a lease. Zero means no lease.
type LeaseID int64

// Entry is one key with its value.
type Entry struct {
	Key      string   `json:"key"`
	Value    []byte   `json:"value"`
	Modified Revision `json:"modified"`        // revision of the last change
	Lease    LeaseID  `json:"lease,omitempty"` // the entry is removed when this lease expires; 0 for none
}

// Snapshot holds all entries under a prefix at one revision, sorted by key. It may be shared, so
// receivers must not modify it.
type Snapshot struct {
	Revision Revision `json:"revision"`
	Entries  []Entry  `json:"entries"`
}

// Get returns the entry of a key.
func (s Snapshot) Get(key string) (Entry, bool) {
	i, ok := slices.BinarySearchFunc(s.Entries, key, func(e Entry, k string) int {
		return strings.Compare(e.Key, k)
	})
	if !ok {
		return Entry{}, false
	}
	return s.Entries[i], true
}

// Cond is a condition of a transaction: the entry must have been last changed at revision Modified.
// Zero requires the key to be absent.
type Cond struct {
	Key      string   `json:"key"`
	Modified Revision `json:"modified"`
}

// Op is one change in a transaction. It either puts Value, attached to Lease if that is not zero,
// or deletes the key. Deleting an absent key is not an error.
type Op struct {
	Key    string  `json:"key"`
	Value  []byte  `json:"value,omitempty"`
	Lease  LeaseID `json:"lease,omitempty"`
	Delete bool    `json:"delete,omitempty"`
}

// Txn changes several entries atomically if all of its conditions hold. A key may appear in at most
// one Op. A Txn without an Op only tests the conditions.
type Txn struct {
	If   []Cond `json:"if,omitempty"`
	Then []Op   `json:"then"`
}

// Validate returns an [ErrInvalid] that lists all mistakes in the transaction: empty keys, keys in
// more than one Op, negative revisions and leases, and deletes with a value or a lease. Stores call
// it before they do anything else.
func (t Txn) Validate() error {
	var faults []error
	for i, c := range t.If {
		if c.Key == "" {
			faults = append(faults, fmt.Errorf("condition %d: empty key", i))
		}
		if c.Modified < 0 {
			faults = append(faults, fmt.Errorf("condition %d: key %q: negative revision %d", i, c.Key, c.Modified))
		}
	}
	for i, op := range t.Then {
		if op.Key == "" {
			faults = append(faults, fmt.Errorf("change %d: empty key", i))
		}
		if slices.ContainsFunc(t.Then[:i], func(o Op) bool { return o.Key == op.Key }) {
			faults = append(faults, fmt.Errorf("change %d: key %q is changed twice", i, op.Key))
		}
		if op.Lease < 0 {
			faults = append(faults, fmt.Errorf("change %d: key %q: negative lease %d", i, op.Key, op.Lease))
		}
		if op.Delete && (len(op.Value) > 0 || op.Lease != 0) {
			faults = append(faults, fmt.Errorf("change %d: a delete of key %q must not have a value or a lease", i, op.Key))
		}
	}
	if len(faults) == 0 {
		return nil
	}
	return fmt.Errorf("%w: %w", ErrInvalid, errors.Join(faults...))
}

// Update is what a watch delivers: the latest snapshot, or an error that explains why no newer one
// is available. The watch recovers from an error by itself, and the next update without an error is
// current again.
type Update struct {
	Snapshot Snapshot
	Err      error
}

// Store is a linearizable key-value store with leases. It is safe for concurrent use. Methods block
// until the store responds or ctx is done, so without a deadline they may block forever.
//
// Errors wrap one of this package's sentinels: [ErrConflict], [ErrLeaseNotFound], [ErrUnavailable],
// [ErrDenied], [ErrInvalid] or [ErrClosed]. If ctx is done first, the error is an ErrUnavailable
// that also wraps the context's error. If [Uncertain] is true for the error of a method that
// changes something, assume that the change may have happened.
type Store interface {
	// Load reads all entries whose key starts with prefix. The read is linearizable: it sees every
	// transaction that finished before it started.
	Load(ctx context.Context, prefix string) (Snapshot, error)

	// Commit executes a transaction and returns the revision of its changes, or the store's
	// revision if it changes nothing. If a condition fails, nothing changes and the error is
	// ErrConflict. Otherwise, if a put uses an expired lease, nothing changes and the error is
	// ErrLeaseNotFound.
	Commit(ctx context.Context, txn Txn) (Revision, error)

	// Watch delivers the current entries under prefix, and then a new snapshot after each change.
	// It closes the channel when ctx is done. A slow receiver misses intermediate snapshots, but
	// never the latest. Revisions never decrease. The watch survives lost connections and
	// compaction, but not a store whose revision went backwards ([ErrWentBack]). It uses at most
	// one goroutine, which exits when ctx is done. A closed store delivers ErrClosed and nothing
	// more.
	Watch(ctx context.Context, prefix string) <-chan Update

	// Grant creates a lease that expires no earlier than ttl after the store received the request.
	// Stores may round ttl up. A ttl that is not positive returns ErrInvalid.
	Grant(ctx context.Context, ttl time.Duration) (LeaseID, error)

	// KeepAlive restarts the lease's time to live. ErrLeaseNotFound means that the lease has
	// expired, and its entries are or will soon be removed. Callers must compute the new expiry
	// from the time before the call.
	KeepAlive(ctx context.Context, id LeaseID) error

	// Revoke ends a lease and removes its entries immediately. Revoking an expired lease is not an
	// error.
	Revoke(ctx context.Context, id LeaseID) error
}
