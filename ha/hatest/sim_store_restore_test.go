// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest_test

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/hatest"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
)

// restoredStore returns a cluster that goes through three steps: its store is backed up, its roles
// change, and the store is then lost and restored from the backup. Members may be down at that
// time, and return in any order.
func restoredStore(seed uint64, trace bool) *hatest.Cluster {
	r := rand.New(rand.NewPCG(seed, 0))
	pick := func(words ...string) string { return words[r.IntN(len(words))] }
	some := func(most time.Duration) string { return "run " + time.Duration(r.Int64N(int64(most))).String() }
	members := 3 + r.IntN(2)
	c := hatest.NewCluster(hatest.Options{
		Seed: seed, Members: members, Trace: trace, ClockDrift: true,
		Settings: ha.Settings{FailoverLimit: -1, Durability: ha.Durability{K: 1, Quorum: seed%2 == 0}},
	})
	script := []string{"settle 1m", "run 3s", "back-up-store"}
	for range r.IntN(4) {
		script = append(script, pick("switchover", "crash primary", "kill-node primary", "close primary"), "run 8s", "restart all", "settle 1m", some(3*time.Second))
	}
	script = append(script, "store down", some(8*time.Second))
	for i := range members {
		if r.IntN(3) == 0 {
			script = append(script, fmt.Sprintf("%s m%d", pick("crash", "crash", "kill-node"), i+1))
		}
	}
	script = append(script, some(3*time.Second), "restore-store", "store up")
	for _, i := range r.Perm(members) {
		script = append(script, some(6*time.Second), fmt.Sprintf("restart m%d", i+1))
	}
	script = append(script, "settle 2m", "run 2s", "crash primary", "run 8s", "restart all")
	for _, command := range script {
		if err := c.Do(command); err != nil {
			panic(err)
		}
	}
	return c
}

// TestStoreIsRestored checks that no confirmed row is lost, that only one server at a time
// acknowledges writes, and that the cluster recovers by itself and survives the next failure.
func TestStoreIsRestored(t *testing.T) {
	for seed := range longtest.Size[uint64](8, 40) {
		c := restoredStore(seed, false)
		whole := c.Settle(2 * time.Minute)
		if err := c.Broken(); err != nil || !whole || c.Lost() != 0 {
			t.Errorf("seed %d: whole %v, %d rows lost, %v", seed, whole, c.Lost(), err)
		}
	}
}
