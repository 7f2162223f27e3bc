// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"strconv"
	"syscall"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs/embedded"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
	"github.com/gausskit/gausskit/test/testbed"
)

func TestTortureOnEmbeddedStore(t *testing.T) {
	kinds := []kind{vanish, stopEtcd, killStore, freezeStore, wipeStore}
	runFor(t, options{seed: seedOf(t), duration: 20 * time.Second, kinds: kinds, settings: settingsOf(true), embedded: embedded.Helper()})
}

// runFor performs a torture run. If the run fails, it fails the test and prints the event log.
func runFor(t *testing.T, opts options) *result {
	t.Helper()
	if _, err := opts.engine.binaries(t.Context()); err != nil {
		longtest.Missing(t, "PostgreSQL: %v", err)
	}
	opts.logs = t.ArtifactDir()
	// Clean up even if "go test" is interrupted.
	ctx, stop := signal.NotifyContext(t.Context(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	r, err := torture(ctx, opts, t.Output())
	if r == nil {
		t.Fatal(err)
	}
	r.print(t.Output())
	if onlyTimedOut := errors.Is(err, context.DeadlineExceeded) && len(r.Why) == 1; onlyTimedOut {
		t.Fatalf("seed %d: %v", opts.seed, err)
	}
	if !r.Good {
		t.Errorf("seed %d: %v; want a good run", opts.seed, r.Why)
	}
	return r
}

// seedOf returns the seed for the short runs. It is fixed unless GAUSSKIT_TORTURE_SEED overrides
// it.
func seedOf(t *testing.T) uint64 {
	t.Helper()
	text := os.Getenv("GAUSSKIT_TORTURE_SEED")
	if text == "" {
		return 3
	}
	seed, err := strconv.ParseUint(text, 10, 64)
	if err != nil {
		t.Fatalf("GAUSSKIT_TORTURE_SEED: %v", err)
	}
	return seed
}

// TestTorture is a short version of the command. It covers both modes on PostgreSQL, and quorum
// mode on openGauss, which is simulated unless GAUSSHOME is set.
func TestTorture(t *testing.T) {
	for name, c := range map[string]struct {
		on   engine
		mode string
	}{
		"lease": {onPostgres, "lease"}, "quorum": {onPostgres, "quorum"}, "opengauss": {onGauss, "quorum"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			mode := c.mode
			r := runFor(t, options{seed: seedOf(t), duration: 20 * time.Second, kinds: allKinds(), engine: c.on, settings: settingsOf(mode == "quorum")})
			faults := 0
			for _, n := range r.Faults {
				faults += n
			}
			if faults == 0 {
				t.Error("no fault was done")
			}
			if mode == "quorum" && r.Registers.Operations == 0 {
				t.Error("no register was read or written")
			}
		})
	}
}

// TestReplicationOfGaussdbCanBeCut verifies that replication between openGauss servers also passes
// through the test network. If only the traffic from the primary to both standbys is dropped, the
// standbys elect a new primary.
func TestReplicationOfGaussdbCanBeCut(t *testing.T) {
	t.Parallel()
	runFor(t, options{seed: 1, engine: onGauss, settings: settingsOf(true), script: func(s *stage) error {
		ctx, cancel := context.WithTimeout(s.ctx, settleLimit)
		defer cancel()
		if err := s.app.AwaitWrite(ctx); err != nil {
			return err
		}
		old := s.nth(0).Name()
		before := s.cluster.Status.Get().Term
		for _, m := range []*testbed.Real{s.nth(1), s.nth(2)} {
			s.cluster.Net.Impair(testbed.Party(old), testbed.Party(m.Name()), testbed.TroubleSilent)
		}
		st, err := s.cluster.Status.Await(ctx, func(st *ha.ClusterStatus) bool { return st.Writable && st.Term > before })
		if err != nil {
			return err
		}
		if st.Primary == old {
			t.Errorf("%s is primary in term %d without its standbys", old, st.Term)
		}
		s.cluster.Net.HealAll()
		return s.app.AwaitWrite(ctx)
	}})
}

// TestCalm is a short version of the command with -calm, in both modes. Every component except the second
// standby pauses once, and packets are dropped for a while. No election may take place.
func TestCalm(t *testing.T) {
	longtest.Timed(t)
	for _, mode := range []string{"lease", "quorum"} {
		t.Run(mode, func(t *testing.T) {
			t.Parallel()
			c := &calm{pause: balancedPause, losses: 6 * time.Second, rest: 400 * time.Millisecond, once: true}
			runFor(t, options{seed: seedOf(t), settings: calmSettings(mode == "quorum"), calm: c})
			if c.pauses != 11 || c.lossy < c.losses {
				t.Errorf("%d pauses, %v with packets lost", c.pauses, c.lossy)
			}
		})
	}
}

// TestCalmFailsWithShortTimeouts shows that TestCalm can fail: with short timeouts, the same pauses
// cause a failover.
func TestCalmFailsWithShortTimeouts(t *testing.T) {
	longtest.Timed(t)
	t.Parallel()
	set := calmSettings(true)
	set.SuspectAfter = 700 * time.Millisecond
	moved := false
	runFor(t, options{seed: 1, settings: set, script: func(s *stage) error {
		c := &calm{pause: balancedPause}
		st, err := s.cluster.Admin.Status(s.ctx)
		if err != nil {
			return err
		}
		c.term = st.Term
		for range 3 {
			if err := s.pauseOnce(c, s.pauses(1)[2]); err != nil { // server and manager of the primary
				return err
			}
			st, err := s.cluster.Admin.Status(s.ctx)
			if moved = st.Term != c.term; err != nil || moved {
				return err
			}
		}
		return nil
	}})
	if !moved {
		t.Error("pauses of 1.5 s do not end a term that standbys doubt after 0.7 s: TestCalm says nothing")
	}
}

// TestSecondView freezes only the WAL receivers of both standbys, for longer than SuspectAfter.
// Standbys that query the primary's server first do not suspect the primary. Without that query,
// both standbys suspect it.
func TestSecondView(t *testing.T) {
	for name, ask := range map[string]bool{"with": true, "without": false} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			set := settingsOf(true)
			set.AskPrimary = ask
			moved := false
			runFor(t, options{seed: 1, settings: set, script: func(s *stage) error {
				c := &calm{pause: balancedPause}
				st, err := s.cluster.Admin.Status(s.ctx)
				if err != nil {
					return err
				}
				c.term = st.Term
				if err := s.pauseOnce(c, pause{"receiver of each standby", (*stage).freezeReceivers}); err != nil {
					return err
				}
				ctx, cancel := context.WithTimeout(s.ctx, settleLimit)
				defer cancel()
				if err := s.cluster.Settle(ctx); err != nil {
					return err
				}
				st, err = s.cluster.Admin.Status(s.ctx)
				moved = st.Term != c.term
				return err
			}})
			if moved == ask {
				t.Errorf("asks first: %v, and the term has ended: %v", ask, moved)
			}
		})
	}
}

