// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"slices"
	"testing"

	"github.com/gausskit/gausskit/ha"
)

// TestCommandsExplainAnIncident verifies that the commands show an on-call operator what is wrong
// and what to do.
func TestCommandsExplainAnIncident(t *testing.T) {
	l := newLab(t, "m1", "m2", "m3")
	first := l.status().Primary
	l.run("pause", "--reason", "new switch", "-y").wants(t, exitDone)
	l.servers.Server(first).Kill()
	l.eventually(func(s *ha.ClusterStatus) bool { return !s.Writable && len(s.Alarms()) > 0 })
	l.run("list").wants(t, exitDone, "writes are blocked on "+string(first), ", paused", "no server")
	l.run("explain").wants(t, exitDone, "the pause by anna", `"gausskit resume"`)
	l.run("resume", "-y").wants(t, exitDone)
	now := l.eventually(func(s *ha.ClusterStatus) bool { return s.Writable && s.Pause == nil && len(s.Alarms()) == 0 })

	ended, cancel := context.WithCancel(context.Background())
	cancel()
	for name, node := range l.nodes {
		if name != now.Primary {
			_ = node.Close(ended) // the context is done, so this stops the node immediately
		}
	}
	l.eventually(func(s *ha.ClusterStatus) bool { // a manager reports that it is stopping before its session ends
		return !slices.ContainsFunc(s.Members, func(m ha.MemberReport) bool { return m.Alive && m.Name != now.Primary })
	})
	l.run("failover", "-y").wants(t, exitRefused, ": its manager is not running")
}
