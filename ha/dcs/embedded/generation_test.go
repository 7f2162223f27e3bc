// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package embedded

import (
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha/dcs/embedded/control"
)

// TestRestoreIsNoticedAfterTheNodesHaveRun restores m2 and m3, and lets them run until their
// generations exceed those that m1 remembers.
func TestRestoreIsNoticedAfterTheNodesHaveRun(t *testing.T) {
	var id identity
	id.advance(time.Unix(1000, 0), true)
	snapshot := id
	id.advance(time.Unix(1010, 0), false)
	remembered, intact, restored := id.Generation, id, snapshot
	for at := int64(2000); at < 2100; at++ {
		intact.advance(time.Unix(at, 0), true)
		restored.advance(time.Unix(at, 0), true)
	}
	for name, c := range map[string]struct {
		others  identity
		running bool
		want    [2]step // of m1, and of m2
	}{
		"not restored":             {intact, true, [2]step{stepRun, stepRun}},
		"restored, with a leader":  {restored, true, [2]step{stepJoin, stepRun}},
		"restored, still starting": {restored, false, [2]step{stepRun, stepWait}},
	} {
		var nodes []control.Node
		for _, name := range []string{"m1", "m2", "m3"} {
			n := control.Node{Peer: control.Peer{Name: name}, ID: name, HasData: true, Role: control.RoleWaiting}
			seen := remembered
			if name != "m1" {
				n.Generation, n.Skipped, n.Healthy, seen = c.others.Generation, c.others.Skipped, c.running, 0
			}
			if n.Healthy {
				n.Role = map[string]control.Role{"m2": control.RoleFollower, "m3": control.RoleLeader}[name]
			}
			n.Members = []control.Member{{Peer: control.Peer{Name: "m1"}, ID: "m1"}}
			for _, other := range []string{"m2", "m3"} {
				n.Members = append(n.Members, control.Member{Peer: control.Peer{Name: other}, ID: other, Generation: seen})
			}
			nodes = append(nodes, n)
		}
		r := control.Assess(nodes)
		for i, want := range c.want {
			if got, why := nextStep(nodes[i], 0, &r); got != want {
				t.Errorf("%s: %s takes step %d (%s), want %d", name, nodes[i].Name, got, why, want)
			}
		}
	}
}
