// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import "testing"

// TestHiddenForkPrecedesALaterSwitchover has the records of a drill. Both sides began timeline 3 at one position, and one
// side then switched over to timeline 4. An operator has chosen a side in term 103.
func TestHiddenForkPrecedesALaterSwitchover(t *testing.T) {
	const shared = "1 m2 a 2 bbec10 false 0;"
	c := Cluster{
		Identity: Identity{Timeline: 1},
		Recovery: Recovery{Term: 3, Settled: 103, Fork: Fork{
			Primary: "m3", Timeline: 4, Start: 0x1f73c30, SameStart: true, Acknowledged: true,
			Lineage: shared + "2 m2 b 3 16cdac0 true 16cdac0;3 m3 c 4 1f73c30 true 1f73c30",
			Rival:   shared + "2 m1 d 3 16cdac0 true 16cdac0",
		}},
	}
	for timeline, want := range map[uint32]LSN{2: 0, 3: 0x16cdac0, 4: 0x16cdac0, 104: 0} {
		if got := c.hiddenFork(timeline); got != want {
			t.Errorf("hiddenFork(%d) = %v, want %v", timeline, got, want)
		}
	}
	c.Recovery.Fork.Lineage, c.Recovery.Fork.Rival = "", ""
	if got := c.hiddenFork(4); got != 0x1f73c30 {
		t.Errorf("without lineages, hiddenFork(4) = %v, want the start of the latest term", got)
	}
}
