// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/hatest"
)

// TestLateStartNeedsAnOperatorOnlyIfUnwatched lets a suspended host start its servers as those of a standby cluster after
// the cluster's promotion. The managers recover by themselves if a server shows that no other tool was at work.
func TestLateStartNeedsAnOperatorOnlyIfUnwatched(t *testing.T) {
	for _, test := range []struct {
		fault         string
		needsOperator bool
	}{
		{"kill-server primary", false},
		{"kill-node all", false},
		{"crash all", true},
	} {
		o := hatest.Options{Seed: 1, Members: 3, Storage: true, Source: true, Trace: true}
		o.Settings.Arbitration = ha.ArbitrationStorage
		r := hatest.RunSchedule(o, hatest.Schedule{
			{At: 100 * time.Millisecond, Do: "suspend m3"},
			{At: 100 * time.Millisecond, Do: "kill-node m3"},
			{At: 8 * time.Second, Do: "source stop"},
			{At: 8 * time.Second, Do: "promote-cluster"},
			{At: 16 * time.Second, Do: "awake m3"},
			{At: 16200 * time.Millisecond, Do: test.fault},
		})
		acted := slices.ContainsFunc(r.Story, func(line string) bool { return strings.Contains(line, "promotes the storage") })
		if r.Broken != nil || acted != test.needsOperator {
			t.Errorf("after %q: broken rule %v and operator needed = %v, want none and %v\n%s", test.fault, r.Broken, acted, test.needsOperator, r.String())
		}
	}
}
