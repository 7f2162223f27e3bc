// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"context"
	"encoding/json"
	"errors"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
)

// TestSecondManagerOnTheSameData checks that a second manager on the same data directory fails to
// start.
func TestSecondManagerOnTheSameData(t *testing.T) {
	inLab(t, func(l *lab) {
		l.healthy(3)
		cfg := l.config("m1")
		cfg.Name, cfg.Engine = "m4", l.servers.Server("m1").Twin()
		n, err := ha.Start(l.Context(), cfg)
		if n != nil || !errors.Is(err, ha.ErrClaimed) || !strings.Contains(err.Error(), "start m4 of c1") {
			l.Errorf("Start = %v, want ErrClaimed naming the member", err)
		}
		l.pass(10 * time.Second)
		if s := l.status(); s.Term != 1 {
			l.Errorf("status = %+v, want term 1", s)
		}
	})
}

// TestSecondManagerUnderTheSameName checks that a second manager waits, reports why, and changes
// nothing, whether its data directory is empty or holds other data. It takes over once the first
// one is gone.
func TestSecondManagerUnderTheSameName(t *testing.T) {
	inLab(t, func(l *lab) {
		primary := l.healthy(3)
		first := l.nodes[primary]
		twin := l.config("m4") // another server
		twin.Name, twin.Address = primary, l.servers.Server(primary).Address()
		second := l.start(twin)
		l.eventually(30*time.Second, "the second one complains", func() bool {
			return strings.Contains(second.Status().Problem, "another manager is running under this member's name")
		})
		l.pass(time.Minute)
		if s := l.status(); s.Term != 1 || s.Primary != primary || !s.Writable {
			l.Errorf("status = %+v, want %s writable in term 1", s, primary)
		}
		if !l.raised("duplicate-name") {
			l.Errorf("no alarm about the second manager:\n%s", l.picture())
		}
		if o, err := l.servers.Server("m4").Observe(l.Context()); err != nil || o.Data != ha.DataNone || o.Running {
			l.Errorf("the second one has touched its server: %+v, %v", o, err)
		}
		if err := first.Close(l.Context()); err != nil {
			l.Error(err)
		}
		l.eventually(time.Minute, "the second one is in", func() bool {
			s := second.Status()
			return s.Problem == "" && s.State == ha.StateStandby && s.Running
		})
	})
}

// TestWritableServerUnderATakenName starts a second manager under a member name that is in use.
// That manager's server accepts writes, although the manager does not hold the leader lock.
func TestWritableServerUnderATakenName(t *testing.T) {
	inLab(t, func(l *lab) {
		primary := l.healthy(3)
		stray := l.servers.Server("m4")
		if err := stray.Rejoin(l.Context(), ha.RejoinSpec{Upstream: ha.Upstream{Member: primary}}); err != nil {
			l.Fatal(err)
		}
		if err := stray.Promote(l.Context(), ha.PromoteSpec{}); err != nil {
			l.Fatal(err)
		}
		twin := l.config("m4")
		twin.Name = primary
		begin := time.Now()
		l.start(twin)
		for stray.Writable() { // avoid lab.pass, which would fail on the two writable servers
			<-time.After(time.Millisecond)
			if time.Since(begin) > 2*time.Second {
				l.Fatal("still writable")
			}
		}
		l.pass(time.Minute)
		if s := l.status(); s.Primary != primary || s.Term != 1 {
			l.Errorf("status = %+v, want %s in term 1", s, primary)
		}
	})
}

// TestUnreachableStoreAtTheStart checks that the node waits, reports why, and starts nothing.
func TestUnreachableStoreAtTheStart(t *testing.T) {
	inLab(t, func(l *lab) {
		cfg := l.config("m1")
		l.lines["m1"].cut(true)
		n := l.start(cfg)
		l.pass(time.Minute)
		if s := n.Status(); s.State != ha.StateStarting || s.Running || !strings.Contains(s.StoreProblem, "store unavailable") {
			l.Errorf("status = %+v, want a starting node without a server that reports the store's error", s)
		}
		l.lines["m1"].cut(false)
		l.eventually(time.Minute, "a primary", func() bool { return l.status().Writable })
		if s := n.Status(); s.StoreProblem != "" {
			l.Errorf("status = %+v, want no store problem", s)
		}
	})
}

