// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member_test

import (
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/member"
	"github.com/gausskit/gausskit/ha/opengauss"
	"github.com/gausskit/gausskit/ha/postgres"
)

// TestWriteProbe verifies that each member uses a write probe, unless its file
// disables it. Read-only checks do not detect a full disk.
func TestWriteProbe(t *testing.T) {
	for _, test := range []struct {
		word        string
		arbitration ha.Arbitration
		want        ha.ProbeUse // 0 for no probe
	}{
		{"handover", ha.ArbitrationGrant, ha.ProbeTriggers},
		{"tell", ha.ArbitrationGrant, ha.ProbeVetoes},
		{"off", ha.ArbitrationGrant, 0},
		{"handOver", ha.ArbitrationDCF, ha.ProbeVetoes},
	} {
		var c member.Config
		if err := c.Server.WriteProbe.UnmarshalText([]byte(test.word)); err != nil {
			t.Fatal(err)
		}
		c.Settings.Arbitration = test.arbitration
		for _, e := range []member.Engine{new(postgres.Engine), new(opengauss.Engine)} {
			var got ha.ProbeUse
			for _, p := range member.NodeConfig(&c, e, nil, nil).Probes {
				got |= p.Uses
			}
			if got != test.want {
				t.Errorf("%s, %v, %T: %d, want %d", test.word, test.arbitration, e, got, test.want)
			}
		}
	}
	if err := new(member.WriteProbe).UnmarshalText([]byte("on")); err == nil {
		t.Error("on is not refused")
	}
}
