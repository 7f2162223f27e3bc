// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/hatest"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
)

// restarted creates a cluster with a primary and runs the commands.
func restarted(t *testing.T, o hatest.Options, commands ...string) (*hatest.Cluster, ha.MemberID) {
	t.Helper()
	o.Trace, o.Members = true, 3
	c := hatest.NewCluster(o)
	if !c.Settle(time.Minute) {
		t.Fatalf("the new cluster did not settle within a minute")
	}
	primary := c.Primary()
	for _, command := range commands {
		if err := c.Do(strings.ReplaceAll(command, "PRIMARY", string(primary))); err != nil {
			t.Fatal(err)
		}
	}
	if err := c.Broken(); err != nil {
		t.Errorf("a rule was broken: %v; want no error", err)
	}
	t.Cleanup(func() {
		if t.Failed() {
			story := c.Trace()
			t.Log(strings.Join(story[max(0, len(story)-60):], "\n"))
		}
	})
	return c, primary
}

// TestNewManagerWithoutStore checks that writes continue in quorum mode while the store is
// unreachable, even if the primary's manager dies and restarts.
func TestNewManagerWithoutStore(t *testing.T) {
	o := hatest.Options{Settings: ha.Settings{Durability: ha.Durability{K: 1, Quorum: true}}}
	c, primary := restarted(t, o, "store down", "run 20s", "kill-node PRIMARY", "run 3s", "restart PRIMARY")
	for range 60 {
		acked := c.Acked()
		c.Run(time.Second)
		if c.Primary() != primary || c.Acked() == acked {
			t.Fatalf("writes stand still at %v", c.Now())
		}
	}
	term := c.Term()
	if err := c.Do("store up"); err != nil {
		t.Fatal(err)
	}
	for range 20 {
		acked := c.Acked()
		c.Run(time.Second)
		if c.Acked() == acked {
			t.Errorf("writes stand still at %v", c.Now())
		}
	}
	if c.Primary() != primary || c.State(primary) != ha.StatePrimary || c.Term() > term+1 {
		t.Errorf("%s is %v in term %v after %v", primary, c.State(primary), c.Term(), term)
	}
}

// TestManagersRestartInPause restarts each manager while the cluster is paused, as in an upgrade.
// Every member must keep its role, and all servers must start again.
func TestManagersRestartInPause(t *testing.T) {
	for _, quorum := range []bool{false, true} {
		o := hatest.Options{Settings: ha.Settings{Durability: ha.Durability{K: 1, Quorum: quorum}}}
		c, primary := restarted(t, o, "pause")
		for _, m := range c.Members() {
			for _, command := range []string{"close ", "run 8s", "restart ", "run 15s"} {
				if strings.HasSuffix(command, " ") {
					command += string(m)
				}
				if err := c.Do(command); err != nil {
					t.Fatal(err)
				}
			}
		}
		acked := c.Acked()
		c.Run(5 * time.Second)
		if c.Primary() != primary || c.Acked() == acked || !c.Settle(0) {
			t.Errorf("quorum %v: the primary is %q, was %q, and %d rows came in 5 s", quorum, c.Primary(), primary, c.Acked()-acked)
		}
	}
}

// TestNodesExitWithoutStore checks that a node can shut down while the store is unreachable. The
// node exits once its lease is certain to have expired.
func TestNodesExitWithoutStore(t *testing.T) {
	for _, quorum := range []bool{false, true} {
		o := hatest.Options{Settings: ha.Settings{Durability: ha.Durability{K: 1, Quorum: quorum}}}
		c, _ := restarted(t, o, "run 5s", "store down", "run 1s", "close all", "run 8s")
		for _, m := range c.Members() {
			if s := c.State(m); s != ha.StateStopped {
				t.Errorf("quorum %v: %s is %v after 8 s, with a lease of %v", quorum, m, s, ha.DefaultTTL)
			}
		}
	}
}

// TestLongReplayIsNotDivergence checks that the manager does not restart a standby just because
// replaying its local WAL takes longer than RejoinAfter.
func TestLongReplayIsNotDivergence(t *testing.T) {
	c, primary := restarted(t, hatest.Options{}, "crash standby")
	slow := c.Members()[1]
	if slow == primary {
		slow = c.Members()[0]
	}
	c.Backlog(slow, 3*time.Minute)
	told := len(c.Trace())
	if err := c.Do("restart all"); err != nil {
		t.Fatal(err)
	}
	c.Run(4 * time.Minute)
	if story := strings.Join(c.Trace()[told:], "\n"); strings.Contains(story, "diverged") || !c.Settle(0) {
		t.Errorf("it was given up, or has not come back")
	}
}

