// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package httpapi

import (
	"context"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/network/httpkit"
	"go.uber.org/zap"
)

// Handler serves the health checks and the API that its [Config] selects. It is safe for concurrent
// use.
type Handler struct {
	cfg           Config
	own           *ha.Admin // for the node's cluster; nil without a node
	log           *zap.Logger
	mux           *http.ServeMux
	patterns      []string // registered with the mux, which cannot list them
	admission     *httpkit.Admission
	ctx           context.Context // canceled by Close
	end           context.CancelFunc
	successor     atomic.Pointer[Handler] // the handler that replaced this one; see Replace
	checksClients atomic.Bool             // Serve verifies client certificates

	survey          survey
	details         detailCache
	challenges      *challenges
	unsignedWarning sync.Once

	recordings atomic.Pointer[recordings]
	recorder   sync.WaitGroup // waits for recordNode
}

type caller = httpkit.Caller

// endpoint handles an authorized request under /api/.
type endpoint func(http.ResponseWriter, *http.Request, caller) (any, error)

// route maps a pattern to an endpoint.
type route struct {
	pattern string
	serve   endpoint
	orders  bool // requires a client that may start operations
	waits   bool // blocks until an operation finishes
	changes bool // the route has side effects, so only the query parameters in params are allowed
	params  []string
}

func (h *Handler) routes() []route {
	const cluster = "/api/v1/clusters/{cluster}"
	return []route{
		{pattern: "GET /patroni", serve: h.ofMember(h.getPatroni)},
		{pattern: "GET /cluster", serve: h.ofMember(h.getPatroniCluster)},
		{pattern: "GET /history", serve: h.ofMember(h.getPatroniHistory)},
		{pattern: "GET /api/v1/member", serve: h.getMember},
		{pattern: "GET /api/v1/clusters", serve: h.getClusters},
		{pattern: "GET /api/v1/sites", serve: h.getSites},
		{pattern: "GET /api/v1/page", serve: h.getPageInfo},
		{pattern: "GET " + cluster, serve: h.getStatus},
		{pattern: "GET " + cluster + "/history", serve: h.getHistory},
		{pattern: "GET " + cluster + "/activity", serve: h.getActivity},
		{pattern: "GET " + cluster + "/settings", serve: h.getSettings},
		{pattern: "PATCH " + cluster + "/settings", serve: h.patchSettings, orders: true, changes: true, params: []string{httpkit.ParamDryRun, paramReason}},
		{pattern: "POST " + cluster + "/acceptances", serve: h.postAcceptance, orders: true, changes: true},
		{pattern: "POST " + cluster + "/plans", serve: h.postPlan},
		{pattern: "POST " + cluster + "/orders", serve: h.postOrder, orders: true, changes: true, params: []string{httpkit.ParamDryRun}},
		{pattern: "GET " + cluster + "/orders/{id}", serve: h.getOrder, waits: true},
	}
}

// New validates cfg and returns a handler. Call Close when done with it. Close does not close the
// node or the store.
func New(cfg Config) (*Handler, error) {
	if err := cfg.Validate(); err != nil {
		return nil, err
	}
	if cfg.OrderWait == 0 {
		cfg.OrderWait = time.Minute
	}
	h := &Handler{
		cfg: cfg, log: cfg.Logger, mux: http.NewServeMux(), survey: survey{store: cfg.Store, known: map[string]Summary{}}, challenges: newChallenges(),
	}
	if cfg.Node != nil {
		h.own = cfg.Node.Admin()
	}
	if h.log == nil {
		h.log = zap.NewNop()
	}
	h.admission = httpkit.NewAdmission(cfg.access(), h.log)
	h.ctx, h.end = context.WithCancel(context.Background())
	for path, c := range checkPaths() {
		for _, method := range []string{"GET ", "OPTIONS "} { // GET also matches HEAD
			h.handle(method+path, h.serveCheck(c))
		}
	}
	h.handle("OPTIONS /{$}", h.serveCheck(checkPrimary))
	h.handle("GET /{$}", h.serveRoot)
	h.handle("GET /route", h.serveRoute)
	h.handle("GET /metrics", h.serveMetrics)
	for _, r := range h.routes() {
		h.handle(r.pattern, h.serveAPI(r))
	}
	h.handle("GET /api/v1/clusters/{cluster}/events", h.serveEvents)
	h.handle("GET "+pledgePath, h.serveChallenge)
	h.handle("POST "+pledgePath, h.servePledge)
	h.handle("GET /api/v1/openapi.json", serveOpenAPI)
	h.handle("/", h.serveUnknown)
	h.recordings.Store(&recordings{})
	if cfg.Node != nil && cfg.Page != nil {
		h.recorder.Go(h.recordNode)
	}
	return h, nil
}

