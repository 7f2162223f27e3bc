// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package proxy

import (
	"bytes"
	"sync/atomic"
	"time"

	"github.com/gausskit/gausskit/internal/network/slowstart"
)

const (
	// readyForQuery is the server's last message of a login.
	readyForQuery = "Z\x00\x00\x00\x05I"
	// loginTurns is how often the server responds during a SCRAM login with TLS 1.3: once to the request
	// for encryption, once in the handshake, and three times in the authentication.
	loginTurns = 5
	// keptPlaces limits the places in the queue that are kept for clients that reconnect without TLS.
	keptPlaces = 64
)

// loginWatch follows a session until its login has ended. In an encrypted session it can only count
// the server's responses. A shorter login is then followed by statements, or its slot expires.
type loginWatch struct {
	login   *slowstart.Login
	arrived time.Time
	places  chan<- time.Time // see port.places

	asked atomic.Bool // the client has sent data since the server's last response
	ended atomic.Bool
	turns int // only response uses it
}

// request records that the client has sent data. It reports whether the login is still in progress.
func (w *loginWatch) request([]byte) bool {
	w.asked.Store(true)
	return !w.ended.Load()
}

// response examines data from the server. It reports whether the login is still in progress.
func (w *loginWatch) response(b []byte) bool {
	if w.turns <= 1 && string(b) == "N" { // the server declines encryption
		select {
		case w.places <- w.arrived:
		default:
		}
	}
	if w.asked.Swap(false) {
		w.turns++
	}
	if w.turns < loginTurns && !bytes.HasSuffix(b, []byte(readyForQuery)) {
		return true
	}
	w.ended.Store(true)
	w.login.Done()
	return false
}

// request returns how a new connection queues for a server.
func (p *port) request(first opening) slowstart.Request {
	r := slowstart.Request{Arrived: time.Now()}
	switch {
	case len(first) == 0: // a silent client starts no login, so it need not wait for others
		r.Urgent = func(string) bool { return true }
	case first.negotiates() || first.startsTLS():
		// This may be a cancel request, unless it is older than all of the server's sessions.
		arrived := r.Arrived
		r.Urgent = func(address string) bool { return p.placement.usedBefore(address, arrived) }
	default:
		select {
		case r.Arrived = <-p.places:
		default:
		}
	}
	return r
}
