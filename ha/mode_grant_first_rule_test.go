// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// After "forget", the first primary can have acknowledged writes that its standbys have yet to receive.
func TestFirstRuleProtectsEarlierWrites(t *testing.T) {
	in := promoting()
	in.View.Cluster.Settings.Durability.K, in.View.Cluster.Reign.Former = 1, ""
	in.View.Obs.LSN, in.View.Obs.Applied = 0x6000, 0x5000
	d := ha.Decide(in)
	var rules []ha.SyncRule
	if err := json.Unmarshal([]byte(written(&d, "/sync")), &rules); err != nil {
		t.Fatalf("the promotion records no rules: %v", err)
	}
	elect := func(m2 ha.LSN, q ha.Request) *ha.Election {
		c := records(3, of("m2", at(m2)), func(c *ha.Cluster) { c.Rules = rules })
		return ha.Elect(c, in.View.Cluster.Settings, nil, time.Minute, q, "m2")
	}
	if e := elect(0x5000, ha.Request{}); e.Chosen != "" {
		t.Errorf("%s is chosen without the first primary's WAL", e.Chosen)
	}
	if e := elect(0x5000, ha.Request{Kind: ha.RequestFailover, Force: true}); e.Chosen == "" || e.Loss.Kind == ha.LossSafe {
		t.Errorf("a forced failover chooses %q with the loss %v, want a member and a loss", e.Chosen, e.Loss)
	}
	behind := records(3, func(c *ha.Cluster) { c.Rules = rules })
	if p := ha.MakePlan("c1", behind, ha.Order{Kind: ha.OrderFailover}, nil); !strings.Contains(p.Refused, "first primary") {
		t.Errorf("the plan of a failover is refused with %q, want the missing WAL as the cause", p.Refused)
	}
	if e := elect(0x6000, ha.Request{}); e.Chosen != "m2" || e.Loss.Kind != ha.LossSafe {
		t.Errorf("after m2 has caught up, %q is chosen with the loss %v, want m2 and no loss", e.Chosen, e.Loss)
	}
}

// A forced removal deletes the record of what a member has confirmed, while the rules still rely on it.
func TestRemovedMemberMustCatchUpBeforeItVotes(t *testing.T) {
	for _, counted := range []ha.MemberID{"m2", "m3"} {
		in := quiet("m2", ha.StateStarting, records(3, rule("m1", 1, counted), of("m1", at(0x9000))))
		in.Self.CanSave, in.View.Obs.Applied = true, 0x5000
		me := in.View.Cluster.Member("m2")
		me.Known, me.Status = false, ha.MemberStatus{}
		in.View.Cluster.Identity.Timeline = 1
		if got := ha.Decide(in).Machine.Publishing.Short; (got == 0x9000) != (counted == "m2") {
			t.Errorf("with a rule for %s, m2 reports Short = %v", counted, got)
		}
	}
}
