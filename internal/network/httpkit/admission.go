// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package httpkit

import (
	"crypto/sha256"
	"crypto/subtle"
	"net"
	"net/http"
	"slices"
	"strings"
	"time"

	"go.uber.org/zap"
)

// Admission authenticates and authorizes requests, and limits each client. It is safe for concurrent use.
type Admission struct {
	// Busy limits ordinary requests, and Streams limits those that wait for an event.
	Busy, Streams Seats

	access         Access
	log            *zap.Logger
	cross          *http.CrossOriginProtection
	rates, denials rates

	lingering, lingeringFrom Seats // limits on waiting anonymous requests: in total and per address
}

// NewAdmission returns an Admission that enforces the given access settings, which must be valid.
func NewAdmission(access Access, log *zap.Logger) *Admission {
	return &Admission{
		Busy: Seats{each: MaxBusy, taken: map[string]int{}}, Streams: Seats{each: MaxStreams, taken: map[string]int{}},
		lingering: Seats{each: MaxConnections / 2, taken: map[string]int{}}, lingeringFrom: Seats{each: MaxPerAddress / 2, taken: map[string]int{}},
		access: access, log: log, cross: http.NewCrossOriginProtection(),
		rates:   rates{second: RequestRate, once: RequestBurst, left: map[string]allowance{}},
		denials: rates{second: denialRate, once: denialBurst, left: map[string]allowance{}},
	}
}

// Caller is the sender of a request.
type Caller struct {
	Name      string // the client's name; empty if anonymous
	MayChange bool
	Member    bool

	bearer bool // sent a bearer token, which browsers never add to cross-site requests
}

func (c *Client) caller(bearer bool) Caller {
	return Caller{Name: c.Name, MayChange: !c.ReadOnly && !c.Member, Member: c.Member, bearer: bearer}
}

// Admit authorizes a request, or returns the reason for rejecting it. Set the argument "changes" to
// true if the request has side effects. Rejected changes and invalid tokens are logged.
func (g *Admission) Admit(r *http.Request, changes bool) (Caller, error) {
	c, err := g.allow(r, changes)
	if err != nil && (changes || r.Header.Get("Authorization") != "") && g.MayLogDenial() {
		g.log.Warn("rejected an HTTP request", zap.String("client", c.Name), zap.String("from", r.RemoteAddr), zap.String("method", r.Method),
			zap.String("path", r.URL.Path), zap.Error(err))
	}
	return c, err
}

// Linger reports whether an anonymous request may wait for an event. Such requests may use at most
// half of the connections, so that they cannot lock out health checks. The caller must call the
// returned function when the request ends.
func (g *Admission) Linger(r *http.Request) (free func(), ok bool) {
	host, _, _ := net.SplitHostPort(r.RemoteAddr) // addresses that are not host:port all share one limit
	freeAddress, err := g.lingeringFrom.Take(host)
	if err != nil {
		return nil, false
	}
	freeTotal, err := g.lingering.Take("")
	if err != nil {
		freeAddress()
		return nil, false
	}
	return func() { freeAddress(); freeTotal() }, true
}

// MayLogDenial reports whether a rejected request may be logged now. Such log lines are
// rate-limited.
func (g *Admission) MayLogDenial() bool { return g.denials.take("", time.Now()) }

func (g *Admission) allow(r *http.Request, changes bool) (Caller, error) {
	if err := g.cross.Check(r); err != nil {
		return Caller{}, Errorf(CodeForbidden, "send the request from this server's own page, or from a non-browser client", "cross-origin request rejected")
	}
	c, err := g.identify(r)
	if err != nil {
		return c, err
	}
	changesByGet := changes && (r.Method == http.MethodGet || r.Method == http.MethodHead)
	switch {
	case r.Header.Get("Authorization") == "" && !g.knownHost(r.Host):
		return c, Errorf(CodeForbidden, "use the IP address, send a token, or add the host name to http.hosts", "host %q is not allowed", r.Host)
	case c.Name == "" && (changes || !g.access.OpenRead):
		return c, Errorf(CodeUnauthorized, `send "Authorization: Bearer TOKEN", or use a client certificate`, "authentication required")
	case c.Member && r.URL.Path != g.access.MemberPath:
		return c, Errorf(CodeForbidden, "use another client", "client %s may only send fail-safe requests", c.Name)
	case changes && !c.MayChange:
		return c, Errorf(CodeForbidden, "use another client", "client %s is read-only", c.Name)
	case changesByGet && !c.bearer && fromBrowser(r):
		return c, Errorf(CodeForbidden, `send "Authorization: Bearer TOKEN", or use a non-browser client`,
			"a GET request from a browser cannot be used to make changes")
	case !g.rates.take(c.Name, time.Now()):
		return c, Errorf(CodeTooMany, "wait a second", "more than %d requests per second", RequestRate)
	}
	return c, nil
}

