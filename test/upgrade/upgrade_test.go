// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package upgrade_test

import (
	"context"
	"errors"
	"os"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
	"github.com/gausskit/gausskit/internal/version"
	"github.com/gausskit/gausskit/test/fixture"
	"github.com/gausskit/gausskit/test/testbed"
)

func TestMain(m *testing.M) {
	if testbed.IsManager() {
		os.Exit(testbed.ManagerMain(os.Stdin, os.Stdout, os.Stderr))
	}
	os.Exit(m.Run())
}

// buildReleased builds the manager from a released commit in the local Git history.
func buildReleased(t *testing.T, release version.Release) string {
	t.Helper()
	dir := "test/torture"
	switch release.Version {
	case "0.1.0", "0.2.0":
		dir = "internal/etcdtest/torture"
	case "0.3.0":
		dir = "internal/testinfra/etcdtest/torture"
	}
	return fixture.Released(t, release.Commit, dir)
}

// TestRollingUpgrade upgrades the managers of a cluster to the current version one at a time, and
// then downgrades them. No write may be lost. The primary must move as in a planned switchover,
// without a failover and without waiting for a lease to expire.
func TestRollingUpgrade(t *testing.T) {
	longtest.Timed(t)
	bin := fixture.Postgres(t)
	releases := version.Releases()
	for i, release := range releases {
		name := release.Version
		if i == len(releases)-1 {
			name = "newest"
		}
		t.Run(name, func(t *testing.T) { upgradeAndDowngrade(t, bin, buildReleased(t, release)) })
	}
}

func upgradeAndDowngrade(t *testing.T, bin postgres.Binaries, old string) {
	for name, quorum := range map[string]bool{"lease": false, "quorum": true} {
		t.Run(name, func(t *testing.T) {
			s := newSite(t, bin, ha.Settings{Durability: ha.Durability{K: 1, Quorum: quorum}, FailoverLimit: -1}, false)
			for _, m := range s.cluster.Members {
				m.(*testbed.Real).RunBy(old)
			}
			s.begin()
			s.bound = ha.Settings{}.WithDefaults().TTL
			for _, to := range []struct{ what, program string }{{"upgrade", ""}, {"downgrade", old}} {
				for _, m := range s.inTurn() {
					what := to.what + " of " + string(m.Name())
					s.replace(m, to.program)
					s.do(what, s.settle)
					s.app.AwaitCommit()
					s.judge(what)
					if failovers := s.cluster.Status.Get().Failovers; len(failovers) > 0 {
						t.Fatalf("%s: got the failovers %+v, want none", what, failovers)
					}
				}
			}
		})
	}
}

// site is a cluster with an application. Its managers are programs that embed the SDK, because the
// test must also cover that use of each release.
type site struct {
	*fixture.Lab
	cluster *testbed.Cluster
	app     *fixture.Writer
	bound   time.Duration // the longest time for which a step may block writes
}

func newSite(t *testing.T, bin postgres.Binaries, settings ha.Settings, asks bool) *site {
	s := &site{Lab: fixture.NewLab(t), bound: (&ha.Config{Settings: settings}).Bound().Switchover.Total()}
	dir, err := testbed.MakeDir("gkupgrade", true)
	s.Must(err)
	s.cluster, err = testbed.Open(t.Context(), testbed.Config{
		Name: "upgrade", Dir: dir, Members: []ha.MemberID{"m1", "m2", "m3"}, Settings: settings, Binaries: bin, Now: s.Now,
		Parameters: map[string]string{"fsync": "off"}, Asks: asks,
		Hooks: testbed.Hooks{Failed: func(err error) { t.Error(err) }},
	})
	t.Cleanup(func() { s.Must(s.cluster.Close()) })
	s.Must(err)
	return s
}

// do runs a step with a timeout.
func (s *site) do(what string, step func(context.Context) error) {
	s.Helper()
	if err := s.WithTimeout(step); errors.Is(err, context.DeadlineExceeded) {
		s.Fatalf("%s timed out: %v", what, err)
	} else if err != nil {
		s.Fatalf("%s failed: %v", what, err)
	}
}

func (s *site) settle(ctx context.Context) error { return s.cluster.Settle(ctx) }

// replace restarts a member's manager with a program, or with the current version if that is empty.
func (s *site) replace(m testbed.Member, program string) {
	s.Helper()
	s.do("stopping "+string(m.Name()), m.Stop)
	m.(*testbed.Real).RunBy(program)
	s.do("starting "+string(m.Name()), m.Start)
}

// begin starts the members, waits until the cluster is stable, and starts the application.
func (s *site) begin() {
	for _, m := range s.cluster.Members {
		s.do("starting "+string(m.Name()), m.Start)
	}
	s.do("the first start", func(ctx context.Context) error {
		_, err := s.cluster.Admin.AwaitPrimary(ctx)
		return errors.Join(err, s.cluster.Settle(ctx), s.cluster.Prepare(ctx))
	})
	client, err := s.cluster.Client()
	s.Must(err)
	s.app = s.StartWriter("the application", client, 20*time.Millisecond, 3*time.Second)
}

// inTurn returns the members in upgrade order, with the primary last.
func (s *site) inTurn() []testbed.Member {
	primary := s.cluster.Member(s.cluster.Status.Get().Primary)
	return append(fixture.Without(s.cluster.Members, primary), primary)
}

// judge checks the impact of the last step on the application.
func (s *site) judge(what string) {
	s.Helper()
	gap, n := s.app.Blocked()
	s.app.Gaps.Mark()
	s.app.CheckRows(what)
	s.Logf("%s: writes were blocked for %v, %d acknowledged", what, gap, n)
	if gap > s.bound {
		s.Fatalf("%s: writes were blocked for %v, want at most %v", what, gap, s.bound)
	}
}
