// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// copiedFollower returns the input of m2, whose WAL is behind that of the leader m1, which has 3,000 log entries.
func copiedFollower() *ha.Input {
	c := led(3, of("m1", func(s *ha.MemberStatus) {
		s.LSN += 4096
		s.Group = ha.GroupStatus{Node: 1, Role: ha.GroupLeader, Term: 6, Leader: 1, Majority: true, Index: 3000, Weight: 1, Total: 3}
	}))
	c.Settings, c.SettingsRev = ha.Settings{Arbitration: ha.ArbitrationDCF}, 1
	c.Reign.Elected = 6
	in := quiet("m2", ha.StateStandby, c)
	in.Self.CanElect = true
	in.View.Obs.Group = &ha.Group{Node: 2, Role: ha.GroupFollower, Term: 6, Leader: 1, Majority: true, Index: 3000, Applied: 100}
	return in
}

// applyFor lets the follower decide once a second while it applies some entries, and returns its last status.
func applyFor(t *testing.T, in *ha.Input, seconds int, entries uint64) (last ha.GroupStatus) {
	t.Helper()
	for range seconds {
		in.Now = in.Now.Add(time.Second)
		in.View.ObsBegan = in.Now
		in.View.Obs.Group.Applied += entries
		in.Machine.LeaseSent, in.Machine.RenewAt = in.Now, in.Now.Add(time.Second)
		out := ha.Decide(in)
		in.Machine = out.Machine
		clear(in.Machine.Flights[:])
		for _, a := range out.Actions {
			if a.Kind == ha.ActPublish {
				var st ha.MemberStatus
				testkit.Must(t, json.Unmarshal([]byte(a.Txn.Then[0].Value), &st))
				last = st.Group
			}
		}
	}
	return last
}

func TestFollowerThatAppliesEntriesKeepsItsData(t *testing.T) {
	for _, entries := range []uint64{0, 1} {
		in := copiedFollower()
		applyFor(t, in, 60, entries)
		if asks := in.Machine.Group.Ask != ""; asks != (entries == 0) {
			t.Errorf("after a minute at %d entries a second, the follower requests a copy: %t", entries, asks)
		}
	}
}

func TestFollowerCatchesUpWithTheLeadersEntries(t *testing.T) {
	in := copiedFollower()
	if st := applyFor(t, in, 2, 1000); !st.CatchingUp {
		t.Errorf("at entry 2,100 of 3,000, the status is %+v, want CatchingUp", st)
	}
	in.View.Cluster.Member("m1").Status.Group.Index = 9000
	if st := applyFor(t, in, 1, 1000); st.CatchingUp || st.Node == 0 {
		t.Errorf("at entry 3,100, the status is %+v, want no CatchingUp although the leader has written more", st)
	}
}
