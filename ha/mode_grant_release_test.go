// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"slices"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// TestFormerPrimaryStaysDownForTheElection covers the case in which the watch reports the release
// of the grant before the release request itself returns. Starting the server at that point would
// delay the WAL position that the election needs from this member.
func TestFormerPrimaryStaysDownForTheElection(t *testing.T) {
	in := idleStandby()
	c, m := in.View.Cluster, &in.Machine
	c.GrantRev, c.Grant = 0, ha.Grant{}
	c.Reign.Holder, c.Reign.Released, c.Reign.Exact = in.Self.Name, true, true
	o := in.View.Obs
	in.View.Obs = ha.Observation{Data: ha.DataPresent, Role: ha.RolePrimary, Clean: true, SystemID: o.SystemID, Timeline: o.Timeline, LSN: o.LSN}
	m.State, m.Stopped, m.GaveRev = ha.StateDemoting, true, 0
	m.Flights[ha.LaneStore] = ha.Flight{ID: 1 << 20, Kind: ha.ActRelease, Begun: in.Now, Limit: time.Second}
	d := ha.Decide(in)
	if d.To != ha.StateStandby || slices.ContainsFunc(d.Actions, func(a ha.Action) bool { return a.Kind == ha.ActStart }) {
		t.Errorf("decision = %v with %+v, want a standby that does not start its server", d.To, d.Actions)
	}
}

// TestStandbyOfANewPrimaryIsPatient covers a standby that has not received the new timeline yet. It must
// first replay its backlog, and then log in among the primary's clients.
func TestStandbyOfANewPrimaryIsPatient(t *testing.T) {
	for name, c := range map[string]struct {
		silent            time.Duration
		backlog           ha.LSN
		writable, suspect bool
		connected         bool
	}{
		"logs in":          {silent: 3 * time.Second, writable: true},
		"cannot log in":    {silent: 20 * time.Second, writable: true, suspect: true},
		"was connected":    {silent: 3 * time.Second, writable: true, connected: true, suspect: true},
		"replays":          {silent: 20 * time.Second, backlog: 1 << 30, writable: true},
		"primary has died": {silent: 3 * time.Second, backlog: 1 << 30, suspect: true},
	} {
		in := idleStandby()
		records, m, o := in.View.Cluster, &in.Machine, &in.View.Obs
		lead := records.Member(records.Reign.Holder)
		records.Reign.Quorum, records.Reign.Instance, records.Reign.Timeline = true, lead.Status.Instance, o.Timeline+1
		lead.Status.State, lead.Status.Writable = ha.StatePrimary, c.writable
		o.Streaming, o.Applied, o.LSN = false, o.LSN, o.LSN+c.backlog
		if records.Reign.Start = o.LSN; c.connected {
			m.Sign = in.Now.Add(-c.silent)
		}
		m.Heard, m.Watched = in.Now.Add(-c.silent), false
		in.Now = in.Now.Add(2 * time.Millisecond)
		in.View.ObsBegan, m.Flights = in.Now-1, ha.Machine{}.Flights
		if got := ha.Decide(in).Machine.Publishing.Suspect != 0; got != c.suspect {
			t.Errorf("%s: suspects = %v, want %v", name, got, c.suspect)
		}
	}
}

// TestRestartedStandbyDoesNotSuspect checks that a standby does not suspect the primary merely
// because it received nothing while its own server was down or replaying local WAL.
func TestRestartedStandbyDoesNotSuspect(t *testing.T) {
	for name, c := range map[string]struct {
		started, recovering, suspects bool
	}{"silent": {suspects: true}, "started": {started: true}, "recovering": {recovering: true}} {
		in := idleStandby()
		records, m := in.View.Cluster, &in.Machine
		lead := records.Member(records.Reign.Holder)
		records.Reign.Quorum, records.Reign.Instance = true, lead.Status.Instance
		lead.Status.State, lead.Status.Writable = ha.StatePrimary, true
		in.View.Obs.Streaming, in.View.Obs.Recovering = false, c.recovering
		m.Heard, m.Watched = in.Now.Add(-2*records.Settings.WithDefaults().SuspectAfter), false
		if c.started {
			m.Flights[ha.LaneEngine] = ha.Flight{ID: 1 << 20, Kind: ha.ActStart, Begun: m.Heard, Limit: time.Minute}
			in.Outcomes = []ha.Outcome{{ID: 1 << 20, Kind: ha.ActStart, Result: ha.ResultDone, Began: m.Heard, Ended: in.Now}}
			in.Machine, in.Outcomes = ha.Decide(in).Machine, nil
		}
		in.Now = in.Now.Add(2 * time.Millisecond)
		in.View.ObsBegan, m.Flights = in.Now-1, ha.Machine{}.Flights
		if got := ha.Decide(in).Machine.Publishing.Suspect != 0; got != c.suspects {
			t.Errorf("%s: suspects = %v, want %v", name, got, c.suspects)
		}
	}
}
