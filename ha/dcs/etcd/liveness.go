// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package etcd

import (
	"sync"
	"time"
)

// The etcd machine that serves a watch can disappear silently, and is often the machine whose
// database has just failed. A passive watch would then miss the expiry of the primary's lease. The
// watch therefore requests progress, and moves to another member if there is no response. That
// takes at most five seconds, the default lease duration.
const (
	livenessIdle    = 3 * time.Second // silence after which a watch requests progress
	livenessTimeout = 2 * time.Second // timeout for the response
)

// livenessCheck calls its dead callback if the peer does not respond. It needs no goroutine.
type livenessCheck struct {
	dead func()

	mu struct {
		sync.Mutex
		timer   *time.Timer
		ask     func() // nil while waiting for a response
		stopped bool
		died    bool
	}
}

// newLivenessCheck returns a check. The patience argument is the timeout for the first response.
func newLivenessCheck(patience time.Duration, dead func()) *livenessCheck {
	p := &livenessCheck{dead: dead}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.mu.timer = time.AfterFunc(patience, p.fire)
	return p
}

// beat is called for every message. After a period of silence the timer's goroutine calls ask.
func (p *livenessCheck) beat(ask func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.mu.stopped || p.mu.died {
		return
	}
	p.mu.ask = ask
	p.mu.timer.Reset(livenessIdle)
}

// stop ends the check and reports whether the dead callback was called.
func (p *livenessCheck) stop() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.mu.stopped = true
	p.mu.timer.Stop()
	return p.mu.died
}

// fire is called by the timer.
func (p *livenessCheck) fire() {
	if act := p.next(); act != nil {
		act()
	}
}

// next returns the action to take when the timer fires.
func (p *livenessCheck) next() func() {
	p.mu.Lock()
	defer p.mu.Unlock()
	switch ask := p.mu.ask; {
	case p.mu.stopped || p.mu.died:
		return nil
	case ask == nil:
		p.mu.died = true
		return p.dead
	default:
		p.mu.ask = nil
		p.mu.timer.Reset(livenessTimeout)
		return ask
	}
}
