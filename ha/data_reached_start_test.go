// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"slices"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/internal/lineage"
)

// TestCrashedPrimaryMustHaveWhatAStandbyReceived uses a standby whose replay is paused. If the engine
// refuses the start, the member must remember that it has lost WAL.
func TestCrashedPrimaryMustHaveWhatAStandbyReceived(t *testing.T) {
	const received = 0x9000
	in := idlePrimary()
	c, o := in.View.Cluster, &in.View.Obs
	c.Identity.Timeline = 1
	of("m2", func(s *ha.MemberStatus) { s.LSN, s.Applied = received, 0x2000 })(c)
	o.Running, o.Answers, o.Writable, o.Receivers = false, false, false, nil
	in.Machine.Confirmed, in.Machine.ConfirmAt = true, in.Now

	d := ha.Decide(in)
	i := slices.IndexFunc(d.Actions, func(a ha.Action) bool { return a.Kind == ha.ActStart })
	if i < 0 || d.Actions[i].LSN != received {
		t.Fatalf("actions = %+v, want a start that requires %v", d.Actions, ha.LSN(received))
	}
	in.Machine = d.Machine
	in.Outcomes = []ha.Outcome{{ID: d.Actions[i].ID, Kind: ha.ActStart, Began: in.Now, Result: ha.ResultRefused, Fault: ha.FaultShortPromotion}}
	d = ha.Decide(in)
	in.Machine, in.Outcomes = d.Machine, nil
	in.Now++
	in.View.ObsBegan = in.Now
	if d = ha.Decide(in); !d.Machine.Reached.Short || d.Machine.State == ha.StatePrimary {
		t.Errorf("after the refusal: state %v, %+v; want a demoted member that has lost WAL", d.Machine.State, d.Machine.Reached)
	}
}

// TestPrimaryDoesNotRestartOnDataFromBeforeItsPromotion restores the data directory under a running manager.
func TestPrimaryDoesNotRestartOnDataFromBeforeItsPromotion(t *testing.T) {
	const received = 0x9000
	for name, c := range map[string]struct {
		change    func(*ha.Observation)
		stepsDown bool
	}{
		"a standby's data":                  {func(o *ha.Observation) { o.Role = ha.RoleStandby }, true},
		"stopped cleanly":                   {func(o *ha.Observation) { o.Clean = true }, true},
		"crashed":                           {func(o *ha.Observation) { o.TimelineStart = 0x100 }, true},
		"the timeline may be out of date":   {func(*ha.Observation) {}, false},
		"stopped cleanly, timeline unknown": {func(o *ha.Observation) { o.Timeline, o.Clean = 0, true }, false},
		"current data":                      {func(o *ha.Observation) { o.Timeline, o.TimelineStart = 3, 0x100 }, false},
	} {
		in := idlePrimary()
		records, o := in.View.Cluster, &in.View.Obs
		records.Identity.Timeline, records.Reign.Timeline = 1, 3
		of("m2", func(s *ha.MemberStatus) { s.Timeline, s.LSN = 3, received })(records)
		o.Running, o.Answers, o.Writable, o.Receivers, o.Timeline = false, false, false, nil, 2
		in.Machine.Confirmed, in.Machine.ConfirmAt = true, in.Now
		c.change(o)
		d := ha.Decide(in)
		checked := slices.ContainsFunc(d.Actions, func(a ha.Action) bool { return a.Kind == ha.ActStart && a.LSN == received })
		if (d.To == ha.StateDemoting) != c.stepsDown || checked == c.stepsDown {
			t.Errorf("%s: state %v, start with a check of the WAL: %t; want to step down instead of that start: %t", name, d.To, checked, c.stepsDown)
		}
	}
}

