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

func TestArmingAndSealing(t *testing.T) {
	agreed, lost := pair.Probe{Voters: 2, Read: true, PeerOpen: true}, pair.Probe{Voters: 2, Fresh: 7}
	for name, c := range map[string]struct {
		probes []pair.Probe
		armed  bool
		seal   pair.Seal
	}{
		"a host boots alone":         {[]pair.Probe{lost, lost}, false, 0},
		"the peer is sealed":         {[]pair.Probe{{Voters: 2, Read: true}, lost}, false, 0},
		"the peer only answers":      {[]pair.Probe{{Voters: 2, PeerOpen: true}, lost}, false, 0},
		"a learner":                  {[]pair.Probe{{Read: true, PeerOpen: true}, lost}, false, 0},
		"a third voter has joined":   {[]pair.Probe{agreed, {Voters: 3, Read: true}, lost}, false, 0},
		"the peer is lost":           {[]pair.Probe{agreed, lost, {Voters: 2, Fresh: 9}}, true, 7},
		"the peer joins and is lost": {[]pair.Probe{{Voters: 1, Read: true}, lost}, true, 7},
		"the peer is back":           {[]pair.Probe{agreed, lost, {Voters: 2, Read: true}}, true, 0},
		"the own disk has failed":    {[]pair.Probe{agreed, {Voters: 2}}, true, 0},
	} {
		v := pair.Voter{Cleared: true}
		for _, p := range c.probes {
			v, _ = v.After(p)
		}
		if v.Armed != c.armed || v.Seal != c.seal {
			t.Errorf("%s: armed %t with seal %d, want %t with %d", name, v.Armed, v.Seal, c.armed, c.seal)
		}
		if err := v.MayContinue(7); (err == nil) != (c.seal == 7) {
			t.Errorf("%s: MayContinue(7) = %v with seal %d", name, err, v.Seal)
		}
	}
}

func TestHostThatAnswersGetsMoreTime(t *testing.T) {
	for _, c := range []struct {
		answers bool
		want    time.Duration
	}{{false, 10 * time.Second}, {true, 2 * time.Second}} {
		v, r := pair.Voter{}.After(pair.Probe{Voters: 2, Read: true, PeerOpen: true})
		for at := time.Duration(0); at < 10*time.Second; at += time.Second {
			v, r = v.After(pair.Probe{Began: at, Ended: at + time.Second, Voters: 2, HostAnswered: c.answers, Fresh: 1})
		}
		if r.Silent != c.want {
			t.Errorf("after 10 s in which the host answers: %t, it is silent for %v, want %v", c.answers, r.Silent, c.want)
		}
	}
}

// TestTurnsDoNotOverlap allows for a second between the hosts' measures of the silence.
func TestTurnsDoNotOverlap(t *testing.T) {
	for _, timeout := range []time.Duration{time.Second, 15 * time.Second, time.Minute} {
		var last pair.Rank
		var busyUntil time.Duration
		var turns []pair.Rank
		for silent := time.Duration(0); silent < 10*time.Minute; silent += 50 * time.Millisecond {
			for rank := range pair.RankSecond + 1 {
				steps := pair.Decide(pair.Situation{Report: pair.Report{Armed: true, Seal: 1, Silent: silent}, Rank: rank, Timeout: timeout})
				i := slices.IndexFunc(steps, func(s pair.Step) bool { return s.Call == pair.CallPowerOff })
				if i < 0 {
					continue
				}
				var limit time.Duration
				for _, s := range steps[:i+1] {
					limit += s.Timeout
				}
				if rank != last && silent < busyUntil {
					t.Fatalf("timeout %v: rank %d begins at %v, while the other request may last until %v", timeout, rank, silent, busyUntil)
				}
				if rank != last {
					turns = append(turns, rank)
				}
				last, busyUntil = rank, max(busyUntil, silent+limit+time.Second)
			}
		}
		if len(turns) < 4 || turns[0] != pair.RankFirst || turns[1] != pair.RankSecond {
			t.Errorf("timeout %v: the turns are %v, want them to alternate, beginning with the primary", timeout, turns)
		}
	}
}

