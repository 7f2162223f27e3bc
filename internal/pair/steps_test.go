// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package pair_test

import (
	"slices"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/pair"
)

func TestAnswersThatPassOrDisarm(t *testing.T) {
	for _, c := range []struct {
		step            pair.Step
		passes, disarms []pair.Power
	}{
		{pair.Step{Call: pair.CallQuery}, []pair.Power{pair.PowerOff}, nil},
		{pair.Step{Call: pair.CallPowerOff}, []pair.Power{pair.PowerOff}, nil},
		{pair.Step{Call: pair.CallQueryOwn}, []pair.Power{pair.PowerOn}, []pair.Power{pair.PowerOff}},
		{pair.Step{Call: pair.CallQueryOwn, Optional: true}, []pair.Power{pair.PowerOn, pair.PowerUnknown}, []pair.Power{pair.PowerOff}},
	} {
		for p := range pair.PowerOff + 1 {
			if c.step.Passes(p) != slices.Contains(c.passes, p) || c.step.Disarms(p) != slices.Contains(c.disarms, p) {
				t.Errorf("%+v with the answer %d passes: %t, disarms: %t; want that for %v and %v", c.step, p, c.step.Passes(p), c.step.Disarms(p), c.passes, c.disarms)
			}
		}
	}
}

func TestRestIsLimited(t *testing.T) {
	for took, want := range map[time.Duration]time.Duration{0: 1500 * time.Millisecond, 3 * time.Second: 12 * time.Second, time.Minute: 15 * time.Second} {
		if got := pair.Rest(took, 15*time.Second); got != want {
			t.Errorf("Rest(%v) = %v, want %v", took, got, want)
		}
	}
}

func TestCallsAndTheirTimeouts(t *testing.T) {
	const timeout = 15 * time.Second
	query, confirm := pair.Step{Call: pair.CallQuery, Timeout: timeout}, pair.Step{Call: pair.CallQueryOwn, Timeout: timeout}
	glance := pair.Step{Call: pair.CallQueryOwn, Timeout: timeout / 4, Optional: true}
	unreachable := pair.OwnDevice{}.After(pair.PowerUnknown).After(pair.PowerUnknown).After(pair.PowerUnknown)
	silentFor := func(d time.Duration) pair.Report {
		return pair.Report{Armed: true, Seal: 1, Silent: d * time.Millisecond}
	}
	for name, c := range map[string]struct {
		s    pair.Situation
		want []pair.Step
	}{
		"the node waits":           {pair.Situation{Report: pair.Report{Wait: 1}}, []pair.Step{query, glance}},
		"unarmed, and resting":     {pair.Situation{Resting: true}, nil},
		"no own device":            {pair.Situation{Report: silentFor(0), Own: unreachable}, []pair.Step{query}},
		"the own device is back":   {pair.Situation{Report: silentFor(0), Own: unreachable.After(pair.PowerOn)}, []pair.Step{query, confirm}},
		"long before the window":   {pair.Situation{Report: silentFor(0), Rank: pair.RankSecond}, []pair.Step{query, confirm}},
		"2 s before the window":    {pair.Situation{Report: silentFor(21250), Rank: pair.RankSecond}, []pair.Step{{Call: pair.CallQuery, Timeout: 2 * time.Second}, confirm}},
		"after the primary's turn": {pair.Situation{Report: silentFor(23250), Rank: pair.RankSecond}, []pair.Step{glance, {Call: pair.CallPowerOff, Timeout: timeout}, confirm}},
	} {
		c.s.Timeout = timeout
		if got := pair.Decide(c.s); !slices.Equal(got, c.want) {
			t.Errorf("%s: the steps are %+v, want %+v", name, got, c.want)
		}
	}
}

func TestPowerOffEndsNoUnknownSession(t *testing.T) {
	if got := pair.EndedBy(nil, "m1"); got != (pair.Ended{}) {
		t.Errorf("without records, a power-off ends %+v, want nothing", got)
	}
	if got := pair.EndedBy(&ha.Cluster{Members: []ha.Member{{Name: "m1", Lease: 9}}}, "m1"); got.Revoke || got.Lease != 0 {
		t.Errorf("a power-off of a member without a session ends %+v, want no lease", got)
	}
	if got := pair.RankOf(nil, "m1"); got != pair.RankUnknown {
		t.Errorf("without records, the rank is %d, want %d", got, pair.RankUnknown)
	}
}

