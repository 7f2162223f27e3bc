// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postmaster_test

import (
	"context"
	"net"
	"sync"
	"testing"
	"time"

	"github.com/gausskit/gausskit/internal/engine/postmaster"
)

// TestSpeaksDetectsAServerThatResponds verifies that a server counts as unresponsive if it accepts the connection and then
// sends nothing. A reply, a closed connection and a refused connection all count as responses.
func TestSpeaksDetectsAServerThatResponds(t *testing.T) {
	serve := func(answer func(net.Conn)) string {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		var conns sync.WaitGroup
		t.Cleanup(func() { l.Close(); conns.Wait() })
		conns.Go(func() {
			for {
				conn, err := l.Accept()
				if err != nil {
					return
				}
				conns.Go(func() {
					defer conn.Close()
					answer(conn)
				})
			}
		})
		return l.Addr().String()
	}
	read := func(c net.Conn) { _, _ = c.Read(make([]byte, 8)) }
	for name, c := range map[string]struct {
		address string
		want    bool
	}{
		"answers":  {serve(func(c net.Conn) { read(c); _, _ = c.Write([]byte("N")) }), true},
		"hangs up": {serve(func(net.Conn) {}), true},
		"silent":   {serve(func(c net.Conn) { read(c); read(c) }), false},
		"nobody":   {closedPort(t), true},
	} {
		limit := 5 * time.Second
		if !c.want {
			limit = 50 * time.Millisecond
		}
		ctx, cancel := context.WithTimeout(t.Context(), limit)
		if got := postmaster.Speaks(ctx, c.address); got != c.want {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
		cancel()
	}
}

func closedPort(t *testing.T) string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	return l.Addr().String()
}

// TestExitOfASilentReceiver verifies that when the WAL receiver exits, Stream checks how long ago
// the upstream last sent data.
func TestExitOfASilentReceiver(t *testing.T) {
	var workers sync.WaitGroup
	defer workers.Wait()
	life, end := context.WithCancel(t.Context())
	defer end()
	for _, silent := range []time.Duration{0, time.Minute} {
		s := postmaster.NewStream(life, &workers)
		s.Listen(life)
		gone := make(chan struct{})
		s.Watch(postmaster.Receiver{
			ID:     1,
			Gone:   func(context.Context) error { <-gone; return nil },
			Before: func() time.Duration { return silent },
		}, time.Now(), 0)
		close(gone)
		<-s.Ends()
		if got := s.Silence(); got < silent || got > silent+30*time.Second {
			t.Errorf("Silence() = %v, want %v or up to 30s more", got, silent)
		}
	}
}
