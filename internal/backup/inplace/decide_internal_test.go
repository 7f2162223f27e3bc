// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package inplace

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/internal/message/cause"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// roundIn returns round 2, which m1 has restored, and whose two members run.
func roundIn(phase Phase) *state {
	s := &state{keys: orders, Record: Record{
		Round: 2, Action: Restore, Phase: phase, Restorer: "m1", Wanted: 2, Target: Target{Time: time.Unix(100, 0)},
		Members: []Member{{Name: "m1", Parked: true, Has: 2}, {Name: "m2", Parked: true, Has: 2}},
	}}
	primary := ha.MemberStatus{State: ha.StatePrimary, Running: true, Writable: true}
	primary.Backups.Restored = ha.RestoreEnd{LSN: 1, LastCommit: s.Target.Time.UnixNano()}
	s.cluster = &ha.Cluster{
		Identity: ha.Identity{SystemID: "7", By: "m1"}, Grant: ha.Grant{Holder: "m1"}, GrantRev: 1, Reign: ha.Reign{Holder: "m1", Promoted: true},
		Members: []ha.Member{{Name: "m1", SessionRev: 1, Status: primary}, {Name: "m2", SessionRev: 1, Status: ha.MemberStatus{Streaming: true}}},
	}
	return s
}

func TestNextStep(t *testing.T) {
	type view struct {
		*state
		j  Journal
		me situation
	}
	unheld := func(v *view) { v.j.Round, v.Phase = 1, Parking }
	stopping := func(v *view) { unheld(v); v.cluster.Pause.Stopped = true }
	restarted := func(v *view) { v.Phase, v.me.leftovers = Restoring, true; v.cluster.Identity = ha.Identity{} }
	for name, c := range map[string]struct {
		change func(*view)
		want   step
	}{
		"nothing to do":                 {func(*view) {}, stepNone},
		"not in the round":              {func(v *view) { unheld(v); v.me.name = "m3" }, stepNone},
		"the store has lost the round":  {func(v *view) { v.j.Round, v.j.Parked = 3, true }, stepLost},
		"an outdated record":            {func(v *view) { v.j.Round, v.j.Restoring = 3, true }, stepNone},
		"a move comes first":            {func(v *view) { v.j.Round, v.j.Move.ID = 3, "1" }, stepMove},
		"a new round":                   {unheld, stepLeave},
		"a new round, without a node":   {func(v *view) { unheld(v); v.me.nodeRuns = false }, stepPark},
		"the node stops the server":     {stopping, stepWait},
		"the server has stopped":        {func(v *view) { stopping(v); v.cluster.Members[0].Status.Running = false }, stepLeave},
		"the node has halted":           {func(v *view) { stopping(v); v.cluster.Members[0].Status.Halted = "stopped" }, stepLeave},
		"the node has no session":       {func(v *view) { stopping(v); v.cluster.Members[0].SessionRev = 0 }, stepLeave},
		"the node has no record":        {func(v *view) { stopping(v); v.cluster.Members = nil }, stepLeave},
		"a stop outside a round":        {func(v *view) { v.cluster.Pause.Stopped = true }, stepNone},
		"late, with another database":   {func(v *view) { v.j.Round, v.Members[0].Has = 1, 0 }, stepLeave},
		"late, with the right one":      {func(v *view) { v.j.Round = 1 }, stepSettle},
		"the store is from a snapshot":  {func(v *view) { v.Phase = Parking }, stepNone},
		"the restore has ended":         {func(v *view) { v.j.Restoring = true }, stepSettle},
		"the restore runs":              {func(v *view) { v.j.Restoring, v.Phase = true, Restoring }, stepNone},
		"an interrupted attempt":        {restarted, stepRepeat},
		"no attempt was interrupted":    {func(v *view) { restarted(v); v.me.leftovers = false }, stepNone},
		"the attempt had succeeded":     {func(v *view) { restarted(v); v.cluster.Identity.SystemID = "7" }, stepNone},
		"the round has moved on":        {func(v *view) { restarted(v); v.Phase = Joining }, stepNone},
		"a discard":                     {func(v *view) { v.Members[0].Discard = []string{"1"} }, stepDiscard},
		"a discard waits for the node":  {func(v *view) { v.Members[0].Discard, v.me.nodeRuns = []string{"1"}, false }, stepNone},
		"held for an earlier round":     {func(v *view) { v.j.Parked, v.j.Round = true, 1 }, stepPark},
		"held, but not reported":        {func(v *view) { v.j.Parked, v.Members[0].Parked = true, false }, stepReport},
		"moved, but not reported":       {func(v *view) { v.j.Parked, v.Members[0].Has = true, 0 }, stepReport},
		"others still have to stop":     {func(v *view) { v.j.Parked, v.Phase = true, Parking; v.Wanted = 3 }, stepWait},
		"all have stopped":              {func(v *view) { v.j.Parked, v.Phase = true, Moving; v.Wanted = 3 }, stepMove},
		"the records are being swapped": {func(v *view) { v.j.Parked, v.Phase = true, Replacing }, stepWait},
		"the records are in place":      {func(v *view) { v.j.Parked, v.Phase = true, Restoring }, stepRelease},
	} {
		v := &view{state: roundIn(Done), j: Journal{Round: 2, Database: 2}, me: situation{name: "m1", nodeRuns: true}}
		c.change(v)
		if got := nextStep(&v.Record, v.cluster, &v.j, v.me); got != c.want {
			t.Errorf("%s: the next step is %d, want %d", name, got, c.want)
		}
	}
}

