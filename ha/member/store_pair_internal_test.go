// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"context"
	"errors"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/dcs/memory"
	"github.com/gausskit/gausskit/internal/data/poweroff"
	"github.com/gausskit/gausskit/internal/host/wait"
	"github.com/gausskit/gausskit/internal/pair"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// fakePair is the store node of m2, and the device of m1.
type fakePair struct {
	mu        sync.Mutex
	lostAt    time.Time // zero while the store works
	off       bool
	deviceErr error
	powerOffs int
	alone     bool
	own       pair.Power // of m2; unknown means that its device does not answer
	disarmed  bool
	wait      pair.Seal
	shadow    bool   // the manager is not in charge; never changed
	onCall    func() // during a call of the device of m1
}

func (f *fakePair) with(do func()) {
	f.mu.Lock()
	defer f.mu.Unlock()
	do()
}

func (f *fakePair) Probe(context.Context, pair.View) (r pair.Report, _ error) {
	f.with(func() {
		r = pair.Report{Works: f.lostAt.IsZero() || f.alone, Alone: f.alone, Armed: !f.disarmed}
		if f.wait != 0 {
			r = pair.Report{Wait: f.wait}
		}
		if !r.Works && r.Armed {
			r.Seal, r.Silent = 7, time.Since(f.lostAt)
		}
	})
	return r, nil
}

func (f *fakePair) Continue(_ context.Context, seal pair.Seal) error {
	f.with(func() { f.alone = seal == 7 })
	return nil
}

func (*fakePair) Start(context.Context, pair.Seal) error { return errors.New("the node does not wait") }

func (f *fakePair) Disarm(context.Context) error {
	f.with(func() { f.disarmed = true })
	return nil
}

func (*fakePair) Level() ha.FenceLevel { return ha.FenceDevice }

func (f *fakePair) Fence(context.Context, ha.FenceInfo) (err error) {
	f.with(func() {
		f.powerOffs++
		f.off, err = f.deviceErr == nil, f.deviceErr
	})
	return err
}

func (f *fakePair) isOff(_ context.Context, name ha.MemberID) (off bool, err error) {
	var during func()
	f.with(func() {
		switch {
		case name == "m1":
			off, err = f.off && f.deviceErr == nil, f.deviceErr
			during = f.onCall
		case f.own == pair.PowerUnknown:
			err = errors.New("no route to the own device")
		default:
			off = f.own == pair.PowerOff
		}
	})
	if during != nil {
		during()
	}
	return off, err
}

func (f *fakePair) wantAlone(t *testing.T, want bool, when string) {
	t.Helper()
	f.with(func() {
		if f.alone != want {
			t.Errorf("%s, the node continues alone: %t, want %t", when, f.alone, want)
		}
	})
}

// runStandbySurvivor runs the part of m2 in a cluster whose primary is m1 in term 3.
func runStandbySurvivor(t *testing.T, f *fakePair, node *fakeNode) *survivor {
	store := memory.New()
	t.Cleanup(func() { testkit.Must(t, store.Close()) })
	lease, err := store.Grant(t.Context(), time.Hour)
	testkit.Must(t, err)
	_, err = store.Commit(t.Context(), dcs.Txn{Then: []dcs.Op{
		{Key: "orders/state/config", Value: []byte(`{"durability":{"k":1}}`)},
		{Key: "orders/state/reign", Value: []byte(`{"term":3,"holder":"m1"}`)},
		{Key: "orders/state/sessions/m1", Value: []byte(`{}`), Lease: lease},
		{Key: "orders/state/members/m2", Value: []byte(`{"data":"` + ha.DataPresent.String() + `"}`)},
	}})
	testkit.Must(t, err)
	return runSurvivorOn(t, store, f, node)
}

func runSurvivorOn(t *testing.T, store dcs.Store, f *fakePair, node *fakeNode) *survivor {
	c := &Config{Cluster: "orders", Name: "m2", Fence: Fence{Hosts: []FenceHost{{Member: "m1"}}}}
	c.Store.Embedded = &Embedded{Peers: []string{"m1=10.0.0.11", "m2=10.0.0.12"}}
	s := newSurvivor(fixedConfig(c), f, store, func() bool { return !f.shadow }, zap.NewNop())
	s.connect = func(*Config) (pairNode, func(), error) { return f, func() {}, nil }
	s.reports.Store(&pairReports{warn: node.Warn, setFences: func(bool) {}, setTimeout: func(time.Duration) {}})
	runPart(t, s)
	wait.For(t.Context(), time.Second)
	return s
}

func TestSurvivorContinuesOnlyAfterAConfirmation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var node fakeNode
		f := &fakePair{off: true, own: pair.PowerOn, deviceErr: errors.New("no route to the device")}
		s := runStandbySurvivor(t, f, &node)
		f.with(func() { f.lostAt = time.Now() })
		wait.For(t.Context(), 10*time.Second)
		node.wantAlarm(t, alarmHostUnreachable, "no route to the device")
		f.with(func() {
			if f.alone {
				t.Error("the node continues alone without a confirmation")
			}
			f.deviceErr = nil
		})
		wait.For(t.Context(), 3*time.Second)
		node.wantAlarm(t, alarmHostUnreachable, "")
		node.wantAlarm(t, alarmHostFenced, "m1")
		if m := s.history.records.Load().Member("m1"); m != nil && m.Alive() {
			t.Error("the session of the host that is off was not revoked")
		}
		testkit.Must(t, s.fencer.Fence(t.Context(), ha.FenceInfo{Old: "m1", Term: 4}))
		f.with(func() {
			if !f.alone || f.powerOffs != 0 {
				t.Errorf("alone: %t after %d requests to power off, want true after none", f.alone, f.powerOffs)
			}
		})
	})
}

