// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package route

import (
	"context"
	"net/http"
	"sync"
	"time"
)

// Request headers with which a client takes part in planned changes.
const (
	// HeaderClient has a random name that the client keeps for all requests.
	HeaderClient = "Gausskit-Client"
	// HeaderDone has the ID of the change for which the client has prepared. Once its transactions have
	// ended, a space and the word "hold" follow.
	HeaderDone = "Gausskit-Done"
)

// Change announces that the primary's server is about to be stopped on purpose.
type Change struct {
	ID string `json:"id"`
	// Hold is false while clients prepare, and true once they must hold new transactions.
	Hold bool `json:"hold,omitempty"`
	// Tentative is true if an open transaction can still postpone the change.
	Tentative bool `json:"tentative,omitempty"`
	// Timeout is how long open transactions may take; nanoseconds in JSON.
	Timeout time.Duration `json:"timeout"`
}

// holdTimeout is how long clients are held without a primary after the last announcement.
const holdTimeout = 30 * time.Second

// Drain is a router's part in one planned change; see [Config].Drain.
type Drain struct {
	Change Change // as first announced

	router *Router
	origin peer // the primary at the announcement
	life   context.Context
	end    context.CancelFunc
	hold   chan struct{} // closed by begin
	begin  func()

	// router.mu protects these fields.
	last    Change
	seen    time.Time // when last was reported
	done    string    // see HeaderDone
	blocked bool
}

// Prepared reports that the client is ready, and waits until it must hold new transactions. It returns
// false if the change was canceled.
func (d *Drain) Prepared() bool {
	d.confirm(d.Change.ID)
	select {
	case <-d.hold:
	case <-d.life.Done():
	}
	return d.life.Err() == nil
}

// Block makes new connections for writes wait until the change is over.
func (d *Drain) Block() {
	d.router.mu.Lock()
	defer d.router.mu.Unlock()
	d.blocked = true
}

// Drained calls [Drain.Block], and reports that the client's transactions have ended.
func (d *Drain) Drained() {
	d.Block()
	d.confirm(d.Change.ID + " hold")
}

// Upgraded reports whether the primary now has another system identifier, as after a major upgrade.
func (d *Drain) Upgraded() bool {
	r := d.router
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.choice.holder != none && unrelated(d.origin.report, r.peers[r.choice.holder].report)
}

// confirm sends a request of its own, because the regular one is waiting for the next report.
func (d *Drain) confirm(done string) {
	r := d.router
	r.mu.Lock()
	defer r.mu.Unlock()
	d.done = done
	if d.life.Err() == nil {
		r.workers.Go(func() { _, _, _ = r.fetch(d.origin.Manager+Path, Report{}, "") }) // the next poll repeats the header
	}
}

func (r *Router) identify(h http.Header) {
	if r.cfg.Drain == nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	h.Set(HeaderClient, r.name)
	if r.drain != nil {
		h.Set(HeaderDone, r.drain.done)
	}
}

// changeOver reports whether clients can resume. The arguments are the last announcement of their change and
// its age, the primary's current announcement, and whether it accepts writes.
func changeOver(last Change, age time.Duration, now Change, ready bool) bool {
	if now.ID != "" {
		return now.ID != last.ID
	}
	return ready || !last.Hold || age >= holdTimeout
}

// followChange begins, advances or ends a planned change. The caller must hold r.mu.
func (r *Router) followChange() {
	var now Change
	holder := r.choice.holder
	if holder != none && r.peers[holder].live() { // the announcement of a dead manager is void
		now = r.peers[holder].report.Change
	}
	if d := r.drain; d != nil && changeOver(d.last, time.Since(d.seen), now, r.choice.ready) {
		d.end()
		r.drain = nil
	}
	if now.ID == "" || r.cfg.Drain == nil {
		return
	}
	if r.drain == nil {
		r.drain = r.startDrain(now, r.peers[holder])
	}
	r.drain.last, r.drain.seen = now, time.Now()
	if now.Hold {
		r.drain.begin()
	}
}

func (r *Router) startDrain(c Change, origin peer) *Drain {
	d := &Drain{Change: c, router: r, origin: origin, hold: make(chan struct{})}
	d.life, d.end = context.WithCancel(r.life)
	d.begin = sync.OnceFunc(func() { close(d.hold) })
	r.workers.Go(func() {
		r.draining.Lock()
		defer r.draining.Unlock()
		if d.life.Err() == nil {
			r.cfg.Drain(d.life, d)
		}
	})
	return d
}
