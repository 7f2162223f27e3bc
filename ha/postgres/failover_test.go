// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres_test

import (
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// TestFailoverKeepsAcknowledgedRows kills the server of a primary. Its manager releases the leader
// lock, so the test waits for no timeout, and the leases outlast any stall of a busy machine.
func TestFailoverKeepsAcknowledgedRows(t *testing.T) {
	ctx := testContext(t)
	hosts, admin := newHosts(ctx, t, func(c *ha.Config) {
		c.Settings.TTL = time.Minute
		c.Settings.Heartbeat = 500 * time.Millisecond
		c.Settings.HangLimit = time.Minute
		c.Settings.RestartLimit = ha.AtOnce
	})
	before, err := admin.Status(ctx)
	testkit.Must(t, err)
	old := hosts[before.Primary]
	testkit.Must(t, old.Write(ctx, "before"))

	testkit.Must(t, old.Kill())

	var successor *host
	eventually(ctx, t, func() bool {
		s, err := admin.Status(ctx)
		testkit.Must(t, err)
		successor = hosts[s.Primary]
		return s.Writable && successor != old
	})
	successor.has(ctx, t, "before")
	testkit.Must(t, successor.Write(ctx, "after"))
	eventually(ctx, t, func() bool {
		found, err := old.Has(ctx, "after")
		return err == nil && found
	})
}
