// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// nextLook returns the time from an observation to the next one.
func nextLook(t *testing.T, in *ha.Input) time.Duration {
	t.Helper()
	in.Outcomes, in.Machine.Flights, in.Machine.ObserveAt, in.Machine.ObsAfter = nil, ha.Machine{}.Flights, 0, 0
	in.Machine.RenewAt, in.Machine.LeaseSent = in.Now.Add(time.Minute), in.Now
	in.View.ObsBegan = in.Now
	for range 1000 {
		d := ha.Decide(in)
		for _, a := range d.Actions {
			if a.Kind == ha.ActObserve {
				return in.Now.Sub(in.View.ObsBegan)
			}
		}
		in.Machine, in.Now = d.Machine, max(d.Wake, in.Now+1)
		in.Machine.Flights, in.Machine.RenewAt = ha.Machine{}.Flights, in.Now.Add(time.Minute)
	}
	t.Fatal("no look")
	return 0
}

// TestObservationsOfAKilledServer checks that the manager polls rapidly after it first finds the
// server dead, and then backs off while the server stays silent.
func TestObservationsOfAKilledServer(t *testing.T) {
	for _, x := range []struct {
		silent, soonest, latest time.Duration
	}{
		{0, 10 * time.Millisecond, 30 * time.Millisecond},
		{200 * time.Millisecond, 30 * time.Millisecond, 80 * time.Millisecond},
		{5 * time.Second, 150 * time.Millisecond, 250 * time.Millisecond},
	} {
		in := idlePrimary()
		o := &in.View.Obs
		o.Answers, o.Writable = false, false
		if in.Machine.SilentSince = in.Now.Add(-x.silent); x.silent == 0 {
			in.Machine.SilentSince = 0 // this is the first observation that gets no response from the server
		}
		if got := nextLook(t, in); got < x.soonest || got > x.latest {
			t.Errorf("silent for %v: the next look comes after %v, want %v to %v", x.silent, got, x.soonest, x.latest)
		}
	}
}

// TestIdlePrimaryIsRarelyObserved uses a primary whose synchronous set is recorded and whose
// standbys have all its WAL.
func TestIdlePrimaryIsRarelyObserved(t *testing.T) {
	in := idlePrimary()
	c, o := in.View.Cluster, &in.View.Obs
	c.Settings.Durability.K = 1
	o.Sync = ha.SyncSet{K: 1, Members: []ha.MemberID{"m2", "m3"}}
	o.Receivers = []ha.Receiver{{Member: "m2", Streaming: true, Flushed: o.LSN}, {Member: "m3", Streaming: true, Flushed: o.LSN}}
	c.Rules = []ha.SyncRule{{Primary: "m1", K: 1, Members: o.Sync.Members}}
	in.Machine.SyncLSN = o.LSN // when the set was changed
	if got, want := nextLook(t, in), c.Settings.WithDefaults().Heartbeat; got < want {
		t.Errorf("the next look comes after %v, want %v", got, want)
	}
}

// TestWatchedStreamIsRarelyObserved covers a standby whose engine signals the end of the stream. The
// standby polls only once, when the silence would reach its limit. It does not poll at all if the
// engine also signals that silence.
func TestWatchedStreamIsRarelyObserved(t *testing.T) {
	for _, x := range []struct {
		watched, asks                  bool
		alarm, silent, soonest, latest time.Duration
	}{
		{false, false, 0, 0, 150 * time.Millisecond, 250 * time.Millisecond},
		{true, false, 0, 0, time.Second, 1010 * time.Millisecond},
		{true, false, 0, 700 * time.Millisecond, 300 * time.Millisecond, 310 * time.Millisecond},
		{true, true, 0, 0, 150 * time.Millisecond, 250 * time.Millisecond}, // it would ping the primary's server needlessly
		{true, true, time.Second, 0, 150 * time.Millisecond, 250 * time.Millisecond},
		{true, false, time.Second, 700 * time.Millisecond, 1600 * time.Millisecond, 1700 * time.Millisecond},           // the heartbeat
		{true, false, 1100 * time.Millisecond, 700 * time.Millisecond, 300 * time.Millisecond, 310 * time.Millisecond}, // signalled too late
		{false, false, time.Second, 0, 150 * time.Millisecond, 250 * time.Millisecond},
	} {
		in := idleStandby()
		c, o := in.View.Cluster, &in.View.Obs
		c.Settings.Durability, c.Settings.AskPrimary = ha.Durability{K: 1, Quorum: true}, x.asks
		c.Reign.Quorum, c.Reign.Promoted = true, true
		o.Watched, o.Silent, o.Alarm = x.watched, x.silent, x.alarm
		if got := nextLook(t, in); got < x.soonest || got > x.latest {
			t.Errorf("%+v: the next look comes after %v", x, got)
		}
	}
}

// TestEndOfAWatchedStream checks that the end of a watched stream counts as a recent sign of life,
// unless the receiver timed out. This holds even if the last observation is almost a second old. If
// the engine knows why the stream ended, its report takes precedence.
func TestEndOfAWatchedStream(t *testing.T) {
	for _, x := range []struct{ silence, says, want time.Duration }{
		{900 * time.Millisecond, 0, 200 * time.Millisecond},
		{time.Second, 0, time.Second},
		{1500 * time.Millisecond, time.Millisecond, 200 * time.Millisecond},
		{1500 * time.Millisecond, 1100 * time.Millisecond, 1100 * time.Millisecond},
		{900 * time.Millisecond, 1100 * time.Millisecond, 900 * time.Millisecond}, // an observation has seen a later sign of life
	} {
		in := idleStandby()
		c, o := in.View.Cluster, &in.View.Obs
		c.Settings.Durability = ha.Durability{K: 1, Quorum: true}
		c.Reign.Quorum, c.Reign.Promoted = true, true
		in.Machine.Heard, in.Machine.Watched = in.Now.Add(-x.silence), true
		in.View.ObsBegan, o.Streaming, o.Watched, o.Silent = in.Now, false, false, x.says
		if got := in.Now.Sub(ha.Decide(in).Machine.Heard); got != x.want {
			t.Errorf("%+v: counts as silent for %v", x, got)
		}
	}
}
