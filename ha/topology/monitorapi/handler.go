// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package monitorapi

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"strings"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/httpapi"
	"github.com/gausskit/gausskit/ha/httpapi/page"
	"github.com/gausskit/gausskit/ha/topology/monitor"
	"github.com/gausskit/gausskit/internal/network/httpkit"
)

// Config specifies the monitor that a handler serves and the clients that may access it.
type Config struct {
	// Monitor is the instance to serve. Required.
	Monitor *monitor.Monitor
	// Clients lists the clients that may use the API. A client may also send its token as the
	// password in HTTP basic authentication.
	Clients []httpapi.Client
	// OpenRead allows reading without authentication. Changes still require an authenticated client.
	OpenRead bool
	// Hosts are the domain names to accept in the Host header of requests without a token.
	Hosts []string
	// Logger records rejected requests. It may be nil.
	Logger *zap.Logger
}

func (c *Config) access() httpkit.Access {
	a := httpkit.Access{OpenRead: c.OpenRead, Hosts: c.Hosts, Basic: true}
	for _, client := range c.Clients {
		a.Clients = append(a.Clients, httpkit.Client{
			Name: client.Name, Token: string(client.Token), Certificate: client.Certificate, ReadOnly: client.ReadOnly, Member: client.Member,
		})
	}
	return a
}

// Handler serves a monitor. It is safe for concurrent use.
type Handler struct {
	monitor   *monitor.Monitor
	log       *zap.Logger
	admission *httpkit.Admission
	mux       *http.ServeMux
}

// Time limits of a request.
const (
	maxWait        = time.Minute              // longest wait for an operation to finish
	requestTimeout = maxWait + 30*time.Second // includes time for planning and store access
)

// request is an authorized request.
type request struct {
	*http.Request
	w      http.ResponseWriter
	client *monitor.Client
}

// route maps a pattern to a function that returns the response body.
type route struct {
	pattern string
	serve   func(*request) (any, error)
	changes bool     // the route modifies state, so it rejects read-only clients and unknown parameters
	params  []string // query parameters
}

// New validates cfg and returns a handler. The error wraps [httpapi.ErrConfig].
func New(cfg Config) (*Handler, error) {
	access := cfg.access()
	errs := access.Check()
	if cfg.Monitor == nil {
		errs = append(errs, errors.New("missing Monitor"))
	}
	if len(errs) > 0 {
		return nil, fmt.Errorf("%w: %w", httpapi.ErrConfig, errors.Join(errs...))
	}
	h := &Handler{monitor: cfg.Monitor, log: cmp.Or(cfg.Logger, zap.NewNop()), mux: http.NewServeMux()}
	h.admission = httpkit.NewAdmission(access, h.log)
	for _, r := range h.routes() {
		h.mux.Handle(r.pattern, h.serveRoute(r, writeError))
	}
	for _, r := range h.legacyRoutes() {
		h.mux.Handle(r.pattern, h.serveRoute(r, writeLegacyError))
	}
	h.handleChecks()
	metrics, err := metricsHandler(cfg.Monitor)
	if err != nil {
		return nil, err
	}
	h.mux.HandleFunc("GET /metrics", func(w http.ResponseWriter, r *http.Request) {
		if _, err := h.admission.Admit(r, false); err != nil {
			writeError(w, asError(err))
			return
		}
		metrics.ServeHTTP(w, r)
	})
	h.mux.Handle("GET /{$}", page.Monitor())
	h.mux.HandleFunc("/", func(w http.ResponseWriter, r *http.Request) {
		if isLegacy(r.URL.Path) {
			writeLegacyError(w, httpkit.NoRoute(w, r, h.mux, "docs/monitor/orchestrator.md lists the supported paths"))
			return
		}
		writeError(w, httpkit.NoRoute(w, r, h.mux, "docs/reference/monitor-api.md lists the paths"))
	})
	return h, nil
}

// Serve is like [httpapi.Handler.Serve]. Operations that have started continue after it returns.
func (h *Handler) Serve(ctx context.Context, l net.Listener, secure *tls.Config) error {
	h.admission.WarnOfCertificates(httpkit.VerifiesClients(secure))
	return httpkit.Serve(ctx, h, l, secure, h.log)
}

