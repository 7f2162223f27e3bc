// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest_test

import (
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha/hatest"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// TestTwoHostsResumeWrites measures the outage with a device that takes at most 0.4 s.
func TestTwoHostsResumeWrites(t *testing.T) {
	for fault, limit := range map[string]time.Duration{
		"crash primary": 5 * time.Second, "crash standby": 5 * time.Second, "cut-link": 5 * time.Second,
		"reboot primary 1m": 3 * time.Second, "reboot standby 1m": 3 * time.Second,
	} {
		for seed := range uint64(20) {
			o := hatest.ThemedOptions(seed, 0, hatest.ThemeTwoHosts)
			o.Trace, o.WriteEvery = true, 20*time.Millisecond
			o.Settings.Durability.Quorum = false
			o.Settings.TTL, o.Settings.Heartbeat = 15*time.Second, time.Second
			c := hatest.NewCluster(o)
			c.Run(5*time.Second + time.Duration(seed)*50*time.Millisecond)
			testkit.Must(t, c.Do(fault))
			c.Run(limit - 200*time.Millisecond)
			acked := c.Acked()
			c.Run(200 * time.Millisecond)
			if c.Broken() != nil || c.Acked() == acked {
				t.Fatalf("%s, seed %d: no write is acknowledged after %v (%v):\n%s", fault, seed, limit, c.Broken(), strings.Join(c.Trace(), "\n"))
			}
		}
	}
}
