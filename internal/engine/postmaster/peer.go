// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postmaster

import (
	"context"
	"time"
)

// sessionLifetime is how long a session with another member stays open after a query. A node sends
// queries in bursts that may be days apart.
const sessionLifetime = 10 * time.Second

// PeerSession queries other members' servers over at most one session. C is a pointer to the
// session.
type PeerSession[C comparable] struct {
	closeConn func(C)
	sem       chan struct{} // guards the fields below
	peer      string
	conn      C
	expiry    *time.Timer // closes the idle session
}

// NewPeerSession creates a PeerSession. The hangUp function must close a session without waiting
// for the peer, which may be unresponsive.
func NewPeerSession[C comparable](hangUp func(C)) *PeerSession[C] {
	return &PeerSession[C]{closeConn: hangUp, sem: make(chan struct{}, 1)}
}

// Ask queries a peer, reusing the open session or calling connect to open one. The query callback
// returns two errors: the first for an unacceptable response, and the second for a failure to get
// any response. After a failure to get a response, Ask closes the session and, if it was a reused
// session, retries on a new one.
func (p *PeerSession[C]) Ask(ctx context.Context, peer string,
	connect func(context.Context) (C, error), ask func(context.Context, C) (wrong, err error)) error {
	select {
	case p.sem <- struct{}{}:
	case <-ctx.Done():
		return ctx.Err()
	}
	defer func() { <-p.sem }()
	if p.expiry != nil {
		p.expiry.Stop()
	}
	if p.peer != peer {
		p.drop()
		p.peer = peer
	}
	for {
		known := p.there()
		if !known {
			conn, err := connect(ctx)
			if err != nil {
				return err
			}
			p.conn = conn
		}
		wrong, err := ask(ctx, p.conn)
		if err == nil {
			p.expiry = time.AfterFunc(sessionLifetime, p.leave)
			return wrong
		}
		p.drop()
		if !known || ctx.Err() != nil {
			return err
		}
	}
}

func (p *PeerSession[C]) there() bool {
	var none C
	return p.conn != none
}

func (p *PeerSession[C]) drop() {
	if p.there() {
		p.closeConn(p.conn)
	}
	var none C
	p.conn = none
}

// leave closes the session if it is idle. If the session is in use, the running query resets the
// timer.
func (p *PeerSession[C]) leave() {
	select {
	case p.sem <- struct{}{}:
		p.drop()
		<-p.sem
	default:
	}
}

// Close waits for any query in progress and closes the session.
func (p *PeerSession[C]) Close() {
	p.sem <- struct{}{}
	defer func() { <-p.sem }()
	if p.expiry != nil {
		p.expiry.Stop()
	}
	p.drop()
}
