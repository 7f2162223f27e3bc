// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package testbed_test

import (
	"context"
	"errors"
	"os"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
	"github.com/gausskit/gausskit/test/testbed"
)

// scene is a cluster with a writer and a watcher.
type scene struct {
	*testbed.Cluster
	t       *testing.T
	ctx     context.Context
	dir     string
	ledger  *testbed.Ledger
	writer  *testbed.Writer
	watcher *testbed.Watcher
	still   func() // stops the writer
	end     func()
	absent  testbed.Latest[map[ha.MemberID]int] // number of manager outages minus number of recoveries
}

// newScene starts a cluster and waits until it is healthy and receiving writes.
func newScene(t *testing.T, bin postgres.Binaries, change ...func(*ha.Settings)) *scene {
	t.Helper()
	settings := ha.Settings{TTL: 2 * time.Second, Durability: ha.Durability{K: 1}}
	for _, c := range change {
		c(&settings)
	}
	dir, err := testbed.MakeDir("gktb", true)
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute) // expires only on failure
	began := time.Now()
	now := func() time.Duration { return time.Since(began) }
	s := &scene{t: t, ctx: ctx, dir: dir, ledger: testbed.NewLedger(), watcher: &testbed.Watcher{Now: now}}
	s.Cluster, err = testbed.Open(ctx, testbed.Config{
		Name: "scene", Dir: dir, Members: []ha.MemberID{"m1", "m2", "m3"}, Binaries: bin, Now: now,
		Settings:   settings,
		Parameters: map[string]string{"fsync": "off"},
		Hooks: testbed.Hooks{
			Failed: func(err error) { t.Error(err) },
			StateChanged: func(c ha.StateChange) {
				t.Logf("%.3f %s: %s -> %s: %s, term %d", now().Seconds(), c.Member, c.From, c.To, c.Why, c.Term)
			},
			Absent: func(m ha.MemberID) func() {
				s.away(m, 1)
				return sync.OnceFunc(func() { s.away(m, -1) })
			},
		},
	})
	var group sync.WaitGroup
	s.end = sync.OnceFunc(func() {
		cancel()
		group.Wait()
		if err := s.Close(); err != nil {
			t.Error(err)
		}
		if _, err := os.Stat(dir); !errors.Is(err, os.ErrNotExist) {
			t.Errorf("%s is left: %v", dir, err)
		}
	})
	t.Cleanup(s.end)
	testkit.Must(s.t, err)
	client, err := s.Client()
	testkit.Must(s.t, err)
	s.writer = &testbed.Writer{To: client, Ledger: s.ledger, Pace: time.Millisecond, Rest: 10 * time.Millisecond, Limit: 4 * time.Second}
	for _, m := range s.Members {
		group.Go(func() { s.watcher.Watch(ctx, m) })
		testkit.Must(s.t, m.Start(ctx))
	}
	_, err = s.Admin.AwaitPrimary(ctx)
	testkit.Must(s.t, err)
	testkit.Must(s.t, s.Settle(ctx))
	testkit.Must(s.t, s.Prepare(ctx))
	writing, stop := context.WithCancel(ctx)
	var writer sync.WaitGroup
	writer.Go(func() { s.writer.Write(writing) })
	s.still = func() {
		stop()
		writer.Wait()
	}
	t.Cleanup(s.still)
	testkit.Must(s.t, s.writer.AwaitWrite(ctx))
	return s
}

func (s *scene) away(m ha.MemberID, by int) {
	s.absent.Update(func(a *map[ha.MemberID]int) {
		if *a == nil {
			*a = map[ha.MemberID]int{}
		}
		(*a)[m] += by
	})
}

func (s *scene) isAway(m ha.MemberID) (away bool) {
	s.absent.View(func(a *map[ha.MemberID]int) { away = (*a)[m] > 0 })
	return away
}

// primary returns the member that accepts writes.
func (s *scene) primary() testbed.Member {
	s.t.Helper()
	st, err := s.Admin.AwaitPrimary(s.ctx)
	testkit.Must(s.t, err)
	return s.Member(st.Primary)
}

// awaitSuccessor waits until a member other than the given one has acknowledged a write.
func (s *scene) awaitSuccessor(old testbed.Member) {
	s.t.Helper()
	_, err := s.Status.Await(s.ctx, func(st *ha.ClusterStatus) bool {
		return st.Writable && st.Primary != old.Name()
	})
	testkit.Must(s.t, err)
	testkit.Must(s.t, s.writer.AwaitWrite(s.ctx))
	if last := s.last(); last.Member == old.Name() {
		s.t.Errorf("the last row was acknowledged by %s", last.Member)
	}
}

