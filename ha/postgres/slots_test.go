// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres_test

import (
	"context"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
)

// TestSlotOverASlowLink verifies that a member that needs more than a second to connect to its
// upstream still gets a slot.
func TestSlotOverASlowLink(t *testing.T) {
	longtest.Skip(t, "starts real servers")
	needPostgres(t)
	ctx := testContext(t)
	base := tempDir(t)
	a, b := newCopy(t, base, "m-1"), newCopy(t, base, "m-2")
	a.start(ctx, t)
	up := a.Upstream()
	up.Address = longWay(t, up.Address, 1100*time.Millisecond)
	must(t, b.engine.Start(ctx, ha.StartSpec{Mode: ha.StartStandby, Upstream: up}))
	eventually(ctx, t, func() bool { return a.ask(ctx, t, "SELECT count(*)::text FROM pg_replication_slots") == "1" })
}

// longWay forwards connections to an address, each after a delay.
func longWay(t testing.TB, to string, after time.Duration) (address string) {
	t.Helper()
	return newWay(t, to, after).address
}

// way is a TCP proxy that forwards connections until sever is called.
type way struct {
	address string
	cut     atomic.Bool
	conns   sync.Map // the open connections
}

// sever closes all connections and rejects new ones.
func (w *way) sever() {
	w.cut.Store(true)
	w.conns.Range(func(conn, _ any) bool {
		_ = conn.(net.Conn).Close() // the peer may have closed it already
		return true
	})
}

func newWay(t testing.TB, to string, after time.Duration) *way {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	w := &way{address: l.Addr().String()}
	var conns sync.WaitGroup
	life, end := context.WithCancel(context.Background())
	pass := func(near net.Conn) {
		defer near.Close()
		select {
		case <-time.After(after):
		case <-life.Done():
			return
		}
		w.conns.Store(near, nil)
		defer w.conns.Delete(near)
		if w.cut.Load() {
			return
		}
		far, err := net.Dial("tcp", to)
		if err != nil {
			return
		}
		defer far.Close()
		defer context.AfterFunc(life, func() { near.Close(); far.Close() })()
		conns.Go(func() {
			_, _ = io.Copy(far, near)
			far.Close()
		})
		_, _ = io.Copy(near, far)
	}
	conns.Go(func() {
		for {
			near, err := l.Accept()
			if err != nil {
				return
			}
			conns.Go(func() { pass(near) })
		}
	})
	t.Cleanup(func() {
		end()
		l.Close()
		conns.Wait()
	})
	return w
}
