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

	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// way is a TCP proxy that forwards connections until sever is called.
type way struct {
	address string
	cut     atomic.Bool
	conns   sync.Map // the open connections
}

func newWay(t testing.TB, to string, after time.Duration) *way {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	testkit.Must(t, err)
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
