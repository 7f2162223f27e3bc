// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package outage_test

import (
	"slices"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha/internal/outage"
	"github.com/gausskit/gausskit/ha/wal"
)

const ms = time.Millisecond

func standbys(replay ...time.Duration) (list []outage.Standby) {
	for _, r := range replay {
		list = append(list, outage.Standby{Replay: r, Leads: true, Confirms: true})
	}
	return list
}

func TestCluster(t *testing.T) {
	type cluster = outage.Cluster
	for _, x := range []struct {
		name         string
		change       func(*cluster)
		atOnce       bool
		lost, killed time.Duration
	}{
		{"long recovery", func(*cluster) {}, true, 1350 * ms, 360 * ms},
		{"small database", func(c *cluster) { c.Restart = 290 * ms }, false, 1350 * ms, 290 * ms},
		{"little to gain", func(c *cluster) { c.Restart = 1300 * ms }, false, 1350 * ms, 1300 * ms},
		{"openGauss", func(c *cluster) { c.Gauss = true }, true, 1750 * ms, 760 * ms},
		{"openGauss has little to gain", func(c *cluster) { c.Gauss, c.Restart = true, 1700*ms }, false, 1750 * ms, 1700 * ms},
		{"lease mode", func(c *cluster) { c.Quorum = false }, true, 4850 * ms, 360 * ms},
		{"restartLimit is set", func(c *cluster) { c.LimitSet = true }, false, 1350 * ms, 2350 * ms},
		{"restartLimit is set in lease mode", func(c *cluster) { c.LimitSet, c.Quorum = true, false }, false, 4850 * ms, 8000 * ms},
		{"never restarts", func(c *cluster) { c.LimitSet, c.RestartLimit = true, -1 }, false, 1350 * ms, 360 * ms},
		{"asynchronous", func(c *cluster) { c.Lossless, c.Quorum, c.K = false, false, 0 }, false, 4850 * ms, 8000 * ms},
		{"needs approval", func(c *cluster) { c.Elects = false }, false, 0, 8000 * ms},
		{"paused", func(c *cluster) { c.Elects, c.Paused = false, true }, false, 0, 0},
		{"the other standby must confirm", func(c *cluster) { c.Standbys = standbys(10*ms, 3000*ms) }, true, 3350 * ms, 3350 * ms},
		{"its backlog outlasts a restart", func(c *cluster) { c.Standbys = standbys(10*ms, 9000*ms) }, false, 9350 * ms, 8000 * ms},
		{"a third standby confirms", func(c *cluster) { c.Standbys = standbys(9000*ms, 10*ms, 10*ms) }, true, 1350 * ms, 360 * ms},
		{"only the slow standby may lead", func(c *cluster) { c.Standbys = standbys(9000*ms, 10*ms); c.Standbys[1].Leads = false }, false, 9350 * ms, 8000 * ms},
		{"one standby", func(c *cluster) { c.Standbys = standbys(10 * ms) }, false, 0, 8000 * ms},
		{"one standby that degrades", func(c *cluster) { c.Standbys, c.Degrade = standbys(10*ms), 5000*ms }, false, 6350 * ms, 6350 * ms},
		{"an older release", func(c *cluster) { c.Standbys = standbys(10*ms, 0) }, false, 0, 8000 * ms},
		{"no estimate of the restart", func(c *cluster) { c.Restart = 0 }, false, 1350 * ms, 0},
	} {
		c := cluster{
			Restart: 8000 * ms, Standbys: standbys(10*ms, 10*ms), Elects: true, Lossless: true, Quorum: true, K: 1,
			RestartLimit: 10000 * ms, SuspectAfter: 1000 * ms, ElectionWait: 500 * ms, TTL: 5000 * ms, Heartbeat: 1000 * ms,
		}
		x.change(&c)
		if c.FailsOverAtOnce() != x.atOnce || c.HostLost(0) != x.lost || c.ServerKilled(0) != x.killed {
			t.Errorf("%s: at once, host lost, server killed = %v, %v, %v, want %v, %v, %v", x.name, c.FailsOverAtOnce(), c.HostLost(0), c.ServerKilled(0), x.atOnce, x.lost, x.killed)
		}
	}
}

func TestSessionsLengthenTheEstimates(t *testing.T) {
	standby := outage.Standby{Replay: 10 * ms, Leads: true, Confirms: true}
	c := outage.Cluster{
		Restart: 9000 * ms, Standbys: []outage.Standby{standby, standby},
		Elects: true, Lossless: true, Quorum: true, K: 1, SuspectAfter: 1000 * ms,
	}
	if host, killed := c.HostLost(500), c.ServerKilled(500); host != 1700*ms || killed != 1700*ms {
		t.Errorf("HostLost() = %v and ServerKilled() = %v, want 1.7s for both", host, killed)
	}
	if c.Elects = false; c.ServerKilled(500) != 10500*ms {
		t.Errorf("for a restart in place, ServerKilled() = %v, want 10.5s", c.ServerKilled(500))
	}
}

