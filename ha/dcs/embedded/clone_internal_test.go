// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package embedded

import (
	"testing"

	"github.com/gausskit/gausskit/ha/dcs/embedded/control"
)

func TestCloneProblem(t *testing.T) {
	self := control.Node{Peer: control.Peer{Name: "m1", Host: "new", Port: 1}, Role: control.RoleWaiting, Instance: "mine"}
	silent, clone := control.Node{Role: control.RoleUnreachable}, identity{CloneOf: "old:1"}
	moved, twin := sighting{atOwn: self, moved: true}, sighting{atOwn: self, moved: true, twin: "old:1"}
	ledBy := func(epoch int64, peers ...control.Peer) control.Report {
		return control.Report{Leader: "m2", Nodes: []control.Node{{Peer: control.Peer{Name: "m2"}, Epoch: epoch, Peers: peers}}}
	}
	for name, tt := range map[string]struct {
		id     identity
		seen   sighting
		report control.Report
		starts bool
	}{
		"restart":                           {id: identity{Answered: "new:1"}, seen: sighting{atOwn: self}, starts: true},
		"has never reached itself":          {seen: sighting{atOwn: silent}, starts: true},
		"move":                              {id: identity{Answered: "old:1"}, seen: moved, starts: true},
		"original of an earlier release":    {seen: sighting{atOwn: control.Node{Role: control.RoleFollower}}},
		"same address, original is down":    {id: identity{Answered: "new:1"}, seen: sighting{atOwn: silent}},
		"new address, original is down":     {id: clone, seen: moved, report: ledBy(0)},
		"the originals were recovered":      {id: clone, seen: twin, report: ledBy(1)},
		"the clones were recovered":         {id: clone, seen: twin, report: ledBy(1, self.Peer), starts: true},
		"configured move, original runs":    {id: clone, seen: twin, report: ledBy(0, self.Peer)},
		"configured move, original is down": {id: clone, seen: moved, report: ledBy(0, self.Peer), starts: true},
		"clone has the original's address":  {id: clone, seen: sighting{atOwn: self}, starts: true},
	} {
		if got := cloneProblem(&self, &tt.id, &tt.seen, &tt.report); (got == "") != tt.starts {
			t.Errorf("%s: cloneProblem = %q, want starts = %t", name, got, tt.starts)
		}
	}
}
