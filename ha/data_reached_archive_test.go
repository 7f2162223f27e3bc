// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// TestArchiveDoesNotHideLostWAL covers a restarted standby that replays the archive past the position that it had.
func TestArchiveDoesNotHideLostWAL(t *testing.T) {
	const had, archived = 0x5000, 0x9000
	for name, c := range map[string]struct {
		ownEnd ha.LSN
		want   ha.Reached
	}{
		"restored from a snapshot": {had - 8, ha.Reached{LSN: had, Short: true}},
		"only behind":              {had, ha.Reached{LSN: had}},
		"streams again":            {0, ha.Reached{LSN: archived}},
	} {
		in := quiet("m2", ha.StateStandby, led(3))
		in.Self.CanSave, in.View.Cluster.Identity.Timeline = true, 1
		o := &in.View.Obs
		in.Machine.Reached, c.want.Timeline = ha.Reached{Timeline: o.Timeline, LSN: had}, o.Timeline
		o.LSN, o.Applied, o.OwnEnd, o.Streaming = archived, archived, c.ownEnd, c.ownEnd == 0
		if got := ha.Decide(in).Machine.Reached; got != c.want {
			t.Errorf("%s: reached %+v, want %+v", name, got, c.want)
		}
	}
}

func TestWALFromTheArchiveProvesNoLosslessFailover(t *testing.T) {
	archived := func(s *ha.MemberStatus) { s.Applied, s.Reached = s.LSN, ha.Reached{Timeline: s.Timeline, LSN: 0x2000} }
	released := reign(func(r *ha.Reign) { r.Released, r.Exact, r.End = true, true, 0x5000 })
	for name, c := range map[string]struct {
		change func(*ha.Cluster)
		want   ha.LossKind
	}{
		"the other standby has that WAL as its own": {func(*ha.Cluster) {}, ha.LossSafe},
		"the other standby has less":                {of("m3", at(0x3000)), ha.LossUnknown},
		"both have replayed the archive":            {of("m3", archived), ha.LossUnknown},
		"the primary reported that end":             {func(c *ha.Cluster) { of("m3", archived)(c); released(c) }, ha.LossSafe},
	} {
		cluster := records(3, rule("m1", 1, "m2", "m3"), of("m2", archived), c.change)
		if e := ha.Elect(cluster, ha.Settings{}, nil, time.Minute, ha.Request{}, "m2"); e.Chosen == "" || e.Loss.Kind != c.want {
			t.Errorf("%s: Elect chose %q with loss %v, want a member and %v", name, e.Chosen, e.Loss.Kind, c.want)
		}
	}
}
