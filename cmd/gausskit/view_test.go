// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
)

func TestDurabilityOfADCFGroup(t *testing.T) {
	for _, c := range []struct {
		group ha.GroupReport
		want  string
	}{
		{ha.GroupReport{Leader: "m1", Mode: ha.RunNormal}, "the majority"},
		{ha.GroupReport{Leader: "m1", Mode: ha.RunMinority}, "m1 alone"},
		{ha.GroupReport{Minority: &ha.Minority{Survivor: "m2", Step: ha.MinorityHold}}, "the majority"},
		{ha.GroupReport{Minority: &ha.Minority{Survivor: "m2", Step: ha.MinorityRebuild}}, "m2 alone"},
		{ha.GroupReport{Leader: "m2", Mode: ha.RunNormal, Minority: &ha.Minority{Survivor: "m2", Step: ha.MinorityDone}}, "the majority"},
	} {
		s := ha.ClusterStatus{Settings: ha.Settings{Arbitration: ha.ArbitrationDCF}, Group: &c.group}
		if got := durability(&s); !strings.Contains(got, "confirmed by "+c.want) {
			t.Errorf("durability(%+v) = %q, want it confirmed by %s", c.group, got, c.want)
		}
	}
}
