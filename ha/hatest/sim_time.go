// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"time"

	"github.com/gausskit/gausskit/ha"
)

// event is something that happens at one instant of virtual time. An event scheduled by a manager
// is dropped if that manager has since exited, and is deferred while the manager is frozen.
type event struct {
	at  int64 // nanoseconds of virtual time
	seq uint64
	m   *member // nil if the event does not depend on a manager
	run int
	do  func()
	// strict marks an event that is never delayed, such as the timeout of a working watchdog.
	strict bool
	// own is true for the manager's own timers. Such a timer fires late only if the manager was not
	// running at the scheduled time.
	own bool
}

func (e *event) before(o *event) bool {
	if e.at != o.at {
		return e.at < o.at
	}
	return e.seq < o.seq
}

// agenda is a heap of events, earliest first. Simultaneous events happen in the order in which they
// were added.
type agenda struct {
	heap []event
	seq  uint64
}

func (a *agenda) add(e event) {
	a.seq++
	e.seq = a.seq
	h := append(a.heap, e)
	i := len(h) - 1
	for i > 0 {
		up := (i - 1) / 2
		if !e.before(&h[up]) {
			break
		}
		h[i] = h[up]
		i = up
	}
	h[i] = e
	a.heap = h
}

func (a *agenda) next() event {
	h := a.heap
	first, n := h[0], len(h)-1
	i := 0
	for c := 1; c < n; c = 2*i + 1 {
		if c+1 < n && h[c+1].before(&h[c]) {
			c++
		}
		if h[n].before(&h[c]) {
			break
		}
		h[i] = h[c]
		i = c
	}
	h[i] = h[n]
	h[n] = event{}
	a.heap = h[:n]
	return first
}

// clock is a member's monotonic clock: it begins near zero with each run of
// the manager and runs up to one percent too fast or too slow.
type clock struct {
	origin int64 // virtual time at which the clock showed zero
	ppm    int64 // clock drift in parts per million; positive means too fast
}

const million = 1_000_000

func (c clock) local(at int64) ha.Instant {
	d := at - c.origin
	return ha.Instant(d + d/million*c.ppm + d%million*c.ppm/million)
}

// real returns the first virtual time at which the clock shows t or more.
func (c clock) real(t ha.Instant) int64 {
	if t > ha.Instant(1e15) { // treat a time beyond about eleven days as unreachable
		return int64(1e15) * 2
	}
	l := int64(t)
	at := c.origin + l - l/million*c.ppm
	for c.local(at) < t {
		at += max(1, int64(t-c.local(at)))
	}
	for c.local(at) >= t && at > c.origin {
		at -= max(1, int64(c.local(at)-t))
	}
	for c.local(at) < t {
		at++
	}
	return at
}

// span returns how much virtual time passes while the clock advances by d.
func (c clock) span(d time.Duration) int64 {
	return int64(d) - int64(d)/million*c.ppm
}