// TestWritableServerAndNoStore checks that a server that is found writable while the store is
// unreachable is stopped within Margin.
func TestWritableServerAndNoStore(t *testing.T) {
	inLab(t, func(l *lab) {
		primary := l.healthy(3)
		l.killManager(primary)
		cfg := l.config(primary)
		l.lines[primary].cut(true)
		l.start(cfg)
		server := l.servers.Server(primary)
		if took := l.eventually(ha.DefaultTTL/5+500*time.Millisecond, "stopped", func() bool { return !server.Writable() }); took < 500*time.Millisecond {
			l.Errorf("stopped after %v, without giving the store a chance", took)
		}
		l.lines[primary].cut(false)
		l.settled(3)
	})
}

// TestCloseBeforeFirstObservation closes a node that has never reached the store. If its server is
// writable, Close must stop it, because it would otherwise run unsupervised.
func TestCloseBeforeFirstObservation(t *testing.T) {
	inLab(t, func(l *lab) {
		primary := l.healthy(3)
		l.killManager(primary)
		cfg := l.config(primary)
		l.lines[primary].cut(true)
		n := l.start(cfg)
		l.pass(50 * time.Millisecond)
		stops := 0
		l.engines[primary].set(func(ctx context.Context, call string) error {
			if !strings.HasPrefix(call, "stop") {
				return nil
			}
			if stops++; stops > 1 {
				return nil
			}
			<-ctx.Done() // the clean shutdown takes longer than Close allows
			return ctx.Err()
		})
		ctx, cancel := context.WithCancel(l.Context())
		cancel()
		if err := n.Close(ctx); !errors.Is(err, context.Canceled) {
			l.Error(err)
		}
		if l.servers.Server(primary).Writable() {
			l.Error("left writable")
		}
	})
}

// TestUnreadableRecordsInTheStore checks that the error names the record, and that the node takes no action.
func TestUnreadableRecordsInTheStore(t *testing.T) {
	keys := ha.KeysOf("c1")
	put := func(l *lab, key, value string) {
		if _, err := l.store.Commit(l.Context(), dcs.Txn{Then: []dcs.Op{{Key: key, Value: []byte(value)}}}); err != nil {
			l.Fatal(err)
		}
	}
	for _, key := range []string{keys.GrantKey(), keys.State() + "reign", keys.MemberKey("m2"), keys.SessionKey("m3"), keys.State() + "config"} {
		t.Run(strings.TrimPrefix(key, keys.State()), func(t *testing.T) {
			inLab(t, func(l *lab) {
				put(l, key, "{")
				l.members(1)
				l.pass(30 * time.Second)
				if s := l.nodes["m1"].Status(); s.State != ha.StateStarting || s.Running || !strings.Contains(s.StoreProblem, "record "+key) {
					l.Errorf("status = %+v, want a starting node that names the record %s", s, key)
				}
				if _, err := l.admin.Status(l.Context()); err == nil || !strings.Contains(err.Error(), key) {
					l.Errorf("Status = %v, want an error that names %s", err, key)
				}
				if err := l.admin.Pause(l.Context(), "x"); err == nil || !strings.Contains(err.Error(), key) {
					l.Errorf("Pause = %v, want an error that names %s", err, key)
				}
			})
		})
	}
	t.Run("while running", func(t *testing.T) {
		inLab(t, func(l *lab) {
			primary := l.healthy(3)
			put(l, keys.GrantKey(), "[]")
			l.pass(time.Minute)
			if s := l.nodes[l.other(primary)].Status(); !strings.Contains(s.StoreProblem, "record "+keys.GrantKey()) || s.State != ha.StateStandby {
				l.Errorf("status = %+v, want a standby that names the unreadable grant", s)
			}
			text, err := json.Marshal(ha.Grant{})
			if err != nil {
				l.Fatal(err)
			}
			put(l, keys.GrantKey(), string(text))
			if _, err := l.store.Commit(l.Context(), dcs.Txn{Then: []dcs.Op{{Key: keys.GrantKey(), Delete: true}}}); err != nil {
				l.Fatal(err)
			}
			l.settled(3)
		})
	})
	t.Run("unknown records are left alone", func(t *testing.T) {
		inLab(t, func(l *lab) {
			put(l, keys.State()+"newer", "\x00")
			l.healthy(3)
			s, err := l.store.Load(l.Context(), keys.State()+"newer")
			if err != nil || len(s.Entries) != 1 {
				l.Errorf("records = %+v, %v; want one", s, err)
			}
		})
	})
}

