// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package httpapi

import (
	"crypto/sha256"
	"crypto/subtle"
	"mime"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"go.uber.org/zap"
)

// caller is the sender of a request under /api/.
type caller struct {
	name     string // the client's name; empty if anonymous
	mayOrder bool
	isMember bool
	byToken  bool
}

// identify authenticates a request. If the request has a token, only the token counts.
func (h *Handler) identify(r *http.Request) (caller, error) {
	if header := r.Header.Get("Authorization"); header != "" {
		scheme, token, _ := strings.Cut(header, " ")
		if !strings.EqualFold(scheme, "Bearer") {
			return caller{}, problem(CodeUnauthorized, `send "Authorization: Bearer TOKEN"`, "unsupported scheme in the Authorization header")
		}
		// Compare the hashes of all tokens, so that timing reveals nothing about them.
		given, found := sha256.Sum256([]byte(token)), -1
		for i := range h.cfg.Clients {
			if t := h.cfg.Clients[i].Token; t != "" {
				known := sha256.Sum256([]byte(t))
				found = subtle.ConstantTimeSelect(subtle.ConstantTimeCompare(given[:], known[:]), i, found)
			}
		}
		if found < 0 {
			return caller{}, problem(CodeUnauthorized, "use the token of a configured client", "invalid token")
		}
		c := &h.cfg.Clients[found]
		return c.caller(true), nil
	}
	if r.TLS == nil || len(r.TLS.VerifiedChains) == 0 {
		return caller{}, nil
	}
	leaf := r.TLS.VerifiedChains[0][0]
	for i := range h.cfg.Clients {
		if c := &h.cfg.Clients[i]; c.Certificate != "" && (c.Certificate == leaf.Subject.CommonName || slices.Contains(leaf.DNSNames, c.Certificate)) {
			return c.caller(false), nil
		}
	}
	return caller{}, nil
}

func (c *Client) caller(byToken bool) caller {
	return caller{name: c.Name, mayOrder: !c.ReadOnly && !c.Member, isMember: c.Member, byToken: byToken}
}

// admit authorizes a request under /api/, or returns the reason for rejecting it. Rejected
// operations and invalid tokens are logged.
func (h *Handler) admit(r *http.Request, orders bool) (caller, error) {
	c, err := h.allow(r, orders)
	if err != nil && (orders || r.Header.Get("Authorization") != "") && h.denials.take("", time.Now()) {
		h.log.Warn("rejected an HTTP request", zap.String("client", c.name), zap.String("from", r.RemoteAddr), zap.String("method", r.Method),
			zap.String("path", r.URL.Path), zap.Error(err))
	}
	return c, err
}

func (h *Handler) allow(r *http.Request, orders bool) (caller, error) {
	if err := h.cross.Check(r); err != nil {
		return caller{}, problem(CodeForbidden, "send the request from this server's own page, or from a non-browser client", "cross-origin request rejected")
	}
	c, err := h.identify(r)
	if err != nil {
		return c, err
	}
	switch {
	case !c.byToken && !h.knownHost(r.Host):
		return c, problem(CodeForbidden, "use the IP address, send a token, or add the host name to http.hosts", "host %q is not allowed", r.Host)
	case c.name == "" && (orders || !h.cfg.OpenRead):
		return c, problem(CodeUnauthorized, `send "Authorization: Bearer TOKEN", or use a client certificate`, "authentication required")
	case c.isMember && r.URL.Path != pledgePath:
		return c, problem(CodeForbidden, "use another client", "client %s may only send fail-safe requests", c.name)
	case orders && !c.mayOrder:
		return c, problem(CodeForbidden, "use another client", "client %s is read-only", c.name)
	case !h.rates.take(c.name, time.Now()):
		return c, problem(CodeTooMany, "wait a second", "more than %d requests per second", requestRate)
	}
	return c, nil
}

// knownHost reports whether the Host header may name this handler. It prevents DNS rebinding, where
// another site points its own name at this address to read the response. Such a name always has a
// dot.
func (h *Handler) knownHost(host string) bool {
	if name, _, err := net.SplitHostPort(host); err == nil {
		host = name
	}
	host = strings.ToLower(strings.TrimSuffix(strings.Trim(host, "[]"), "."))
	return !strings.Contains(host, ".") || net.ParseIP(host) != nil ||
		slices.ContainsFunc(h.cfg.Hosts, func(known string) bool { return strings.EqualFold(known, host) })
}

// API limits per client. All anonymous requests count as one client.
const (
	requestRate  = 50  // sustained requests per second
	requestBurst = 200 // burst size
	maxBusy      = 32  // concurrent requests, excluding streams and waits for an operation
	maxListeners = 32  // concurrent streams and waits for an operation

	denialRate, denialBurst = 1, 10 // log lines about rejected requests
)

// rates is a token bucket per client.
type rates struct {
	mu           sync.Mutex
	second, once float64              // refill per second, and bucket size
	left         map[string]allowance // one entry per configured client, and one for all others
}

type allowance struct {
	requests float64
	at       time.Time
}

// take consumes one request from a client's bucket, and reports whether there was one left.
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

// seats limits concurrency per client, so that one client cannot starve the others. All anonymous
// requests count as one client.
type seats struct {
	mu    sync.Mutex
	each  int
	taken map[string]int
}

// take returns a function that frees the seat, or nil if the client is at its limit.
func (s *seats) take(client string) (free func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.taken[client] >= s.each {
		return nil
	}
	s.taken[client]++
	return func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.taken[client]--
	}
}

// isJSON reports whether the request's Content-Type is JSON. A cross-site HTML form cannot send
// that type.
func isJSON(r *http.Request) bool {
	kind, _, err := mime.ParseMediaType(r.Header.Get("Content-Type"))
	return err == nil && (kind == "application/json" || kind == "application/merge-patch+json")
}
