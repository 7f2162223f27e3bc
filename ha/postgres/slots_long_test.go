// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package postgres_test

import (
	"net"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// TestSlotOverASlowLink verifies that a member that needs more than a second to connect to its
// upstream still gets a slot.
func TestSlotOverASlowLink(t *testing.T) {
	needPostgres(t)
	ctx := testContext(t)
	base := tempDir(t)
	a, b := newCopy(t, base, "m-1"), newCopy(t, base, "m-2")
	a.start(ctx, t)
	up := a.Upstream()
	up.Address = longWay(t, up.Address, 1100*time.Millisecond)
	testkit.Must(t, b.engine.Start(ctx, ha.StartSpec{Mode: ha.StartStandby, Upstream: up}))
	eventually(ctx, t, func() bool { return a.ask(ctx, t, "SELECT count(*)::text FROM pg_replication_slots") == "1" })
}

// longWay forwards connections to an address, each after a delay.
func longWay(t testing.TB, to string, after time.Duration) (address string) {
	t.Helper()
	return newWay(t, to, after).address
}

// sever closes all connections and rejects new ones.
func (w *way) sever() {
	w.cut.Store(true)
	w.conns.Range(func(conn, _ any) bool {
		_ = conn.(net.Conn).Close() // the peer may have closed it already
		return true
	})
}
