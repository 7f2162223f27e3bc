// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// TestLongWaitGivesNoTurn lets m2 wait for a store recovery. When m3 returns with more WAL, the time
// that m2 has waited must not count as m3's turn.
func TestLongWaitGivesNoTurn(t *testing.T) {
	in := election()
	in.Machine.FreeSince = in.Now.Add(-30 * time.Second)
	in.View.Cluster = records(3, refilled(false), back, of("m1", at(0x4000)), member("m3", dead), member("m2", func(m *ha.Member) { m.Lease = 7 }))
	d := ha.Decide(in)
	if d.Election == nil || d.Election.Hold != ha.HoldOutdated {
		t.Fatalf("election without m3 = %+v, want it on hold", d.Election)
	}
	in.Machine = d.Machine
	m3 := in.View.Cluster.Member("m3")
	m3.SessionRev, m3.Session.Instance, m3.Status.LSN = 20, "run3", 0x6000
	d = ha.Decide(in)
	if e := d.Election; e == nil || e.Chosen != "m3" || e.Hold != ha.HoldTurn {
		t.Fatalf("election after m3 has returned = %+v, want m3 to go first", e)
	}
	in.Machine = d.Machine
	in.Now = d.Election.Until
	in.Machine.LeaseSent, in.View.ObsBegan = in.Now, in.Now
	if e := ha.Decide(in).Election; e == nil || e.Chosen != "m2" {
		t.Errorf("election after the turn of m3 = %+v, want m2 chosen", e)
	}
}

func TestRecoveryNamesWhatKeepsRunningMembersFromReporting(t *testing.T) {
	silent := func(s *ha.MemberStatus) { s.Final = 0 }
	paused := func(c *ha.Cluster) { c.PauseRev, c.Pause = 4, ha.Pause{By: "operator", Starting: true} }
	c := records(3, refilled(false), back, paused, inDowntime("m1", 0), of("m1", silent), of("m3", silent))
	got := ha.MakePlan("c", c, ha.Order{Kind: ha.OrderFailover, To: "m2"}, nil).Refused
	if !strings.Contains(got, "m1 is in downtime") || !strings.Contains(got, "during a pause") || strings.Contains(got, "--force") {
		t.Errorf("refusal = %q, want the downtime and the pause, and no forced failover", got)
	}
}
