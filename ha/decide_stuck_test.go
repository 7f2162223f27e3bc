// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// TestStandbyThatOnlySeemsToStream covers a standby whose WAL diverged at an earlier fork, so that
// its receiver keeps connecting and being rejected. That standby must be rejoined. A member whose
// WAL grows is not rejoined.
func TestStandbyThatOnlySeemsToStream(t *testing.T) {
	for _, x := range []struct {
		grows bool
		shows int // how many of four observations show it as streaming
		want  ha.State
	}{
		{false, 1, ha.StateRebuilding}, {false, 4, ha.StateRebuilding},
		{true, 1, ha.StateStandby}, {true, 4, ha.StateStandby},
	} {
		in := idleStandby()
		c, o := in.View.Cluster, &in.View.Obs
		set := c.Settings.WithDefaults()
		c.Reign.Promoted, c.Reign.Timeline, c.Reign.Start = true, 9, o.LSN+1000
		o.Timeline = 7
		c.Members[0].Status.Timeline, c.Members[0].Status.LSN = 9, o.LSN+2000
		for i := 0; i < 60; i++ {
			o.Streaming = i%4 < x.shows
			if x.grows {
				o.LSN++
				c.Reign.Start++
			}
			in.Now = in.Now.Add(set.RejoinAfter / 20)
			in.View.ObsBegan, in.View.ObsKnown = in.Now-ha.Instant(time.Millisecond), true
			in.Outcomes = nil
			in.Machine.Flights = ha.Machine{}.Flights
			in.Machine.ObsAfter = 0
			d := ha.Decide(in)
			if in.Machine = d.Machine; d.To != ha.StateStandby {
				break
			}
		}
		if in.Machine.State != x.want {
			t.Errorf("%+v: state = %v, want %v", x, in.Machine.State, x.want)
		}
	}
}

// TestCascadeStandbyThatOnlySeemsToStream checks that a cascade standby that is connected but
// receives no WAL tries another parent, and is rejoined if none works (C6).
func TestCascadeStandbyThatOnlySeemsToStream(t *testing.T) {
	for _, x := range []struct {
		grows bool
		shows int
		want  ha.State
	}{
		{false, 1, ha.StateRebuilding}, {false, 4, ha.StateRebuilding},
		{true, 1, ha.StateStandby}, {true, 4, ha.StateStandby},
	} {
		in := idleCascade()
		c, o := in.View.Cluster, &in.View.Obs
		set := c.Settings.WithDefaults()
		c.Reign.Promoted, c.Reign.Timeline, c.Reign.Start = true, 9, o.LSN+1000
		for i := range c.Members {
			m := &c.Members[i]
			m.Status.Timeline, m.Status.LSN, m.Status.Address = 9, o.LSN+2000, string(m.Name)+":5432"
		}
		o.Timeline = 7
		var parents []ha.MemberID
		for i := 0; i < 60; i++ {
			o.Streaming = i%4 < x.shows
			if x.grows {
				o.LSN++
				c.Reign.Start++
			}
			in.Now = in.Now.Add(set.RejoinAfter / 20)
			in.View.ObsBegan, in.View.ObsKnown = in.Now-ha.Instant(time.Millisecond), true
			in.Outcomes = nil
			in.Machine.Flights = ha.Machine{}.Flights
			in.Machine.ObsAfter = 0
			d := ha.Decide(in)
			for _, a := range d.Actions {
				if a.Kind == ha.ActFollow {
					o.Upstream, o.Address = a.Upstream.Member, a.Upstream.Address
					parents = append(parents, o.Upstream)
				}
			}
			if in.Machine = d.Machine; d.To != ha.StateStandby {
				break
			}
		}
		if in.Machine.State != x.want {
			t.Errorf("%+v: state = %v with parent %+v, want %v", x, in.Machine.State, in.Machine.Cascade, x.want)
		}
		if !x.grows && len(parents) == 0 {
			t.Error("tries no other parent")
		}
	}
}