// written returns the record that a verdict writes, or the zero value.
func written(t *testing.T, v verdict) (r Record) {
	if i := slices.IndexFunc(v.txn.Then, func(op dcs.Op) bool { return op.Key == orders.record() }); i >= 0 {
		testkit.Must(t, json.Unmarshal(v.txn.Then[i].Value, &r))
	}
	return r
}

func TestAdvance(t *testing.T) {
	m1 := func(s *state) *ha.MemberStatus { return &s.cluster.Members[0].Status }
	left := func(s *state) { s.cluster.Members[0].SessionRev, s.cluster.Members[1].SessionRev = 0, 0 }
	empty := func(s *state) { s.cluster.Identity = ha.Identity{} }
	failed := func(s *state) { empty(s); m1(s).ProblemCode, m1(s).Problem = cause.ActionFailed, "no space" }
	fetching := func(s *state) { empty(s); m1(s).Warnings = m1(s).Warnings.With(ha.AlarmRestoring, "fetching") }
	for _, c := range []struct {
		phase  Phase
		change func(*state)
		want   string // the beginning of the next phase, of "waits: TEXT" or of "fails: TEXT"
	}{
		{Parking, func(*state) {}, "moving"},
		{Parking, func(s *state) { s.Members[1].Parked, s.Members[1].Problem = false, "busy" }, "waits: stopping m2 (busy)."},
		{Parking, func(s *state) { s.Members[0].Parked, m1(s).Problem = false, "slow" }, "waits: stopping m1 (slow)."},
		{Parking, func(s *state) { left(s); s.Members[0].Parked, m1(s).Problem = false, "old" }, "waits: stopping m1. m1"},
		{Parking, func(s *state) { s.cluster.Members, s.Members[0].Parked = nil, false }, "waits: stopping m1. m1"},
		{Moving, func(s *state) { s.Members[1].Has = 0 }, "waits: moving the files of m2."},
		{Moving, func(*state) {}, "waits: waiting for the manager of m1 to leave"},
		{Moving, left, "replacing"},
		{Moving, func(s *state) { left(s); s.Current = 2 }, "starting"},
		{Replacing, func(*state) {}, "restoring"},
		{Replacing, func(s *state) { s.Action = Undo }, "starting"},
		{Restoring, func(*state) {}, "joining"},
		{Restoring, empty, "waits: waiting for the restore on m1."},
		{Restoring, failed, "fails: m1: no space"},
		{Restoring, func(s *state) { failed(s); left(s) }, "waits: waiting for the restore on m1. m1"},
		{Restoring, fetching, "waits: m1 is fetching"},
		{Restoring, func(s *state) { fetching(s); left(s) }, "waits: waiting for the restore on m1. m1"},
		{Restoring, func(s *state) { s.cluster.Identity.By = "m2" }, "fails: the cluster has taken the database of m2"},
		{Restoring, func(s *state) { s.cluster.Reign.Holder = "" }, "waits: starting"},
		{Restoring, func(s *state) { s.cluster.Reign.Promoted = false }, "waits: starting"},
		{Restoring, func(s *state) { m1(s).State = ha.StateStandby }, "waits: starting"},
		{Restoring, func(s *state) { m1(s).Backups.Restored.LSN = 0 }, "fails: the database of m1 was not restored"},
		{Restoring, func(s *state) { m1(s).Backups.Restored.LastCommit++ }, "fails: the restore ended"},
		{Restoring, func(s *state) { s.Target.Time = time.Time{} }, "joining"},
		{Restoring, func(s *state) { m1(s).DataCheck.State = ha.DataCheckPending }, "waits: checking"},
		{Restoring, func(s *state) { m1(s).DataCheck.State = ha.DataCheckFailed }, "fails: the restored database on m1 is damaged"},
		{Starting, func(*state) {}, "joining"},
		{Starting, func(s *state) { s.Stopped = true }, "done"},
		{Joining, func(*state) {}, "done"},
		{Joining, func(s *state) { m1(s).Writable = false }, "waits: waiting for m1."},
		{Joining, func(s *state) { m1(s).Instance = "earlier" }, "waits: waiting for m1."},
		{Joining, func(s *state) { s.cluster.Members[1].Status.Streaming = false }, "waits: waiting for m2."},
		{Joining, func(s *state) { s.cluster.Members[1].SessionRev = 0 }, "waits: waiting for m2. m2"},
		{Joining, func(s *state) { s.cluster.Members = s.cluster.Members[:1] }, "waits: waiting for m2. m2"},
		{Joining, func(s *state) { s.cluster.GrantRev = 0 }, "waits: waiting for the cluster"},
		{Joining, func(s *state) { s.cluster.Pause.Starting = true }, "waits: waiting for the cluster"},
	} {
		s := roundIn(c.phase)
		c.change(s)
		v := s.advance(time.Unix(200, 0))
		got := string(written(t, v).Phase)
		if v.waiting != "" {
			got += "waits: " + v.waiting + ". " + join(v.silent)
		}
		if v.failure != "" {
			got += "fails: " + v.failure
		}
		if !strings.HasPrefix(got, c.want) {
			t.Errorf("in the phase %s, the verdict is %q, want %q", c.phase, got, c.want)
		}
	}
}

