// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package purge deletes all records of a cluster, in transactions that the store accepts, while managers
// may be starting.
package purge

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/ha/dcs"
)

// Begin adds the first deletions to txn: the cluster-wide records under the prefix state, then the
// members' records, then the others, as many as fit. It sorts the entries.
func Begin(txn *dcs.Txn, entries []dcs.Entry, state string) {
	rank := func(key string) int {
		switch name, isState := strings.CutPrefix(key, state); {
		case !isState:
			return 2
		case strings.Contains(name, "/"):
			return 1
		}
		return 0
	}
	slices.SortStableFunc(entries, func(x, y dcs.Entry) int { return rank(x.Key) - rank(y.Key) })
	deleteOf(txn, entries)
}

// Sweep deletes a cluster's remaining records. This includes records written between revision
// "read", at which the cluster was read, and revision "gone", at which it was deleted. Records of a
// running manager are kept. The function load returns the records, and the managers that have been
// running since before the deletion. If there are any in the end, Sweep returns them.
func Sweep(ctx context.Context, store dcs.Store, read, gone dcs.Revision, load func() (dcs.Snapshot, []string, error)) ([]string, error) {
	for {
		rest, early, err := load()
		if err != nil {
			return nil, err
		}
		old := slices.DeleteFunc(slices.Clone(rest.Entries), func(e dcs.Entry) bool {
			return e.Modified > gone || e.Lease != 0 || (len(early) > 0 && e.Modified > read)
		})
		if len(old) == 0 {
			return early, nil
		}
		var txn dcs.Txn
		deleteOf(&txn, old)
		if _, err := store.Commit(ctx, txn); err != nil && !errors.Is(err, dcs.ErrConflict) {
			return nil, err // a conflict only means that a new cluster has started writing there
		}
	}
}

// atOnce is the maximum number of conditions, and of operations, in one transaction. etcd
// accepts 128 of each by default.
const atOnce = 100

// deleteOf adds as many deletions as fit into txn, each conditional on its entry's revision.
func deleteOf(txn *dcs.Txn, entries []dcs.Entry) {
	for _, e := range entries[:min(len(entries), max(1, atOnce-len(txn.If)))] {
		txn.If = append(txn.If, dcs.Cond{Key: e.Key, Modified: e.Modified})
		txn.Then = append(txn.Then, dcs.Op{Key: e.Key, Delete: true})
	}
}
