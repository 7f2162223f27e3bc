// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"slices"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs/embedded/control"
)

func TestStoreVoters(t *testing.T) {
	node := control.Node{Healthy: true, Failing: []string{"m2", "w"}}
	for _, name := range []string{"m1", "m2", "m3", "w", "learner"} {
		node.Members = append(node.Members, control.Member{Peer: control.Peer{Name: name}, Learner: name == "learner"})
	}
	for _, c := range []struct {
		name    string
		lasting bool
		members []ha.MemberReport
		down    []ha.MemberID
	}{
		{name: "a slow response", members: []ha.MemberReport{{Name: "m2", Alive: true}}},
		{name: "a lost host", members: []ha.MemberReport{{Name: "m2"}}, down: []ha.MemberID{"m2"}},
		{name: "a node that outlives its manager", members: []ha.MemberReport{{Name: "m3"}}},
		{name: "a lasting failure", lasting: true, down: []ha.MemberID{"m2", "w"}},
	} {
		if all, down := storeVoters(node, c.lasting, c.members); len(all) != 4 || !slices.Equal(down, c.down) {
			t.Errorf("%s: voters %q, of which %q are down; want four, and %q", c.name, all, down, c.down)
		}
	}
	node.Healthy = false
	if all, _ := storeVoters(node, true, nil); all != nil {
		t.Errorf("a node that is not healthy reports the voters %q, want none", all)
	}
}
