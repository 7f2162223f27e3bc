// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package testkit

import (
	"net"
	"sync/atomic"
	"testing"
)

// Mute is a server that accepts connections and never responds.
type Mute struct {
	Address    string
	Open, Most atomic.Int32 // current and maximum number of connections
}

// NewMute starts a local Mute that runs until the test ends.
func NewMute(t testing.TB) *Mute {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	m := &Mute{Address: l.Addr().String()}
	done := make(chan struct{})
	t.Cleanup(func() {
		if err := l.Close(); err != nil {
			t.Error(err)
		}
		<-done
	})
	go func() {
		defer close(done)
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			m.Most.Store(max(m.Most.Load(), m.Open.Add(1)))
			go func() { // exits when the client disconnects
				defer m.Open.Add(-1)
				defer c.Close()
				buf := make([]byte, 1024)
				for {
					if _, err := c.Read(buf); err != nil {
						return
					}
				}
			}()
		}
	}()
	return m
}
