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

// caller is who has sent a request below /api/.
type caller struct {
	name     string // of a client; empty for nobody known
	mayOrder bool
	isMember bool
	byToken  bool
}

// identify finds the client of a request. Whoever shows a token is judged by it alone.
func (h *Handler) identify(r *http.Request) (caller, error) {
	if header := r.Header.Get("Authorization"); header != "" {
		scheme, token, _ := strings.Cut(header, " ")
		if !strings.EqualFold(scheme, "Bearer") {
			return caller{}, problem(CodeUnauthorized, `send "Authorization: Bearer TOKEN"`, "unsupported scheme in the Authorization header")
		}
		// All are compared, and by their hashes, so that the time tells nothing of them.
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

// admit lets a request below /api/ in, or says why not. The log has who was turned away with
// an order, or with a token that nobody has.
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

// knownHost reports whether a request is meant for this handler. A page of another site
// can have its own name lead to this address and read the answer then; such a name has a
// dot.
func (h *Handler) knownHost(host string) bool {
	if name, _, err := net.SplitHostPort(host); err == nil {
		host = name
	}
	host = strings.ToLower(strings.TrimSuffix(strings.Trim(host, "[]"), "."))
	return !strings.Contains(host, ".") || net.ParseIP(host) != nil ||
		slices.ContainsFunc(h.cfg.Hosts, func(known string) bool { return strings.EqualFold(known, host) })
}

// Limits of the API, for each client; all without a name are one.
const (
	requestRate  = 50  // requests in a second, in the long run
	requestBurst = 200 // at once, after a pause
	maxBusy      = 32  // under way, streams and waits for an answer aside
	maxListeners = 32  // streams, and waits for an answer

	denialRate, denialBurst = 1, 10 // lines in the log about requests that were turned away
)

// rates count what each client may still ask.
type rates struct {
	mu           sync.Mutex
	second, once float64              // how much in a second, and at once after a pause
	left         map[string]allowance // has one entry for each configured client, and one for all others
}

type allowance struct {
	requests float64
	at       time.Time
}

// take takes one request from what a client may ask, if anything is left.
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

// seats limit how much of something each client has at once, so that one cannot take it from
// the others. All without a name are one client.
type seats struct {
	mu    sync.Mutex
	each  int
	taken map[string]int
}

// take returns what frees the seat, and nil when the client has no more.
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

// isJSON reports whether the body of a request is called JSON. A form of another site's
// page cannot do that.
func isJSON(r *http.Request) bool {
	kind, _, err := mime.ParseMediaType(r.Header.Get("Content-Type"))
	return err == nil && (kind == "application/json" || kind == "application/merge-patch+json")
}
