// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package hatest_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/hatest"
)

// TestLostHostIsReplacedSoon checks that another member has the database's lock one second after
// the session of the primary's host has expired. The database itself then runs a reform, which took
// two seconds on a real server. Runs in which fencing fails are excluded, because each failed
// attempt adds a second.
func TestLostHostIsReplacedSoon(t *testing.T) {
	set := ha.Settings{Arbitration: ha.ArbitrationStorage}.WithDefaults()
	const sweep = 500 * time.Millisecond
	var longest time.Duration
	counted := 0
	for seed := range uint64(60) {
		c := hatest.NewCluster(hatest.Options{Seed: seed, Members: 2 + int(seed%2), Storage: true, Settings: set, Sweep: sweep, Trace: true})
		if !c.Settle(5 * time.Minute) { // some reforms include a long recovery
			t.Fatalf("seed %d: the cluster did not settle within 5 minutes", seed)
		}
		old := c.Primary()
		c.Crash(old)
		began := c.Now()
		for {
			c.Run(10 * time.Millisecond)
			dms := c.Records().DMS
			if x := dms.Holder(ha.LockReformer); x != nil && x.Name != old {
				break
			}
			if c.Broken() != nil || c.Now() > began+time.Minute {
				t.Fatalf("seed %d: no other instance took over (broken rule: %v)", seed, c.Broken())
			}
		}
		if slices.ContainsFunc(c.Trace(), func(line string) bool { return strings.Contains(line, "kick: failed") }) {
			continue
		}
		longest = max(longest, c.Now()-began)
		counted++
	}
	if counted < 40 {
		t.Errorf("%d runs reached the tested case, want at least 40", counted)
	}
	if limit := set.TTL + sweep + time.Second; longest > limit {
		t.Errorf("the lock moved after %v, want %v at most", longest, limit)
	}
	t.Logf("at most %v, TTL %v", longest, set.TTL)
}