// TestVetoLeavesStandbysAlone checks that no server is restarted when a hook vetoes every
// promotion, and that the status shows the hook's message.
func TestVetoLeavesStandbysAlone(t *testing.T) {
	o := hatest.Options{NodeHook: func(_ context.Context, info ha.HookInfo) error {
		if info.Member == "m1" || info.Phase != ha.HookPromote {
			return nil
		}
		return errors.New("the fencing service is away")
	}}
	o.Tags = map[ha.MemberID]ha.Tags{"m1": {Priority: 1}}
	c, primary := restarted(t, o, "run 3s")
	if primary != "m1" {
		t.Fatalf("first primary = %s, want m1, which has the highest priority", primary)
	}
	term, told := c.Term(), len(c.Trace())
	c.Crash(primary)
	c.Run(30 * time.Second)
	story := strings.Join(c.Trace()[told:], "\n")
	if strings.Contains(story, "server stopped") || strings.Contains(story, "server up") {
		t.Error("a standby's server was stopped")
	}
	if n := c.Term() - term; n < 2 || n > 10 {
		t.Errorf("%d terms in 30 s, want 2 to 10", n)
	}
	s := ha.StatusOf("sim", c.Records())
	if alarms := strings.Join(s.Alarms(), "\n"); !strings.Contains(alarms, "the fencing service is away") {
		t.Errorf("alarms = %s, want the error of the fencing device", alarms)
	}
	if err := c.Do("restart m1"); err != nil || !c.Settle(time.Minute) {
		t.Errorf("the cluster did not settle after m1 restarted: %v", err)
	}
}

// TestOneMemberTakesWrites isolates a primary in quorum mode, so that only its clients can reach
// it. After each event, the judge checks that at most one member reports itself as writable.
func TestOneMemberTakesWrites(t *testing.T) {
	o := hatest.Options{Settings: ha.Settings{Durability: ha.Durability{K: 1, Quorum: true}}}
	for _, writes := range []string{"on", "off"} {
		c, primary := restarted(t, o, "run 3s", "writes "+writes)
		rest := slices.DeleteFunc(c.Members(), func(m ha.MemberID) bool { return m == primary })
		c.Partition([]ha.MemberID{primary, "client"}, append(rest, "store"))
		c.Run(25 * time.Second)
		if err := c.Broken(); err != nil {
			t.Error(err)
		}
		if c.State(primary) != ha.StatePrimary {
			t.Errorf("%s has noticed, so this shows nothing", primary)
		}
		if s := ha.StatusOf("sim", c.Records()); s.Primary == primary || !s.Writable {
			t.Errorf("no other member has become a writable primary: %+v", s.Alarms())
		}
	}
}

// TestPrimaryThatRestartsIsWaitedFor kills the primary's server in quorum mode. The member must
// stay primary if its server is back before another member could have taken over, even though the
// standbys heard nothing for longer than SuspectAfter (rule N6). The primary is replaced if the
// restart takes longer, or if its manager also died.
func TestPrimaryThatRestartsIsWaitedFor(t *testing.T) {
	for _, x := range []struct {
		how   string
		reads time.Duration // time that the server takes to read its own WAL after the crash
		stays bool
		most  time.Duration // maximum time for which writes are blocked
	}{
		{"kill-server PRIMARY", 0, true, time.Second},
		{"kill-server PRIMARY", 900 * time.Millisecond, true, 2 * time.Second},
		{"kill-server PRIMARY", 5 * time.Second, false, 3500 * time.Millisecond},
		{"crash PRIMARY", 900 * time.Millisecond, false, 2500 * time.Millisecond},
	} {
		for seed := range longtest.Size[uint64](4, 20) {
			o := hatest.Options{Seed: seed, Settings: ha.Settings{Durability: ha.Durability{K: 1, Quorum: true}}}
			c, primary := restarted(t, o, "run 20s")
			c.Backlog(primary, x.reads)
			if err := c.Do(strings.ReplaceAll(x.how, "PRIMARY", string(primary))); err != nil {
				t.Fatal(err)
			}
			began, acked := c.Now(), c.Acked()
			for c.Acked() == acked && c.Now()-began < 20*time.Second {
				c.Run(10 * time.Millisecond)
			}
			if gap := c.Now() - began; gap > x.most || (c.Primary() == primary) != x.stays {
				t.Errorf("%s, %v of log, seed %d: writes were blocked for %v, and %s is primary after %s", x.how, x.reads, seed, gap, c.Primary(), primary)
			}
		}
	}
}

