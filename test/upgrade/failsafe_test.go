// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package upgrade_test

import (
	"cmp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
	"github.com/gausskit/gausskit/internal/version"
	"github.com/gausskit/gausskit/test/fixture"
	"github.com/gausskit/gausskit/test/testbed"
)

// witnesses starts one writer per server, regardless of the server's role. The returned function lists
// their acknowledgements for the rows that were sent in an interval, ordered by send time.
func (s *site) witnesses() (between func(from, to time.Duration) []testbed.Ack) {
	seen := testbed.NewLedger()
	for _, m := range s.cluster.Members {
		cfg, err := m.(*testbed.Real).ConnConfig()
		s.Must(err)
		w := &testbed.Writer{
			To: testbed.NewLoyalClient(cfg, "upgrade", nil, s.Now), Ledger: s.app.Ledger,
			Pace: 50 * time.Millisecond, Rest: 50 * time.Millisecond, Limit: 3 * time.Second,
			Acknowledged: func(x testbed.Ack, _ time.Duration) { x.Member = m.Name(); seen.Acknowledged(x) },
		}
		s.Go(w.Write)
	}
	return func(from, to time.Duration) []testbed.Ack {
		found := slices.DeleteFunc(slices.Clone(seen.Snapshot()), func(x testbed.Ack) bool { return x.When.From <= from || x.When.From >= to })
		slices.SortFunc(found, func(x, y testbed.Ack) int { return cmp.Compare(x.When.From, y.When.From) })
		return found
	}
}

// TestFailSafeWithReleasedManagers covers managers of the released version, which cannot answer
// pledge requests. Fail-safe mode cannot be enabled while such a manager is running. If such a
// manager returns later, the primary must stop when its lease expires, and two members must never
// acknowledge writes at the same time.
func TestFailSafeWithReleasedManagers(t *testing.T) {
	longtest.Timed(t)
	bin := fixture.Postgres(t)
	old := buildReleased(t, version.Releases()[0])
	s := newSite(t, bin, ha.Settings{Durability: ha.Durability{K: 1}, FailoverLimit: -1}, true)
	m3, admin := s.cluster.Member("m3").(*testbed.Real), s.cluster.Admin
	failSafe := func() error { return admin.SetConfig(s.Context(), func(c *ha.Settings) { c.FailSafe = true }) }
	m3.RunBy(old)
	s.begin()
	between := s.witnesses()
	if err := failSafe(); err == nil || !strings.Contains(err.Error(), "m3") {
		t.Errorf("enabling fail-safe mode beside a released manager = %v, want an error that names m3", err)
	}

	s.replace(m3, "")
	s.Await("fail-safe mode", failSafe)
	s.AwaitStatus(admin, "a primary that has named its successors", func(status ha.ClusterStatus) bool {
		return status.Reign.FailSafe != nil && len(status.Reign.FailSafe.Successors) == 3
	})
	if s.cluster.Status.Get().Primary == "m3" {
		s.Await("a switchover to m1", func() error {
			_, err := admin.Switchover(s.Context(), "m1")
			return err
		})
	}
	s.replace(m3, old)
	s.app.AwaitCommit()
	start := s.cluster.StopEtcd()
	gone := s.Now()
	testbed.Wait(s.Context(), 2*ha.DefaultTTL)
	back := s.Now()
	s.Must(start())
	s.app.AwaitCommit()
	if late := between(gone+ha.DefaultTTL, back); len(late) > 0 {
		t.Errorf("%d rows were acknowledged after the lease had ended, the first by %s %v after etcd", len(late), late[0].Member, late[0].When.From-gone)
	}
	s.replace(m3, "")
	s.do("the upgrade of m3", s.settle)

	all, changes := between(0, s.Now()), 0
	for i := range all[1:] {
		if all[i].Member != all[i+1].Member {
			changes++
		}
	}
	if term := s.cluster.Status.Get().Reign.Term; changes >= int(term) {
		t.Errorf("the acknowledging member changed %d times in %d terms, want fewer changes than terms", changes, term)
	}
	s.app.Gaps.Mark() // writes may be blocked for any length of time during an etcd outage
	s.judge("the outage of etcd")
}
