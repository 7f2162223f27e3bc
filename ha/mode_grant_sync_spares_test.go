// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
)

func TestSpareConfirmsWhileAStandbyIsFrozen(t *testing.T) {
	inLab(t, func(l *lab) {
		var alter atomic.Pointer[func(*ha.Observation)]
		primary := l.healthy(3, func(c *ha.Config) {
			c.Settings.Durability.K, c.Tags.NeverPromote = 1, c.Name == "m3"
			c.Engine = alteredEngine{l.engines[c.Name], &alter}
		})
		frozen := l.other(primary, "m3")
		usesSpare := func() bool {
			return slices.ContainsFunc(l.status().Rules, func(r ha.SyncRule) bool { return slices.Contains(r.Members, "m3") })
		}
		l.eventually(time.Minute, "a set without m3", func() bool { return !usesSpare() })
		stall := func(o *ha.Observation) {
			o.Receivers[slices.IndexFunc(o.Receivers, func(r ha.Receiver) bool { return r.Member == frozen })].Flushed = 1
		}
		alter.Store(&stall)
		l.eventually(7*time.Second, "a set with m3", usesSpare)
		for range 20 {
			if l.pass(500 * time.Millisecond); !usesSpare() {
				l.Fatalf("m3 has left the set while %s is frozen", frozen)
			}
		}
		alter.Store(nil)
		l.eventually(5*time.Second, "a set without m3 again", func() bool { return !usesSpare() })
	})
}