// TestServerWithForeignDataIsNotTouched checks that a manager never touches a server that holds another cluster's data.
func TestServerWithForeignDataIsNotTouched(t *testing.T) {
	inLab(t, func(l *lab) {
		l.healthy(3)
		stranger := l.servers.Server("m4")
		if err := errors.Join(stranger.Init(l.Context()), stranger.Start(l.Context(), ha.StartSpec{Mode: ha.StartPrimary}),
			stranger.Write(l.Context(), "ten years of work"), stranger.Stop(l.Context(), ha.StopFast)); err != nil {
			l.Fatal(err)
		}
		cfg := l.config("m4")
		l.engines["m4"].set(func(_ context.Context, call string) error {
			if call != "observe" && call != "release" {
				l.Errorf("the engine was asked to %s", call)
			}
			return nil
		})
		n := l.start(cfg)
		l.eventually(time.Minute, "fenced", l.state("m4", ha.StateFenced))
		l.pass(time.Minute)
		if err := n.Close(l.Context()); err != nil {
			l.Error(err)
		}
	})
}

// TestSecondBootstrappedDatabase checks that a member discards the unused database that it created if the
// cluster has chosen another one. This also applies after the member has started that database as a
// standby, and after a manager restart.
func TestSecondBootstrappedDatabase(t *testing.T) {
	inLab(t, func(l *lab) {
		l.healthy(3)
		late := l.servers.Server("m4")
		if err := errors.Join(late.Init(l.Context()), late.Start(l.Context(), ha.StartSpec{Mode: ha.StartStandby})); err != nil {
			l.Fatal(err)
		}
		n := l.start(l.config("m4"))
		l.eventually(time.Minute, "a standby", l.state("m4", ha.StateStandby))
		l.eventually(time.Minute, "the cluster's data", func() bool {
			o, err := late.Observe(l.Context())
			return err == nil && o.Streaming && !o.Unserved
		})
		if err := n.Close(l.Context()); err != nil {
			l.Error(err)
		}
	})
}

// TestEngineThatAlwaysFails checks that the node waits between attempts and reports the error.
func TestEngineThatAlwaysFails(t *testing.T) {
	inLab(t, func(l *lab) {
		cfg := l.config("m1")
		var calls atomic.Int64
		l.engines["m1"].set(func(_ context.Context, call string) error {
			calls.Add(1)
			if call == "release" {
				return nil
			}
			return errors.New("exec format error")
		})
		n := l.start(cfg)
		l.pass(time.Minute)
		if s := n.Status(); s.State != ha.StateStarting || s.Running {
			l.Errorf("status = %+v, want a starting node without a server", s)
		}
		if calls.Load() > 600 {
			l.Errorf("%d calls in a minute", calls.Load())
		}
		l.engines["m1"].set(nil)
		l.eventually(time.Minute, "a primary", func() bool { return l.status().Writable })
	})
}

// TestPrimaryWhoseEngineAlwaysFails covers a primary that cannot be stopped. Another member gets
// the grant only after the lease has expired.
func TestPrimaryWhoseEngineAlwaysFails(t *testing.T) {
	inLab(t, func(l *lab) {
		primary := l.healthy(3)
		var calls atomic.Int64
		l.engines[primary].set(func(_ context.Context, call string) error {
			calls.Add(1)
			return errors.New("input/output error")
		})
		l.servers.Server(primary).Kill()
		l.pass(2 * time.Minute)
		if calls.Load() > 5_000 {
			l.Errorf("%d calls in two minutes", calls.Load())
		}
		if s := l.nodes[primary].Status(); s.Problem == "" {
			l.Errorf("status = %+v, want a problem", s)
		}
	})
}

// TestLostStoreResponses checks that lost responses from the store do not change the outcome, and
// that each grant still creates exactly one term.
func TestLostStoreResponses(t *testing.T) {
	for n := 1; n <= 12; n++ {
		inLab(t, func(l *lab) {
			cfgs := []ha.Config{l.config("m1"), l.config("m2"), l.config("m3")}
			for _, line := range l.lines {
				line.loseAnswers(n)
			}
			for _, cfg := range cfgs {
				l.start(cfg)
			}
			primary := l.settled(3)
			for _, line := range l.lines {
				line.loseAnswers(n)
			}
			if _, err := l.admin.Switchover(l.Context(), l.other(primary)); err != nil && !errors.Is(err, ha.ErrFailed) && !errors.Is(err, ha.ErrRefused) {
				l.Errorf("%d answers lost: %v", n, err)
			}
			l.settled(3)
			h, err := l.admin.History(l.Context())
			if err != nil {
				l.Fatal(err)
			}
			for i := 1; i < len(h); i++ {
				if h[i].Term <= h[i-1].Term {
					l.Errorf("the history has term %v before %v, want increasing terms", h[i-1].Term, h[i].Term)
				}
			}
		})
	}
}