// last returns the most recently acknowledged row.
func (s *scene) last() testbed.Ack {
	acks := s.ledger.Snapshot()
	return acks[len(acks)-1]
}

// judge stops the writer, checks for lost rows and dual primaries, compares the members' data, and
// shuts the members down cleanly.
func (s *scene) judge() {
	s.t.Helper()
	testkit.Must(s.t, s.Settle(s.ctx))
	s.still()
	acks := s.ledger.Snapshot()
	p := s.primary()
	rows, err := p.Rows(s.ctx)
	testkit.Must(s.t, err)
	if lost := s.ledger.Compare(acks, rows); len(lost) > 0 {
		s.t.Errorf("lost %v", lost)
	}
	if two := testbed.BehindBacks(acks); len(two) > 0 {
		s.t.Errorf("acknowledged by a former primary: %v", two)
	}
	if s.watcher.Asked() == 0 || len(s.watcher.Runs()) == 0 {
		s.t.Error("the watcher saw nothing")
	}
	for _, m := range s.Members {
		n, err := testbed.AwaitSame(s.ctx, p, m)
		testkit.Must(s.t, err)
		if n < len(acks) {
			s.t.Errorf("%s has %d rows of %d", m.Name(), n, len(acks))
		}
	}
	for _, m := range append(slices.DeleteFunc(slices.Clone(s.Members), func(m testbed.Member) bool { return m == p }), p) {
		testkit.Must(s.t, m.Stop(s.ctx))
	}
	s.end()
}

// TestMembersCrashAndComeBack runs with whichever servers are available. Real and simulated members
// must satisfy the same contract.
func TestMembersCrashAndComeBack(t *testing.T) {
	play := func(t *testing.T, bin postgres.Binaries) {
		s := newScene(t, bin)
		p := s.primary()
		testkit.Must(s.t, p.KillServer())
		testkit.Must(s.t, s.writer.AwaitWrite(s.ctx))
		testkit.Must(s.t, s.Settle(s.ctx))
		p = s.primary()
		testkit.Must(s.t, p.Crash())
		s.awaitSuccessor(p)
		testkit.Must(s.t, p.Start(s.ctx))
		testkit.Must(s.t, s.Settle(s.ctx))
		s.judge()
	}
	t.Run("simulated", func(t *testing.T) { play(t, postgres.Binaries{}) })
	t.Run("postgres", func(t *testing.T) { play(t, needPostgres(t)) })
}

func needPostgres(t *testing.T) postgres.Binaries {
	t.Helper()
	bin, err := postgres.FindBinaries(t.Context())
	if err != nil {
		longtest.Missing(t, "PostgreSQL: %v", err)
	}
	return bin
}

// TestFrozenMemberIsReplaced verifies that a frozen member is reported as unreachable, is replaced,
// and rejoins when it resumes.
func TestFrozenMemberIsReplaced(t *testing.T) {
	play := func(t *testing.T, bin postgres.Binaries) {
		s := newScene(t, bin)
		p := s.primary()
		thaw, err := p.Freeze()
		testkit.Must(s.t, err)
		if !s.isAway(p.Name()) {
			t.Error("the frozen manager is not marked as absent")
		}
		s.awaitSuccessor(p)
		testkit.Must(s.t, thaw())
		if s.isAway(p.Name()) {
			t.Error("the resumed manager is still marked as absent")
		}
		s.judge()
	}
	t.Run("simulated", func(t *testing.T) { play(t, postgres.Binaries{}) })
	t.Run("postgres", func(t *testing.T) { play(t, needPostgres(t)) })
}

