// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package postgres_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/dcs/memory"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// manage starts a node for a member's engine, and closes it when the test ends.
func (m *member) manage(ctx context.Context, t testing.TB, store dcs.Store, d ha.Durability) {
	t.Helper()
	m.manageWith(ctx, t, store, patient(d))
}

func (m *member) manageWith(ctx context.Context, t testing.TB, store dcs.Store, s ha.Settings) {
	t.Helper()
	n, err := ha.Start(ctx, ha.Config{
		Cluster: "c1", Name: m.cfg.Member, Address: m.Upstream().Address, Engine: m.engine, Store: store, Logger: logger(),
		Settings: s,
	})
	testkit.Must(t, err)
	t.Cleanup(func() {
		end, cancel := context.WithTimeout(context.Background(), limit)
		defer cancel()
		if err := n.Close(end); err != nil {
			t.Error(err)
		}
	})
}

// TestWritesWaitForAbsentMembers covers a cluster that has too few members for the required number
// of confirmations. The cluster must elect a primary but acknowledge no write, even after a while
// or after a server restart. The waiting write completes when the missing member joins.
func TestWritesWaitForAbsentMembers(t *testing.T) {
	needPostgres(t)
	for _, quorum := range []bool{false, true} {
		t.Run(fmt.Sprintf("quorum %v", quorum), func(t *testing.T) {
			ctx := testContext(t)
			base, store := tempDir(t), memory.New()
			set := ha.Settings{TTL: 2 * time.Second, Durability: ha.Durability{K: 2, Quorum: quorum}}
			members := map[ha.MemberID]*member{"m1": newCopy(t, base, "m1"), "m2": newCopy(t, base, "m2"), "m3": newMember(t, base, "m3")}
			members["m1"].manageWith(ctx, t, store, set)
			members["m2"].manageWith(ctx, t, store, set)
			admin := ha.NewAdmin(store, "c1", "test")
			var primary *member
			leads := func(receivers int) bool {
				s, err := admin.Status(ctx)
				testkit.Must(t, err)
				if primary = members[s.Primary]; primary == nil || !s.Writable || !s.Reign.Promoted || s.Reign.Quorum != quorum {
					return false
				}
				o := primary.observe(ctx, t)
				return o.Writable && o.Sync.K == 2 && len(o.Sync.Members) == receivers && len(o.Receivers) == receivers && o.Receivers[0].Streaming
			}
			term := func() ha.Term {
				s, err := admin.Status(ctx)
				testkit.Must(t, err)
				return s.Term
			}
			// waits checks that a write stays blocked for duration d while the term stays the same. The
			// term can change because a killed primary may restart briefly and then lose an election.
			waits := func(key string, d time.Duration) {
				t.Helper()
				for n := 0; ; n++ {
					eventually(ctx, t, func() bool { return leads(1) })
					began := term()
					short, cancel := context.WithTimeout(ctx, d)
					err := primary.Write(short, fmt.Sprint(key, n))
					cancel()
					if err == nil { // the write must not succeed, even if the term has changed
						t.Errorf("%s was acknowledged; want an error", key)
					}
					o, looked := primary.engine.Observe(ctx)
					if began != term() {
						continue
					}
					if testkit.Must(t, looked); o.Sync.K != 2 {
						t.Errorf("%s: the set is %v; want o.Sync.K = 2", key, o.Sync)
					}
					return
				}
			}
			waits("a", 4*time.Second) // twice the lease duration
			before := primary
			testkit.Must(t, primary.Kill())
			eventually(ctx, t, func() bool { return !before.observe(ctx, t).Writable })
			waits("b", 500*time.Millisecond)

			write := make(chan error, 1)
			go func() { write <- primary.Write(ctx, "c") }()
			members["m3"].manageWith(ctx, t, store, set)
			select {
			case err := <-write:
				testkit.Must(t, err)
			case <-ctx.Done():
				t.Fatal("the write that waited was not acknowledged")
			}
			eventually(ctx, t, func() bool { return leads(2) })
			testkit.Must(t, primary.Write(ctx, "d"))
		})
	}
}

// TestPrimaryThatRejectsStandbys changes the replication password, so that the standbys cannot
// reconnect. Any other primary would also reject the standbys, so the current primary keeps its
// role until the password is fixed.
func TestPrimaryThatRejectsStandbys(t *testing.T) {
	needPostgres(t)
	ctx := testContext(t)
	base, store := tempDir(t), memory.New()
	set := patient(ha.Durability{K: 1, Quorum: true})
	set.HangLimit, set.RejoinAfter = time.Second, 2*time.Second
	members := map[ha.MemberID]*member{}
	for _, name := range []ha.MemberID{"m1", "m2", "m3"} {
		members[name] = newCopy(t, base, name)
		members[name].manageWith(ctx, t, store, set)
	}
	admin := ha.NewAdmin(store, "c1", "test")
	var primary *member
	status := func() ha.ClusterStatus {
		s, err := admin.Status(ctx)
		testkit.Must(t, err)
		return s
	}
	streams := func() int {
		n := 0
		for _, r := range primary.observe(ctx, t).Receivers {
			if r.Streaming {
				n++
			}
		}
		return n
	}
	eventually(ctx, t, func() bool {
		s := status()
		primary = members[s.Primary]
		return primary != nil && s.Writable && s.Reign.Promoted && s.Reign.Quorum && streams() == 2
	})
	testkit.Must(t, primary.Write(ctx, "a"))
	term := status().Term
	stored := primary.ask(ctx, t, "SELECT rolpassword FROM pg_authid WHERE rolname = 'gausskit'")
	primary.exec(ctx, t, "ALTER ROLE gausskit PASSWORD 'another'", "SELECT pg_terminate_backend(pid) FROM pg_stat_replication")
	short, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	if err := primary.Write(short, "unconfirmed"); err == nil {
		t.Error("a write was acknowledged that no standby has")
	}
	for _, m := range status().Members {
		if told := strings.Contains(m.Status.Problem, "rejected by "+string(primary.cfg.Member)); told == (m.Name == primary.cfg.Member) {
			t.Errorf("%s, %v: problem %q; want the rejection reported by the standbys only", m.Name, m.Status.State, m.Status.Problem)
		}
	}
	primary.exec(ctx, t, "SET synchronous_commit = local", "ALTER ROLE gausskit PASSWORD '"+stored+"'")
	eventually(ctx, t, func() bool { return streams() == 2 })
	testkit.Must(t, primary.Write(ctx, "b"))
	if s := status(); s.Term != term {
		t.Errorf("term %d after %d", s.Term, term)
	}
}
