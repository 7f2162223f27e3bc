// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"testing"

	"github.com/gausskit/gausskit/ha/dcs"
)

// TestHistoryShowsSavedWAL verifies that the history lists saved WAL, even for a term without a
// primary, as in a standby cluster.
func TestHistoryShowsSavedWAL(t *testing.T) {
	l := newLab(t, "m1", "m2")
	record := `[{"id":"a","member":"m2","term":1,"path":"/saved/a","size":"16 MiB","commits":25},
		{"id":"b","member":"m2","term":7,"size":"0 B","commits":"unknown","problem":"no space left on device"}]`
	if _, err := l.store.Commit(t.Context(), dcs.Txn{Then: []dcs.Op{{Key: "orders/saved-wal/m2", Value: []byte(record)}}}); err != nil {
		t.Fatal(err)
	}
	l.run("history").wants(t, exitDone, "Term 1 lacks WAL of m2", "25 committed transactions, saved in /saved/a",
		"Term 7 lacks WAL of m2", "an unknown number of committed transactions, not saved (no space left on device)")
	l.run("history", "-o", "json").wants(t, exitDone, `"commits": 25`, `"path": "/saved/a"`, `"commits": "unknown"`)
}
