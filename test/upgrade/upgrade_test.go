// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package upgrade_test

import (
	"context"
	"errors"
	"os"
	"sync"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
	"github.com/gausskit/gausskit/test/fixture"
	"github.com/gausskit/gausskit/test/testbed"
)

// These are the released commits. Every later version must work with their programs, records and
// data directories.
const (
	firstRelease  = "e896375"
	secondRelease = "c33d067b"
	thirdRelease  = "762e55ce"
)

func TestMain(m *testing.M) {
	if testbed.IsManager() {
		os.Exit(testbed.ManagerMain(os.Stdin, os.Stdout, os.Stderr))
	}
	os.Exit(m.Run())
}

// buildReleased builds the manager from a released commit in the local Git history.
func buildReleased(t *testing.T, released string) string {
	t.Helper()
	if released == firstRelease || released == secondRelease {
		return fixture.Released(t, released, "internal/etcdtest/torture")
	}
	return fixture.Released(t, released, "internal/testinfra/etcdtest/torture")
}

// TestRollingUpgrade upgrades the managers of a cluster to the current version one at a time, and
// then downgrades them. No write may be lost. The primary must move as in a planned switchover,
// without a failover and without waiting for a lease to expire.
func TestRollingUpgrade(t *testing.T) {
	longtest.Skip(t, "builds each release, and upgrades and downgrades a cluster")
	bin := fixture.Postgres(t)
	for name, released := range map[string]string{"first": firstRelease, "second": secondRelease, "newest": thirdRelease} {
		t.Run(name, func(t *testing.T) { upgradeAndDowngrade(t, bin, buildReleased(t, released)) })
	}
}

func upgradeAndDowngrade(t *testing.T, bin postgres.Binaries, old string) {
	for name, quorum := range map[string]bool{"lease": false, "quorum": true} {
		t.Run(name, func(t *testing.T) {
			s := newSite(t, bin, ha.Settings{Durability: ha.Durability{K: 1, Quorum: quorum}, FailoverLimit: -1}, false)
			for _, m := range s.cluster.Members {
				m.(*testbed.Real).RunBy(old)
				s.must("start "+string(m.Name()), m.Start(s.ctx))
			}
			s.begin()
			s.bound = ha.Settings{}.WithDefaults().TTL
			for _, to := range []struct{ what, program string }{{"upgrade", ""}, {"downgrade", old}} {
				for _, m := range s.inTurn() {
					what := to.what + " of " + string(m.Name())
					s.must(what, m.Stop(s.ctx))
					m.(*testbed.Real).RunBy(to.program)
					s.must(what, m.Start(s.ctx))
					s.must(what, errors.Join(s.cluster.Settle(s.ctx), s.app.AwaitWrite(s.ctx)))
					s.judge(what)
					if failovers := s.cluster.Status.Get().Failovers; len(failovers) > 0 {
						t.Fatalf("%s: failovers: %+v", what, failovers)
					}
				}
			}
		})
	}
}

// site is a cluster with an application.
type site struct {
	t       *testing.T
	ctx     context.Context
	cluster *testbed.Cluster
	client  testbed.Client
	ledger  *testbed.Ledger
	app     *testbed.Writer
	bound   time.Duration
	now     func() time.Duration
}

func newSite(t *testing.T, bin postgres.Binaries, settings ha.Settings, asks bool) *site {
	dir, err := testbed.MakeDir("gkupgrade", true)
	if err != nil {
		t.Fatal(err)
	}
	began := time.Now()
	s := &site{t: t, ledger: testbed.NewLedger(), now: func() time.Duration { return time.Since(began) }}
	config := ha.Config{Settings: settings}
	s.bound = config.Bound().Switchover.Total()
	ctx, cancel := context.WithTimeout(t.Context(), 6*time.Minute)
	t.Cleanup(cancel)
	s.ctx = ctx
	s.cluster, err = testbed.Open(ctx, testbed.Config{
		Name: "upgrade", Dir: dir, Members: []ha.MemberID{"m1", "m2", "m3"}, Settings: settings, Binaries: bin, Now: s.now,
		Parameters: map[string]string{"fsync": "off"}, Asks: asks,
		Hooks: testbed.Hooks{Failed: func(err error) { t.Error(err) }},
	})
	t.Cleanup(func() {
		if err := s.cluster.Close(); err != nil {
			t.Error(err)
		}
	})
	s.must("open the cluster", err)
	return s
}

func (s *site) must(what string, err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatalf("%s failed: %v", what, errors.Join(err, context.Cause(s.ctx)))
	}
}

// begin waits until the cluster is stable and starts the application.
func (s *site) begin() {
	_, err := s.cluster.Admin.AwaitPrimary(s.ctx)
	s.must("wait for a primary", err)
	s.must("prepare", errors.Join(s.cluster.Settle(s.ctx), s.cluster.Prepare(s.ctx)))
	s.client, err = s.cluster.Client()
	s.must("connect", err)
	s.app = &testbed.Writer{To: s.client, Ledger: s.ledger, Pace: 5 * time.Millisecond, Rest: 10 * time.Millisecond, Limit: 3 * time.Second}
	writing, stop := context.WithCancel(s.ctx)
	var group sync.WaitGroup
	group.Go(func() { s.app.Write(writing) })
	s.t.Cleanup(func() {
		stop()
		group.Wait()
	})
	s.must("write", s.app.AwaitWrite(s.ctx))
}

// inTurn returns the members in upgrade order, with the primary last.
func (s *site) inTurn() []testbed.Member {
	primary := s.cluster.Status.Get().Primary
	var all []testbed.Member
	for _, m := range s.cluster.Members {
		if m.Name() != primary {
			all = append(all, m)
		}
	}
	return append(all, s.cluster.Member(primary))
}

// judge checks the impact of the last step on the application.
func (s *site) judge(what string) {
	s.t.Helper()
	gap, n := s.app.Gaps.Measured(s.now())
	s.app.Gaps.Mark()
	acked := s.ledger.Snapshot()
	rows, err := s.client.Rows(s.ctx)
	for ; err != nil && s.ctx.Err() == nil; rows, err = s.client.Rows(s.ctx) {
		testbed.Wait(s.ctx, 20*time.Millisecond)
	}
	s.must("read the rows after the "+what, err)
	s.t.Logf("%s: writes were blocked for %v, %d acknowledged", what, gap, n)
	if lost := s.ledger.Compare(acked, rows); len(lost) > 0 {
		s.t.Errorf("%s: %d acknowledged rows are lost", what, len(lost))
	}
	if gap > s.bound {
		s.t.Errorf("%s: writes were blocked for %v; at most %v", what, gap, s.bound)
	}
}
