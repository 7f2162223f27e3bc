// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/hatest"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
)

// lostStoreScript returns a script in which members fall behind at different times and all machines
// then lose power. The script destroys the store's data with the given command, and restarts the
// members in random order.
func lostStoreScript(r *rand.Rand, members int, command string) []string {
	pick := func(words ...string) string { return words[r.IntN(len(words))] }
	some := func(most time.Duration) string { return "run " + time.Duration(r.Int64N(int64(most))).String() }
	script := []string{"settle 1m", "run 3s", "back-up-store", pick("run 0s", some(8*time.Second))}
	for range r.IntN(3) {
		script = append(script, pick("switchover", "crash primary", "crash standby", "close primary"), "run 10s")
		if r.IntN(2) == 0 {
			script = append(script, "restart all", "settle 1m")
		}
	}
	script = append(script, pick("crash all", "crash all", "crash primary", "crash standby", "run 0s"), command)
	for _, i := range r.Perm(members) {
		script = append(script, some(8*time.Second), fmt.Sprintf("restart m%d", i+1))
	}
	return append(script, "run 20s")
}

// TestLostStoreLosesNoData checks that no confirmed row is lost and that the cluster recovers
// without an operator once all members are back.
func TestLostStoreLosesNoData(t *testing.T) {
	longtest.Skip(t, "simulates many seeds")
	for seed := range uint64(lostStoreSeeds) {
		r := rand.New(rand.NewPCG(seed, 1))
		o := hatest.Options{Seed: seed, Members: 1 + r.IntN(4), ClockDrift: true, Settings: ha.Settings{FailoverLimit: -1}}
		command := "wipe-store"
		if o.Members > 1 {
			o.Settings.Durability = ha.Durability{K: 1, Quorum: r.IntN(2) == 0}
			if o.Members < 4 && r.IntN(2) == 0 { // with four members, two stale ones could outvote the others
				command = "restore-store"
			}
		}
		script := lostStoreScript(r, o.Members, command)
		c := hatest.NewCluster(o)
		var term ha.Term
		for _, step := range script {
			if step == command {
				term = c.Records().Reign.Term
			}
			if err := c.Do(step); err != nil {
				t.Fatal(err)
			}
		}
		whole, now := c.Settle(2*time.Minute), c.Records().Reign.Term
		if err := c.Broken(); err != nil || !whole || c.Lost() != 0 || now < term {
			t.Errorf("seed %d, %d members, %+v: whole %v, %d rows lost, term %d after %d, %v\n%s",
				seed, o.Members, o.Settings.Durability, whole, c.Lost(), now, term, err, strings.Join(script, "\n"))
		}
	}
}

const lostStoreSeeds = 200

// TestLostStoreInOtherArbitrations wipes the store of clusters whose primary is not elected by
// gausskit.
func TestLostStoreInOtherArbitrations(t *testing.T) {
	for _, kind := range []string{"dcf", "storage", "source"} {
		for _, fault := range []string{"run 0s", "crash all", "crash m1", "crash m3", "kill-node m1", "kill-node all"} {
			script := fmt.Sprintf("cluster members=3 seed=3 %s\nsettle 1m\nrun 3s\n%s\nwipe-store\nrun 3s\nrestart m3\nrun 12s\nrestart all\nrun 10s\nsettle 2m\n",
				kind, fault)
			if broken, err := hatest.PlayedRule(script); err != nil || broken != nil {
				t.Errorf("%s: PlayedRule = %v, %v; want no broken rule", script, broken, err)
			}
		}
	}
}

