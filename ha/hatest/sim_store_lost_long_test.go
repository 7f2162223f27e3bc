// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package hatest_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/hatest"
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
