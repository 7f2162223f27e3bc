// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package httpapi

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/host/wait"
	"github.com/gausskit/gausskit/internal/network/httpkit"
)

const (
	heartbeat = 10 * time.Second // maximum interval between messages on an event stream
	pace      = 100 * time.Millisecond
)

// serveEvents streams changes as server-sent events. A "status" event has the cluster's [Status],
// and a "member" event has the local member's [ha.LocalStatus]. The stream starts with the current
// value of each. A slow client may miss intermediate values but always gets the latest. A client
// that stops reading is disconnected.
func (h *Handler) serveEvents(w http.ResponseWriter, r *http.Request) {
	c, err := h.admission.Admit(r, false)
	if err != nil {
		writeError(w, err)
		return
	}
	free, err := h.admission.Streams.Take(c.Name)
	if err != nil {
		writeError(w, err)
		return
	}
	defer free()
	admin, err := h.existing(r.Context(), r.PathValue("cluster"))
	if err != nil {
		writeError(w, err)
		return
	}
	ctx, cancel := context.WithCancel(r.Context())
	defer cancel()
	defer context.AfterFunc(h.ctx, cancel)()

	w.Header().Set("Content-Type", "text/event-stream")
	w.Header().Set("X-Accel-Buffering", "no") // nginx would otherwise buffer events
	s := stream{w: w, rc: http.NewResponseController(w)}
	if s.send([]byte("retry: 2000\n\n")) != nil {
		return
	}
	var members <-chan ha.LocalStatus
	if admin == h.own {
		members = h.cfg.Node.Watch(ctx)
	}
	h.follow(ctx, &s, admin, members)
}

// follow streams until the client disconnects, or the node or the handler is closed.
func (h *Handler) follow(ctx context.Context, s *stream, admin *ha.Admin, members <-chan ha.LocalStatus) {
	clusters := admin.Watch(ctx)
	beat := time.NewTicker(heartbeat)
	defer beat.Stop()
	var last Status
	status := func(next Status) error {
		last = next
		return s.event("status", fmt.Sprint(next.Revision), next)
	}
	// The watch delivers nothing during a store outage, so resend the last status, marked as stale.
	stale := func(why string) error {
		if last.Cluster == "" || (why == "") == (last.Stale == "") {
			return nil
		}
		next := last
		next.Stale = why
		return status(next)
	}
	quiet := false
	for err := error(nil); err == nil; {
		select {
		case c, ok := <-clusters:
			if !ok {
				return
			}
			quiet, err = false, status(statusOfCluster(c, ""))
		case m, ok := <-members:
			if !ok { // the node was closed, so there is nothing left to stream
				return
			}
			if err = s.event("member", "", m); err == nil {
				err = stale(readProblem(m))
			}
		case <-beat.C:
			if err = s.send([]byte(": \n\n")); err == nil && quiet && members == nil {
				err = stale(h.ping(ctx, admin))
			}
			quiet = true
			continue
		case <-ctx.Done():
			return
		}
		wait.For(ctx, pace) // coalesce a burst of changes
	}
}

// ping returns the reason why the store is unavailable, or "".
func (h *Handler) ping(ctx context.Context, admin *ha.Admin) string {
	ctx, cancel := context.WithTimeout(ctx, storeTimeout)
	defer cancel()
	if _, err := admin.Settings(ctx); err != nil {
		return err.Error()
	}
	return ""
}

// stream writes to a client that may be slow or disconnected.
type stream struct {
	w  http.ResponseWriter
	rc *http.ResponseController
}

func (s *stream) send(text []byte) error {
	_ = s.rc.SetWriteDeadline(time.Now().Add(httpkit.WriteTimeout)) // not every server supports deadlines
	if _, err := s.w.Write(text); err != nil {
		return err
	}
	return s.rc.Flush()
}

func (s *stream) event(name, id string, v any) error {
	data, err := json.Marshal(v)
	if err != nil {
		return err
	}
	var b bytes.Buffer
	if id != "" {
		fmt.Fprintf(&b, "id: %s\n", id)
	}
	fmt.Fprintf(&b, "event: %s\ndata: %s\n\n", name, data) // the JSON contains no newlines
	return s.send(b.Bytes())
}
