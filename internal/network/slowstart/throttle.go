// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package slowstart

import (
	"context"
	"slices"
	"sort"
	"sync"
	"time"
)

const (
	// The window doubles a few times. With more logins in progress, those of standbys and managers time out.
	firstWindow, doublings = 4, 2
	doublingTime           = 500 * time.Millisecond
	// The window applies for rampTime after the server has accepted its first connection. It then applies
	// until no connection waits, but at most until drainTime.
	rampTime, drainTime = 4 * time.Second, 20 * time.Second
	// slotTime is how long a login counts against the window if its end is not reported.
	slotTime = 250 * time.Millisecond
	// retryTime is how long a failed attempt keeps its slot. That limits the attempts on a server that
	// is down, however many connections wait for it.
	retryTime = 20 * time.Millisecond
)

// throttle is the window of one server. The zero value is for a server that has not been reached yet.
type throttle struct {
	mu      sync.Mutex
	opened  time.Time // when the server first accepted a connection; zero during an outage
	active  int
	waiting []*waiter // in the order of arrival; empty unless the window is full
}

type waiter struct {
	arrived  time.Time
	admitted chan struct{}
}

// Login is a connection whose login is in progress. It is safe for concurrent use.
type Login struct {
	throttle *throttle
	free     func()      // nil if the login does not count against a window
	expiry   *time.Timer // calls free
}

// Paced reports whether the login counts against a window. If not, Done has no effect.
func (l *Login) Paced() bool { return l.free != nil }

// Done reports that the login has ended, and admits the next one. It may be called more than once.
func (l *Login) Done() {
	if l.Paced() {
		l.expiry.Stop()
		l.free()
	}
}

// Refused reports that the server is down, starting or stopping. The window starts again.
func (l *Login) Refused() {
	l.throttle.reset()
	if l.Paced() {
		l.expiry.Reset(retryTime)
	}
}

// reset records an outage.
func (g *throttle) reset() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.opened = time.Time{}
}

// open records that the server has accepted a connection.
func (g *throttle) open() {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.opened.IsZero() {
		g.opened = time.Now()
	}
}

func (g *throttle) isOpen() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return !g.opened.IsZero()
}

// room reports whether a window applies, and whether another login may start. The caller holds g.mu.
func (g *throttle) room() (limited, free bool) {
	var age time.Duration
	if !g.opened.IsZero() {
		age = time.Since(g.opened)
	}
	limited = age < rampTime || (age < drainTime && len(g.waiting) > 0)
	return limited, !limited || g.active < firstWindow<<min(age/doublingTime, doublings)
}

// enter waits for a slot, behind the connections that arrived earlier. An urgent connection takes a
// slot even if the window is full. The result is nil if ctx ends first.
func (g *throttle) enter(ctx context.Context, arrived time.Time, urgent bool) *Login {
	g.mu.Lock()
	g.admit() // the window may have grown
	switch limited, free := g.room(); {
	case !limited:
		g.mu.Unlock()
		return &Login{throttle: g}
	case free || urgent:
		g.active++
		g.mu.Unlock()
		return g.newLogin()
	}
	w := &waiter{arrived, make(chan struct{})}
	place := sort.Search(len(g.waiting), func(i int) bool { return g.waiting[i].arrived.After(arrived) })
	g.waiting = slices.Insert(g.waiting, place, w)
	g.mu.Unlock()
	select {
	case <-w.admitted:
	case <-ctx.Done():
		if g.withdraw(w) {
			return nil
		}
	}
	return g.newLogin()
}

// withdraw removes a waiter from the queue. It returns false if the waiter has been admitted.
func (g *throttle) withdraw(w *waiter) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	i := slices.Index(g.waiting, w)
	if i >= 0 {
		g.waiting = slices.Delete(g.waiting, i, i+1)
	}
	return i >= 0
}

// newLogin returns the owner of a slot that has been counted.
func (g *throttle) newLogin() *Login {
	free := sync.OnceFunc(func() {
		g.mu.Lock()
		defer g.mu.Unlock()
		g.active--
		g.admit()
	})
	return &Login{g, free, time.AfterFunc(slotTime, free)}
}

// admit fills the window from the queue. The caller holds g.mu.
func (g *throttle) admit() {
	for len(g.waiting) > 0 {
		if _, free := g.room(); !free {
			return
		}
		close(g.waiting[0].admitted)
		g.waiting[0], g.waiting = nil, g.waiting[1:]
		g.active++
	}
}
