// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package httpkit

import (
	"sync"
	"time"
)

// API limits per client. All anonymous requests count as one client.
const (
	RequestRate  = 50  // sustained requests per second
	RequestBurst = 200 // burst size
	MaxBusy      = 32  // concurrent requests, excluding streams and waits for an operation
	MaxStreams   = 32  // concurrent requests that stream or that wait for an operation

	denialRate, denialBurst = 1, 10 // log lines about rejected requests
)

// rates is a rate limiter with one token bucket per client.
type rates struct {
	mu           sync.Mutex
	second, once float64              // refill per second, and bucket size
	left         map[string]allowance // one entry per configured client, and one for all others
}

type allowance struct {
	requests float64
	at       time.Time
}

// take removes one token from the client's bucket. It returns false if the bucket is empty.
func (r *rates) take(client string, now time.Time) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	a, known := r.left[client]
	if !known {
		a = allowance{r.once, now}
	}
	a.requests = min(a.requests+now.Sub(a.at).Seconds()*r.second, r.once)
	a.at = now
	ok := a.requests >= 1
	if ok {
		a.requests--
	}
	r.left[client] = a
	return ok
}

// Seats limits concurrency per client, so that one client cannot starve the others. All anonymous
// requests count as one client.
type Seats struct {
	mu    sync.Mutex
	each  int
	taken map[string]int
}

// Take counts a request against the client's concurrency limit and returns a function to call when
// the request ends. It returns an error if the client is already at its limit.
func (s *Seats) Take(client string) (free func(), err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.taken[client] >= s.each {
		return nil, Errorf(CodeTooMany, "wait for earlier requests to finish, or close a stream", "this client already has %d requests in progress", s.each)
	}
	s.taken[client]++
	return func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.taken[client]--
		if s.taken[client] == 0 {
			delete(s.taken, client)
		}
	}, nil
}
