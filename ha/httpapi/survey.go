// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package httpapi

import (
	"context"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
)

// Overview is the response of /api/v1/clusters: all served clusters, sorted by name.
type Overview struct {
	Clusters []Summary `json:"clusters"`
	// Reading means that some clusters have not been read yet, as can happen on the first request.
	// Repeat the request.
	Reading bool `json:"reading,omitempty"`
	// Problem is the error from the latest read of the store. When it is set, the other fields are
	// from an earlier read.
	Problem string `json:"problem,omitempty"`
}

// Summary is the short status of one cluster.
type Summary struct {
	Cluster  string      `json:"cluster"`
	Primary  ha.MemberID `json:"primary,omitempty"`
	Writable bool        `json:"writable"`
	Term     ha.Term     `json:"term"`
	Members  int         `json:"members"`
	Alive    int         `json:"alive"` // members whose managers are running
	Paused   bool        `json:"paused,omitempty"`
	Alarms   []string    `json:"alarms"`
	At       time.Time   `json:"at"` // when this status was read
	// WritesBlocked says that clients cannot commit, even if Writable is true.
	WritesBlocked bool `json:"writesBlocked,omitempty"`
	// Problem is the reason why the cluster's records could not be read.
	Problem string `json:"problem,omitempty"`
}

func summaryOf(s *ha.ClusterStatus, at time.Time) Summary {
	out := Summary{
		Cluster: s.Cluster, Primary: s.Primary, Writable: s.Writable, Term: s.Term, Members: len(s.Members), Paused: s.Pause != nil, Alarms: s.Alarms(), At: at,
	}
	_, out.WritesBlocked = s.WritesBlocked()
	if out.Alarms == nil {
		out.Alarms = []string{}
	}
	for i := range s.Members {
		if s.Members[i].Alive {
			out.Alive++
		}
	}
	return out
}

const (
	surveyTimeout = 30 * time.Second       // timeout for reading all clusters
	surveyPatient = 100 * time.Millisecond // how long a request waits for all clusters to be read
	surveyFresh   = 2 * time.Second        // how long the result is cached
	surveyWorkers = 16                     // concurrent requests to the store
)

// survey reads all clusters of a store on demand. Concurrent requests share one read.
type survey struct {
	store dcs.Store

	mu      sync.Mutex
	known   map[string]Summary
	running chan struct{} // closed when the current read ends; nil if there is none
	read    time.Time     // when the latest read ended
	problem string
}

// poll returns the cached overview, after waiting briefly for a refresh.
func (s *survey) poll(ctx, end context.Context) Overview {
	s.mu.Lock()
	if s.running == nil && time.Since(s.read) >= surveyFresh && end.Err() == nil {
		s.running = make(chan struct{})
		go s.run(end)
	}
	running := s.running
	s.mu.Unlock()
	if running != nil {
		wait := time.NewTimer(surveyPatient)
		defer wait.Stop()
		select {
		case <-running:
		case <-wait.C:
		case <-ctx.Done():
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	out := Overview{Clusters: make([]Summary, 0, len(s.known)), Reading: s.read.IsZero(), Problem: s.problem}
	for _, c := range s.known {
		out.Clusters = append(out.Clusters, c)
	}
	slices.SortFunc(out.Clusters, func(a, b Summary) int { return strings.Compare(a.Cluster, b.Cluster) })
	return out
}

// run reads all clusters. It stops when the handler is closed.
func (s *survey) run(end context.Context) {
	ctx, cancel := context.WithTimeout(end, surveyTimeout)
	defer cancel()
	names, err := dcs.Names(ctx, s.store, "")
	todo := make(chan string)
	var workers sync.WaitGroup
	for range min(surveyWorkers, len(names)) {
		workers.Go(func() {
			for name := range todo {
				s.readOne(ctx, name)
			}
		})
	}
	for _, name := range names {
		if ha.ValidateClusterName(name) == nil { // other names belong to other programs
			todo <- name
		}
	}
	close(todo)
	workers.Wait()
	if err == nil {
		err = ctx.Err()
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.problem = ""
	if err != nil {
		s.problem = err.Error()
	} else {
		for name := range s.known {
			if !slices.Contains(names, name) {
				delete(s.known, name)
			}
		}
	}
	s.read = time.Now()
	close(s.running)
	s.running = nil
}

func (s *survey) readOne(ctx context.Context, name string) {
	status, err := ha.NewAdmin(s.store, name, "").Status(ctx)
	if ctx.Err() != nil {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case err != nil: // keep the previous summary and its time
		old := s.known[name]
		old.Cluster, old.Problem = name, err.Error()
		if old.Alarms == nil {
			old.Alarms = []string{}
		}
		s.known[name] = old
	case unknown(&status):
		delete(s.known, name)
	default:
		s.known[name] = summaryOf(&status, time.Now())
	}
}

// unknown reports whether the store has no records of a cluster.
func unknown(s *ha.ClusterStatus) bool { return s.Term == 0 && len(s.Members) == 0 && s.SystemID == "" }

func (h *Handler) getClusters(_ http.ResponseWriter, r *http.Request, _ caller) (any, error) {
	if h.cfg.Store != nil {
		return h.survey.poll(r.Context(), h.ctx), nil
	}
	s, err := h.status(r.Context(), h.own)
	if err != nil {
		return nil, err
	}
	return Overview{Clusters: []Summary{summaryOf(&s.ClusterStatus, time.Now())}, Problem: s.Stale}, nil
}