// ServeHTTP implements [net/http.Handler].
func (h *Handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Cache-Control", "no-store")
	w.Header().Set("X-Content-Type-Options", "nosniff")
	rc := http.NewResponseController(w)
	_ = rc.SetWriteDeadline(time.Now().Add(requestTimeout + httpkit.WriteTimeout)) // not every server supports deadlines
	// orchestrator-client leaves a slash in place of an omitted argument.
	if isLegacy(r.URL.Path) && strings.HasSuffix(r.URL.EscapedPath(), "/") {
		r = r.Clone(r.Context())
		r.URL.Path, r.URL.RawPath = strings.TrimSuffix(r.URL.Path, "/"), strings.TrimSuffix(r.URL.RawPath, "/")
	}
	h.mux.ServeHTTP(w, r)
	_ = rc.SetWriteDeadline(time.Time{}) // another handler may reuse the connection
}

func (h *Handler) serveRoute(of route, fail func(http.ResponseWriter, *httpkit.Error)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		answer, err := h.answer(of, w, r)
		if err != nil {
			fail(w, asError(err))
			return
		}
		status := http.StatusOK
		if a, ok := answer.(accepted); ok {
			status, answer = http.StatusAccepted, a.body
		}
		httpkit.WriteJSON(w, status, answer)
	}
}

// accepted is the response for an operation that is still running.
type accepted struct{ body any }

func (h *Handler) answer(of route, w http.ResponseWriter, r *http.Request) (any, error) {
	caller, err := h.admission.Admit(r, of.changes)
	if err != nil {
		return nil, err
	}
	if of.changes && r.Method == http.MethodHead { // a pattern for GET also matches HEAD
		return nil, httpkit.Errorf(httpkit.CodeMethod, "use GET", "a HEAD request cannot be used to make changes")
	}
	if of.changes {
		if err := httpkit.CheckQuery(r, of.params...); err != nil {
			return nil, err
		}
	}
	free, err := h.admission.Busy.Take(caller.Name)
	if err != nil {
		return nil, err
	}
	defer free()
	ctx, cancel := context.WithTimeout(r.Context(), requestTimeout)
	defer cancel()
	return of.serve(&request{r.WithContext(ctx), w, h.monitor.As(caller.Name)})
}

// handleChecks adds the health checks, which need no authentication.
func (h *Handler) handleChecks() {
	h.mux.HandleFunc("GET /health", func(w http.ResponseWriter, _ *http.Request) {
		s := h.status()
		status := http.StatusOK
		if s.Problem != "" {
			status = http.StatusServiceUnavailable
		}
		httpkit.WriteJSON(w, status, map[string]bool{"ok": s.Problem == "", "active": s.Active})
	})
	h.handleLegacyChecks()
}

// asError converts any error to the response for the client.
func asError(err error) *httpkit.Error {
	if known, ok := errors.AsType[*httpkit.Error](err); ok {
		return known
	}
	const retry = "check the history and the audit log before you repeat a change"
	for _, kind := range []struct {
		is   error
		code httpkit.Code
		do   string
	}{
		{monitor.ErrNotFound, httpkit.CodeNotFound, "check the name; GET /api/v1/clusters lists the clusters and their members"},
		{monitor.ErrInvalid, httpkit.CodeInvalid, "correct the request"},
		{monitor.ErrRefused, httpkit.CodeRefused, "fix the cause given in the message"},
		{monitor.ErrStale, httpkit.CodeStale, "request a new plan"},
		{monitor.ErrNotActive, httpkit.CodeUnavailable, "try again; if the error persists, check the store"},
		{dcs.ErrUnavailable, httpkit.CodeUnavailable, retry},
		{dcs.ErrClosed, httpkit.CodeUnavailable, retry},
		{context.DeadlineExceeded, httpkit.CodeUnavailable, retry},
		{context.Canceled, httpkit.CodeUnavailable, retry},
	} {
		if errors.Is(err, kind.is) {
			return httpkit.Errorf(kind.code, kind.do, "%v", err)
		}
	}
	return httpkit.Errorf(httpkit.CodeFailed, "check the monitor's log", "%v", err)
}

func writeError(w http.ResponseWriter, e *httpkit.Error) { httpkit.WriteError(w, e.Code, e) }