func TestRank(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*ha.Cluster)
		m1, m2 pair.Rank
	}{
		"m1 is the primary":          {func(*ha.Cluster) {}, pair.RankFirst, pair.RankSecond},
		"no term yet":                {func(c *ha.Cluster) { c.Reign = ha.Reign{} }, pair.RankUnknown, pair.RankUnknown},
		"a switchover":               {func(c *ha.Cluster) { c.Reign.Released, c.Reign.To = true, "m2" }, pair.RankSecond, pair.RankFirst},
		"a pause":                    {func(c *ha.Cluster) { c.PauseRev = 1 }, pair.RankPaused, pair.RankPaused},
		"failoverLimit":              {func(c *ha.Cluster) { c.PauseRev, c.Pause.Automatic = 1, true }, pair.RankFirst, pair.RankUnfit},
		"approval":                   {func(c *ha.Cluster) { c.Settings.Approve = true }, pair.RankFirst, pair.RankUnfit},
		"degraded":                   {func(c *ha.Cluster) { c.Rules = []ha.SyncRule{{Primary: "m1", Degraded: true}} }, pair.RankFirst, pair.RankUnfit},
		"a target, not yet released": {func(c *ha.Cluster) { c.Reign.To = "m2" }, pair.RankFirst, pair.RankSecond},
		"released to nobody":         {func(c *ha.Cluster) { c.Reign.Released = true }, pair.RankFirst, pair.RankSecond},
		"fencing by hand":            {func(c *ha.Cluster) { c.Settings.Fencing = ha.FenceStopped }, pair.RankFirst, pair.RankUnfit},
		"no record":                  {func(c *ha.Cluster) { c.Members = c.Members[:1] }, pair.RankFirst, pair.RankUnfit},
		"a downtime":                 {func(c *ha.Cluster) { c.Members[1].DowntimeRev = 1 }, pair.RankFirst, pair.RankUnfit},
		"never promoted":             {func(c *ha.Cluster) { c.Members[1].Status.Tags.NeverPromote = true }, pair.RankFirst, pair.RankUnfit},
		"synchronous":                {func(c *ha.Cluster) { c.Rules = []ha.SyncRule{{Primary: "m1"}} }, pair.RankFirst, pair.RankSecond},
		"m2 was degraded":            {func(c *ha.Cluster) { c.Rules = []ha.SyncRule{{Primary: "m2", Degraded: true}} }, pair.RankFirst, pair.RankSecond},
		"no data":                    {func(c *ha.Cluster) { c.Members[1].Status.Data = ha.DataNone }, pair.RankFirst, pair.RankUnfit},
	} {
		status := ha.MemberStatus{Data: ha.DataPresent}
		records := &ha.Cluster{Reign: ha.Reign{Term: 3, Holder: "m1"}, Members: []ha.Member{{Name: "m1", Status: status}, {Name: "m2", Status: status}}}
		c.change(records)
		if m1, m2 := pair.RankOf(records, "m1"), pair.RankOf(records, "m2"); m1 != c.m1 || m2 != c.m2 {
			t.Errorf("%s: the ranks are %d and %d, want %d and %d", name, m1, m2, c.m1, c.m2)
		}
	}
}

func TestPowerOffCoversOnlyTheNextTerm(t *testing.T) {
	ended := pair.EndedBy(&ha.Cluster{Reign: ha.Reign{Term: 3}}, "m1")
	for info, want := range map[ha.FenceInfo]bool{{Old: "m1", Term: 4}: true, {Old: "m1", Term: 5}: false, {Old: "m3", Term: 4}: false} {
		if got := ended.Covers(info); got != want {
			t.Errorf("a power-off of m1 in term 3 covers %+v: %t, want %t", info, got, want)
		}
	}
}

func TestLeaseOfAnAsynchronousPrimaryIsNotRevoked(t *testing.T) {
	for _, c := range []struct {
		k      int
		lost   ha.MemberID
		revoke bool
	}{{1, "m1", true}, {0, "m1", false}, {0, "m2", true}} {
		records := &ha.Cluster{Reign: ha.Reign{Term: 3, Holder: "m1"}, Members: []ha.Member{{Name: c.lost, Lease: 9, SessionRev: 1}}}
		records.Settings.Durability.K = c.k
		if got := pair.EndedBy(records, c.lost); got.Revoke != c.revoke || got.Lease != 9 {
			t.Errorf("with k = %d, a power-off of %s ends %+v, want lease 9 and Revoke = %t", c.k, c.lost, got, c.revoke)
		}
	}
}
