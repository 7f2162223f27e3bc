// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// After "forget", the first primary can have acknowledged writes that its standbys have yet to receive.
func TestFirstRuleProtectsEarlierWrites(t *testing.T) {
	in := promoting()
	in.View.Cluster.Settings.Durability.K, in.View.Cluster.Reign.Former = 1, ""
	in.View.Obs.LSN, in.View.Obs.Applied = 0x6000, 0x6000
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
	if e := elect(0x6000, ha.Request{}); e.Chosen != "m2" || e.Loss.Kind != ha.LossSafe {
		t.Errorf("after m2 has caught up, %q is chosen with the loss %v, want m2 and no loss", e.Chosen, e.Loss)
	}
}
