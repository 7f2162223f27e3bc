// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
)

func TestSubscribersWaitLikeCommits(t *testing.T) {
	members := func(letters string) (list []ha.MemberID) {
		for _, r := range letters {
			list = append(list, ha.MemberID(r))
		}
		return list
	}
	for _, tt := range []struct {
		name                              string
		k                                 int
		sync, successors, streaming, want string
	}{
		{"a standby is down", 1, "ab", "ab", "b", "b"},
		{"a new primary", 1, "ab", "", "", "a,b"},
		{"only an asynchronous standby streams", 1, "a", "ab", "b", "a,b"},
		{"too few standbys confirm", 2, "abc", "abc", "a", "a,b,c"},
		{"the confirming standby is never promoted", 1, "ab", "a", "b", "b"},
		{"asynchronous", 0, "", "ab", "ac", "a"},
	} {
		s := standbySlots{streaming: slotNames(members(tt.streaming)), successors: slotNames(members(tt.successors))}
		if got := strings.ReplaceAll(s.awaited(ha.SyncSet{K: tt.k, Members: members(tt.sync)}), slotPrefix, ""); got != tt.want {
			t.Errorf("%s: subscribers wait for %q, want %q", tt.name, got, tt.want)
		}
	}
}
