// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package slowstart

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"time"

	"github.com/gausskit/gausskit/ha/route"
	"github.com/gausskit/gausskit/internal/host/wait"
)

// attemptTime limits both the wait for a slot and the dial, before the server is chosen again.
const attemptTime = 2 * time.Second

// Dialer connects to the servers that a router chooses for one purpose. It is safe for concurrent use.
type Dialer struct {
	router  *route.Router
	purpose route.Purpose

	mu      sync.Mutex
	servers map[string]*server // by address
}

// server is a member during the time in which it has one role.
type server struct {
	throttle
	target *route.Target
}

// New returns a dialer.
func New(router *route.Router, purpose route.Purpose) *Dialer {
	return &Dialer{router: router, purpose: purpose, servers: map[string]*server{}}
}

// Request describes a connection.
type Request struct {
	Dial route.DialFunc
	// Arrived determines the place in the queue. The default is the time of the call.
	Arrived time.Time
	// Preferred, if set, is used unless it has lost its role or is unreachable.
	Preferred *route.Target
	// Urgent, if set, reports whether the connection must not wait for other logins on a server.
	Urgent func(address string) bool
}

// Conn is a connection on which a login can start.
type Conn struct {
	Socket net.Conn
	Target *route.Target
	Login  *Login
}

// Await is like [route.Router.Await]. If it has to wait, the servers start with a small window again.
func (d *Dialer) Await(ctx context.Context) (*route.Target, error) {
	if target := d.available(); target != nil {
		return target, nil
	}
	d.mu.Lock()
	for _, s := range d.servers {
		s.reset()
	}
	d.mu.Unlock()
	return d.router.Await(ctx, d.purpose)
}

// available returns the router's choice without waiting, or nil.
func (d *Dialer) available() *route.Target {
	ended, cancel := context.WithCancel(context.Background())
	cancel()
	target, _ := d.router.Await(ended, d.purpose) // the error only says that there is none
	return target
}

func (d *Dialer) throttleOf(target *route.Target) *throttle {
	d.mu.Lock()
	defer d.mu.Unlock()
	s := d.servers[target.Address]
	if s == nil || (s.target != target && target.Current()) {
		s = &server{target: target}
		d.servers[target.Address] = s
	}
	return &s.throttle
}

// Dial is like [route.Router.Dial], but also waits for a slot in the server's window.
func (d *Dialer) Dial(ctx context.Context, r Request) (Conn, error) {
	if r.Arrived.IsZero() {
		r.Arrived = time.Now()
	}
	var failure error // of the latest dial
	for {
		target, err := r.Preferred, error(nil)
		if target == nil || !target.Current() {
			if target, err = d.Await(ctx); err != nil {
				return Conn{}, err
			}
		}
		g := d.throttleOf(target)
		switch login := g.await(ctx, r.Arrived, r.Urgent != nil && r.Urgent(target.Address)); {
		case login == nil:
			if !g.isOpen() {
				r.Preferred = nil
			}
		case login.Paced() && !d.serves(target):
			login.Done()
			r.Preferred = nil
		default:
			socket, err := attempt(ctx, target, r.Dial, login)
			if err == nil {
				return Conn{socket, target, login}, nil
			}
			failure, r.Preferred = err, nil
		}
		if ctx.Err() != nil {
			failure = cmp.Or(failure, errors.New("earlier connections still wait for "+target.Address))
			return Conn{}, fmt.Errorf("%w for %ss: %w: %w", route.ErrUnavailable, d.purpose, failure, ctx.Err())
		}
	}
}

// serves reports whether a target still accepts new connections. A primary that is being stopped
// remains current until another member is elected.
func (d *Dialer) serves(target *route.Target) bool {
	return target.Current() && (d.purpose != route.Write || d.available() == target)
}

// await waits for a slot for the time of one attempt, and returns nil if there is none. A connection
// whose deadline is near exceeds the window instead, so that the window never makes it fail.
func (g *throttle) await(ctx context.Context, arrived time.Time, urgent bool) *Login {
	patience, last := attemptTime, false
	if deadline, ok := ctx.Deadline(); ok && time.Until(deadline) < 2*attemptTime {
		patience, last = time.Until(deadline)/2, true
	}
	queued, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	login := g.enter(queued, arrived, urgent)
	if login == nil && last && ctx.Err() == nil {
		return g.enter(ctx, arrived, true)
	}
	return login
}

// attempt dials once. After a failure, it pauses and frees the login's slot.
func attempt(ctx context.Context, target *route.Target, dial route.DialFunc, login *Login) (net.Conn, error) {
	limited, cancel := context.WithTimeout(ctx, attemptTime)
	defer cancel()
	socket, err := target.Dial(limited, dial)
	if err == nil {
		login.throttle.open()
		return socket, nil
	}
	if ctx.Err() == nil && target.Current() {
		login.Refused()
		wait.For(ctx, retryTime)
	}
	login.Done()
	return nil, err
}
