// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// TestStandbyWaitsForThePrimary checks how long a standby in quorum mode tolerates a silent
// primary, depending on what the primary's node reports about its server.
func TestStandbyWaitsForThePrimary(t *testing.T) {
	const suspect, limit = time.Second, 4 * time.Second
	down := func(s *ha.MemberStatus) { s.Running, s.Writable = false, false }
	for _, x := range []struct {
		name string
		says func(*ha.MemberStatus)
		dead bool // the primary's node is dead
		want time.Duration
	}{
		{"nothing unusual", func(*ha.MemberStatus) {}, false, suspect},
		{"down, and worth waiting for", func(s *ha.MemberStatus) { down(s); s.WaitFor = 1500 * time.Millisecond }, false, suspect + 1500*time.Millisecond},
		{"starting, and worth waiting for", func(s *ha.MemberStatus) { s.Writable, s.WaitFor = false, 1500*time.Millisecond }, false, suspect + 1500*time.Millisecond},
		{"back, and standbys are about to connect", func(s *ha.MemberStatus) { s.WaitFor = 1500 * time.Millisecond }, false, suspect + 2*time.Second},
		{"more than the settings allow", func(s *ha.MemberStatus) { down(s); s.WaitFor = time.Hour }, false, suspect + limit},
		{"the same of a node that has died", func(s *ha.MemberStatus) { down(s); s.WaitFor = time.Hour }, true, suspect},
		{"the same of an earlier run of the node", func(s *ha.MemberStatus) { down(s); s.WaitFor, s.Instance = time.Hour, "earlier" }, false, suspect},
		{"the same of one that is primary no more", func(s *ha.MemberStatus) { down(s); s.WaitFor, s.State = time.Hour, ha.StateStandby }, false, suspect},
		{"down, by a node of an older release", down, false, suspect + limit},
		{"stopping for a switchover", func(s *ha.MemberStatus) { s.State = ha.StateDemoting }, false, 4 * suspect},
		{"dead during a switchover", func(s *ha.MemberStatus) { s.State = ha.StateDemoting }, true, suspect},
		{"stopping after a fault", func(s *ha.MemberStatus) { s.State = ha.StateDemoting }, false, suspect},
		{"restarted on order", func(s *ha.MemberStatus) { s.Restarting = true }, false, suspect + ha.DefaultRestartLimit},
	} {
		for _, late := range []bool{false, true} {
			in := idleStandby()
			c := in.View.Cluster
			c.Settings.Durability, c.Settings.SuspectAfter, c.Settings.RestartLimit = ha.Durability{K: 1, Quorum: true}, suspect, limit
			c.Reign.Quorum, c.Reign.Promoted = true, true
			primary := c.Member("m1")
			primary.Status.State, primary.Status.Instance = ha.StatePrimary, c.Reign.Instance
			x.says(&primary.Status)
			if strings.HasSuffix(x.name, "switchover") {
				c.RequestRev, c.Request = c.Revision, ha.Request{Kind: ha.RequestSwitchover, Term: c.Reign.Term}
			}
			if x.dead {
				primary.SessionRev = 0
			}
			in.View.Obs.Streaming, in.View.ObsBegan = false, in.Now
			in.Machine.Heard = in.Now.Add(-x.want + 10*time.Millisecond)
			if late {
				in.Machine.Heard = in.Now.Add(-x.want)
			}
			d := ha.Decide(in)
			if doubts := d.Machine.Publishing.Suspect == c.Reign.Term; doubts != late {
				t.Errorf("%s: suspects the primary after %v: %v, want %v", x.name, in.Now.Sub(in.Machine.Heard), doubts, late)
			}
		}
	}
}

// TestSuspicionOutlastsAnotherObservation covers a WAL receiver timeout, which triggers a new
// observation. The manager must keep suspecting the primary until that observation completes.
// Otherwise the other members would abort the election.
func TestSuspicionOutlastsAnotherObservation(t *testing.T) {
	in := idleStandby()
	c := in.View.Cluster
	c.Settings.Durability = ha.Durability{K: 1, Quorum: true}
	c.Reign.Quorum, c.Reign.Promoted = true, true
	in.View.Obs.Streaming, in.View.ObsBegan = false, in.Now
	in.Machine.Heard = in.Now.Add(-c.Settings.WithDefaults().SuspectAfter)
	first := ha.Decide(in)
	if first.Machine.Publishing.Suspect != c.Reign.Term {
		t.Fatalf("the standby does not suspect the primary, want a suspicion")
	}
	in.Machine = first.Machine
	in.Machine.Published, in.Machine.Flights = first.Machine.Publishing, ha.Machine{}.Flights
	in.Now = in.Now.Add(time.Millisecond)
	in.Machine.ObsAfter = in.Now
	for _, a := range ha.Decide(in).Actions {
		if a.Kind == ha.ActPublish {
			t.Error("it says something else before it has looked")
		}
	}
}