// handle registers the function for a pattern.
func (h *Handler) handle(pattern string, f http.HandlerFunc) {
	h.patterns = append(h.patterns, pattern)
	h.mux.HandleFunc(pattern, f)
}

// Replace forwards all later requests to next, including those that [Handler.Serve] accepts, so
// that the configuration can change without closing connections. Requests in progress finish on the
// old handler, and its streams end. Replace can be called repeatedly. Close also closes the latest
// replacement.
func (h *Handler) Replace(next *Handler) {
	next.admission.WarnOfCertificates(h.checksClients.Load())
	if next.cfg.Node == h.cfg.Node {
		next.recordings.Store(h.recordings.Load())
	}
	if last := h.successor.Swap(next); last != nil {
		last.end()
	}
	h.end()
}

// ServeHTTP implements [net/http.Handler].
func (h *Handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if next := h.successor.Load(); next != nil {
		next.ServeHTTP(w, r)
		return
	}
	w.Header().Set("Cache-Control", "no-store")
	w.Header().Set("X-Content-Type-Options", "nosniff")
	rc := http.NewResponseController(w)
	_ = rc.SetWriteDeadline(time.Now().Add(h.cfg.OrderWait + httpkit.WriteTimeout)) // not every server supports deadlines
	h.mux.ServeHTTP(w, canonicalCheck(r))
	_ = rc.SetWriteDeadline(time.Time{}) // another handler may reuse the connection
}

// serveAPI returns the handler for one route under /api/.
func (h *Handler) serveAPI(of route) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		c, err := h.admission.Admit(r, of.orders)
		if err == nil && of.changes {
			err = httpkit.CheckQuery(r, of.params...)
		}
		if err != nil {
			writeError(w, err)
			return
		}
		places := &h.admission.Busy
		if of.waits {
			places = &h.admission.Streams
		}
		free, err := places.Take(c.Name)
		if err != nil {
			writeError(w, err)
			return
		}
		defer free()
		answer, err := of.serve(w, r, c)
		if err != nil {
			writeError(w, err)
			return
		}
		status := http.StatusOK
		if o, ok := answer.(OrderResult); ok && !o.Done {
			status = http.StatusAccepted
		}
		httpkit.WriteJSON(w, status, answer)
	}
}

// serveUnknown rejects an unknown path or an unsupported method.
func (h *Handler) serveUnknown(w http.ResponseWriter, r *http.Request) {
	writeError(w, httpkit.NoRoute(w, r, h.mux, "/api/v1/openapi.json lists all paths"))
}

// Close ends all streams and unblocks all waiting requests. Operations that have started continue.
func (h *Handler) Close() {
	h.end()
	h.recorder.Wait()
	if next := h.successor.Load(); next != nil {
		next.Close()
	}
}

// serveRoot serves the page to browsers, and the /primary check to all other clients.
func (h *Handler) serveRoot(w http.ResponseWriter, r *http.Request) {
	if h.cfg.Page != nil && r.Method == http.MethodGet && strings.Contains(r.Header.Get("Accept"), "text/html") {
		h.cfg.Page.ServeHTTP(w, r)
		return
	}
	h.serveCheck(checkPrimary)(w, r)
}

func (h *Handler) serveMetrics(w http.ResponseWriter, r *http.Request) {
	if h.cfg.Metrics == nil {
		writeError(w, problem(CodeNotFound, "set Config.Metrics on the handler", "metrics are not enabled"))
		return
	}
	if _, err := h.admission.Admit(r, false); err != nil {
		writeError(w, err)
		return
	}
	h.cfg.Metrics.ServeHTTP(w, r)
}
