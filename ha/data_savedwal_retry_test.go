// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import "testing"

func TestReturningMemberAdvancesTheReviewOfAHold(t *testing.T) {
	waiting := HoldMemory{Held: true, Refusals: 8, RetryAt: 1000, Joined: 5}
	for name, c := range map[string]struct {
		records Cluster
		want    HoldMemory
	}{
		"new session":     {Cluster{RecoveryRev: 1, Members: []Member{{SessionRev: 9}, {SessionRev: 5}}}, HoldMemory{Held: true, Refusals: 1, RetryAt: 10, Joined: 9}},
		"known session":   {Cluster{RecoveryRev: 1, Members: []Member{{}, {SessionRev: 5}}}, waiting},
		"no lost history": {Cluster{Members: []Member{{SessionRev: 9}}}, waiting},
	} {
		got := waiting
		if got.noteReturns(&c.records, 10); got != c.want {
			t.Errorf("%s: hold = %+v, want %+v", name, got, c.want)
		}
	}
}
