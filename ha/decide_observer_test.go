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
	t.Fatalf("the decision requested no observation")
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

// TestIdlePrimaryIsRarelyObserved checks that the manager polls a primary infrequently once the
// synchronous set is recorded and the standbys have all the WAL.
func TestIdlePrimaryIsRarelyObserved(t *testing.T) {
	in := idlePrimary()
	c, o := in.View.Cluster, &in.View.Obs
	c.Settings.Durability.K = 1
	o.Sync = ha.SyncSet{K: 1, Members: []ha.MemberID{"m2", "m3"}}
	o.Receivers = []ha.Receiver{{Member: "m2", Streaming: true, Flushed: o.LSN}, {Member: "m3", Streaming: true, Flushed: o.LSN}}
	c.Rules = []ha.SyncRule{{Primary: "m1", K: 1, Members: o.Sync.Members}}
	in.Machine.SyncLSN = o.LSN // the WAL position at which the synchronous set last changed
	if got, want := nextLook(t, in), c.Settings.WithDefaults().Heartbeat; got < want {
		t.Errorf("the next look comes after %v, want %v", got, want)
	}
}

// TestWatchedStreamIsRarelyObserved covers a standby whose engine notifies the manager when WAL
// streaming ends. The manager polls only once, at the time when a silent primary would become
// suspect. If the engine also reports a silent primary, that poll is skipped too.
func TestWatchedStreamIsRarelyObserved(t *testing.T) {
	for _, x := range []struct {
		watched, asks                  bool
		alarm, silent, soonest, latest time.Duration
	}{
		{false, false, 0, 0, 150 * time.Millisecond, 250 * time.Millisecond},
		{true, false, 0, 0, time.Second, 1010 * time.Millisecond},
		{true, false, 0, 700 * time.Millisecond, 300 * time.Millisecond, 310 * time.Millisecond},
		{true, true, 0, 0, 150 * time.Millisecond, 250 * time.Millisecond}, // slower polling would cause needless pings of the primary
		{true, true, time.Second, 0, 150 * time.Millisecond, 250 * time.Millisecond},
		{true, false, time.Second, 700 * time.Millisecond, 1600 * time.Millisecond, 1700 * time.Millisecond},           // only the regular poll at each heartbeat
		{true, false, 1100 * time.Millisecond, 700 * time.Millisecond, 300 * time.Millisecond, 310 * time.Millisecond}, // the engine would report the silence too late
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

// TestEndOfAWatchedStream covers an engine that notifies the manager when WAL streaming ends. The
// primary counts as alive until about that time, even if the last observation is almost a second
// old. This does not apply if the WAL receiver timed out. If the engine knows why streaming ended,
// its report takes precedence.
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

// TestConnectedReceiverIsNoRecentSignOfLife covers an engine that cannot measure silence. An
// observation just before its receiver times out must not restart the timeout, and must not raise a
// suspicion either.
func TestConnectedReceiverIsNoRecentSignOfLife(t *testing.T) {
	in := idleStandby()
	c, o := in.View.Cluster, &in.View.Obs
	c.Settings.Durability = ha.Durability{K: 1, Quorum: true}
	c.Reign.Quorum, c.Reign.Promoted = true, true
	in.Machine.Heard = in.Now.Add(-2 * time.Second)
	in.View.ObsBegan, o.Watched, o.Silent, o.Alarm = in.Now, true, 0, 1
	in.Machine = ha.Decide(in).Machine
	if got := in.Now.Sub(in.Machine.Heard); got >= time.Second {
		t.Errorf("a streaming standby counts its primary as silent for %v, want less than suspectAfter", got)
	}

	in.Now = in.Now.Add(300 * time.Millisecond)
	in.View.ObsBegan, o.Streaming, o.Watched, o.Silent, o.Alarm = in.Now, false, false, time.Second, 0
	if got := in.Now.Sub(ha.Decide(in).Machine.Heard); got != time.Second {
		t.Errorf("after the receiver's timeout the primary counts as silent for %v, want 1s", got)
	}
}
