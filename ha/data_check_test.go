// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
)

func TestDamagedMemberIsNotSynchronous(t *testing.T) {
	for _, c := range []struct {
		name      string
		check     ha.DataCheck
		othersRun bool
		want      []ha.MemberID
	}{
		{"damaged", ha.DataCheck{Unfit: "damaged", NoSync: true}, true, []ha.MemberID{"m2"}},
		{"damaged, and no other standby runs", ha.DataCheck{Unfit: "damaged", NoSync: true}, false, []ha.MemberID{"m2"}},
		{"being checked", ha.DataCheck{Unfit: "being checked"}, true, []ha.MemberID{"m2"}},
		{"being checked, and no other standby runs", ha.DataCheck{Unfit: "being checked"}, false, []ha.MemberID{"m3"}},
		{"has the primary's damage", ha.DataCheck{State: ha.DataCheckFailed}, true, []ha.MemberID{"m2", "m3"}},
	} {
		records := idlePrimary().View.Cluster
		s := &records.Member("m3").Status
		if s.DataCheck, s.Unfit = c.check, c.check.Unfit; !c.othersRun {
			dead(records.Member("m2"))
		}
		if got := ha.WantedSync(records, "m1", 1).Members; !slices.Equal(got, c.want) {
			t.Errorf("m3 %s: the synchronous standbys are %v, want %v", c.name, got, c.want)
		}
	}
}

// Managers of older releases do not know DataCheck, so the obstacle must also be in Unfit.
func TestDamagedMemberPublishesThatItIsUnfit(t *testing.T) {
	in := idleStandby()
	in.View.Obs.DataCheck = ha.DataCheck{State: ha.DataCheckFailed, Unfit: "its data is damaged"}
	if got := ha.Decide(in).Machine.Publishing; got.Unfit != "its data is damaged" || got.Problem != "" {
		t.Errorf("the status has Unfit %q and Problem %q, want the damage only in Unfit", got.Unfit, got.Problem)
	}
}

func TestReinitFromDamagedPrimaryIsRefused(t *testing.T) {
	c := idlePrimary().View.Cluster
	c.Member("m1").Status.DataCheck.State = ha.DataCheckFailed
	order := ha.Order{Kind: ha.OrderReinit, Member: "m2"}
	if p := ha.MakePlan("c1", c, order, nil); !strings.Contains(p.Refused, "only intact copy") {
		t.Errorf("the refusal is %q, want one that protects the intact copy", p.Refused)
	}
	order.Force = true
	if p := ha.MakePlan("c1", c, order, nil); p.Refused != "" || !strings.Contains(p.Risk, "same damage") {
		t.Errorf("a forced reinit has the refusal %q and the risk %q, want only a risk", p.Refused, p.Risk)
	}
}

func TestCheckedMemberIsPreferred(t *testing.T) {
	for state, want := range map[ha.DataCheckState]ha.MemberID{ha.DataCheckPassed: "m2", ha.DataCheckPending: "m3", ha.DataCheckInconclusive: "m3"} {
		c := idlePrimary().View.Cluster
		c.Member("m2").Status.DataCheck.State, c.Member("m3").Status.DataCheck.State = state, ha.DataCheckPassed
		if p := ha.MakePlan("c1", c, ha.Order{Kind: ha.OrderSwitchover}, nil); p.Target != want {
			t.Errorf("the check of m2 is %s: the switchover goes to %q (%s), want %s", state, p.Target, p.Refused, want)
		}
	}
}