func TestDelays(t *testing.T) {
	for _, x := range []struct{ times, want []time.Duration }{
		{nil, nil},
		{[]time.Duration{10 * ms, 490 * ms}, []time.Duration{0, 0}},
		{[]time.Duration{4200 * ms, 2900 * ms, 3100 * ms}, []time.Duration{1000 * ms, 0, 0}},
		{[]time.Duration{9000 * ms, 10 * ms, 0}, []time.Duration{0, 0, 0}},
	} {
		got := slices.Clone(x.times)
		if outage.Delays(got); !slices.Equal(got, x.want) {
			t.Errorf("Delays(%v) = %v, want %v", x.times, got, x.want)
		}
	}
}

// at returns a position that is the given number of MiB into the WAL.
func at(mib float64) wal.LSN { return wal.LSN((1024 + mib) * float64(wal.MiB)) }

// step is a sample's From and End in MiB. Steps are a second apart.
type step [2]float64

func TestMeter(t *testing.T) {
	type sample = outage.Sample
	primary := func(s *sample) { s.Standby = false }
	for _, x := range []struct {
		name   string
		change func(*sample)
		steps  []step
		want   time.Duration
	}{
		{"caught up", nil, []step{{0, 0}}, 10 * ms},
		{"default rate", nil, []step{{0, 256}}, 2000 * ms},
		{"a slow primary teaches nothing", nil, []step{{0, 1}, {2, 3}, {4, 5}, {6, 262}}, 2000 * ms},
		{"processor time", func(s *sample) { s.Worked = (s.At + time.Second) / 4 }, []step{{0, 0}, {8, 8}, {16, 16}, {24, 24}, {32, 32}, {32, 288}}, 4700 * ms},
		{"wake-ups teach nothing", func(s *sample) { s.Worked = (s.At + time.Second) / 4 }, []step{{0, 0}, {1, 1}, {2, 2}, {2, 258}}, 2000 * ms},
		{"a conflict teaches nothing", nil, []step{{0, 256}, {0, 256}, {0, 256}}, 2000 * ms},
		{"a pause teaches nothing", func(s *sample) { s.Paused = true }, []step{{0, 258}, {1, 258}, {2, 258}}, 2000 * ms},
		{"slow replay", nil, []step{{0, 256}, {16, 256}, {32, 256}, {48, 256}, {64, 256}}, 4500 * ms},
		{"fast replay", nil, []step{{0, 2048}, {512, 2048}, {1024, 2048}}, 3200 * ms},
		{"delayed on purpose", func(s *sample) { s.Unknown = true }, []step{{0, 256}}, 0},
		{"idle primary", primary, []step{{0, 0}}, 280 * ms},
		{"syncs each file", func(s *sample) { s.Standby, s.SyncsEachFile = false, true }, []step{{0, 0}}, 480 * ms},
		{"busy primary", primary, []step{{0, 1024}}, 8800 * ms},
		{"segment switches", primary, []step{{0, 0}, {0, 0}, {0, 16}, {0, 32}, {0, 48}}, 280 * ms},
		{"switches before the checkpoint", primary, []step{{0, 0}, {0, 0}, {0, 16}, {16, 144}}, 1500 * ms},
	} {
		var m outage.Meter
		for i, p := range x.steps {
			s := sample{At: time.Duration(i) * time.Second, Process: 1, Standby: true, From: at(p[0]), End: at(p[1]), Buffers: 256 * wal.MiB, Segment: 16 * wal.MiB}
			if x.change != nil {
				x.change(&s)
			}
			m = m.Sampled(s)
		}
		if got := m.Time(); got != x.want {
			t.Errorf("%s: Time() = %v, want %v", x.name, got, x.want)
		}
	}
}

func TestWarningDoesNotFlap(t *testing.T) {
	var m outage.Meter
	var now time.Duration
	for _, x := range []struct {
		name          string
		seconds       int
		backlog       float64 // MiB
		delayed, want bool
	}{
		{"a burst", 8, 512, false, false},
		{"caught up", 1, 0, false, false},
		{"another burst", 8, 512, false, false},
		{"it lasts", 3, 512, false, true},
		{"just below the limit", 30, 100, false, true},
		{"briefly caught up", 5, 0, false, true},
		{"behind again", 1, 512, false, true},
		{"caught up for good", 11, 0, false, false},
		{"delayed on purpose", 30, 512, true, false},
	} {
		for range x.seconds {
			now += time.Second
			m = m.Sampled(outage.Sample{At: now, Process: 1, Standby: true, From: at(0), End: at(x.backlog), Unknown: x.delayed})
		}
		if got := m.Warning(); (got != "") != x.want {
			t.Errorf("%s: Warning() = %q, want a warning: %v", x.name, got, x.want)
		}
	}
}
