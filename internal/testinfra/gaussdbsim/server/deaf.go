// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package server

import (
	"os"
	"syscall"
	"time"
)

// DeafSessions is a file in the data directory that makes the server's sessions ignore the next
// fast shutdown. On the real server this happens to a session that is being created at that moment:
// its thread has no signal slot yet, so the SIGTERM is lost ("no signal slot for thread"). The
// server then accepts no connections and waits for the client to disconnect (postmaster.cpp:
// PM_WAIT_BACKENDS).
const DeafSessions = "simulated_deaf_sessions"

// outlast waits until the sessions that ignored the shutdown have ended, or an immediate shutdown
// is requested.
func (s *Server) outlast(signals <-chan os.Signal) error {
	if _, deaf := s.dir.Take(DeafSessions); !deaf {
		return nil
	}
	s.out.printf("received fast shutdown request")
	s.mu.Lock()
	s.mu.closing = true
	s.mu.Unlock()
	const look = 10 * time.Millisecond
	tick := time.NewTicker(look)
	defer tick.Stop()
	for {
		s.mu.Lock()
		left := len(s.mu.sessions)
		s.mu.Unlock()
		if left == 0 {
			return nil
		}
		select {
		case sig := <-signals:
			if sig == syscall.SIGQUIT {
				return errImmediate
			}
		case <-tick.C:
		}
	}
}