// TestStoreIsLostDuringAPromotion wipes the store at each step of a switchover. If the target has
// already seen that it holds the leader lock, it is promoted in a term that is no longer recorded
// in the store.
func TestStoreIsLostDuringAPromotion(t *testing.T) {
	for _, quorum := range []bool{false, true} {
		for after := time.Duration(0); after < 600*time.Millisecond; after += 10 * time.Millisecond {
			c := hatest.NewCluster(hatest.Options{Seed: 3, Members: 3, Settings: ha.Settings{Durability: ha.Durability{K: 1, Quorum: quorum}}})
			play(t, c, "settle 1m", "run 1s", "switchover", "run "+after.String(), "wipe-store", "run 10s")
			if whole := c.Settle(2 * time.Minute); c.Broken() != nil || !whole || c.Lost() != 0 {
				t.Errorf("quorum %v, after %v: whole %v, %d rows lost, %v", quorum, after, whole, c.Lost(), c.Broken())
			}
		}
	}
}

// TestStoreReturnsEmptyAfterTheServerWasStopped restarts the primary's manager while the store is
// unreachable, so that the manager stops its server before the store comes back empty.
func TestStoreReturnsEmptyAfterTheServerWasStopped(t *testing.T) {
	for members := 1; members <= 3; members++ {
		c := hatest.NewCluster(hatest.Options{Seed: 3, Members: members})
		play(t, c, "settle 1m", "run 3s", "kill-node all", "store down", "restart all", "run 20s", "wipe-store", "store up", "run 10s")
		if whole := c.Settle(2 * time.Minute); c.Broken() != nil || !whole {
			t.Errorf("%d members: settled %v, broken rule %v; want a settled cluster", members, whole, c.Broken())
		}
	}
}

// TestMemberThatMissedTheFirstElectionWaits starts such a member alone on an empty store. It must
// wait for the others, and the cluster must recover whether or not they had elected a primary.
func TestMemberThatMissedTheFirstElectionWaits(t *testing.T) {
	for _, then := range []string{"resume", "run 0s"} {
		for k := range 2 {
			c := hatest.NewCluster(hatest.Options{Seed: 3, Members: 3, Settings: ha.Settings{Durability: ha.Durability{K: k}}})
			play(t, c, "run 30ms", "pause", "run 2s", "crash m1", then, "run 15s", "crash all", "wipe-store", "restart m1", "run 20s")
			alarm, _ := c.Records().Member("m1").Status.Warnings.Get(ha.AlarmStoreRecovery)
			if term := c.Records().Reign.Term; term != 0 || !strings.Contains(alarm.Text, "m2, m3, which may have newer data") {
				t.Errorf("%s, K %d: term %d and alarm %q, want no term and an alarm that names m2 and m3", then, k, term, alarm.Text)
			}
			play(t, c, "restart all", "run 2s", "resume")
			if whole := c.Settle(2 * time.Minute); c.Broken() != nil || !whole || c.Lost() != 0 {
				t.Errorf("%s, K %d: settled %v, %d rows lost, broken rule %v; want a settled cluster without loss", then, k, whole, c.Lost(), c.Broken())
			}
		}
	}
}

// TestStaleRecordsWithNewerWALAreNoConflict refills the store from a standby that kept streaming
// across a restart of the primary while its manager was frozen.
func TestStaleRecordsWithNewerWALAreNoConflict(t *testing.T) {
	for k := range 2 {
		c := hatest.NewCluster(hatest.Options{Seed: 3, Members: 3, Settings: ha.Settings{Durability: ha.Durability{K: k}}})
		play(t, c, "settle 1m", "run 3s", "freeze m3", "crash primary", "restart all", "run 10s", "crash all", "wipe-store", "restart m3", "run 5s", "restart all")
		if whole := c.Settle(2 * time.Minute); c.Broken() != nil || !whole || c.Lost() != 0 {
			t.Errorf("K %d: settled %v, %d rows lost, broken rule %v; want a settled cluster without loss", k, whole, c.Lost(), c.Broken())
		}
	}
}

func play(t *testing.T, c *hatest.Cluster, script ...string) {
	t.Helper()
	for _, step := range script {
		if err := c.Do(step); err != nil {
			t.Fatal(err)
		}
	}
}