// fromBrowser reports whether a browser may have sent the request. Any link or image can make a
// browser send a GET with its saved password or certificate. Without TLS, only the User-Agent header
// identifies a browser.
func fromBrowser(r *http.Request) bool {
	has := func(name string) bool { return r.Header.Get(name) != "" }
	return slices.ContainsFunc([]string{"Sec-Fetch-Site", "Origin", "Referer"}, has) || strings.HasPrefix(r.UserAgent(), "Mozilla/")
}

// identify authenticates a request. If the request has a token, other credentials are ignored.
func (g *Admission) identify(r *http.Request) (Caller, error) {
	if header := r.Header.Get("Authorization"); header != "" {
		if _, password, ok := r.BasicAuth(); ok && g.access.Basic {
			return g.byToken(password, false)
		}
		scheme, token, _ := strings.Cut(header, " ")
		if !strings.EqualFold(scheme, "Bearer") {
			return Caller{}, Errorf(CodeUnauthorized, `send "Authorization: Bearer TOKEN"`, "unsupported scheme in the Authorization header")
		}
		return g.byToken(token, true)
	}
	if r.TLS == nil || len(r.TLS.VerifiedChains) == 0 {
		return Caller{}, nil
	}
	leaf := r.TLS.VerifiedChains[0][0]
	for i := range g.access.Clients {
		if c := &g.access.Clients[i]; c.Certificate != "" && (c.Certificate == leaf.Subject.CommonName || slices.Contains(leaf.DNSNames, c.Certificate)) {
			return c.caller(false), nil
		}
	}
	return Caller{}, nil
}

// byToken finds the client that the token belongs to. It always compares against the hash of every
// configured token, so that the response time reveals nothing about the tokens.
func (g *Admission) byToken(token string, bearer bool) (Caller, error) {
	given, found := sha256.Sum256([]byte(token)), -1
	for i := range g.access.Clients {
		if t := g.access.Clients[i].Token; t != "" {
			known := sha256.Sum256([]byte(t))
			found = subtle.ConstantTimeSelect(subtle.ConstantTimeCompare(given[:], known[:]), i, found)
		}
	}
	if found < 0 {
		return Caller{}, Errorf(CodeUnauthorized, "use the token of a configured client", "invalid token")
	}
	return g.access.Clients[found].caller(bearer), nil
}

// knownHost reports whether the Host header is acceptable for this server. The check prevents DNS
// rebinding, in which a malicious site points its own domain at this server's address to read the
// responses. Names without a dot are safe, because such a domain always contains one.
func (g *Admission) knownHost(host string) bool {
	if name, _, err := net.SplitHostPort(host); err == nil {
		host = name
	}
	host = strings.ToLower(strings.TrimSuffix(strings.Trim(host, "[]"), "."))
	return !strings.Contains(host, ".") || net.ParseIP(host) != nil ||
		slices.ContainsFunc(g.access.Hosts, func(known string) bool { return strings.EqualFold(known, host) })
}

// WarnOfCertificates warns about clients that cannot authenticate because the server does not
// verify certificates. That is not an error, because health checks must still be served.
func (g *Admission) WarnOfCertificates(verified bool) {
	for _, c := range g.access.Clients {
		if c.Certificate != "" && !verified {
			g.log.Warn("a client is configured with a certificate, but this server does not verify client certificates", zap.String("client", c.Name))
		}
	}
}
