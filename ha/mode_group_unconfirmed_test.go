// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
)

// reignWrittenBy lets a DCF leader decide, and returns the record of the term that it writes, or nil.
func reignWrittenBy(t *testing.T, name ha.MemberID, state ha.State, recorded, observed bool) *ha.Reign {
	t.Helper()
	c := led(3)
	c.Settings, c.SettingsRev = ha.Settings{Arbitration: ha.ArbitrationDCF}, 1
	c.Reign.Elected, c.Reign.Unconfirmed = 6, recorded
	in := quiet(name, state, c)
	in.Self.CanElect = true
	o := &in.View.Obs
	o.Group = &ha.Group{Node: 1, Role: ha.GroupLeader, Term: 6, Leader: 1, Majority: true}
	if name != c.Reign.Holder {
		o.Group.Term++
	}
	o.Role = ha.RolePrimary
	o.Writable, o.Unconfirmed = true, observed
	for _, a := range ha.Decide(in).Actions {
		if a.Kind != ha.ActReign {
			continue
		}
		for _, op := range a.Txn.Then {
			if r := new(ha.Reign); strings.HasSuffix(op.Key, "/reign") && json.Unmarshal([]byte(op.Value), r) == nil {
				return r
			}
		}
	}
	return nil
}

func TestGroupRecordsUnconfirmedCommits(t *testing.T) {
	for _, recorded := range []bool{false, true} {
		for _, observed := range []bool{false, true} {
			r := reignWrittenBy(t, "m1", ha.StateLeading, recorded, observed)
			if (r != nil) != (recorded != observed) || (r != nil && r.Unconfirmed != observed) {
				t.Errorf("recorded %t, observed %t: the leader writes %+v, want only a change of Unconfirmed", recorded, observed, r)
			}
			r = reignWrittenBy(t, "m2", ha.StateStandby, recorded, observed)
			if safe := !recorded && !observed; r == nil || (r.Loss.Kind == ha.LossSafe) != safe || (r.LossReason == "") != safe {
				t.Errorf("recorded %t, observed %t: the next leader writes %+v, want safe: %t", recorded, observed, r, safe)
			}
		}
	}
}

func TestSurvivorOfUnconfirmedCommitsIsNotSafe(t *testing.T) {
	for _, unconfirmed := range []bool{false, true} {
		c := lostMajority(func(c *ha.Cluster) { c.Reign.Unconfirmed = unconfirmed }, alive("m2"), alive("m3"))
		for i := range c.Members {
			g := &c.Members[i].Status.Group
			g.Exact, g.Held = true, "r1"
		}
		p := ha.MakePlan("c1", c, ha.RunModeSpec{Mode: ha.RunMinority, Survivor: "m1"}.Order(), nil)
		if safe := p.Loss.Kind == ha.LossSafe; safe == unconfirmed {
			t.Errorf("with unconfirmed commits %t, the plan has the loss %v (refused: %q)", unconfirmed, p.Loss, p.Refused)
		}
	}
}
