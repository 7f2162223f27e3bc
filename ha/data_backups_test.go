// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"testing"

	"github.com/gausskit/gausskit/ha"
)

func TestRecoveryPointIsThatOfTheLatestPrimary(t *testing.T) {
	reports := func(name ha.MemberID, term ha.Term, time int64) func(*ha.Cluster) {
		return func(c *ha.Cluster) {
			c.Member(name).Status.Backups.RecoveryPoint = ha.RecoveryPoint{Term: term, Time: time}
		}
	}
	for name, c := range map[string]struct {
		cluster *ha.Cluster // m1 has led term 7, and is down
		want    int64
	}{
		"a lost primary":           {records(3, reports("m1", 7, 50)), 50},
		"a successor found less":   {records(3, reports("m2", 5, 90), reports("m3", 6, 20)), 20},
		"a successor found none":   {records(3, reports("m1", 7, 0), reports("m2", 6, 90)), 0},
		"a term before a restore":  {records(3, reports("m1", 7, 50), reports("m2", 9, 90)), 50},
		"the same term, of before": {records(3, reports("m1", 7, 50), reports("m2", 7, 90)), 50},
	} {
		if got := ha.StatusOf("c", c.cluster).Backups.RecoveryPoint.Time; got != c.want {
			t.Errorf("%s: the recovery point is %d, want %d", name, got, c.want)
		}
	}
}
