// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest_test

import (
	"slices"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/hatest"
)

func settledWith(t *testing.T, seed uint64, d ha.Durability) (c *hatest.Cluster, standbys []ha.MemberID) {
	t.Helper()
	c = hatest.NewCluster(hatest.Options{Seed: seed, Settings: ha.Settings{Durability: d}})
	mustSettle(t, c)
	return c, slices.DeleteFunc(c.Members(), func(m ha.MemberID) bool { return m == c.Primary() })
}

func mustSettle(t *testing.T, c *hatest.Cluster) {
	t.Helper()
	if !c.Settle(2*time.Minute) || c.Broken() != nil {
		t.Fatalf("the cluster did not settle: %v", c.Broken())
	}
	c.Run(3 * time.Second)
}

// runUntil returns how long the cluster ran until a condition held.
func runUntil(t *testing.T, c *hatest.Cluster, limit time.Duration, what string, done func() bool) time.Duration {
	t.Helper()
	began := c.Now()
	for !done() {
		if c.Run(10 * time.Millisecond); c.Now()-began > limit || c.Broken() != nil {
			t.Fatalf("%s: not within %v; broken rule: %v", what, limit, c.Broken())
		}
	}
	return c.Now() - began
}

func TestOrdinaryFailoversContinueBeyondTheDefaultLimit(t *testing.T) {
	for seed := range uint64(4) {
		quorum := seed%2 == 0
		c, _ := settledWith(t, seed, ha.Durability{K: 1, Quorum: quorum})
		for i, delay := range []float64{0, 0, 0, 4, 8, 8} {
			old, f := c.Primary(), ha.StatusAt("", c.Records(), time.Unix(0, c.Records().Reign.Wall)).Failover
			if f == nil || !f.Lossless || f.DelaySeconds != delay {
				t.Fatalf("seed %d, failover %d: forecast = %+v, want no loss and a delay of %v s", seed, i+1, f, delay)
			}
			c.Crash(old)
			acked := c.Acked()
			took := runUntil(t, c, time.Duration(f.HostLostSeconds)*time.Second, "commits", func() bool { return c.Acked() > acked+1 })
			if r := c.Records().Reign; took.Seconds() < delay || took.Seconds() > delay+10 || r.Loss.Kind != ha.LossSafe || c.Lost() != 0 {
				t.Errorf("seed %d, failover %d took %v with the loss %v, want a safe one delayed by %v s", seed, i+1, took, r.Loss, delay)
			}
			c.Restart(old)
			mustSettle(t, c)
		}
		term, primary := c.Term(), c.Primary()
		c.HangServer(primary)
		c.Run(3 * time.Second)
		c.WakeServer(primary)
		if mustSettle(t, c); c.Term() != term {
			t.Errorf("seed %d: a stall of 3 s caused a failover beyond the limit", seed)
		}
	}
}

func TestOrdinaryRebootPromotesTheSlowerStandbyWithMoreWAL(t *testing.T) {
	c, standbys := settledWith(t, 1, ha.Durability{})
	behind, ahead := standbys[0], standbys[1]
	c.Crash(behind)
	c.Run(5 * time.Second)
	c.Crash(ahead)
	c.Crash(c.Primary())
	c.Run(time.Minute)
	c.SlowDisk(ahead, 40)
	c.Restart(behind)
	c.Restart(ahead)
	runUntil(t, c, time.Minute, "an election", func() bool { return c.Records().GrantRev != 0 })
	if got := c.Records().Grant.Holder; got != ahead {
		t.Errorf("elected %s, want %s, which has more WAL", got, ahead)
	}
}

// mustRestart requests a restart, and waits until it has succeeded.
func mustRestart(t *testing.T, c *hatest.Cluster, name ha.MemberID) {
	t.Helper()
	n := len(c.Records().Answers)
	if refused := c.Order(ha.Order{Kind: ha.OrderRestart, Member: name, Force: true, Primary: true}); refused != "" {
		t.Fatalf("the restart of %s was refused: %s", name, refused)
	}
	runUntil(t, c, 20*time.Second, "the restart of "+string(name), func() bool { return len(c.Records().Answers) > n })
	if answers := c.Records().Answers; slices.ContainsFunc(answers, func(a ha.Answer) bool { return a.Code != ha.AnswerDone }) {
		t.Fatalf("answers = %+v, want only successes", answers)
	}
}

func TestOrdinaryRestartStartsAStoppedServerDuringAPause(t *testing.T) {
	c, standbys := settledWith(t, 1, ha.Durability{K: 1, Quorum: true})
	c.Pause()
	c.Run(time.Second)
	for _, name := range []ha.MemberID{standbys[0], c.Primary()} {
		c.KillServer(name)
		if c.Run(5 * time.Second); c.Records().Member(name).Status.Running {
			t.Fatalf("%s was started without a request", name)
		}
		mustRestart(t, c, name)
		if c.Run(time.Second); !c.Records().Member(name).Status.Running || c.Broken() != nil {
			t.Errorf("%s is not running after its restart, or broke a rule: %v", name, c.Broken())
		}
	}
}

func TestOrdinaryRollingRestartBlocksNoCommits(t *testing.T) {
	c, standbys := settledWith(t, 1, ha.Durability{K: 1, Quorum: true})
	c.Backlog(standbys[0], 3*time.Second)
	mustRestart(t, c, standbys[0])
	if p := ha.MakePlan("", c.Records(), ha.Order{Kind: ha.OrderRestart, Member: standbys[1], Force: true}, nil); p.Risk+p.Refused != "" {
		t.Errorf("the next restart has the risk %q and the refusal %q, want neither", p.Risk, p.Refused)
	}
}
