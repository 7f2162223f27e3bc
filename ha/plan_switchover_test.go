// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// TestStoreConflictIsRetriedAtOnce checks that an election is retried immediately if its transaction
// conflicts with another member's status update, and that the number of immediate retries is
// limited.
func TestStoreConflictIsRetriedAtOnce(t *testing.T) {
	in := election()
	pause := in.View.Cluster.Settings.WithDefaults().StoreLimit / 10
	began, tries := in.Now, []time.Duration{}
	for in.Now < began.Add(2*pause) {
		d := ha.Decide(in)
		in.Machine, in.Outcomes = d.Machine, nil
		in.Now = in.Now.Add(time.Millisecond)
		for _, a := range d.Actions {
			o := ha.Outcome{ID: a.ID, Kind: a.Kind, Began: in.Now - 1, Ended: in.Now, Result: ha.ResultDone}
			switch a.Kind {
			case ha.ActAcquire:
				tries = append(tries, in.Now.Sub(began))
				o.Result, o.Fault = ha.ResultFailed, ha.FaultConflict
			case ha.ActLoad:
			default:
				continue // all other actions stay in progress for the whole test
			}
			in.Outcomes = append(in.Outcomes, o)
		}
	}
	if len(tries) < 3 || tries[2] > pause/2 {
		t.Errorf("tries after %v: want three at once", tries)
	}
	if len(tries) > 6 {
		t.Errorf("%d attempts within %v, want at most 6", len(tries), 2*pause)
	}
}

// TestFormerPrimaryNeedsNoRejoin checks that a former primary is started as a standby only if it
// shut down cleanly before the new timeline began.
func TestFormerPrimaryNeedsNoRejoin(t *testing.T) {
	for _, x := range []struct {
		name   string
		change func(*ha.Observation, *ha.Reign)
		want   ha.State
	}{
		{"handed over", func(*ha.Observation, *ha.Reign) {}, ha.StateStandby},
		{"crashed", func(o *ha.Observation, _ *ha.Reign) { o.Clean = false }, ha.StateRebuilding},
		{"wrote more", func(o *ha.Observation, r *ha.Reign) { o.LSN = r.Start + 1 }, ha.StateRebuilding},
		{"from an older timeline", func(_ *ha.Observation, r *ha.Reign) { r.Parent++; r.Timeline++ }, ha.StateRebuilding},
	} {
		in := idleStandby()
		o, r := &in.View.Obs, &in.View.Cluster.Reign
		*o = ha.Observation{Data: o.Data, SystemID: o.SystemID, Role: ha.RolePrimary, Clean: true, Timeline: 7, LSN: 1000}
		r.Promoted, r.Parent, r.Timeline, r.Start = true, 7, 8, 1000
		x.change(o, r)
		d := ha.Decide(in)
		if d.To != x.want {
			t.Errorf("%s: %v, want %v", x.name, d.To, x.want)
		}
		starts := false
		for _, a := range d.Actions {
			starts = starts || a.Kind == ha.ActStart && a.Mode == ha.StartStandby && a.Upstream.Member == r.Holder
		}
		if want := x.want == ha.StateStandby; starts != want {
			t.Errorf("%s: started as a standby: %v, want %v", x.name, starts, want)
		}
	}
}