// TestStoppedStandbyMustHaveWhatItReceived covers WAL that was flushed and not replayed. After a refusal,
// the standby counts as having lost WAL, and starts without the check.
func TestStoppedStandbyMustHaveWhatItReceived(t *testing.T) {
	const received = 0x9000
	in := quiet("m2", ha.StateStandby, led(3))
	in.View.Cluster.Identity.Timeline = 1
	o := &in.View.Obs
	in.Machine.Reached = ha.Reached{Timeline: o.Timeline, LSN: o.Applied, Received: received}
	o.Running, o.Answers, o.Streaming = false, false, false
	start := func(want ha.LSN) ha.Action {
		t.Helper()
		d := ha.Decide(in)
		i := slices.IndexFunc(d.Actions, func(a ha.Action) bool { return a.Kind == ha.ActStart })
		if i < 0 || d.Actions[i].LSN != want {
			t.Fatalf("actions = %+v, want a start that requires %v", d.Actions, want)
		}
		in.Machine = d.Machine
		return d.Actions[i]
	}

	a := start(received)
	in.Outcomes = []ha.Outcome{{ID: a.ID, Kind: ha.ActStart, Began: in.Now, Result: ha.ResultRefused, Fault: ha.FaultShortPromotion}}
	in.Machine, in.Outcomes = ha.Decide(in).Machine, nil
	if r := in.Machine.Reached; !r.Short || r.LSN != received {
		t.Errorf("after the refusal: %+v, want a standby that lacks WAL up to %v", r, ha.LSN(received))
	}
	in.Now = in.Now.Add(time.Second)
	in.View.ObsBegan = in.Now
	start(0)
}

// TestWaitingDuplicateMustHaveWhatTheMemberConfirmed starts a manager on a clone of a running member.
// If the clone takes over the name, its old position must not count as that member's vote.
func TestWaitingDuplicateMustHaveWhatTheMemberConfirmed(t *testing.T) {
	in := quiet("m2", ha.StateStarting, led(3))
	c := in.View.Cluster
	c.Identity.Timeline = 1
	in.Self.Instance = "clone"
	in.View.Obs.Running, in.View.Obs.Answers, in.View.Obs.Streaming = false, false, false
	for _, confirmed := range []ha.LSN{0x5000, 0x9000} {
		of("m2", func(s *ha.MemberStatus) { s.LSN, s.Applied = confirmed, confirmed })(c)
		in.Machine = ha.Decide(in).Machine
		if m := &in.Machine; m.State != ha.StateStarting || m.Reached.LSN != confirmed {
			t.Fatalf("the clone is %v and must reach %v, want it starting and required to reach %v", m.State, m.Reached.LSN, confirmed)
		}
	}
}

// TestEarlierTimelineDoesNotReplaceLostWAL starts the replaced host of a former primary, whose WAL of the
// earlier timeline extends past the position that its replacement has confirmed.
func TestEarlierTimelineDoesNotReplaceLostWAL(t *testing.T) {
	const start = 0x4000
	for confirmed, short := range map[ha.LSN]bool{start: false, start + 0x1000: true} {
		in := quiet("m2", ha.StateStandby, led(3))
		c, o := in.View.Cluster, &in.View.Obs
		c.Identity.Timeline, c.Reign.Timeline, c.Reign.Start = 1, 3, start
		c.Reign.Lineage = lineage.List{{Term: 2, Holder: "m1", Timeline: 3, Start: start}}.String()
		in.Self.CanSave, in.Machine.Reached = true, ha.Reached{Timeline: 3, LSN: confirmed}
		o.Streaming, o.Timeline, o.LSN, o.Applied = false, 2, 0x9000, 0x9000
		d := ha.Decide(in)
		if got := d.Machine.Reached; got.Short != short {
			t.Errorf("after %v was confirmed, the member remembers %+v, want Short = %t", confirmed, got, short)
		}
		rebuilding := in
		rebuilding.Machine = d.Machine
		rebuilding.Machine.State = ha.StateRebuilding
		if got := ha.Decide(rebuilding).Machine.Reached; short && got.LSN != confirmed {
			t.Errorf("during a rejoin, the member remembers %+v, want %v", got, confirmed)
		}
		if short {
			c.Member("m2").Status = d.Machine.Publishing
			in.Self.Instance, in.Machine.Reached = "restarted", ha.Reached{}
			if got := ha.Decide(in).Machine.Reached; !got.Short {
				t.Errorf("after a restart of its manager, the member remembers %+v, want that it has lost WAL", got)
			}
		}
	}
}
