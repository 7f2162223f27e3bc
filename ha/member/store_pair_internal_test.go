// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"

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
	requests  int    // to continue or to start
	nodeErr   error  // the answer to those
	revokes   int
	revokeErr error // the store's answer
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

func (f *fakePair) Continue(_ context.Context, seal pair.Seal) (err error) {
	f.with(func() {
		f.requests++
		f.alone, err = seal == 7 && f.nodeErr == nil, f.nodeErr
	})
	return err
}

func (f *fakePair) Start(_ context.Context, seal pair.Seal) (err error) {
	f.with(func() {
		f.requests++
		if seal == 0 || seal != f.wait {
			err = errors.New("the node does not wait")
			return
		}
		f.wait = 0
	})
	return err
}

// pairStore fails to revoke a lease while the fake has an error for that.
type pairStore struct {
	dcs.Store
	f *fakePair
}

func (s pairStore) Revoke(ctx context.Context, lease dcs.LeaseID) (err error) {
	s.f.with(func() {
		s.f.revokes++
		err = s.f.revokeErr
	})
	if err != nil {
		return err
	}
	return s.Store.Revoke(ctx, lease)
}

func (f *fakePair) Disarm(context.Context) (err error) {
	f.with(func() { f.disarmed, err = true, f.nodeErr })
	return err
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
	return runSurvivorOn(t, pairStore{store, f}, f, node)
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

func TestHistorySaysWhetherThePowerOffWasRequested(t *testing.T) {
	for name, c := range map[string]struct {
		deviceErr error
		offAfter  time.Duration // the standby's first request comes after 23 s
		want      bool
	}{
		"the host was off":             {nil, time.Second, false},
		"the request was confirmed":    {nil, 30 * time.Second, true},
		"the request had no answer":    {errors.New("timeout"), 30 * time.Second, true},
		"that request was long before": {errors.New("timeout"), 62 * time.Second, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			f := &fakePair{own: pair.PowerOn, deviceErr: c.deviceErr}
			s := runStandbySurvivor(t, f, new(fakeNode))
			f.with(func() { f.lostAt = time.Now() })
			wait.For(t.Context(), c.offAfter)
			f.with(func() { f.off, f.deviceErr = true, nil })
			wait.For(t.Context(), 4*time.Second)
			entries, err := poweroff.List(t.Context(), s.store, "orders")
			testkit.Must(t, err)
			if len(entries) != 1 || entries[0].Requested != c.want {
				t.Errorf("%s: the history has %#v, want one entry that was requested: %t", name, entries, c.want)
			}
		})
	}
}

func TestWaitingNodeStartsOnceTheOtherHostIsOff(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := &fakePair{own: pair.PowerOn, wait: 5}
		s := runStandbySurvivor(t, f, new(fakeNode))
		for want, off := range []bool{false, true} {
			f.with(func() { f.off = off })
			wait.For(t.Context(), 10*time.Second)
			f.with(func() {
				if f.requests != want || (f.wait == 0) != off {
					t.Errorf("the other host is off: %t; the node got %d requests and waits for %d, want %d requests", off, f.requests, f.wait, want)
				}
			})
		}
		if s.history.isOff("m1") {
			t.Error("the history has a power-off, want none from a node that has not seen the host fail")
		}
	})
}

func TestDisarmedNodeIsNotAskedToContinue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := &fakePair{own: pair.PowerOn, disarmed: true}
		s := runStandbySurvivor(t, f, new(fakeNode))
		f.with(func() { f.lostAt, f.off = time.Now(), true })
		wait.For(t.Context(), time.Minute)
		f.with(func() {
			if f.requests != 0 || s.fencer.ended.Load() != nil {
				t.Errorf("the node got %d requests, and a promotion may rely on %+v; want neither", f.requests, s.fencer.ended.Load())
			}
		})
	})
}

