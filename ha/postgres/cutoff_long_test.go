// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package postgres_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

func (h *host) cutOff() {
	h.store.Off.Store(true)
	h.way.sever()
}

// quorumWithShortLease is for tests that watch a primary for longer than its lease.
func quorumWithShortLease(c *ha.Config) {
	c.Settings = ha.Settings{TTL: 2 * time.Second, Durability: ha.Durability{K: 1, Quorum: true}}
}

// TestOneMemberAcceptsWrites cuts off a primary in quorum mode from the store and its standbys.
// Clients can still connect, but their commits block. At most one member at a time may report
// itself as writable to load balancers and jobs.
func TestOneMemberAcceptsWrites(t *testing.T) {
	ctx := testContext(t)
	hosts, admin := newHosts(ctx, t, quorumWithShortLease)
	before, err := admin.Status(ctx)
	testkit.Must(t, err)
	old := hosts[before.Primary]
	if !old.node.Status().TakesWrites {
		t.Errorf("the primary: %+v", old.node.Status())
	}
	old.cutOff()
	takes := map[string]func(*host) bool{
		"TakesWrites": func(h *host) bool { return h.node.Status().TakesWrites },
		"PrimaryContext": func(h *host) bool {
			reign, done := h.node.PrimaryContext(ctx)
			defer done()
			return reign.Err() == nil
		},
	}
	var heir *host
	both := 0
	for began := time.Now(); heir == nil || time.Since(began) < 10*time.Second; {
		if ctx.Err() != nil {
			t.Fatal("timed out waiting for another member to take over")
		}
		for id, h := range hosts {
			if h == old {
				continue
			}
			for what, takes := range takes {
				first := takes(old)
				now := takes(h)
				if first && now && takes(old) {
					t.Fatalf("%s: %s and %s at a time", what, before.Primary, id)
				}
				if now {
					heir = h
				}
			}
		}
		if o := old.observe(ctx, t); heir != nil && o.Writable {
			both++ // the old primary's server has not noticed that it was replaced
		}
	}
	if both == 0 {
		t.Error("the old server did not accept clients any more, so this shows nothing")
	}
	testkit.Must(t, heir.Write(ctx, "new"))
	short, cancel := context.WithTimeout(ctx, 500*time.Millisecond)
	defer cancel()
	if old.Write(short, "lost") == nil {
		t.Error("the old primary has acknowledged a row")
	}
}

// TestOneMemberAcceptsWritesAfterForce covers the case in which the primary and one standby are cut
// off from the store, and an operator forces a failover to the third member. The old primary's
// commits are still confirmed, and it can reach its successor's server.
func TestOneMemberAcceptsWritesAfterForce(t *testing.T) {
	ctx := testContext(t)
	hosts, admin := newHosts(ctx, t, quorumWithShortLease)
	var before ha.ClusterStatus
	eventually(ctx, t, func() bool {
		s, err := admin.Status(ctx)
		testkit.Must(t, err)
		before = s
		return s.Reign.Quorum && hosts[s.Primary].node.Status().TakesWrites
	})
	to := ha.MemberID("m1")
	if to == before.Primary {
		to = "m2"
	}
	old, heir := hosts[before.Primary], hosts[to]
	for _, h := range hosts {
		h.store.Off.Store(h != heir)
	}
	eventually(ctx, t, func() bool {
		s, err := admin.Status(ctx)
		testkit.Must(t, err)
		return !slices.ContainsFunc(s.Members, func(m ha.MemberReport) bool { return m.Alive && m.Name != to })
	})
	if !old.node.Status().TakesWrites {
		t.Errorf("the primary without the store: %+v", old.node.Status())
	}
	plan, err := admin.Plan(ctx, ha.Order{Kind: ha.OrderFailover, To: to, Force: true})
	testkit.Must(t, err)
	_, err = admin.Apply(ctx, plan)
	testkit.Must(t, err)
	eventually(ctx, t, func() bool { return heir.node.Status().TakesWrites })
	testkit.Must(t, old.Write(ctx, "given up")) // otherwise the test proves nothing
	if s := old.node.Status(); s.TakesWrites || !strings.Contains(s.Problem, string(to)+" accepts writes on a later timeline") {
		t.Errorf("the former primary: %+v", s)
	}
}

