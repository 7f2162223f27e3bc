// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package httpapi

import (
	"cmp"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// Activity is the response of /api/v1/clusters/{cluster}/activity. It describes the recent past of
// a cluster, as this server has observed it.
type Activity struct {
	Now    time.Time     `json:"now"`    // the current time by this server's clock
	Since  time.Time     `json:"since"`  // when this server began to record the cluster
	Window time.Duration `json:"window"` // the period that was requested
	Step   time.Duration `json:"step"`   // the interval that each sample summarizes
	// Samples are sorted oldest first. An interval without an observation has no sample.
	Samples []ActivitySample `json:"samples"`
	Events  []ActivityEvent  `json:"events"` // oldest first
}

// ActivitySample summarizes one interval.
type ActivitySample struct {
	At      time.Time `json:"at"`      // start of the interval
	Written uint64    `json:"written"` // bytes by which the primary's reported WAL position advanced
	// Members omits the members that could not be observed because the store was unreachable.
	Members map[ha.MemberID]MemberSample `json:"members"`
}

// MemberSample has a member's worst values in an interval, so that a short incident remains visible
// in a long window.
type MemberSample struct {
	// Condition is, from best to worst: "standby" (streaming), "primary" (accepting writes), "busy"
	// (writes are blocked, the role is changing, or a standby is not streaming) or "down".
	Condition string `json:"condition"`
	// Lag is how many bytes of the primary's WAL a standby has not replayed. It is -1 if that is
	// unknown, and for a primary.
	Lag int64 `json:"lag"`
	// Connections is the number of client sessions, or -1 if that is unknown.
	Connections int `json:"connections"`
}

// ActivityEvent is a change in the cluster.
type ActivityEvent struct {
	At   time.Time `json:"at"`
	Text string    `json:"text"`
	// Severity is the severity of the alarm if the event is the start of an alarm, and otherwise empty.
	Severity string `json:"severity,omitempty"`
}

// keptRecordings limits the number of clusters whose activity is recorded on demand.
const keptRecordings = 16

// recordings holds the recordings of a handler. [Handler.Replace] passes them on to the next handler.
type recordings struct {
	own recording // the node's cluster

	mu     sync.Mutex
	others []*recording // the most recently requested one is last
}

// of returns the recording of a cluster other than the node's.
func (all *recordings) of(cluster string) *recording {
	all.mu.Lock()
	defer all.mu.Unlock()
	r := &recording{cluster: cluster}
	if i := slices.IndexFunc(all.others, func(r *recording) bool { return r.cluster == cluster }); i >= 0 {
		r = all.others[i]
		all.others = slices.Delete(all.others, i, i+1)
	}
	all.others = lastOf(append(all.others, r), keptRecordings)
	return r
}

// recordNode records the node's cluster until the handler or the node is closed. It reads only the
// node's memory, so it puts no load on the store.
func (h *Handler) recordNode() {
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	for changed := h.cfg.Node.Watch(h.ctx); ; {
		select {
		case <-tick.C:
		case _, ok := <-changed:
			if !ok {
				return
			}
		}
		if s, ok := h.cfg.Node.Cluster(); ok {
			local, only := h.cfg.Node.Status(), ha.MemberID("")
			if readProblem(local) != "" {
				only = local.Member
			}
			h.recordings.Load().own.add(time.Now(), &s, only)
		}
	}
}

func (h *Handler) getActivity(_ http.ResponseWriter, r *http.Request, _ caller) (any, error) {
	text := cmp.Or(r.URL.Query().Get("window"), "10m")
	window, err := time.ParseDuration(text)
	scale := slices.Index(activityWindows[:], window)
	if err != nil || scale < 0 {
		return nil, problem(CodeInvalid, "use 10m, 1h or 24h", "window %q is not supported", text)
	}
	admin, err := h.admin(r.PathValue("cluster"))
	if err != nil {
		return nil, err
	}
	if admin == h.own && h.cfg.Page != nil {
		return h.recordings.Load().own.read(time.Now(), scale), nil
	}
	// A cluster that recordNode does not cover is sampled once for each request.
	s, err := h.status(r.Context(), admin)
	if err != nil {
		return nil, err
	}
	recording := h.recordings.Load().of(s.Cluster)
	if s.Stale == "" {
		recording.add(time.Now(), &s.ClusterStatus, "")
	}
	return recording.read(time.Now(), scale), nil
}