func TestOnlyARestoreOverADatabaseAddsAFormer(t *testing.T) {
	for _, c := range []struct {
		action  Action
		system  string
		formers int
	}{{Restore, "7", 1}, {Restore, "", 0}, {Undo, "7", 0}} {
		s := roundIn(Moving)
		s.Action, s.cluster = c.action, &ha.Cluster{Identity: ha.Identity{SystemID: c.system}}
		if got := written(t, s.advance(time.Time{})).Formers; len(got) != c.formers {
			t.Errorf("a %s over the database %q leaves the formers %v, want %d", c.action, c.system, got, c.formers)
		}
	}
}

func TestMirrorCopiesOnlyTheRecordsOfTheDatabase(t *testing.T) {
	s := &state{entries: []dcs.Entry{
		{Key: "a/changed", Value: []byte("new")}, {Key: "a/empty"}, {Key: "a/leased", Lease: 1}, {Key: "a/same"}, {Key: "a/state/config"},
		{Key: "b/changed", Value: []byte("old")}, {Key: "b/obsolete"}, {Key: "b/same"}, {Key: "c/other"},
	}}
	var got []string
	for _, op := range s.mirror("a/", "b/") {
		got = append(got, op.Key+"="+string(op.Value))
		if op.Delete != (op.Key == "b/obsolete") {
			t.Errorf("the change of %s deletes it: %t, want that only for the obsolete key", op.Key, op.Delete)
		}
	}
	if want := []string{"b/obsolete=", "b/changed=new", "b/empty="}; !slices.Equal(got, want) {
		t.Errorf("mirror() = %q, want %q", got, want)
	}
}
