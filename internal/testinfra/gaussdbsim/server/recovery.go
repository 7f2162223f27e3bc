// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package server

import (
	"context"
	"fmt"
	"runtime"
	"slices"
	"time"

	"github.com/gausskit/gausskit/ha/opengauss"
	"github.com/gausskit/gausskit/replconn"
)

// A standby without an upstream reports "redo done" when it has applied all its WAL. Shortly
// afterwards it starts the next receiver, a thread that lasts for one connection (xlog.cpp:
// XLogPageRead; walreceiverfuncs.cpp: RequestXLogStreaming; walreceiver.cpp: WalReceiverMain).

// The durations of the recovery phases on the real server.
const (
	endNoticed     = 5 * time.Millisecond   // from the end of a receiver to "redo done"
	beforeReceiver = 50 * time.Millisecond  // from "redo done" to the request for a receiver
	barredPause    = 500 * time.Millisecond // polling interval while receivers are not allowed to start
	threadMade     = 5 * time.Millisecond   // from the request until the thread is visible
	threadStart    = 10 * time.Millisecond
	startTimeout   = 3 * time.Second // WALRCV_STARTUP_TIMEOUT
)

// run starts one WAL receiver after another until the server's role changes.
func (r *receiver) run(ctx context.Context) {
	s := r.s
	for {
		if !rest(ctx, endNoticed) {
			return
		}
		s.mu.Lock()
		s.mu.redoDone = true
		s.mu.Unlock()
		if !s.nap(ctx, beforeReceiver) {
			return
		}
		if r.barred() {
			if !s.nap(ctx, barredPause) {
				return
			}
			continue
		}
		if !rest(ctx, threadMade) {
			return
		}
		onThread("WALreceiver", func() { r.live(ctx) })
	}
}

// onThread runs the callback on a new OS thread with the given name, and waits for that thread to
// exit.
func onThread(name string, do func()) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		runtime.LockOSThread()
		if !nameThread(name) { // this is the main thread, which must keep the process name
			onThread(name, do)
			runtime.UnlockOSThread()
			return
		}
		do() // the goroutine stays locked to the thread, so the thread exits with it
	}()
	<-done
}

// rest sleeps, and reports whether the server still has the same role.
func rest(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
	return ctx.Err() == nil
}

// nap sleeps, but a reload wakes it early, as a signal wakes the real thread. It reports whether
// the server still has the same role.
func (s *Server) nap(ctx context.Context, d time.Duration) bool {
	s.mu.Lock()
	woken := s.mu.woken
	s.mu.Unlock()
	select {
	case <-time.After(d):
	case <-woken:
	case <-ctx.Done():
	}
	return ctx.Err() == nil
}

// wake wakes all goroutines that are sleeping in nap.
func (s *Server) wake() {
	s.mu.Lock()
	defer s.mu.Unlock()
	close(s.mu.woken)
	s.mu.woken = make(chan struct{})
}

// barred reports whether receivers are barred from starting, because connections are prohibited or
// a receiver has found that a build is needed. The need for a build is remembered until a
// connection succeeds or the server restarts, even if the upstream changes.
func (r *receiver) barred() bool {
	r.s.mu.Lock()
	defer r.s.mu.Unlock()
	verdict := r.s.mu.rebuild
	return r.s.mu.disconn.Mode == 2 || verdict.NeedsBuild() && !(r.cascade && verdict == opengauss.RebuildWAL)
}

// live runs one receiver.
func (r *receiver) live(ctx context.Context) {
	s := r.s
	if !s.nap(ctx, threadStart) {
		return
	}
	s.mu.Lock()
	prohibited := s.mu.disconn.Mode == 2
	s.mu.Unlock()
	if prohibited {
		// The receiver exits before it has marked itself as running, so the caller waits until the
		// startup timeout.
		s.out.printf("Refuse WAL streaming when starting")
		select {
		case <-time.After(startTimeout):
			s.out.printf("shut down walreceiver due to start up timeout")
		case <-ctx.Done():
		}
		return
	}
	n := r.next()
	if n == 0 {
		return
	}
	reason, err := r.try(ctx, n)
	s.out.printf("channel %d: %s: %v", n, reason, err)
	s.mu.Lock()
	if reason != opengauss.RebuildNone {
		s.mu.rebuild = reason
	}
	s.changedLocked()
	s.mu.Unlock()
	s.save()
}

// next returns the number of the next channel to try, or 0 if there is none. If no channel matches
// the upstream specified with disable_conn, it returns the last channel examined, as
// SetWalRcvConninfo does. That connection is then rejected once it is established.
func (r *receiver) next() int {
	var all []int
	channels := r.s.upstreams()
	for n, ch := range channels {
		if r.s.mayUse(ch) {
			all = append(all, n)
		}
	}
	slices.Sort(all)
	last := 0
	for range all {
		last = all[r.turn%len(all)]
		r.turn++
		if r.allowed(channels[last]) {
			break
		}
	}
	return last
}

// allowed reports whether the lock set by disable_conn permits a connection on this channel.
func (r *receiver) allowed(ch replconn.ServerChannel) bool {
	r.s.mu.Lock()
	defer r.s.mu.Unlock()
	switch d := r.s.mu.disconn; d.Mode {
	case 1:
		return d.Host == ch.RemoteHost && d.Port == ch.RemotePort
	case 2:
		return false
	}
	return true
}

// mayReceive is called when a receiver has connected. It clears the "redo done" state and checks
// whether disable_conn_file allows the connection.
func (r *receiver) mayReceive(ch replconn.ServerChannel) error {
	s := r.s
	kept := s.dir.ReadDisconnect()
	s.mu.Lock()
	s.mu.redoDone, s.mu.disconn = false, kept
	s.mu.Unlock()
	if !r.allowed(ch) {
		return fmt.Errorf("connected: Refuse WAL streaming, connection mode is %d", kept.Mode)
	}
	return nil
}