func TestStandbyLetsThePrimaryFenceFirst(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := &fakePair{own: pair.PowerOn}
		runStandbySurvivor(t, f, new(fakeNode))
		f.with(func() { f.lostAt = time.Now() })
		for want, after := range []time.Duration{23 * time.Second, time.Second} {
			wait.For(t.Context(), after)
			f.with(func() {
				if f.powerOffs != want || f.alone != (want == 1) {
					t.Errorf("after %v: %d requests to power off, alone: %t; want %d", time.Since(f.lostAt), f.powerOffs, f.alone, want)
				}
			})
		}
	})
}

func TestHostThatIsReportedAsOffDoesNotContinue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var node fakeNode
		f := &fakePair{own: pair.PowerOn}
		runStandbySurvivor(t, f, &node)
		f.with(func() { f.lostAt, f.own = time.Now(), pair.PowerOff })
		wait.For(t.Context(), time.Minute)
		node.wantAlarm(t, alarmHostUnreachable, "own device reports it as off")
		f.with(func() {
			if f.powerOffs != 0 || !f.disarmed {
				t.Errorf("a host that is cut off sent %d requests to power off, and is disarmed: %t; want none, and true", f.powerOffs, f.disarmed)
			}
		})
		f.wantAlone(t, false, "on a host that is cut off")
	})
}

func TestHostThatCannotReachItsOwnDeviceContinues(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := &fakePair{}
		runStandbySurvivor(t, f, new(fakeNode))
		wait.For(t.Context(), 15*time.Second)
		f.with(func() { f.lostAt, f.off = time.Now(), true })
		wait.For(t.Context(), time.Second)
		f.wantAlone(t, true, "a second after the other host has lost power")
	})
}

// The host restarts while its device answers, so its new session must survive.
func TestOnlyTheSessionFromBeforeTheCallIsRevoked(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := &fakePair{own: pair.PowerOn}
		s := runStandbySurvivor(t, f, new(fakeNode))
		lease, err := s.store.Grant(t.Context(), time.Hour)
		testkit.Must(t, err)
		restart := func() {
			_, err := s.store.Commit(t.Context(), dcs.Txn{Then: []dcs.Op{{Key: "orders/state/sessions/m1", Value: []byte(`{}`), Lease: lease}}})
			testkit.Must(t, err)
			wait.For(t.Context(), time.Second)
		}
		f.with(func() {
			f.lostAt, f.off = time.Now(), true
			f.onCall = restart
		})
		wait.For(t.Context(), 3*time.Second)
		f.wantAlone(t, true, "after the confirmation")
		if m := s.history.records.Load().Member("m1"); m == nil || m.Lease != lease {
			t.Errorf("the session of the restarted host is %+v, want lease %d", m, lease)
		}
	})
}

func TestPowerOffOutlivesTheManager(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := &fakePair{own: pair.PowerOn}
		s := runStandbySurvivor(t, f, new(fakeNode))
		f.with(func() { f.lostAt = time.Now() })
		wait.For(t.Context(), 30*time.Second)
		var next fakeNode
		runSurvivorOn(t, s.store, f, &next)
		next.wantAlarm(t, alarmHostFenced, "m1")

		lease, err := s.store.Grant(t.Context(), time.Hour)
		testkit.Must(t, err)
		_, err = s.store.Commit(t.Context(), dcs.Txn{Then: []dcs.Op{{Key: "orders/state/sessions/m1", Value: []byte(`{}`), Lease: lease}}})
		testkit.Must(t, err)
		wait.For(t.Context(), time.Second)
		next.wantAlarm(t, alarmHostFenced, "")
		entries, err := poweroff.List(t.Context(), s.store, "orders")
		testkit.Must(t, err)
		if len(entries) != 1 || entries[0].String() != "m2 had the host of m1 powered off" || entries[0].Returned == 0 {
			t.Errorf("the history has %#v, want one power-off of m1 by m2, and the return", entries)
		}
	})
}

func TestPromotionRepeatsARefusedPowerOff(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := &fakePair{own: pair.PowerOn, deviceErr: errors.New("another user is logged in")}
		s := runStandbySurvivor(t, f, new(fakeNode))
		info := ha.FenceInfo{Old: "m1", Term: 4}
		if err := s.fencer.Fence(t.Context(), info); err == nil || s.history.isOff("m1") {
			t.Fatalf("Fence() with a device that keeps refusing = %v, want an error and no record", err)
		}
		time.AfterFunc(3*time.Second, func() { f.with(func() { f.deviceErr = nil }) })
		if err := s.fencer.Fence(t.Context(), info); err != nil || !s.history.isOff("m1") {
			t.Errorf("Fence() with a device that is busy for 3 s = %v, want success and a record", err)
		}
	})
}

// In shadow mode, the checks of the devices must resume once the store has started.
func TestWaitInShadowModeEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var node fakeNode
		f := &fakePair{shadow: true, own: pair.PowerOn, wait: 5}
		s := runStandbySurvivor(t, f, &node)
		wait.For(t.Context(), 5*time.Second)
		node.wantAlarm(t, alarmHostUnreachable, "the host is on")
		f.with(func() { f.wait, f.lostAt = 0, time.Now() })
		wait.For(t.Context(), time.Minute)
		node.wantAlarm(t, alarmHostUnreachable, "")
		f.with(func() {
			if s.outage.Load() || f.powerOffs != 0 {
				t.Errorf("in shadow mode, the checks are suspended: %t, after %d requests to power off; want false and none", s.outage.Load(), f.powerOffs)
			}
		})
	})
}
