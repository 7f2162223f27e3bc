// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package ha_test

import (
	"testing"

	"github.com/gausskit/gausskit/ha"
)

// TestSymmetricRulesGetTheSameLossVerdict enumerates all pairs of rules for up to five members, and checks that each pair
// gets the same verdict as its orbit (the cases that differ from it only in member names). That
// shows that the orbits are complete, and that verdicts do not depend on names.
func TestSymmetricRulesGetTheSameLossVerdict(t *testing.T) {
	for n := 2; n <= 5; n++ {
		verdicts, used := map[orbit]ha.Loss{}, map[orbit]bool{}
		few, all := &lossChecker{t: t}, &lossChecker{t: t}
		orbits(n, false, func(o *orbit) { verdicts[*o] = few.check(o.model()) })
		for s1 := set(0); s1 < 1<<n; s1 += 2 {
			for s2 := set(0); s2 < 1<<n; s2 += 2 {
				for seen := set(0); seen < 1<<n; seen++ {
					o := orbit{n: n, seenP: seen.has(0), former: -1}
					for i := 1; i < n; i++ {
						o.kinds[s1>>i&1|s2>>i&1<<1|seen>>i&1<<2]++
					}
					for o.k1 = 0; o.k1 <= s1.size()+1; o.k1++ {
						for o.k2 = 0; o.k2 <= s2.size()+1; o.k2++ {
							m := &lossModel{rules: []modelRule{{0, o.k1, s1}, {0, o.k2, s2}}, seen: seen, ends: ends(n, o.k1+o.k2)}
							got := all.check(m)
							want, ok := verdicts[o]
							if !ok || got.Kind != want.Kind {
								t.Fatalf("%v: loss = %v, want %v as for the symmetric case (found: %v)", m, got, want, ok)
							}
							used[o] = true
						}
					}
				}
			}
		}
		if len(used) != len(verdicts) {
			t.Errorf("%d members: %d orbits made, %d found", n, len(verdicts), len(used))
		}
		t.Logf("%d members: %d configurations in %d orbits", n, all.configs, len(verdicts))
	}
}
