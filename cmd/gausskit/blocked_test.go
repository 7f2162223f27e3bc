// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package main

import (
	"testing"

	"github.com/gausskit/gausskit/ha"
)

// TestStatusOfBlockedWrites checks the status when the primary is healthy, but both synchronous
// standbys are stopped.
func TestStatusOfBlockedWrites(t *testing.T) {
	l := newLab(t, "m1", "m2", "m3")
	l.run("status", "--check").wants(t, exitDone)
	l.run("status", "-o", "json").wants(t, exitDone, `"writesBlocked": false`, `"activeAlarms": []`)
	primary := l.status().Primary
	for name, node := range l.nodes {
		if name != primary {
			if err := node.Close(t.Context()); err != nil {
				t.Fatal(err)
			}
		}
	}
	l.eventually(func(s *ha.ClusterStatus) bool { _, blocked := s.WritesBlocked(); return blocked })
	const cause = "0 of 1 required synchronous standbys are streaming"
	l.run("status", "--check").wants(t, exitFound, "orders: primary "+string(primary)+", writes are blocked since ", cause, "[writes-blocked, since ", "no member could take over")
	l.run("status", "-o", "json").wants(t, exitDone, `"writesBlocked": true`, `"code": "writes-blocked"`, cause)
	l.run("explain").wants(t, exitDone, cause, "gausskit edit-config --set durability.degrade=5s", "alarms.md#writes-blocked", "Probably a consequence of manager-down")
	l.run("explain", "archive-failing").wants(t, exitDone, "archive_command")
}
