// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package pair_test

import (
	"slices"
	"testing"
	"time"

	"github.com/gausskit/gausskit/internal/pair"
)

// running returns a node that has read its clocks, and has had a successful probe.
func running(voters int) (pair.Voter, pair.Clocks) {
	clocks := pair.Clocks{Steady: time.Minute, Wall: time.Hour, Hardware: 9 * time.Hour}
	v, _ := pair.Voter{Cleared: true}.Tick(clocks)
	v, _ = v.After(pair.Probe{Voters: voters, Read: true, PeerOpen: true})
	return v, clocks
}

func TestSuspensionDisarms(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*pair.Clocks)
		armed  bool
	}{
		"a late reading":                {func(c *pair.Clocks) { c.Steady += 2 * time.Second }, true},
		"the wall clock is set back":    {func(c *pair.Clocks) { c.Wall -= time.Minute }, true},
		"the hardware clock disappears": {func(c *pair.Clocks) { c.Hardware = 0 }, true},
		"the kernel counts the gap":     {func(c *pair.Clocks) { c.Steady += 3 * time.Second }, false},
		"only the wall clock counts it": {func(c *pair.Clocks) { c.Wall += 3 * time.Second }, false},
		"only the hardware counts it":   {func(c *pair.Clocks) { c.Hardware += 3 * time.Second }, false},
	} {
		v, clocks := running(2)
		v, _ = v.After(pair.Probe{Voters: 2, Fresh: 7})
		c.change(&clocks)
		v, _ = v.Tick(clocks)
		if err := v.MayContinue(7); v.Armed != c.armed || (err == nil) != c.armed {
			t.Errorf("%s: armed is %t, and MayContinue = %v; want armed and allowed: %t", name, v.Armed, err, c.armed)
		}
	}
}

func TestProbeFromBeforeASuspensionDoesNotArm(t *testing.T) {
	v, clocks := running(2)
	probe := pair.Probe{Doubts: v.Doubts, Voters: 2, Read: true, PeerOpen: true}
	clocks.Wall += time.Minute
	v, _ = v.Tick(clocks)
	if v, _ = v.After(probe); v.Armed {
		t.Error("a probe that began before the suspension has armed the node")
	}
	probe.Doubts = v.Doubts
	if v, _ = v.After(probe); !v.Armed {
		t.Error("a probe after the suspension has not armed the node")
	}
}

func TestOnlyVoterAfterASuspension(t *testing.T) {
	const short, long = 3 * time.Second, 10 * time.Second
	for name, c := range map[string]struct {
		voters        int
		contested     bool
		pause         time.Duration
		probe         pair.Probe
		unsure, waits bool
	}{
		"too short for an operator":          {voters: 1, pause: short, probe: pair.Probe{Peer: pair.PowerOn}},
		"the other host has a store":         {voters: 1, contested: true, pause: short, probe: pair.Probe{Peer: pair.PowerOn}, waits: true},
		"the other host is on and silent":    {voters: 1, pause: long, probe: pair.Probe{Peer: pair.PowerOn}, waits: true},
		"the other host's member is stopped": {voters: 1, pause: long, probe: pair.Probe{Peer: pair.PowerOn, HostAnswered: true}},
		"the other host is off":              {voters: 1, pause: long, probe: pair.Probe{Peer: pair.PowerOff}},
		"the device does not answer":         {voters: 1, contested: true, pause: long, unsure: true},
		"one of two voters":                  {voters: 2, pause: time.Hour, probe: pair.Probe{Peer: pair.PowerOn}},
	} {
		v, clocks := running(c.voters)
		v.Contested = c.contested
		clocks.Steady += c.pause
		v, _ = v.Tick(clocks)
		c.probe.Voters, c.probe.Doubts = c.voters, v.Doubts
		c.probe.Read = true
		if v, report := v.After(c.probe); report.Unsure != c.unsure || v.Waits() != c.waits {
			t.Errorf("%s: the node is unsure: %t, and waits: %t; want %t and %t", name, report.Unsure, v.Waits(), c.unsure, c.waits)
		}
	}
}

func TestConfirmationStartsANodeOnlyWithoutASuspension(t *testing.T) {
	v, _ := pair.Voter{}.Tick(pair.Clocks{Wall: time.Hour})
	v, report := v.After(pair.Probe{Fresh: 5})
	if report.Wait != 5 || v.MayStart(5) != nil || v.MayStart(0) == nil {
		t.Fatalf("after a boot, the report is %+v, and MayStart(5) = %v; want seal 5 to start the node", report, v.MayStart(5))
	}
	v, _ = v.Tick(pair.Clocks{Wall: 2 * time.Hour})
	if v, _ = v.After(pair.Probe{Fresh: 7}); v.MayStart(5) == nil {
		t.Error("a confirmation from before a suspension starts the node")
	}
}

func TestSteps(t *testing.T) {
	const query, off, own = pair.CallQuery, pair.CallPowerOff, pair.CallQueryOwn
	sealed := func(silent time.Duration) pair.Report { return pair.Report{Armed: true, Seal: 1, Silent: silent} }
	var unreachable pair.OwnDevice
	for range 3 {
		unreachable = unreachable.After(pair.PowerUnknown)
	}
	for name, c := range map[string]struct {
		in   pair.Situation
		want []pair.Call
	}{
		"the store works":           {pair.Situation{Report: pair.Report{Works: true}}, nil},
		"a node is unsure":          {pair.Situation{Report: pair.Report{Works: true, Armed: true, Unsure: true}}, []pair.Call{query}},
		"a node waits":              {pair.Situation{Report: pair.Report{Wait: 1}}, []pair.Call{query, own}},
		"a node is not armed":       {pair.Situation{Rank: pair.RankFirst}, []pair.Call{query}},
		"the first turn":            {pair.Situation{Report: sealed(2 * time.Second), Rank: pair.RankFirst, Resting: true}, []pair.Call{off, own}},
		"a blocked request":         {pair.Situation{Report: sealed(6 * time.Second), Rank: pair.RankFirst}, []pair.Call{off, own}},
		"after the window":          {pair.Situation{Report: sealed(7 * time.Second), Rank: pair.RankFirst}, []pair.Call{query, own}},
		"the other host's turn":     {pair.Situation{Report: sealed(2 * time.Second), Rank: pair.RankSecond}, []pair.Call{query, own}},
		"just after a query":        {pair.Situation{Report: sealed(2 * time.Second), Rank: pair.RankSecond, Resting: true}, nil},
		"the second turn":           {pair.Situation{Report: sealed(24 * time.Second), Rank: pair.RankSecond}, []pair.Call{own, off, own}},
		"an unreachable own device": {pair.Situation{Report: sealed(24 * time.Second), Rank: pair.RankSecond, Own: unreachable}, []pair.Call{off}},
		"a pause":                   {pair.Situation{Report: sealed(2 * time.Second), Rank: pair.RankPaused}, []pair.Call{query, own}},
	} {
		c.in.Timeout = 15 * time.Second
		var got []pair.Call
		steps := pair.Decide(c.in)
		for _, s := range steps {
			got = append(got, s.Call)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: the calls are %v, want %v", name, got, c.want)
		}
		if c.in.Report.Seal != 0 && len(steps) > 0 && steps[len(steps)-1].Passes(pair.PowerUnknown) {
			t.Errorf("%s: the attempt succeeds without an answer to its last call", name)
		}
	}
}