// freezeReceivers suspends the WAL receivers of both standbys.
func (s *stage) freezeReceivers() (thaw func() error, err error) {
	var thaws []func() error
	for _, m := range []*testbed.Real{s.nth(1), s.nth(2)} {
		thaw, err := m.Server.FreezeReceiver()
		if err != nil {
			return nil, err
		}
		thaws = append(thaws, thaw)
	}
	return func() error { return errors.Join(thaws[0](), thaws[1]()) }, nil
}

// TestGuardClosesTheHole verifies that, with guards, freezing only the managers neither loses
// acknowledged rows nor results in two writable servers. See TestHoleOfLeaseMode.
func TestGuardClosesTheHole(t *testing.T) {
	t.Parallel()
	r := runFor(t, options{seed: 1, settings: settingsOf(false), script: func(s *stage) error {
		_, err := s.freezeManagers()
		return err
	}})
	if r.Overlaps.InHole > 0 || r.Lost.InHole > 0 {
		t.Errorf("two writable servers %d times, %d rows lost", r.Overlaps.InHole, r.Lost.InHole)
	}
}

// TestHoleOfLeaseMode demonstrates a known limitation of lease mode without guards. Only the
// primary's manager is frozen, so its server keeps running after the lease expires. Two servers are
// then writable for as long as the freeze lasts, and this cannot be prevented.
//
// With K = 1, the former primary can acknowledge writes only while a standby still streams from it.
// To keep one streaming, the test also freezes the manager of the standby that is not promoted, as
// soon as it has voted. Writes that the former primary acknowledges after the promotion are lost.
// Earlier writes are not. The former primary may notice the loss, and then keeps its data.
func TestHoleOfLeaseMode(t *testing.T) {
	t.Parallel()
	served := false
	r := runFor(t, options{seed: 1, bare: true, settings: settingsOf(false), script: func(s *stage) (err error) {
		served, err = s.freezeManagers()
		return err
	}})
	if r.Overlaps.InHole == 0 {
		t.Error("a frozen manager gave no two writable servers: what the package comment of ha says is too pessimistic")
	}
	switch {
	case !served:
		t.Log("the standby followed the new primary before its manager could be frozen")
	case r.Lost.InHole == 0:
		t.Error("no write of the former primary was lost: what the package comment of ha says is too pessimistic")
	}
}

