// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package etcd

import (
	"sync"
	"time"
)

// Timeouts for detecting a dead watch connection. The etcd member that serves a watch can fail
// silently, often together with the primary on the same host. The watch would then miss the expiry
// of the primary's lease. An idle watch therefore requests a progress notification, and switches to
// another member if none arrives. This takes at most five seconds, the default lease duration.
const (
	livenessIdle    = 3 * time.Second // idle time before a watch requests a progress notification
	livenessTimeout = 2 * time.Second // timeout for the response
)

// livenessCheck invokes a callback if the peer stops responding. It uses a timer, so it needs no
// goroutine of its own.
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

// beat resets the idle timer and is called for every received message. If the timer expires, it
// calls the given function to ping the peer.
func (p *livenessCheck) beat(ask func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.mu.stopped || p.mu.died {
		return
	}
	p.mu.ask = ask
	p.mu.timer.Reset(livenessIdle)
}

// stop ends the check and reports whether the peer was declared dead.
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
