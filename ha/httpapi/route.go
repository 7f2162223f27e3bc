// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package httpapi

import (
	"context"
	"crypto/sha256"
	"fmt"
	"net/http"
	"strings"

	"github.com/gausskit/gausskit/ha"
	routing "github.com/gausskit/gausskit/ha/route"
	"github.com/gausskit/gausskit/internal/network/httpkit"
)

// serveRoute reports where clients should connect. If the caller already has the current report, the
// response is delayed until the report changes, for at most routing.MaxWait.
func (h *Handler) serveRoute(w http.ResponseWriter, r *http.Request) {
	if h.cfg.Node == nil {
		http.Error(w, "this server does not run a member", http.StatusNotFound)
		return
	}
	l, err := readLimits(r.URL.RawQuery)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	if name := r.Header.Get(routing.HeaderClient); name != "" {
		id, drained := strings.CutSuffix(r.Header.Get(routing.HeaderDone), " hold")
		forget := h.cfg.Node.AttendClient(name, ha.PlannedChange{ID: id, Hold: drained})
		defer func() {
			if r.Context().Err() != nil {
				forget()
			}
		}()
	}
	ctx, cancel := context.WithTimeout(r.Context(), routing.MaxWait)
	defer cancel()
	defer context.AfterFunc(h.ctx, cancel)()
	if free, ok := h.admission.Linger(r); ok {
		defer free()
	} else {
		w.Header().Set("Connection", "close") // the caller polls instead
		cancel()
	}
	for range h.cfg.Node.Watch(ctx) { // delivers at least the current status
		s := member{LocalStatus: h.cfg.Node.Status()}
		s.ago, s.hangs = h.cfg.Node.Pulse()
		if s.hangs {
			// The server may still be running, so return an error and let the client rely on the
			// other managers' reports.
			http.Error(w, "the manager has stopped or is unresponsive", http.StatusServiceUnavailable)
			return
		}
		report := h.routeReport(&s, &l)
		version := fmt.Sprintf(`"%.8x"`, sha256.Sum256(fmt.Append(nil, report)))
		w.Header().Set("ETag", version)
		if version != r.Header.Get("If-None-Match") {
			httpkit.WriteJSON(w, http.StatusOK, report)
			return
		}
	}
	w.WriteHeader(http.StatusNotModified)
}

func (h *Handler) routeReport(s *member, l *limits) routing.Report {
	latest := s.Latest
	if s.Term > latest.Term { // the manager has not yet read its own new term from the store
		latest.Term = s.Term
		latest.Holder = s.Member
		latest.Promoted = false
	}
	// Unlike the /primary check, this report need not wait for the former primary, because clients
	// follow the member with the highest term.
	promoted := s.State == ha.StatePrimary && s.Writable && latest.Holder == s.Member && !latest.Superseded
	return routing.Report{
		Cluster: h.own.Cluster(), Member: string(s.Member), SystemID: latest.SystemID,
		Term: uint64(latest.Term), Holder: string(latest.Holder), Promoted: latest.Promoted,
		Primary: s.TakesWrites || promoted, Replica: evaluateReplica(s, l, h.cfg.Tags) == "",
		Change: routing.Change(s.Change),
	}
}