// TestFrozenManagerDecidesNothing verifies that in quorum mode the primary keeps running without
// its manager.
func TestFrozenManagerDecidesNothing(t *testing.T) {
	play := func(t *testing.T, bin postgres.Binaries) {
		s := newScene(t, bin, func(set *ha.Settings) { set.Durability.Quorum = true })
		p := s.primary()
		before := s.last()
		thaw, err := p.FreezeManager()
		testkit.Must(s.t, err)
		// The manager's session ends when its lease expires.
		_, err = s.Status.Await(s.ctx, func(st *ha.ClusterStatus) bool {
			i := slices.IndexFunc(st.Members, func(m ha.MemberReport) bool { return m.Name == p.Name() })
			return i >= 0 && !st.Members[i].Alive
		})
		testkit.Must(s.t, err)
		testkit.Must(s.t, s.writer.AwaitWrite(s.ctx))
		testkit.Must(s.t, thaw())
		testkit.Must(s.t, s.Settle(s.ctx))
		testkit.Must(s.t, s.writer.AwaitWrite(s.ctx))
		if after := s.last(); after.Member != p.Name() || after.Run != before.Run {
			t.Errorf("%s acknowledges in run %s, want %s in run %s", after.Member, after.Run, p.Name(), before.Run)
		}
		s.judge()
	}
	t.Run("simulated", func(t *testing.T) { play(t, postgres.Binaries{}) })
	t.Run("postgres", func(t *testing.T) { play(t, needPostgres(t)) })
}

// TestManagersReportStoreOutages verifies that each manager reports when etcd became unreachable,
// and that no manager takes action in quorum mode.
func TestManagersReportStoreOutages(t *testing.T) {
	play := func(t *testing.T, bin postgres.Binaries) {
		s := newScene(t, bin, func(set *ha.Settings) { set.Durability.Quorum = true })
		p := s.primary()
		before, stopped := s.last(), time.Now()
		start := s.StopEtcd()
		for _, m := range s.Members {
			st, err := m.Local().Await(s.ctx, func(st *ha.LocalStatus) bool { return !st.StoreSince.IsZero() })
			testkit.Must(s.t, err)
			if st.StoreSince.Before(stopped.Add(-time.Second)) || st.StoreProblem == "" || st.Member != m.Name() {
				t.Errorf("%s says %+v; want the member's own status, with a store problem since the outage", m.Name(), st)
			}
		}
		testkit.Must(s.t, s.writer.AwaitWrite(s.ctx))
		testkit.Must(s.t, start())
		for _, m := range s.Members {
			_, err := m.Local().Await(s.ctx, func(st *ha.LocalStatus) bool { return st.StoreSince.IsZero() })
			testkit.Must(s.t, err)
		}
		testkit.Must(s.t, s.Settle(s.ctx))
		testkit.Must(s.t, s.writer.AwaitWrite(s.ctx))
		if after := s.last(); after.Member != p.Name() || after.Run != before.Run {
			t.Errorf("%s acknowledges in run %s, want %s in run %s", after.Member, after.Run, p.Name(), before.Run)
		}
		s.judge()
	}
	t.Run("simulated", func(t *testing.T) { play(t, postgres.Binaries{}) })
	t.Run("postgres", func(t *testing.T) { play(t, needPostgres(t)) })
}

// TestLoyalClientWritesOnlyToItsMember verifies that the client writes only to its own member.
func TestLoyalClientWritesOnlyToItsMember(t *testing.T) {
	play := func(t *testing.T, bin postgres.Binaries) {
		s := newScene(t, bin)
		p := s.primary()
		for _, m := range s.Members {
			client, err := s.LoyalClient(m)
			testkit.Must(s.t, err)
			ack, err := client.Insert(s.ctx, s.ledger.Number())
			client.Close()
			switch {
			case m != p && err == nil:
				t.Errorf("%s, a standby, acknowledged %+v", m.Name(), ack)
			case m == p && (err != nil || ack.Member != p.Name()):
				t.Errorf("the primary gave %+v, %v", ack, err)
			}
		}
		s.judge()
	}
	t.Run("simulated", func(t *testing.T) { play(t, postgres.Binaries{}) })
	t.Run("postgres", func(t *testing.T) { play(t, needPostgres(t)) })
}

func TestClusterSurvivesOutages(t *testing.T) {
	s := newScene(t, postgres.Binaries{})
	start := s.StopEtcd()
	if err := s.Admin.Pause(withLimit(t, 200*time.Millisecond), "etcd is away"); err == nil {
		t.Error("Pause succeeds while etcd is stopped")
	}
	testkit.Must(s.t, start())
	testkit.Must(s.t, s.Settle(s.ctx))
	p := s.primary()
	heal := s.Isolate(p.Name())
	s.awaitSuccessor(p)
	heal()
	s.judge()
}

func withLimit(t *testing.T, d time.Duration) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), d)
	t.Cleanup(cancel)
	return ctx
}
