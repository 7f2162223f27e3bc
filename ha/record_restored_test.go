// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"testing"

	"github.com/gausskit/gausskit/ha"
)

// TestSnapshotOfAnEarlierStoreIsRecognized covers a new store that members have filled from their
// saved records. Its revisions start at 1 again, so a snapshot of the previous store has higher
// revisions even though it is older.
func TestSnapshotOfAnEarlierStoreIsRecognized(t *testing.T) {
	id := ha.Identity{SystemID: "7312"}
	known := &ha.Cluster{Revision: 40, Identity: id, Reign: ha.Reign{Term: 28}, ReignRev: 12}
	for term, want := range map[ha.Term]bool{23: true, 28: false, 29: false} {
		read := &ha.Cluster{Revision: 300, Identity: id, Reign: ha.Reign{Term: term}, ReignRev: 250}
		if got := read.WentBack(known); got != want {
			t.Errorf("term %d after term 28: WentBack is %t", term, got)
		}
	}
}
