// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/hatest"
)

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
