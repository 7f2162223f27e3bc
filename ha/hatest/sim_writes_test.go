// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest_test

import (
	"slices"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/hatest"
)

// TestNewPrimaryTakesWritesSoon checks that when a primary in quorum mode dies, another member takes writes
// before the old lease has expired. In a healthy cluster, or with only the store down, the primary
// takes writes throughout.
func TestNewPrimaryTakesWritesSoon(t *testing.T) {
	for seed := range uint64(8) {
		until := map[ha.MemberID]ha.Instant{}
		gaps, hears := 0, false
		o := hatest.Options{Seed: seed, Settings: ha.Settings{Durability: ha.Durability{K: 1, Quorum: true}}}
		o.Decided = func(in *ha.Input, d *ha.Decision) {
			if was := until[in.Self.Name]; was != 0 && in.Now >= was {
				gaps++
			}
			until[in.Self.Name] = 0
			if end := ha.WritesUntil(in.Now, in.Self, &d.Machine, &in.View); end > in.Now {
				until[in.Self.Name], hears = end, in.View.Obs.Hears
			}
		}
		c, primary := restarted(t, o, "run 20s")
		gaps = 0
		for _, s := range []string{"run 20s", "writes off", "run 20s", "store down", "run 20s", "store up", "run 20s", "writes on", "run 5s", "crowd primary on", "run 20s", "crowd all off", "run 5s"} {
			if err := c.Do(s); err != nil {
				t.Fatal(err)
			}
			if gaps != 0 || until[primary] == 0 {
				t.Fatalf("seed %d, %s: %s was not the one for writes all the time", seed, s, primary)
			}
		}
		if err := c.Do("crash " + string(primary)); err != nil {
			t.Fatal(err)
		}
		began, most := c.Now(), 7*time.Second
		if hears {
			most = 4 * time.Second
		}
		for c.Primary() == primary || until[c.Primary()] == 0 {
			if c.Run(10 * time.Millisecond); c.Now()-began > most {
				t.Fatalf("seed %d: no member is marked as accepting writes %v after the crash", seed, most)
			}
		}
		if err := c.Broken(); err != nil {
			t.Errorf("seed %d broke a rule: %v; want no error", seed, err)
		}
	}
}

// TestWritesStayWithoutStoreAndStandby covers a primary that can reach neither the store nor one of
// its standbys. The primary must keep passing load balancer health checks while it tries to find
// out whether it has been replaced.
func TestWritesStayWithoutStoreAndStandby(t *testing.T) {
	for seed, ttl := range []time.Duration{2 * time.Second, 5 * time.Second, 30 * time.Second, 2 * time.Second, 5 * time.Second, 30 * time.Second} {
		var until ha.Instant
		var primary ha.MemberID
		gaps, looks := 0, 0
		o := hatest.Options{Seed: uint64(seed), Settings: ha.Settings{TTL: ttl, Durability: ha.Durability{K: 1, Quorum: true}}}
		o.Decided = func(in *ha.Input, d *ha.Decision) {
			if in.Self.Name != primary {
				return
			}
			was := until
			if until = ha.WritesUntil(in.Now, in.Self, &d.Machine, &in.View); was != 0 && was <= in.Now || until <= in.Now {
				gaps++
			}
			if slices.ContainsFunc(d.Actions, func(a ha.Action) bool { return a.Kind == ha.ActSeek }) {
				looks++
			}
		}
		var c *hatest.Cluster
		c, primary = restarted(t, o, "run 20s")
		for _, s := range []string{"store down", "run 2m", "crash standby", "run 2m", "store up", "run 1m"} {
			if err := c.Do(s); err != nil {
				t.Fatal(err)
			}
			if gaps != 0 {
				t.Fatalf("seed %d, %s: %s was not the one for writes all the time", seed, s, primary)
			}
			if s == "crash standby" && looks != 0 {
				t.Errorf("seed %d: %d looks at servers that stream", seed, looks)
			}
		}
		if looks == 0 {
			t.Errorf("seed %d: no member queried another server, so the test proves nothing", seed)
		}
		if err := c.Broken(); err != nil {
			t.Errorf("seed %d broke a rule: %v; want no error", seed, err)
		}
	}
}