func TestSessionEndsOnlyAfterTheNodeHasContinued(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := &fakePair{own: pair.PowerOn, nodeErr: errors.New("the seal is outdated"), revokeErr: dcs.ErrUnavailable}
		s := runStandbySurvivor(t, f, new(fakeNode))
		for _, step := range []struct {
			name           string
			change         func()
			covered, alive bool
		}{
			{"the node refuses", func() { f.lostAt, f.off = time.Now(), true }, false, true},
			{"the store is still starting", func() { f.nodeErr = nil }, true, true},
			{"the store works", func() { f.revokeErr = nil }, true, false},
		} {
			f.with(step.change)
			wait.For(t.Context(), 2*time.Second)
			m := s.history.records.Load().Member("m1")
			if covered, alive := s.fencer.ended.Load() != nil, m != nil && m.Alive(); covered != step.covered || alive != step.alive {
				t.Errorf("%s: a promotion is covered: %t, and the session lives: %t; want %t and %t", step.name, covered, alive, step.covered, step.alive)
			}
		}
		if entries, err := poweroff.List(t.Context(), s.store, "orders"); len(entries) != 1 || err != nil {
			t.Errorf("after several attempts, the history has %#v, %v; want one entry", entries, err)
		}
	})
}

// oneAttempt is a standby whose loop does not run, after the loss of the primary's host.
type oneAttempt struct {
	*survivor
	f       *fakePair
	records ha.Cluster
	report  pair.Report
}

// outcome runs the attempt that the report asks for, and describes its effects.
func (o *oneAttempt) outcome(t *testing.T) string {
	core, logs := observer.New(zap.InfoLevel)
	o.log, o.peer = zap.New(core), "m1"
	o.local = o.f
	o.history.records.Store(&o.records)
	o.begin(t.Context(), o.report)
	if o.attempt == nil {
		return "no attempt"
	}
	<-o.attempt.done
	text := fmt.Sprintf("succeeded %t, entries %d, revokes %d;", o.attempt.succeeded, len(o.history.unsaved), min(o.f.revokes, 2))
	for _, line := range logs.All() {
		text += " " + strings.Join(strings.Fields(line.Message)[:2], "-")
	}
	return text
}

func TestEffectsOfOneAttempt(t *testing.T) {
	refused := errors.New("refused")
	for name, c := range map[string]struct {
		change func(*oneAttempt)
		want   string
	}{
		"the host is off":        {func(*oneAttempt) {}, "succeeded true, entries 1, revokes 1; the-device"},
		"the device must rest":   {func(o *oneAttempt) { o.restUntil = time.Now().Add(time.Second) }, "no attempt"},
		"asynchronous commits":   {func(o *oneAttempt) { o.records.Settings.Durability.K = 0 }, "succeeded true, entries 1, revokes 0; the-device"},
		"the store stays down":   {func(o *oneAttempt) { o.f.revokeErr = refused }, "succeeded true, entries 1, revokes 2; the-device"},
		"the node refuses":       {func(o *oneAttempt) { o.f.nodeErr = refused }, "succeeded false, entries 1, revokes 0; the-device cannot-run"},
		"this host is cut off":   {func(o *oneAttempt) { o.f.own = pair.PowerOff }, "succeeded false, entries 1, revokes 0;"},
		"the node stays armed":   {func(o *oneAttempt) { o.f.own, o.f.nodeErr = pair.PowerOff, refused }, "succeeded false, entries 1, revokes 0; cannot-disarm"},
		"cancelled in a call":    {func(o *oneAttempt) { o.f.onCall = func() { o.attempt.cancel() } }, "succeeded false, entries 1, revokes 0;"},
		"the seal was noted":     {func(o *oneAttempt) { o.noted = 7 }, "succeeded true, entries 0, revokes 1; the-device"},
		"no seal, after another": {func(o *oneAttempt) { o.noted, o.report = 6, pair.Report{} }, "succeeded false, entries 0, revokes 0;"},
	} {
		synctest.Test(t, func(t *testing.T) {
			store := memory.New()
			defer store.Close()
			lease, err := store.Grant(t.Context(), time.Hour)
			testkit.Must(t, err)
			o := &oneAttempt{f: &fakePair{off: true, own: pair.PowerOn}, report: pair.Report{Armed: true, Seal: 7}}
			o.survivor = newSurvivor(fixedConfig(&Config{Name: "m2"}), o.f, pairStore{store, o.f}, nil, zap.NewNop())
			o.records = ha.Cluster{Reign: ha.Reign{Term: 3, Holder: "m1"}, Members: []ha.Member{{Name: "m1", SessionRev: 1, Lease: lease}}}
			o.records.Settings.Durability.K = 1
			c.change(o)
			if got := o.outcome(t); got != c.want {
				t.Errorf("%s: the outcome is %q, want %q", name, got, c.want)
			}
			if len(o.history.unsaved) > 0 && o.noted != o.report.Seal {
				t.Errorf("%s: the noted seal is %d, want %d, so that no further attempt adds an entry", name, o.noted, o.report.Seal)
			}
		})
	}
}
