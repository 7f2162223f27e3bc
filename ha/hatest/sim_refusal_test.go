// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest_test

import (
	"testing"
	"time"
)

// TestPrimaryThatRejectsStandbys checks that a primary that rejects its standbys keeps its role as
// long as the problem may be fixed in place or would be the same on any other member. After
// HangLimit another member is tried, whose access rules may be better.
func TestPrimaryThatRejectsStandbys(t *testing.T) {
	set := asking(false).WithDefaults()
	for _, x := range []struct {
		who   string
		lasts time.Duration
		moved bool
	}{
		{"primary", set.HangLimit / 2, false},
		{"primary", 2 * set.HangLimit, true},
		{"all", 20 * set.HangLimit, false},
	} {
		for seed := range uint64(6) {
			c := sighted(t, seed, set)
			before := c.Term()
			if err := c.Do("turn-away " + x.who + " on"); err != nil {
				t.Fatal(err)
			}
			c.Run(x.lasts)
			if moved := c.Term() != before; moved != x.moved {
				t.Errorf("%s for %v, seed %d: term %d after %d", x.who, x.lasts, seed, c.Term(), before)
			}
			if err := c.Do("turn-away all off"); err != nil {
				t.Fatal(err)
			}
			c.Run(20 * time.Second)
			if err := c.Broken(); err != nil {
				t.Fatal(err)
			}
		}
	}
}

// TestServerThatRejectedStandbys checks that a server that has rejected its standbys is replaced as
// quickly as any other when its machine is lost.
func TestServerThatRejectedStandbys(t *testing.T) {
	set := asking(false)
	bound := set.Bound().NodeCrash
	for seed := range uint64(6) {
		c := sighted(t, seed, set)
		if err := c.Do("turn-away primary on"); err != nil {
			t.Fatal(err)
		}
		c.Run(5 * time.Second)
		c.Crash(c.Primary())
		if took, limit := gap(c, bound.Detect+bound.Decide), bound.Detect+bound.Decide; took > limit {
			t.Errorf("seed %d: %v without writes, bound %v", seed, took, limit)
		}
		if err := c.Broken(); err != nil {
			t.Fatal(err)
		}
	}
}
