// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"slices"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// TestMainStandbyKeepsASlowPrimary covers a source cluster whose primary fails to answer queries
// while one of its standbys has more WAL than the main standby.
func TestMainStandbyKeepsASlowPrimary(t *testing.T) {
	const primary, standby = "s1:5432", "s2:5432"
	for name, tt := range map[string]struct {
		streams, feedsStandby bool // whether the primary streams to the main standby and to its own standby, respectively
		demoted, promote      bool
		silent, missing       time.Duration // time without stream messages and without query responses, respectively
		turns                 bool
	}{
		"one missed query":           {streams: true},
		"many missed queries":        {streams: true, missing: 30 * time.Second},
		"main standby is connecting": {feedsStandby: true},
		"unreachable from this site": {feedsStandby: true, missing: 30 * time.Second, turns: true},
		"primary is gone":            {turns: true},
		"stream is silent":           {streams: true, silent: time.Minute, turns: true},
		"primary became a standby":   {streams: true, demoted: true, turns: true},
		"promotion is requested":     {streams: true, promote: true, turns: true},
	} {
		t.Run(name, func(t *testing.T) {
			in := idlePrimary()
			c, o, m := in.View.Cluster, &in.View.Obs, &in.Machine
			c.FollowingRev, c.Following = 65, ha.Following{Source: ha.Source{Cluster: "far", Addresses: []string{primary, standby}}}
			c.Reign.Main, c.Reign.Promoted = true, false
			in.Self.CanSeek, o.Role, o.Writable = true, ha.RoleStandby, false
			o.Address, o.Streaming, o.Silent = primary, tt.streams, tt.silent
			m.State, m.Since = ha.StateMainStandby, in.Now
			was := ha.Peer{Address: primary, Writable: true, SystemID: c.Identity.SystemID, Timeline: o.Timeline, LSN: o.LSN}
			m.Source = ha.SourceMemory{LookedAt: in.Now, Best: was, Told: was}
			if tt.missing > 0 {
				m.Source.LostSince = in.Now.Add(-tt.missing)
			}
			if tt.promote {
				c.RequestRev, c.Request = 66, ha.Request{ID: "promote", Kind: ha.RequestPromote}
			}
			peers := []ha.Peer{{Address: standby, SystemID: was.SystemID, Timeline: o.Timeline, LSN: o.LSN + 4096}}
			if tt.feedsStandby {
				peers[0].Upstream = primary
			}
			if tt.demoted {
				was.Writable = false
				peers = append(peers, was)
			}

			d := ha.Decide(in)
			i := slices.IndexFunc(d.Actions, func(a ha.Action) bool { return a.Kind == ha.ActSeek })
			if i < 0 {
				t.Fatal("the source is not queried")
			}
			in.Machine = d.Machine
			in.Outcomes = []ha.Outcome{{ID: d.Actions[i].ID, Kind: ha.ActSeek, Began: in.Now, Result: ha.ResultDone, Peers: peers}}
			d = ha.Decide(in)
			turns := slices.ContainsFunc(d.Actions, func(a ha.Action) bool { return a.Kind == ha.ActFollow && a.Upstream.Address == standby })
			if turns != tt.turns {
				t.Errorf("follows the standby: %t, want %t", turns, tt.turns)
			}
			if lost, want := d.Machine.Source.LostSince != 0, tt.turns || !tt.streams; lost != want {
				t.Errorf("reports the source's primary as lost: %t, want %t", lost, want)
			}
			if d.Machine.Source.Best.Writable {
				t.Error("a server that did not answer counts as writable")
			}
		})
	}
}

func TestSafeTimeIsThatOfTheLastAnswerWhoseWALHasArrived(t *testing.T) {
	const primary = "far-1:5432"
	in := idlePrimary()
	c, o, m := in.View.Cluster, &in.View.Obs, &in.Machine
	c.FollowingRev, c.Following = 65, ha.Following{Source: ha.Source{Cluster: "far", Addresses: []string{primary}}}
	c.Reign.Main, c.Reign.Promoted = true, false
	in.Self.CanSeek, m.State = true, ha.StateMainStandby
	o.Role, o.Writable = ha.RoleStandby, false
	o.Address, o.Streaming = primary, true // as long as the receiver has not timed out
	began, start := in.View.Wall, *m
	for second, step := range []struct {
		answer, has ha.LSN // the answer is 0 if the query fails
		safe        int    // in seconds; -1 if unknown
	}{
		{0x6000, 0x5000, -1},
		{0x7000, 0x6000, 0},
		{0x8000, 0x6000, 0},
		{0x9000, 0x7000, 1},
		{0x9000, 0x9000, 4},
		{0, 0x9000, 4},
		{0, 0x9000, 4},
		{0, 0x8000, -1}, // the server has lost WAL
	} {
		in.View.Wall, o.LSN = began+int64(second)*int64(time.Second), step.has
		m.Flights[ha.LaneAsk] = ha.Flight{ID: 9, Kind: ha.ActSeek}
		in.Outcomes = []ha.Outcome{{ID: 9, Kind: ha.ActSeek, Began: in.Now, Result: ha.ResultDone}}
		if step.answer != 0 {
			in.Outcomes[0].Peers = []ha.Peer{{Address: primary, Writable: true, SystemID: o.SystemID, Timeline: o.Timeline, LSN: step.answer}}
		}
		d, want := ha.Decide(in), began+int64(step.safe)*int64(time.Second)
		if step.safe < 0 {
			want = 0
		}
		if got := d.Machine.Publishing.Source.Safe; got != want {
			t.Errorf("after %d s: safe = %v, want %v", second, time.Unix(0, got), time.Unix(0, want))
		}
		*m = start
		m.Source = d.Machine.Source
	}
}