// TestConfirmedRowsOutliveSynchronousReplication turns off synchronous replication (K = 0) while
// one standby lacks a row that the other has confirmed. The lagging standby is well within MaxLag,
// but is not promoted.
func TestConfirmedRowsOutliveSynchronousReplication(t *testing.T) {
	ctx := testContext(t)
	hosts, admin := newHosts(ctx, t, func(*ha.Config) {})
	s, err := admin.Status(ctx)
	testkit.Must(t, err)
	rule := s.Rules[0]
	old, behind, whole := hosts[rule.Primary], hosts[rule.Members[0]], hosts[rule.Members[1]]
	defer behind.stallReceiver(ctx, t)()
	testkit.Must(t, old.Write(ctx, "confirmed"))
	testkit.Must(t, admin.SetConfig(ctx, func(s *ha.Settings) { s.Durability.K = 0 }))
	eventually(ctx, t, func() bool {
		s, err := admin.Status(ctx)
		testkit.Must(t, err)
		return len(s.Rules) == 1 && s.Rules[0].K == 0
	})
	whole.store.Off.Store(true)
	old.cutOff()
	eventually(ctx, t, func() bool {
		s := behind.node.Status()
		if s.State == ha.StatePromoting || s.State == ha.StatePrimary {
			t.Fatal("the member that lacks the row is promoted")
		}
		return strings.Contains(s.Problem, ha.HoldNoCandidate.String())
	})
	whole.store.Off.Store(false)
	eventually(ctx, t, func() bool { return whole.node.Status().TakesWrites })
	whole.has(ctx, t, "confirmed")
}

// TestVetoLeavesStandbysAlone loses the primary while a hook vetoes promotions because its fencing
// service is down. The standbys keep running, the status explains why there is no primary, and a
// standby is promoted as soon as the service returns.
func TestVetoLeavesStandbysAlone(t *testing.T) {
	ctx := testContext(t)
	var away atomic.Bool
	hosts, admin := newHosts(ctx, t, func(c *ha.Config) {
		c.Hook = func(_ context.Context, info ha.HookInfo) error {
			if away.Load() && info.Phase == ha.HookPromote {
				return errors.New("the fencing service is away")
			}
			return nil
		}
	})
	before, err := admin.Status(ctx)
	testkit.Must(t, err)
	away.Store(true)
	hosts[before.Primary].cutOff()
	servers := map[ha.MemberID]int{}
	for id, h := range hosts {
		if id != before.Primary {
			servers[id], err = h.pid()
			testkit.Must(t, err)
		}
	}
	quoted := func() bool {
		s, err := admin.Status(ctx)
		testkit.Must(t, err)
		return strings.Contains(strings.Join(s.Alarms(), "\n"), "the fencing service is away")
	}
	eventually(ctx, t, quoted)
	for began := time.Now(); time.Since(began) < 15*time.Second; {
		for id, pid := range servers {
			if now, err := hosts[id].pid(); err != nil || now != pid {
				t.Fatalf("the server of %s was process %d, and is %d, %v", id, pid, now, err)
			}
			if o := hosts[id].observe(ctx, t); !o.Answers || o.Writable {
				t.Fatalf("server of %s = %+v, want a standby that responds", id, o)
			}
		}
	}
	s, err := admin.Status(ctx)
	testkit.Must(t, err)
	if n := s.Term - before.Term; n > 8 {
		t.Errorf("%d terms in 15 s", n)
	}
	away.Store(false)
	eventually(ctx, t, func() bool {
		s, err := admin.Status(ctx)
		testkit.Must(t, err)
		return s.Writable && s.Primary != before.Primary && hosts[s.Primary].observe(ctx, t).Writable
	})
}

// TestPausedStandbysAreElectedLast covers the case in which an operator has left a standby's replay
// paused. Other standbys are preferred, but the paused standby is promoted if it is the only one.
func TestPausedStandbysAreElectedLast(t *testing.T) {
	for _, all := range []bool{false, true} {
		t.Run(fmt.Sprintf("all %v", all), func(t *testing.T) {
			ctx := testContext(t)
			hosts, admin := newHosts(ctx, t, func(c *ha.Config) { c.Tags.Priority = int(c.Name[1] - '0') })
			before, err := admin.Status(ctx)
			testkit.Must(t, err)
			var paused ha.MemberID // the standby that would otherwise be elected
			for id := range hosts {
				if id != before.Primary {
					paused = max(paused, id)
				}
			}
			for id, h := range hosts {
				if id != before.Primary && (all || id == paused) {
					h.exec(ctx, t, "SELECT pg_wal_replay_pause()")
				}
			}
			testkit.Must(t, hosts[before.Primary].Write(ctx, "not applied"))
			eventually(ctx, t, func() bool {
				s, err := admin.Status(ctx)
				testkit.Must(t, err)
				promotes := s.Failover != nil && s.Failover.Successor != "" && (s.Failover.Despite != "") == all
				return promotes && strings.Contains(strings.Join(s.Alarms(), "\n"), string(paused)+": could not become primary: replay is paused manually")
			})
			hosts[before.Primary].cutOff()
			var s ha.ClusterStatus
			eventually(ctx, t, func() bool {
				s, err = admin.Status(ctx)
				testkit.Must(t, err)
				return s.Writable && s.Primary != before.Primary
			})
			if !all && s.Primary == paused {
				t.Errorf("%s is primary, whose replay was paused", paused)
			}
			if has, err := hosts[s.Primary].Has(ctx, "not applied"); err != nil || !has {
				t.Errorf("the last row: %v, %v", has, err)
			}
		})
	}
}