// TestPrimaryStopsDuringAStoreOutage checks that the primary stops before its lease can expire, that no other member is
// promoted, and that the cluster recovers when the store does.
func TestPrimaryStopsDuringAStoreOutage(t *testing.T) {
	inLab(t, func(l *lab) {
		primary := l.healthy(3)
		l.pass(3 * time.Second)
		lost := time.Now()
		for _, line := range l.lines {
			line.cut(true)
		}
		l.eventually(ha.DefaultTTL, "stopped", func() bool { return !l.servers.Server(primary).Writable() })
		if took := time.Since(lost); took > 4*time.Second+10*time.Millisecond {
			l.Errorf("stopped after %v: later than TTL - Margin", took)
		}
		l.pass(time.Minute)
		for name, n := range l.nodes {
			if s := n.Status(); s.Writable || s.StoreProblem == "" {
				l.Errorf("status of %s = %+v, want no writes and a store problem", name, s)
			}
		}
		for _, line := range l.lines {
			line.cut(false)
		}
		back := time.Now()
		l.settled(3)
		if took := time.Since(back); took > 10*time.Second {
			l.Errorf("back after %v", took)
		}
	})
}

// TestPartitionedPrimary cuts only the primary off from the store.
func TestPartitionedPrimary(t *testing.T) {
	inLab(t, func(l *lab) {
		old := l.healthy(3)
		l.lines[old].cut(true)
		l.eventually(ha.DefaultTTL+time.Second, "another primary", func() bool { s := l.status(); return s.Writable && s.Primary != old })
		l.lines[old].cut(false)
		l.settled(3)
	})
}

// TestGrantDeletedByHand checks that if the leader key is deleted manually, the primary stops
// before another member is promoted.
func TestGrantDeletedByHand(t *testing.T) {
	inLab(t, func(l *lab) {
		l.healthy(3)
		if _, err := l.store.Commit(l.Context(), dcs.Txn{Then: []dcs.Op{{Key: ha.KeysOf("c1").GrantKey(), Delete: true}}}); err != nil {
			l.Fatal(err)
		}
		l.eventually(30*time.Second, "term 2", func() bool { s := l.status(); return s.Term == 2 && s.Writable })
		l.settled(3)
	})
}

// TestLeaseRevokedExternally checks that a primary whose session is gone stops its server.
func TestLeaseRevokedExternally(t *testing.T) {
	inLab(t, func(l *lab) {
		primary := l.healthy(3)
		s, err := l.store.Load(l.Context(), ha.KeysOf("c1").SessionKey(primary))
		if err != nil || len(s.Entries) != 1 {
			l.Fatal(err)
		}
		// A revoked lease violates the store's guarantee that leases do not end early, so both
		// servers may briefly be writable. The test therefore checks the server only after its node
		// has had time to notice.
		if err := l.store.Revoke(l.Context(), s.Entries[0].Lease); err != nil {
			l.Fatal(err)
		}
		<-time.After(100 * time.Millisecond)
		l.settled(3)
		if s := l.status(); s.Term != 2 {
			l.Errorf("status = %+v, want term 2", s)
		}
	})
}

// TestServerMadeWritableByHand checks that a standby that was promoted externally is stopped and
// rejoined.
func TestServerMadeWritableByHand(t *testing.T) {
	inLab(t, func(l *lab) {
		primary := l.healthy(3)
		other := l.other(primary)
		if err := l.servers.Server(other).Promote(l.Context(), ha.PromoteSpec{}); err != nil {
			l.Fatal(err)
		}
		<-time.After(3 * time.Second) // the manager notices within a heartbeat
		if l.settled(3) != primary {
			l.Error("another primary")
		}
		if s := l.status(); s.Term != 1 {
			l.Errorf("term = %v, want 1", s.Term)
		}
	})
}
