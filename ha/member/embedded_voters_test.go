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

func TestWitnessThatARecoveryHasDropped(t *testing.T) {
	pair := []ha.MemberReport{{Name: "m1", Alive: true}, {Name: "m2"}}
	for _, c := range []struct {
		name    string
		epoch   int64
		inStore []string
		learner string
		members []ha.MemberReport
		down    []ha.MemberID
	}{
		{name: "the survivor alone", epoch: 1, inStore: []string{"m1"}, members: pair, down: []ha.MemberID{"w"}},
		{name: "both members", epoch: 1, inStore: []string{"m1", "m2"}, members: pair, down: []ha.MemberID{"w"}},
		{name: "it has returned", epoch: 1, inStore: []string{"m1", "w"}, members: pair},
		{name: "it does not vote yet", epoch: 1, inStore: []string{"m1", "m2", "w"}, learner: "w", members: pair, down: []ha.MemberID{"w"}},
		{name: "it is being added", inStore: []string{"m1", "m2"}, members: pair},
		{name: "the records are unknown", epoch: 1, inStore: []string{"m1"}},
	} {
		node := control.Node{Healthy: true, Epoch: c.epoch, Peers: []control.Peer{{Name: "m1"}, {Name: "m2"}, {Name: "w"}}}
		for _, name := range c.inStore {
			node.Members = append(node.Members, control.Member{Peer: control.Peer{Name: name}, Learner: name == c.learner})
		}
		_, down := storeVoters(node, true, c.members)
		if text := storeWarning(node, c.members); !slices.Equal(down, c.down) || (text != "") != (c.down != nil) {
			t.Errorf("%s: %q are down, with the warning %q; want %q", c.name, down, text, c.down)
		}
	}
}
