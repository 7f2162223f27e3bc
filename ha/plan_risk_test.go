// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
)

func TestFailoverThatWouldWaitForAbsentMembersIsRefused(t *testing.T) {
	wiped := func(s *ha.MemberStatus) {
		*s = ha.MemberStatus{Instance: s.Instance, State: ha.StateRebuilding, Data: ha.DataNone}
	}
	for name, c := range map[string]*ha.Cluster{
		"too few standbys": records(3, member("m3", dead), rule("m1", 1, "m2", "m3")),
		"degraded primary": records(2, markedDegraded),
		"wiped standby":    records(3, rule("m1", 1, "m2", "m3"), of("m3", wiped)),
		"restored standby": records(3, rule("m1", 1, "m2", "m3"), of("m3", func(s *ha.MemberStatus) { s.LSN, s.Short, s.Final = 0x2000, 0x5000, 0 })),
		"wiped primary":    records(3, back, of("m1", wiped), member("m3", dead), rule("m1", 1, "m2", "m3")),
	} {
		if p := ha.MakePlan("c", c, ha.Order{Kind: ha.OrderFailover}, nil); p.Refused == "" {
			t.Errorf("%s: the failover is accepted, want a refusal", name)
		}
		if p := ha.MakePlan("c", c, ha.Order{Kind: ha.OrderFailover, Force: true}, nil); p.Refused != "" || p.Risk == "" {
			t.Errorf("%s: the forced failover has refusal %q and risk %q, want only a risk", name, p.Refused, p.Risk)
		}
	}
}

func TestForgetOfARestoredClusterAllowsForAnUndo(t *testing.T) {
	c := records(1, of("m1", func(s *ha.MemberStatus) { s.Backups.Restored.LSN = 0x4000 }))
	if p := ha.MakePlan("c", c, ha.Order{Kind: ha.OrderForget, Confirm: "c"}, nil); !strings.Contains(p.Risk, "primary from before the restore") {
		t.Errorf("risk = %q, want it to name the primary from before the restore", p.Risk)
	}
}

func TestReinitOfAnOutvotedMemberHasARisk(t *testing.T) {
	c := led(3, of("m2", func(s *ha.MemberStatus) { s.DataCheck = ha.DataCheck{State: ha.DataCheckFailed, Outvoted: true} }))
	if p := ha.MakePlan("c", c, ha.Order{Kind: ha.OrderReinit, Member: "m2"}, nil); p.Refused != "" || p.Risk == "" {
		t.Errorf("the plan has refusal %q and risk %q, want only a risk", p.Refused, p.Risk)
	}
}

func TestSuccessorThatArchivesDifferentlyHasARisk(t *testing.T) {
	const text = "no WAL is archived while m2 is the primary"
	c := led(3, of("m2", func(s *ha.MemberStatus) { s.Warnings = s.Warnings.With("archiving-differs", text) }))
	for _, kind := range []ha.OrderKind{ha.OrderSwitchover, ha.OrderFailover} {
		for to, want := range map[ha.MemberID]bool{"m2": true, "m3": false} {
			if p := ha.MakePlan("c", c, ha.Order{Kind: kind, To: to}, nil); p.Refused != "" || strings.Contains(p.Risk, text) != want {
				t.Errorf("%v to %s has refusal %q and risk %q; want no refusal, and the archive named: %v", kind, to, p.Refused, p.Risk, want)
			}
		}
	}
}

// TestOnlyStandbyCanBeForcedWhileItWaitsToRejoin covers a member that needs a primary to leave its state.
func TestOnlyStandbyCanBeForcedWhileItWaitsToRejoin(t *testing.T) {
	for data, accepted := range map[ha.DataState]bool{ha.DataPresent: true, ha.DataBroken: false} {
		c := records(3, member("m3", dead), of("m2", func(s *ha.MemberStatus) { s.State, s.Data = ha.StateRebuilding, data }))
		if p := ha.MakePlan("orders", c, ha.Order{Kind: ha.OrderFailover, To: "m2", Force: true}, nil); (p.Refused == "") != accepted {
			t.Errorf("with data that is %v: the refusal is %q, want the failover accepted: %t", data, p.Refused, accepted)
		}
	}
}
