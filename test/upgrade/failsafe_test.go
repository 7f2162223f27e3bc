// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package upgrade_test

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
	"github.com/gausskit/gausskit/test/fixture"
	"github.com/gausskit/gausskit/test/testbed"
)

// acks records the rows that each member has acknowledged to its dedicated client.
type acks struct {
	mu  sync.Mutex
	all []ack
}

type ack struct {
	by   ha.MemberID
	sent time.Duration
}

func (a *acks) add(by ha.MemberID, sent time.Duration) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.all = append(a.all, ack{by, sent})
}

// between returns the acknowledgements for the rows that were sent in the given interval, ordered
// by send time.
func (a *acks) between(from, to time.Duration) (found []ack) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, x := range a.all {
		if from < x.sent && x.sent < to {
			found = append(found, x)
		}
	}
	slices.SortFunc(found, func(x, y ack) int { return cmp.Compare(x.sent, y.sent) })
	return found
}

// witnesses starts one writer per server, regardless of the server's role.
func (s *site) witnesses() *acks {
	a := &acks{}
	ctx, stop := context.WithCancel(s.ctx)
	var writing sync.WaitGroup
	for _, m := range s.cluster.Members {
		cfg, err := m.(*testbed.Real).ConnConfig()
		s.must("connect", err)
		w := &testbed.Writer{
			To: testbed.NewLoyalClient(cfg, "upgrade", nil, s.now), Ledger: s.ledger,
			Pace: 50 * time.Millisecond, Rest: 50 * time.Millisecond, Limit: 3 * time.Second,
			Acknowledged: func(x testbed.Ack, _ time.Duration) { a.add(m.Name(), x.When.From) },
		}
		writing.Go(func() { w.Write(ctx) })
	}
	s.t.Cleanup(func() {
		stop()
		writing.Wait()
	})
	return a
}

// TestFailSafeWithReleasedManagers covers managers of the released version, which cannot answer
// pledge requests. Fail-safe mode cannot be enabled while such a manager is running. If such a
// manager returns later, the primary must stop when its lease expires, and two members must never
// acknowledge writes at the same time.
func TestFailSafeWithReleasedManagers(t *testing.T) {
	longtest.Skip(t, "builds the first release, and stops etcd for two leases")
	bin := fixture.Postgres(t)
	old := buildReleased(t, firstRelease)
	s := newSite(t, bin, ha.Settings{Durability: ha.Durability{K: 1}, FailoverLimit: -1}, true)
	m3, admin := s.cluster.Member("m3").(*testbed.Real), s.cluster.Admin
	runBy := func(program string) {
		t.Helper()
		s.must("replace the manager of m3", m3.Stop(s.ctx))
		m3.RunBy(program)
		s.must("replace the manager of m3", m3.Start(s.ctx))
	}
	// This helper retries an operation while etcd or the cluster is not ready.
	until := func(what string, done func() (bool, error)) {
		t.Helper()
		is, err := done()
		for ; (err != nil || !is) && s.ctx.Err() == nil; is, err = done() {
			testbed.Wait(s.ctx, 100*time.Millisecond)
		}
		s.must(what, errors.Join(err, s.ctx.Err()))
	}
	failSafe := func() error { return admin.SetConfig(s.ctx, func(c *ha.Settings) { c.FailSafe = true }) }
	m3.RunBy(old)
	for _, m := range s.cluster.Members {
		s.must("start "+string(m.Name()), m.Start(s.ctx))
	}
	s.begin()
	seen := s.witnesses()
	if err := failSafe(); err == nil || !strings.Contains(err.Error(), "m3") {
		t.Errorf("fail-safe mode beside a manager that cannot be asked: %v", err)
	}

	runBy("")
	until("switch fail-safe mode on", func() (bool, error) { return true, failSafe() })
	until("wait for a primary that has named its successors", func() (bool, error) {
		status, err := admin.Status(s.ctx)
		return err == nil && status.Reign.FailSafe != nil && len(status.Reign.FailSafe.Successors) == 3, err
	})
	if s.cluster.Status.Get().Primary == "m3" {
		until("make m1 the primary", func() (bool, error) {
			_, err := admin.Switchover(s.ctx, "m1")
			return err == nil, err
		})
	}
	runBy(old)
	s.must("write", s.app.AwaitWrite(s.ctx))
	start := s.cluster.StopEtcd()
	gone := s.now()
	testbed.Wait(s.ctx, 2*ha.DefaultTTL)
	back := s.now()
	s.must("start etcd", errors.Join(start(), s.app.AwaitWrite(s.ctx)))
	if late := seen.between(gone+ha.DefaultTTL, back); len(late) > 0 {
		t.Errorf("%d rows were acknowledged after the lease had ended, the first by %s %v after etcd", len(late), late[0].by, late[0].sent-gone)
	}
	runBy("")
	s.must("settle", s.cluster.Settle(s.ctx))

	all, changes := seen.between(0, s.now()), 0
	for i := range all[1:] {
		if all[i].by != all[i+1].by {
			changes++
		}
	}
	if term := s.cluster.Status.Get().Reign.Term; changes >= int(term) {
		t.Errorf("%d times another member acknowledged than before, in %d terms", changes, term)
	}
	s.app.Gaps.Mark() // writes may be blocked for any length of time during an etcd outage
	s.judge("all that")
}
