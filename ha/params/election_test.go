// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package params_test

import (
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

func TestPlansConsiderRejectedParameters(t *testing.T) {
	withCluster(t, func(c *cluster) {
		p := c.plan("rejected_by", "m2", false)
		p.Refused = "" // as if m2 had been down during the review
		c.apply(p, ha.ErrFailed, "not on this host")
		c.expect("rejected_by", "m2", "!", "m2")
		for to, want := range map[ha.MemberID]ha.MemberID{"": "m3", "m2": "m2"} {
			plan, err := c.admin.Plan(c.Context(), ha.Order{Kind: ha.OrderSwitchover, To: to})
			if testkit.Must(c, err); plan.Target != want || strings.Contains(plan.Risk, "parameters") != (want == "m2") {
				c.Errorf("a switchover to %q has the target %s and the risk %q", to, plan.Target, plan.Risk)
			}
		}
	})
}
