// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest_test

import (
	"testing"
	"time"
)

// TestPrimaryThatRejectsStandbys covers a primary that rejects its standbys' logins. The primary
// keeps its role while the problem may still be fixed in place, or if every other member would have
// the same problem. Otherwise another member is promoted after HangLimit, because its access rules
// may be correct.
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

// TestServerThatRejectedStandbys checks that failover after the loss of the primary's machine is
// not delayed if the primary had earlier rejected its standbys.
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
