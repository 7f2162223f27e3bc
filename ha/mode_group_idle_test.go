// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// TestHealthyFollowerIsNotCopied observes a restarted DCF follower for 40 s. Its data is replaced
// only if it has a leader and still receives nothing.
func TestHealthyFollowerIsNotCopied(t *testing.T) {
	for name, tt := range map[string]struct {
		timeline   uint32
		behind     ha.LSN
		leaderless int // seconds until it finds the leader
		copied     bool
	}{
		"new leader has written nothing": {timeline: 5},
		"has just found the leader":      {timeline: 6, behind: 4096, leaderless: 35},
		"receives nothing":               {timeline: 6, behind: 4096, copied: true},
		"stuck on the old timeline":      {timeline: 5, behind: 4096, copied: true},
	} {
		t.Run(name, func(t *testing.T) {
			c := led(3)
			c.Settings, c.SettingsRev = ha.Settings{Arbitration: ha.ArbitrationDCF}, 1
			c.Reign.Timeline, c.Member("m1").Status.Timeline = 6, 6
			in := quiet("m2", ha.StateStandby, c)
			o, m := &in.View.Obs, &in.Machine
			o.Timeline, o.LSN, o.Upstream = tt.timeline, c.Member("m1").Status.LSN-tt.behind, "m1"
			copied := false
			for second := range 40 {
				o.Streaming = second > tt.leaderless
				o.Group = &ha.Group{Node: 2, Role: ha.GroupFollower, Term: 6, Leader: 1, Majority: o.Streaming}
				in.Now = in.Now.Add(time.Second)
				m.LeaseSent, m.Flights, in.View.ObsBegan = in.Now, ha.Machine{}.Flights, in.Now
				*m = ha.Decide(in).Machine
				copied = copied || m.Group.Ask != "" // the poll that precedes a copy
			}
			if copied != tt.copied {
				t.Errorf("copied: %t, want %t", copied, tt.copied)
			}
		})
	}
}
