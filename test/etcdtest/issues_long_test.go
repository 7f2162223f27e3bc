// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package etcdtest_test

import (
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	"go.uber.org/zap"

	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// TestSessionDoneIsNoFence compares two ways to compute when a lease expires. etcd's session helper
// counts the TTL from the arrival of the response, so a delayed response makes it trust an expired
// lease. Counting from before the request was sent is safe, because the lease cannot expire earlier
// than that estimate.
func TestSessionDoneIsNoFence(t *testing.T) {
	t.Parallel()
	const ttl = 5 * time.Second
	s := server(t)
	p, ours := proxied(t, s)
	updates := direct(t, s).Watch(t.Context(), "")
	c, err := clientv3.New(clientv3.Config{Endpoints: []string{p.Addr()}, Logger: zap.NewNop()})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	helper := session(t, c, concurrency.WithTTL(int(ttl.Seconds())))
	if _, err := c.Put(t.Context(), "helper", "", clientv3.WithLease(helper.Lease())); err != nil {
		t.Fatal(err)
	}
	id := grant(t, ours, ttl)
	if _, err := campaign(t.Context(), ours, id, "m1"); err != nil {
		t.Fatal(err)
	}
	if err := ours.KeepAlive(t.Context(), id); err != nil {
		t.Fatal(err)
	}
	untilValue(t, updates, "grant", "m1")

	observer := client(t, s)
	untilRenewed(t, observer, helper.Lease())
	const full = int64(ttl/time.Second) - 1 // the TTL reported for a lease that was just renewed
	untilTTL(t, observer, clientv3.LeaseID(id), func(left int64) bool { return left < full })
	p.HoldAnswers() // renewals reach etcd, but the responses are held back
	asked := time.Now()
	renewed := make(chan error, 1)
	go func() { renewed <- ours.KeepAlive(t.Context(), id) }()
	untilTTL(t, observer, clientv3.LeaseID(id), func(left int64) bool { return left >= full })
	untilRenewed(t, observer, helper.Lease())
	p.Freeze() // no later renewal arrives
	idle(t, time.Second)
	p.HoldAsks() // deliver the responses
	if err := <-renewed; err != nil {
		t.Fatal(err)
	}
	deadline := asked.Add(ttl) // the deadline that package ha computes, before its safety margin

	gone := map[string]time.Time{}
	done := helper.Done()
	var doneAt time.Time
	for ctx := bounded(t, patience); len(gone) < 2 || doneAt.IsZero(); {
		select {
		case u := <-updates:
			for _, key := range []string{"helper", "grant"} {
				if value(u.Snapshot, key) == "absent" && gone[key].IsZero() {
					gone[key] = time.Now()
				}
			}
		case <-done:
			doneAt, done = time.Now(), nil
		case <-ctx.Done():
			t.Fatal("leases did not end")
		}
	}
	late := doneAt.Sub(gone["helper"]).Round(time.Millisecond)
	published(t, late > 0, "Session.Done fired "+late.String()+" after the key had gone")
	if gone["grant"].Before(deadline) {
		t.Errorf("the store ended our lease %v before its holder expected it", deadline.Sub(gone["grant"]))
	}
}

// untilRenewed waits until a lease is renewed. It detects a renewal when the TTL in whole seconds
// increases, or stays constant for more than a second, as it does with frequent renewals.
func untilRenewed(t *testing.T, c *clientv3.Client, id clientv3.LeaseID) {
	t.Helper()
	last, since, now := int64(1<<32), time.Now(), time.Now()
	untilTTL(t, c, id, func(left int64) bool {
		asked := now // the earliest time at which the request was sent
		now = time.Now()
		if left < last {
			last, since = left, now
			return false
		}
		return left > last || asked.Sub(since) > 1200*time.Millisecond
	})
}

// untilTTL waits until the TTL of a lease, in whole seconds, satisfies the given predicate.
func untilTTL(t *testing.T, c *clientv3.Client, id clientv3.LeaseID, is func(int64) bool) {
	t.Helper()
	ctx := bounded(t, patience)
	testkit.Await(t, patience, "the lease's TTL", func() bool {
		resp, err := c.TimeToLive(ctx, id)
		if err != nil {
			t.Fatal(err)
		}
		if resp.TTL <= 0 {
			t.Fatalf("lease %x has ended", id)
		}
		return is(resp.TTL)
	})
}
