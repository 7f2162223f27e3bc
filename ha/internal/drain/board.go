// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package drain

import (
	"context"
	"crypto/rand"
	"maps"
	"sync"
	"time"
)

const (
	// clientLifetime is how long a client is known after its request. It is twice the time of a long poll.
	clientLifetime = 4 * time.Second
	// Clients are anonymous, so their number and the length of their names are limited.
	maxClients, maxName = 10000, 64
)

// Change is an announcement. Package ha documents the fields.
type Change struct {
	ID        string
	Hold      bool
	Tentative bool
	Timeout   time.Duration
}

type stage uint8

const (
	unaware stage = iota
	prepared
	drained
)

type client struct {
	expires time.Time
	reached stage // of the current change
}

// Board holds a manager's announcement and its clients' confirmations. It is safe for concurrent use.
type Board struct {
	changed chan struct{}

	mu        sync.Mutex
	change    Change
	owners    int
	clients   map[string]*client
	pruned    time.Time
	confirmed chan struct{} // closed and replaced when a client advances or disconnects
}

// NewBoard returns an empty board.
func NewBoard() *Board {
	return &Board{changed: make(chan struct{}, 1), clients: map[string]*client{}, confirmed: make(chan struct{})}
}

// Changed returns a channel that receives a value after the announcement has changed.
func (b *Board) Changed() <-chan struct{} { return b.changed }

// Change returns the announcement, or the zero value.
func (b *Board) Change() Change {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.change
}

// HasClients reports whether any client would take part in a change.
func (b *Board) HasClients() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.prune()
	return len(b.clients) > 0
}

// prune forgets expired clients. The caller must hold b.mu.
func (b *Board) prune() {
	if len(b.clients) > 0 && time.Since(b.pruned) >= pruneInterval {
		b.pruned = time.Now()
		maps.DeleteFunc(b.clients, func(_ string, c *client) bool { return b.pruned.After(c.expires) })
	}
}

const pruneInterval = 100 * time.Millisecond

// Attend records a client, and the last announcement that it has carried out.
func (b *Board) Attend(name string, done Change) {
	b.mu.Lock()
	defer b.mu.Unlock()
	c := b.clients[name]
	if c == nil {
		b.prune()
		if name == "" || len(name) > maxName || len(b.clients) >= maxClients {
			return
		}
		c = &client{}
		b.clients[name] = c
	}
	c.expires = time.Now().Add(clientLifetime)
	reached := prepared
	if done.Hold {
		reached = drained
	}
	if done.ID != "" && done.ID == b.change.ID && reached > c.reached { // requests can overtake each other
		c.reached = reached
		b.wake()
	}
}

// Forget removes a client that has disconnected.
func (b *Board) Forget(name string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	delete(b.clients, name)
	b.wake()
}

func (b *Board) wake() {
	close(b.confirmed)
	b.confirmed = make(chan struct{})
}

// Reserve allows [Board.Run] to announce a change. The announcement is withdrawn when each caller has
// called its result.
func (b *Board) Reserve() (release func()) {
	b.edit(func() { b.owners++ })
	return sync.OnceFunc(func() { b.edit(func() { b.owners-- }) })
}

// announce publishes a change, unless there already is one.
func (b *Board) announce(timeout time.Duration, tentative bool) {
	b.edit(func() {
		if b.change.ID != "" {
			return
		}
		b.change = Change{ID: rand.Text(), Timeout: timeout, Tentative: tentative}
		for _, c := range b.clients {
			c.reached = unaware
		}
	})
}

func (b *Board) edit(f func()) {
	b.mu.Lock()
	defer b.mu.Unlock()
	before := b.change
	f()
	if b.owners == 0 || b.change.ID == "" {
		b.change = Change{}
	}
	if b.change != before {
		select {
		case b.changed <- struct{}{}:
		default:
		}
	}
}

// await waits until all clients have reached a stage. It returns how many have not when the time is up.
func (b *Board) await(ctx context.Context, want stage, timeout time.Duration) int {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	for {
		behind, confirmed := b.countBehind(want)
		if behind == 0 || ctx.Err() != nil {
			return behind
		}
		select {
		case <-confirmed:
		case <-time.After(pruneInterval):
		case <-ctx.Done():
		}
	}
}

func (b *Board) countBehind(want stage) (behind int, confirmed <-chan struct{}) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.prune()
	for _, c := range b.clients {
		if c.reached < want {
			behind++
		}
	}
	return behind, b.confirmed
}
