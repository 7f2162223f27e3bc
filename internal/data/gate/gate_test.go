// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gate_test

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/data/custody"
	"github.com/gausskit/gausskit/internal/data/gate"
	"github.com/gausskit/gausskit/internal/message/cause"
)

func standby() ha.Observation {
	return ha.Observation{Data: ha.DataPresent, Answers: true, LSN: 9, Applied: 8}
}

// effects lists what the gate adds to an observation, and what it refuses.
func effects(g *gate.Gate, o ha.Observation) string {
	g.Report(g.Marks(), &o)
	alarm, raised := o.Warnings.Get(ha.AlarmRejoinHeld)
	_, stream := g.CheckStream(custody.Same)
	var list []string
	for name, applies := range map[string]bool{
		alarm.ProblemCode: raised,
		"unfit":           o.Unfit != "",
		"own end":         o.OwnEnd == 5,
		"no vote":         o.ConfirmedByOther == 9 && o.LSN == 5 && o.Applied == 5,
		"no start":        errors.Is(g.CheckStart(0), ha.ErrDataAtRisk),
		"no force":        g.CheckPromotion() != nil,
		"no stream":       errors.Is(stream, ha.ErrNeedsRejoin),
	} {
		if applies {
			list = append(list, name)
		}
	}
	slices.Sort(list)
	return strings.Join(list, ", ")
}

func TestDoubtsOutlastTheManager(t *testing.T) {
	for want, note := range map[string]func(*gate.Gate) error{
		"":                            func(g *gate.Gate) error { return g.CheckStart(0) },
		"own end":                     func(g *gate.Gate) error { return g.NoteOwnEnd(5) },
		"no stream":                   (*gate.Gate).NoteWALGap,
		"no stream, unfit":            (*gate.Gate).NoteShortWAL,
		"no stream, no vote, unfit":   func(g *gate.Gate) error { return g.NoteOpened(5) },
		"held/earlier, no stream":     func(g *gate.Gate) error { return g.Hold(0) },
		"held/fork, no stream, unfit": func(g *gate.Gate) error { return g.HoldFork("m2", 5) },
		"held/overwritten, no force, no start, no stream, unfit": func(g *gate.Gate) error { return g.CheckStart(5) },
	} {
		files := custody.Memory{}
		err := note(gateOf(files))
		g := gateOf(files)
		if got := effects(g, standby()); got != want {
			t.Errorf("with %v (%v), the effects are %q, want %q", files, err, got, want)
		}
		if err := g.JudgeUpgrade(true, false).Err(); (err != nil) != strings.Contains(want, "no stream") {
			t.Errorf("with %v, the upgrade returns %v; want it refused exactly if streaming is", files, err)
		}
		if g.JudgeUpgrade(false, false).Err() == nil || g.JudgeUpgrade(false, true).Err() != nil {
			t.Errorf("with %v, the upgrade of a primary does not depend on consent alone", files)
		}
	}
}

func TestReportDependsOnTheServer(t *testing.T) {
	g := gateOf(custody.Memory{custody.HeldMarker: "", "pgsql_tmp.own-wal-end": "0/5"})
	g.ServerCompares = true
	for _, c := range []struct {
		change func(*ha.Observation)
		want   string
	}{
		{func(o *ha.Observation) { o.Applied = 5 }, "held/earlier, unfit"},
		{func(o *ha.Observation) { o.Answers = false }, "held/earlier, unfit"},
		{func(o *ha.Observation) { o.Streaming = true }, "own end, unfit"},
		{func(o *ha.Observation) { o.Writable = true }, ""},
		{func(o *ha.Observation) { o.Data = ha.DataBroken }, ""},
	} {
		o := standby()
		c.change(&o)
		if got := effects(g, o); got != c.want {
			t.Errorf("the effects on %+v are %q, want %q", o, got, c.want)
		}
	}
}

func TestManagerRaisesTheAlarmOfItsOwnHold(t *testing.T) {
	files := custody.Memory{}
	for _, want := range []string{"no stream, unfit", "held/fork, no stream, unfit"} {
		g := gateOf(files)
		if err, got := g.HoldFork("m2", 5), effects(g, standby()); cause.Of(err) != cause.HeldFork || got != want {
			t.Errorf("HoldFork returns %v, with the effects %q; want a hold and %q", err, got, want)
		}
	}
}

func TestStreamWaitsForAComparison(t *testing.T) {
	for records, want := range map[custody.Records]bool{custody.NotCompared: true, custody.Ahead: true, custody.Different: true, custody.Same: false, custody.Absent: false, custody.Removed: false} {
		if waits, err := gateOf(custody.Memory{}).CheckStream(records); waits != want || (err != nil) != (records == custody.Different) {
			t.Errorf("CheckStream(%d) = %t, %v; want %t, and an error only for different records", records, waits, err, want)
		}
	}
}

func TestConfirmedPositionCountsEachSynchronousStandbyOnce(t *testing.T) {
	o := ha.Observation{Sync: ha.SyncSet{Members: []ha.MemberID{"a", "b", "c"}}, Receivers: []ha.Receiver{
		{Member: "a", Streaming: true, Flushed: 5}, {Member: "a", Streaming: true, Flushed: 5}, {Member: "b", Streaming: true, Flushed: 3},
		{Member: "c", Flushed: 9}, {Member: "d", Streaming: true, Flushed: 9},
	}}
	for k, want := range []ha.LSN{0, 5, 3, 0} {
		o.Sync.K, o.Writable = k, false
		asStandby := gate.ConfirmedIn(&o).LSN
		o.Writable = true
		if got := gate.ConfirmedIn(&o).LSN; got != want || asStandby != 0 {
			t.Errorf("with K = %d, the position is %v, and %v on a standby; want %v and none", k, got, asStandby, want)
		}
	}
}

func TestServerThatLostWALDoesNotStart(t *testing.T) {
	for found, want := range map[gate.OwnWAL]struct{ refused, lost, recorded bool }{
		{Confirmed: 9}: {},
		{Confirmed: 9, End: 9, CrashedPrimary: true}: {},
		{Confirmed: 9, End: 8}:                       {true, true, false},
		{Confirmed: 9, End: 8, CrashedPrimary: true}: {true, true, true},
		{ResetBy: "pg_resetwal"}:                     {true, false, false},
	} {
		g := gateOf(custody.Memory{})
		err := g.CheckOwnWAL(found)
		if recorded := g.Marks().Doubts.Has(custody.ShortWAL); (err != nil) != want.refused || errors.Is(err, ha.ErrLostWAL) != want.lost || recorded != want.recorded {
			t.Errorf("CheckOwnWAL(%+v) = %v (recorded: %t), want %+v", found, err, recorded, want)
		}
	}
}