func TestReport(t *testing.T) {
	at := func(second time.Duration, p pair.Probe) pair.Probe {
		p.Began, p.Ended = second*time.Second, second*time.Second+time.Millisecond
		return p
	}
	agreed, lost := pair.Probe{Voters: 2, Read: true, PeerOpen: true}, pair.Probe{Voters: 2, Fresh: 7}
	sealed := func(second time.Duration) pair.Report {
		return pair.Report{Armed: true, Seal: 7, Silent: second*time.Second + time.Millisecond}
	}
	cleared, unsure := pair.Voter{Cleared: true}, pair.Voter{Cleared: true, Unsure: true, Doubts: 1}
	for name, c := range map[string]struct {
		voter  pair.Voter
		probes []pair.Probe
		want   pair.Report
	}{
		"the store works":              {cleared, []pair.Probe{at(1, agreed)}, pair.Report{Works: true, Armed: true}},
		"the only voter":               {cleared, []pair.Probe{{Voters: 1, Read: true}}, pair.Report{Works: true, Armed: true, Alone: true}},
		"the only voter cannot read":   {cleared, []pair.Probe{{Voters: 1, Read: true}, {Voters: 1, Fresh: 7}}, pair.Report{Armed: true, Alone: true}},
		"silent since the last read":   {cleared, []pair.Probe{at(1, agreed), at(2, agreed), at(3, lost)}, sealed(1)},
		"a gap before the outage":      {cleared, []pair.Probe{at(1, agreed), at(9, lost)}, sealed(0)},
		"a gap during the outage":      {cleared, []pair.Probe{at(1, agreed), at(2, lost), at(9, lost)}, sealed(8)},
		"a node keeps its wait":        {pair.Voter{}, []pair.Probe{{Fresh: 5}, {Fresh: 6}}, pair.Report{Wait: 5}},
		"a probe from before a doubt":  {unsure, []pair.Probe{{Voters: 1, Read: true, HostAnswered: true}}, pair.Report{Works: true, Alone: true, Unsure: true}},
		"a second voter ends a doubt":  {unsure, []pair.Probe{{Voters: 2, Read: true, Doubts: 1}}, pair.Report{Works: true}},
		"a cleared node does not wait": {cleared, []pair.Probe{{Fresh: 5}}, pair.Report{}},
	} {
		var got pair.Report
		for _, p := range c.probes {
			c.voter, got = c.voter.After(p)
		}
		if got != c.want || got.Calm() != (c.want.Works && !c.want.Unsure) {
			t.Errorf("%s: the report is %+v, which is calm: %t; want %+v", name, got, got.Calm(), c.want)
		}
	}
}

func TestNoConfirmationCountsWithoutASeal(t *testing.T) {
	if v := (pair.Voter{}); v.MayContinue(0) == nil || v.MayStart(0) == nil {
		t.Errorf("MayContinue(0) = %v, and MayStart(0) = %v; want two errors", v.MayContinue(0), v.MayStart(0))
	}
	v, _ := pair.Voter{}.After(pair.Probe{Fresh: 5})
	v.Cleared = true
	if v, r := v.After(pair.Probe{Fresh: 6}); r.Wait != 0 || v.MayStart(5) == nil {
		t.Errorf("a node that has started reports the wait %d, and MayStart(5) = %v; want none, and an error", r.Wait, v.MayStart(5))
	}
}

func TestOneOfTwoVotersIsNotUnsure(t *testing.T) {
	v, clocks := running(2)
	clocks.Steady += time.Minute
	if v, _ = v.Tick(clocks); v.Unsure || v.Armed {
		t.Errorf("after a suspension, one of two voters is %+v, want it only disarmed", v)
	}
}

func TestHardwareClockThatAppearsIsNoSuspension(t *testing.T) {
	v, _ := pair.Voter{}.Tick(pair.Clocks{Steady: time.Second})
	if _, pause := v.Tick(pair.Clocks{Steady: time.Second, Hardware: time.Hour}); pause != 0 {
		t.Errorf("the suspension is %v, want none", pause)
	}
}
