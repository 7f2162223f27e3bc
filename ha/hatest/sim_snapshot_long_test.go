// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package hatest

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// TestChosenMemberFailsBeforeItsPromotion cuts the power of the member that an operator has chosen, as
// soon as it holds the leader lock. The other side must not take over, and the choice can be repeated.
func TestChosenMemberFailsBeforeItsPromotion(t *testing.T) {
	for name, durability := range map[string]ha.Durability{"asynchronous": {}, "lease": {K: 1}, "quorum": {K: 1, Quorum: true}} {
		for _, second := range []string{"same", "other", "same, in an empty store", "other, in an empty store"} {
			t.Run(name+"/then "+second, func(t *testing.T) {
				l, current, restored := loseTwoHostsWith(t, 1, durability, "successor")
				l.do("restore-store", "restart "+string(restored[0].name), "restart "+string(restored[1].name))
				l.pass(30 * time.Second)
				other := l.member(l.Primary())
				l.Restart(current.name)
				l.pass(45 * time.Second)
				rows := map[*member]map[int32]bool{current: l.rowsOf(current), other: l.rowsOf(other)}
				l.do("failover " + string(current.name) + " force")
				for i := 0; i < 100_000 && !l.Records().Reign.Chosen; i++ {
					l.pass(100 * time.Microsecond)
				}
				if r := l.Records().Reign; !r.Chosen || r.Holder != current.name {
					l.failf("term record %+v, want one that shows the choice of %s", r, current.name)
				}
				l.do("crash " + string(current.name))
				l.pass(time.Minute)
				if a := l.Records().Answers; len(a) == 0 || a[len(a)-1].Code != ha.AnswerFailed {
					l.failf("answers %+v, want a failure", a)
				}
				second, storeLost := strings.CutSuffix(second, ", in an empty store")
				if storeLost {
					l.wipeStore()
				}
				l.Restart(current.name)
				l.pass(time.Minute)
				if choices := l.forcedFailovers(); l.Primary() != "" || !slices.Contains(choices, current.name) || len(choices) < 2 {
					l.failf("primary %q and forced failovers to %v, want no primary and both choices", l.Primary(), choices)
				}
				for m := range rows {
					l.has(m, rows[m], "before the second choice")
				}
				chosen := map[string]*member{"same": current, "other": other}[second]
				l.choose(chosen, rows[chosen])
				if c := l.Records(); c.Recovery.Settled != c.Reign.Term || c.Recovery.Fork.Primary == "" {
					l.failf("recovery record %+v, want a fork that was settled in term %d", c.Recovery, c.Reign.Term)
				}
			})
		}
	}
}
