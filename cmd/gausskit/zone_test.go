// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"testing"

	"github.com/gausskit/gausskit/ha"
)

func TestSwitchoverToZone(t *testing.T) {
	l := newLab(t)
	l.startMember("m1", ha.Tags{Zone: "east"})
	l.eventually(func(s *ha.ClusterStatus) bool { return s.Primary == "m1" })
	l.startMember("m2", ha.Tags{Zone: "west"})
	l.startMember("m3", ha.Tags{Zone: "west", Priority: 1})
	l.startMember("m4", ha.Tags{Zone: "west", Priority: 2, NeverPromote: true})
	l.startMember("m5", ha.Tags{Zone: "north", NeverPromote: true})
	l.eventually(func(s *ha.ClusterStatus) bool {
		streaming := 0
		for _, m := range s.Members {
			if m.Status.Streaming {
				streaming++
			}
		}
		return s.Writable && streaming == 4 && len(s.Alarms()) == 0
	})

	l.run("switchover", "m2", "--zone", "west").wants(t, exitUsage, "either")
	l.run("switchover", "--zone", "", "--yes").wants(t, exitUsage, "--zone")
	l.run("switchover", "--zone", "south", "--yes").wants(t, exitRefused, "no member is in zone south")
	l.run("switchover", "--zone", "east", "--yes").wants(t, exitRefused, "m1 is already in zone east")
	l.run("switchover", "--zone", "north", "--dry-run").wants(t, exitRefused, "no member of zone north can take over: m5")
	l.run("switchover", "--zone", "west", "--yes").wants(t, exitDone, "m3 is the primary")
}