// freezeManagers freezes the primary's manager, waits for a new primary, and resumes the manager.
// It reports whether the former primary acknowledged writes after the new one became writable.
func (s *stage) freezeManagers() (served bool, err error) {
	ctx, cancel := context.WithTimeout(s.ctx, settleLimit)
	defer cancel()
	if err := s.app.AwaitWrite(ctx); err != nil {
		return false, err
	}
	old := s.cluster.Status.Get().Primary
	s.story.say("fault", "freeze the manager of %s", old)
	thaw, err := s.member(old).FreezeManager()
	if err != nil {
		return false, err
	}
	st, err := s.cluster.Status.Await(ctx, func(st *ha.ClusterStatus) bool { return st.Primary != "" && st.Primary != old })
	if err != nil {
		return false, err
	}
	i := slices.IndexFunc(s.cluster.Servers(), func(m *testbed.Real) bool { return m.Name() != old && m.Name() != st.Primary })
	other := s.cluster.Servers()[i]
	s.story.say("fault", "freeze the manager of %s", other.Name())
	thawOther, err := other.FreezeManager()
	if err != nil {
		return false, err
	}
	if _, err := s.cluster.Status.Await(ctx, func(st *ha.ClusterStatus) bool { return st.Writable }); err != nil {
		return false, err
	}
	forgotten := s.loyal[slices.Index(memberNames(), old)]
	soon, cancelSoon := context.WithTimeout(ctx, 2*time.Second)
	defer cancelSoon()
	for n := 0; n < 20 && err == nil; n++ {
		err = forgotten.AwaitWrite(soon)
	}
	s.story.say("fault", "both managers go on")
	served = err == nil
	if err := errors.Join(thaw(), thawOther()); err != nil {
		return false, err
	}
	return served, s.acceptLoss(ctx, old)
}

// acceptLoss waits for a former primary to rejoin. If its manager has seen that a standby confirmed the lost
// writes, the rejoin is held, and acceptLoss releases it as an operator would.
func (s *stage) acceptLoss(ctx context.Context, former ha.MemberID) error {
	hold := func(st *ha.ClusterStatus) string {
		for _, a := range st.ActiveAlarms() {
			if a.Code == ha.AlarmRejoinHeld && a.Member == former {
				return a.Text
			}
		}
		return ""
	}
	st, err := s.cluster.Status.Await(ctx, func(st *ha.ClusterStatus) bool { return hold(st) != "" || s.cluster.Unsettled(st) == "" })
	if err != nil {
		return fmt.Errorf("wait for %s to rejoin: %w: %s", former, err, s.cluster.Unsettled(&st))
	}
	if hold(&st) == "" {
		return nil
	}
	s.story.say("check", "reinit, because %s", hold(&st))
	_, err = s.cluster.Admin.Reinit(ctx, former, true)
	return err
}
