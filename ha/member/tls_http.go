// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"net"
	"net/http"
	"strings"

	"github.com/gausskit/gausskit/ha/httpapi"
	"github.com/gausskit/gausskit/internal/network/httpkit"
)

// serveBoth serves https and plain HTTP on one port, so that load balancers, proxies and the Go client
// need no change when a cluster turns TLS on.
func (s *site) serveBoth(ctx context.Context, h *httpapi.Handler, l net.Listener, secure *tls.Config) error {
	plain := http.Handler(h)
	if s.config().TLS.required() {
		plain = publicRoutes(h)
	}
	return httpkit.Split(ctx, l,
		func(ctx context.Context, l net.Listener) error { return h.Serve(ctx, l, secure) },
		func(ctx context.Context, l net.Listener) error { return httpkit.Serve(ctx, plain, l, nil, s.log) })
}

// publicRoutes serves what needs no token: the health checks, /route and signed fail-safe requests. It
// redirects only browsers, because a script that followed a redirect would keep sending its token in clear text.
func publicRoutes(h http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		path := r.URL.Path
		hasToken := strings.HasPrefix(strings.ToLower(r.Header.Get("Authorization")), "bearer")
		switch {
		case path == "/api/v1/member/pledge" && !hasToken:
			h.ServeHTTP(w, r)
		case path == "/metrics" || strings.HasPrefix(path, "/api/"):
			httpkit.WriteError(w, httpkit.CodeForbidden, httpkit.Errorf(httpkit.CodeForbidden,
				"use https on the same port, and verify the server with the file in tls.ca", "this member requires TLS for the API and the metrics"))
		case path == "/" && r.Method == http.MethodGet && strings.Contains(r.Header.Get("Accept"), "text/html"):
			http.Redirect(w, r, "https://"+r.Host+r.URL.RequestURI(), http.StatusTemporaryRedirect)
		default:
			h.ServeHTTP(w, r)
		}
	})
}

// managerCAs returns the authorities that verify the other managers, or nil for the system's. They include the
// cluster's, because only some members may have http.cert.
func (c *Config) managerCAs() (pool *x509.CertPool, err error) {
	if c.HTTP.CA != "" {
		pool, err = readCAs(c.HTTP.CA)
	} else if c.TLS.enabled() {
		pool, _ = x509.SystemCertPool() // the host may have none
		pool = cmp.Or(pool, x509.NewCertPool())
	}
	if err != nil || !c.TLS.enabled() {
		return pool, err
	}
	trusted, err := readPEM(c.trustedFile())
	pool.AppendCertsFromPEM(trusted.Cert)
	return pool, err
}
