// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"testing"

	"github.com/gausskit/gausskit/ha"
)

func TestFailoverOnSharedStorageChoosesItsTarget(t *testing.T) {
	for name, tt := range map[string]struct {
		order ha.Order
		want  ha.MemberID // "" if it is refused
	}{
		"the best":          {ha.Order{}, "m2"},
		"a named standby":   {ha.Order{To: "m2"}, "m2"},
		"an unknown member": {ha.Order{To: "m9"}, ""},
		"a tagged member":   {ha.Order{To: "m3"}, ""},
		"the same by force": {ha.Order{To: "m3", Force: true}, "m3"},
	} {
		c := electedBy(ha.ArbitrationStorage)
		c.Member("m1").Status.Running = false
		c.Member("m3").Status.Tags.NeverPromote = true
		tt.order.Kind = ha.OrderFailover
		p := ha.MakePlan("c1", c, tt.order, nil)
		if refused := p.Refused != ""; refused != (tt.want == "") || (!refused && p.Order.To != tt.want) {
			t.Errorf("%s: the plan has the target %q and the refusal %q, want the target %q", name, p.Order.To, p.Refused, tt.want)
		}
	}
}
