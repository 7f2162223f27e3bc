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
}

func (f *fakePair) with(do func()) {
	f.mu.Lock()
	defer f.mu.Unlock()
	do()
}

func (f *fakePair) Probe(context.Context) (r pair.Report, _ error) {
	f.with(func() {
		r = pair.Report{Works: f.lostAt.IsZero() || f.alone, Alone: f.alone, Armed: true}
		if !r.Works {
			r.Seal, r.Silent = 7, time.Since(f.lostAt)
		}
	})
	return r, nil
}

func (f *fakePair) Continue(_ context.Context, seal pair.Seal) error {
	f.with(func() { f.alone = seal == 7 })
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

func (f *fakePair) isOff(context.Context, ha.MemberID) (off bool, err error) {
	f.with(func() { off, err = f.off && f.deviceErr == nil, f.deviceErr })
	return off, err
}

// runStandbySurvivor runs the part of m2 in a cluster whose primary is m1 in term 3.
func runStandbySurvivor(t *testing.T, f *fakePair, node *fakeNode) *survivor {
	store := memory.New()
	t.Cleanup(func() { testkit.Must(t, store.Close()) })
	lease, err := store.Grant(t.Context(), time.Hour)
	testkit.Must(t, err)
	_, err = store.Commit(t.Context(), dcs.Txn{Then: []dcs.Op{
		{Key: "orders/state/reign", Value: []byte(`{"term":3,"holder":"m1"}`)},
		{Key: "orders/state/sessions/m1", Value: []byte(`{}`), Lease: lease},
		{Key: "orders/state/members/m2", Value: []byte(`{"data":"` + ha.DataPresent.String() + `"}`)},
	}})
	testkit.Must(t, err)
	c := &Config{Cluster: "orders", Name: "m2", Fence: Fence{Hosts: []FenceHost{{Member: "m1"}}}}
	c.Store.Embedded = &Embedded{Peers: []string{"m1=10.0.0.11", "m2=10.0.0.12"}}
	s := &survivor{
		config: fixedConfig(c), fencer: &pairFencer{powerDevice: f}, store: store, node: node, log: zap.NewNop(),
		connect:   func(*Config) (pairNode, func(), error) { return f, func() {}, nil },
		setFences: func(bool) {}, inCharge: func() bool { return true },
	}
	runPart(t, s)
	wait.For(t.Context(), time.Second)
	return s
}

func TestSurvivorContinuesOnlyAfterAConfirmation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var node fakeNode
		f := &fakePair{off: true, deviceErr: errors.New("no route to the device")}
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
		wait.For(t.Context(), 2*time.Second)
		node.wantAlarm(t, alarmHostUnreachable, "")
		node.wantAlarm(t, alarmHostFenced, "m1")
		if m := s.records.Load().Member("m1"); m != nil && m.Alive() {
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
		f := &fakePair{}
		s := runStandbySurvivor(t, f, new(fakeNode))
		f.with(func() { f.lostAt = time.Now() })
		for want, after := range []time.Duration{s.config().Fence.timeout() + 3*time.Second, 4 * time.Second} {
			wait.For(t.Context(), after)
			f.with(func() {
				if f.powerOffs != want || f.alone != (want == 1) {
					t.Errorf("after %v: %d requests to power off, alone: %t; want %d", time.Since(f.lostAt), f.powerOffs, f.alone, want)
				}
			})
		}
	})
}