// TestRequestedRestartWaitsForTheCheckpoint checks that a requested restart does not interrupt a
// long shutdown checkpoint, so that no crash recovery is needed. The primary flushes most of its
// dirty pages while writes continue, and stays primary.
func TestRequestedRestartWaitsForTheCheckpoint(t *testing.T) {
	for _, quorum := range []bool{false, true} {
		for _, who := range []string{"primary", "standby"} {
			o := hatest.Options{Settings: ha.Settings{Durability: ha.Durability{K: 1, Quorum: quorum}}}
			c, primary := restarted(t, o, "dirty all 100s")
			member := c.Members()[slices.IndexFunc(c.Members(), func(m ha.MemberID) bool { return (m == primary) == (who == "primary") })]
			if why := c.Order(ha.Order{Kind: ha.OrderRestart, Member: member, Force: true, Primary: true}); why != "" {
				t.Fatalf("the restart was refused: %s", why)
			}
			term, still := c.Term(), time.Duration(0)
			for range 240 {
				acked := c.Acked()
				if c.Run(500 * time.Millisecond); c.Acked() == acked {
					still += 500 * time.Millisecond
				}
			}
			if err := c.Do("settle 30s"); err != nil || c.Broken() != nil {
				t.Errorf("settle = %v with the broken rule %v, want neither", err, c.Broken())
			}
			story := strings.Join(c.Trace(), "\n")
			if strings.Contains(story, "stopped (immediate)") || !strings.Contains(story, "stopped (fast)") {
				t.Errorf("quorum %v: the server of the %s was not stopped in order", quorum, who)
			}
			if c.Primary() != primary || c.Term() != term || still > 8*time.Second {
				t.Errorf("quorum %v: %s was restarted, and %s is the primary after %s; writes were blocked for %v", quorum, who, c.Primary(), primary, still)
			}
		}
	}
}

// TestRemovedMemberThatComesBackIsKnown removes a member while its manager is disconnected, and
// checks that the member is known to the cluster again after it reconnects. There are no writes in
// the meantime, so the member's status does not change.
func TestRemovedMemberThatComesBackIsKnown(t *testing.T) {
	c, primary := restarted(t, hatest.Options{Seed: 1}, "writes off", "run 10s")
	away := ha.MemberID("m1")
	if away == primary {
		away = "m2"
	}
	for _, step := range []struct {
		command string
		known   bool
	}{{"cut-off", true}, {"remove", false}, {"heal", true}} {
		if step.command != "heal" {
			step.command += " " + string(away)
		}
		if err := c.Do(step.command); err != nil {
			t.Fatal(err)
		}
		c.Run(15 * time.Second)
		if m := c.Records().Member(away); (m != nil && m.Known) != step.known {
			t.Fatalf("member record after %q = %+v, want known: %v", step.command, m, step.known)
		}
	}
}

// TestLongRecoveryIsNotAwaited crashes a primary whose recovery takes a minute. Writes must resume before its
// standbys or its manager would have given up on the restart.
func TestLongRecoveryIsNotAwaited(t *testing.T) {
	for _, quorum := range []bool{false, true} {
		o := hatest.Options{Seed: 1, Settings: ha.Settings{Durability: ha.Durability{K: 1, Quorum: quorum}}}
		c, primary := restarted(t, hatest.WithEstimates(o), "run 3s")
		c.Backlog(primary, time.Minute)
		if err := c.Do("kill-server " + string(primary)); err != nil {
			t.Fatal(err)
		}
		acked := c.Acked()
		c.Run(1900 * time.Millisecond)
		if c.Primary() == primary || c.Acked() == acked || c.Broken() != nil {
			t.Errorf("quorum %v: the primary is %q, was %q; %d rows came; broken rule: %v", quorum, c.Primary(), primary, c.Acked()-acked, c.Broken())
		}
	}
}
