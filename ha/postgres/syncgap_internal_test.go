// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"testing"

	"github.com/gausskit/gausskit/ha"
)

func TestSenderBetweenTimelinesIsNotForeign(t *testing.T) {
	set := ha.SyncSet{K: 1, Members: []ha.MemberID{"m2"}}
	for _, c := range []struct {
		name            string
		streaming       bool
		holder, foreign int
	}{
		{"between timelines", false, 0, 0},
		{"streams without the slot", true, 0, 1},
		{"another sender has the slot", false, 8, 1},
	} {
		sender := receiver{Receiver: ha.Receiver{Member: "m2", Streaming: c.streaming}, name: "m2", connection: 7}
		members, foreign := sortSenders([]receiver{sender}, set, map[string]int{slotName("m2"): c.holder}, 0)
		if len(members) != 0 || len(foreign) != c.foreign {
			t.Errorf("%s: %d members and %d foreign senders, want 0 and %d", c.name, len(members), len(foreign), c.foreign)
		}
	}
}

func TestOnlyASenderThatStreamedMayConfirm(t *testing.T) {
	set := ha.SyncSet{K: 1, Members: []ha.MemberID{"m2"}}
	for state, want := range map[ha.Receiver]bool{{}: false, {Streaming: true}: true, {Flushed: 8}: true} {
		if got := (receiver{Receiver: state, name: "m2"}).mayConfirm(set); got != want {
			t.Errorf("mayConfirm of %+v = %t, want %t", state, got, want)
		}
	}
}
