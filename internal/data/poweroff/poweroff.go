// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package poweroff

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
)

// Kept is the number of entries that the store holds.
const Kept = 64

// Entry is a device's confirmation that a member's host was off.
type Entry struct {
	Member ha.MemberID `json:"member"`
	By     ha.MemberID `json:"by"`   // the member whose manager called the device
	Wall   int64       `json:"wall"` // of the confirmation, in Unix nanoseconds
	// Term is the last term that had begun before the call. A promotion that calls the device names the term before its own.
	Term ha.Term `json:"term"`
	// Requested is false if the manager only queried the device.
	Requested bool `json:"requested"`
	// Lease is that of the member's session before the call, or 0.
	Lease dcs.LeaseID `json:"lease,omitempty"`
	// Returned is when the member was seen with a new session, in Unix nanoseconds, or 0.
	Returned int64 `json:"returned,omitempty"`
}

// String describes the event without its time.
func (e Entry) String() string {
	if e.Requested {
		return fmt.Sprintf("%s had the host of %s powered off", e.By, e.Member)
	}
	return fmt.Sprintf("%s found the host of %s off", e.By, e.Member)
}

// IsOver reports whether the member has opened a session since its host was off. The records may be nil.
func (e Entry) IsOver(c *ha.Cluster) bool {
	if c == nil {
		return false
	}
	m := c.Member(e.Member)
	return m != nil && m.Alive() && m.Lease != e.Lease
}

func prefix(cluster string) string { return cluster + "/power-offs/" }

func (e Entry) key(cluster string) string {
	return fmt.Sprintf("%s%d-%s", prefix(cluster), e.Wall, e.Member)
}

// List returns a cluster's entries, oldest first.
func List(ctx context.Context, store dcs.Store, cluster string) ([]Entry, error) {
	snapshot, err := store.Load(ctx, prefix(cluster))
	if err != nil {
		return nil, fmt.Errorf("cannot read the power-offs of %s: %w", cluster, err)
	}
	entries := make([]Entry, len(snapshot.Entries))
	for i, stored := range snapshot.Entries {
		if err := json.Unmarshal(stored.Value, &entries[i]); err != nil {
			return nil, fmt.Errorf("cannot parse record %s: %w", stored.Key, err)
		}
	}
	slices.SortStableFunc(entries, func(a, b Entry) int { return cmp.Compare(a.Wall, b.Wall) })
	return entries, nil
}

// Save adds or updates an entry, and deletes the oldest ones beyond [Kept].
func Save(ctx context.Context, store dcs.Store, cluster string, e Entry) error {
	others, err := List(ctx, store, cluster)
	if err != nil {
		return err
	}
	others = slices.DeleteFunc(others, func(o Entry) bool { return o.key(cluster) == e.key(cluster) })
	value, err := json.Marshal(e)
	if err != nil {
		return err
	}
	ops := []dcs.Op{{Key: e.key(cluster), Value: value}}
	for _, old := range others[:max(0, len(others)+1-Kept)] {
		ops = append(ops, dcs.Op{Key: old.key(cluster), Delete: true})
	}
	if _, err := store.Commit(ctx, dcs.Txn{Then: ops}); err != nil {
		return fmt.Errorf("cannot record the power-off of %s: %w", e.Member, err)
	}
	return nil
}