// TestPrimaryReportsServerRestart checks that the primary reports a restart as soon as its server
// exits, and keeps reporting it until enough standbys have reconnected to confirm writes.
func TestPrimaryReportsServerRestart(t *testing.T) {
	in := idlePrimary()
	c, o := in.View.Cluster, &in.View.Obs
	c.Settings.Durability = ha.Durability{K: 1, Quorum: true}
	c.Reign.Quorum, c.Reign.Promoted, c.Reign.Instance = true, true, in.Self.Instance
	o.Sync = ha.SyncSet{K: 1, Members: []ha.MemberID{"m2", "m3"}}
	c.Rules = []ha.SyncRule{{Primary: "m1", K: 1, Members: o.Sync.Members}}
	in.Machine.Quorum, in.Machine.Took.Phases.Promoted = true, 3*time.Second
	healthy := *o
	for _, x := range []struct {
		what string
		see  func()
		want time.Duration
	}{
		{"healthy", func() {}, 0},
		{"killed, and something of it is left", func() { o.Answers, o.Writable, o.Receivers = false, false, nil }, 0},
		{"gone", func() { o.Running = false }, 3500 * time.Millisecond},
		{"starting", func() { o.Running, o.Recovering = true, true }, 3500 * time.Millisecond},
		{"back, without standbys", func() { *o = healthy; o.Receivers = nil }, 3500 * time.Millisecond},
		{"a standby streams", func() { *o = healthy; o.Receivers = healthy.Receivers[:1] }, 0},
	} {
		x.see()
		in.Now = in.Now.Add(50 * time.Millisecond)
		in.View.ObsBegan, in.Machine.Flights, in.Machine.ObsAfter, in.Machine.StoreAt, in.Machine.LeaseSent = in.Now, ha.Machine{}.Flights, 0, 0, in.Now
		d := ha.Decide(in)
		in.Machine = d.Machine
		if in.Machine.Flights[ha.LaneStore].Kind != ha.ActPublish { // the manager confirms its grant before it publishes
			in.Now++
			in.Machine.Flights, in.Machine.StoreAt, in.Machine.Confirmed, in.Machine.ConfirmAt = ha.Machine{}.Flights, 0, true, in.Now
			in.Machine = ha.Decide(in).Machine
		}
		in.Machine.Published = in.Machine.Publishing
		if got := in.Machine.Publishing.WaitFor; got != x.want {
			t.Errorf("%s: says that it is worth waiting for %v, want %v", x.what, got, x.want)
		}
	}
}

// TestStandbyConnectsWhenThePrimaryIsBack checks that a standby reconnects without waiting for its
// server's own retry. A standby that is already streaming is left alone.
func TestStandbyConnectsWhenThePrimaryIsBack(t *testing.T) {
	for _, streams := range []bool{false, true} {
		in := idleStandby()
		c, o := in.View.Cluster, &in.View.Obs
		c.Reign.Promoted = true
		primary, follows := &c.Member("m1").Status, 0
		primary.Address, o.Address = "m1:5432", "m1:5432"
		for i, see := range []func(){
			func() { o.Streaming = false },
			func() { primary.Running, primary.Writable = false, false },
			func() { primary.Running = true },
			func() { primary.Writable = true; o.Streaming = streams },
			func() {},
			func() {},
		} {
			see()
			in.Now = in.Now.Add(50 * time.Millisecond)
			in.View.ObsBegan = in.Now
			in.Machine.Flights, in.Machine.ObsAfter = ha.Machine{}.Flights, 0
			d := ha.Decide(in)
			in.Machine = d.Machine
			for _, a := range d.Actions {
				if a.Kind != ha.ActFollow {
					continue
				}
				if follows++; a.Upstream.Member != "m1" || i < 3 {
					t.Errorf("step %d: follows %+v, want m1, and not before step 3", i, a.Upstream)
				}
			}
		}
		if want := map[bool]int{false: 1, true: 0}[streams]; follows != want {
			t.Errorf("streams %v: %d orders to follow, want %d", streams, follows, want)
		}
	}
}
