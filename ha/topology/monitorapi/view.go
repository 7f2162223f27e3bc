// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package monitorapi

import (
	"maps"
	"slices"
	"time"

	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/ha/topology/monitor"
	"github.com/gausskit/gausskit/ha/topology/recovery"
)

// Status is the response of /api/v1/monitor.
type Status struct {
	monitor.Status
	// Problem explains why operations are currently blocked. It is empty if they can run.
	Problem string `json:"problem,omitempty"`
}

// List is the response of /api/v1/clusters.
type List struct {
	Monitor  Status    `json:"monitor"`
	Clusters []Summary `json:"clusters"` // least healthy first
}

// Summary is one cluster of a [List].
type Summary struct {
	monitor.Summary
	Addresses []string           `json:"addresses"`
	Problems  []topology.Code    `json:"problems"`       // worst first, without duplicates
	Tags      []string           `json:"tags,omitempty"` // the tags of all members, as name=value
	Running   recovery.Operation `json:"running,omitempty"`
	Downtime  bool               `json:"downtime,omitempty"` // the whole cluster is in downtime
}

// Cluster is the response of /api/v1/clusters/{cluster}.
type Cluster struct {
	monitor.Cluster
	Monitor     Status                 `json:"monitor"`
	Replication map[string]Replication `json:"replication"` // by address, for the members that are up
}

// Replication is a member's replication state, as derived from the whole tree.
type Replication struct {
	Replicating bool `json:"replicating"` // the member receives and applies changes
	Synchronous bool `json:"synchronous"` // the member's acknowledgements count toward synchronous commits
	// Lag is how much of the primary's log the member has not applied. It is nil if that is unknown.
	Lag *topology.Distance `json:"lag,omitempty"`
	// Backlog is how much the member has received and not yet applied. It is nil if there is none.
	Backlog *topology.Distance `json:"backlog,omitempty"`
	// LagText, BacklogText, Received and Applied are for display.
	LagText     string `json:"lag_text,omitempty"`
	BacklogText string `json:"backlog_text,omitempty"`
	Received    string `json:"received"`
	Applied     string `json:"applied"`
}

func (h *Handler) status() Status {
	s := Status{Status: h.monitor.Status()}
	if s.StoreError != "" {
		s.Problem = "the store is unavailable, so no recovery or operation can start: " + s.StoreError
	} else if !s.Active && s.Leader.Name == "" {
		s.Problem = "no monitor is active, so no recovery or operation can start"
	}
	return s
}

func summarize(c *monitor.Cluster) Summary {
	s := Summary{Summary: c.Summary, Addresses: []string{}, Problems: []topology.Code{}, Downtime: downtimeOf(c, "") != nil}
	tags := map[string]bool{}
	for i := range c.Snapshot.Members {
		address := c.Snapshot.Members[i].Address
		s.Addresses = append(s.Addresses, address)
		for name, value := range c.Traits[address].Tags {
			tags[name+"="+value] = true
		}
	}
	s.Tags = slices.Sorted(maps.Keys(tags))
	for _, p := range c.Problems {
		if !slices.Contains(s.Problems, p.Code) {
			s.Problems = append(s.Problems, p.Code)
		}
	}
	if c.Running != nil {
		s.Running = c.Running.Plan.Request.Operation
	}
	return s
}

func (h *Handler) detail(c monitor.Cluster) Cluster {
	out := Cluster{Cluster: c, Monitor: h.status(), Replication: map[string]Replication{}}
	for i := range c.Snapshot.Members {
		m := &c.Snapshot.Members[i]
		if !m.Up() {
			continue
		}
		r := Replication{Replicating: m.Replicating(), Synchronous: synchronous(c.Snapshot, m), Received: m.Received.String(), Applied: m.Applied.String()}
		if lag, known := lagOf(c.Snapshot, m); known {
			r.Lag, r.LagText = &lag, lag.String()
			if m.Applied.GTIDs != nil && lag.Transactions == 0 {
				r.LagText = "0 transactions"
			}
		}
		if backlog := m.Applied.Lacks(m.Received); backlog != (topology.Distance{}) {
			r.Backlog, r.BacklogText = &backlog, backlog.String()
		}
		out.Replication[m.Address] = r
	}
	return out
}

// synchronous reports whether the member's parent is up and counts the member's acknowledgements.
func synchronous(s topology.Snapshot, m *topology.Member) bool {
	parent := s.Member(m.Parent)
	if parent == nil || !parent.Up() || !m.Receiving() {
		return false
	}
	return slices.ContainsFunc(parent.Downstreams, func(d topology.Downstream) bool { return d.Member == m.Address && d.Synchronous })
}

// lagOf returns a replica's lag. A primary that is down is not used for the comparison, because its
// last known position would understate the lag.
func lagOf(s topology.Snapshot, m *topology.Member) (lag topology.Distance, known bool) {
	chain := s.Ancestors(m.Address)
	if !m.Up() || len(chain) == 0 {
		return lag, false
	}
	top := chain[len(chain)-1]
	return s.Lag(m.Address), top.Up() && !top.Received.IsZero() && !m.Applied.IsZero()
}

// lagTime returns the age of a replica's oldest unapplied change. The age is known only while
// replication is running.
func lagTime(m *topology.Member) (lag time.Duration, known bool) {
	if !m.Replicating() {
		return 0, false
	}
	return m.Upstream.Lag, true
}

// downtimeOf returns the downtime of a member, or of the cluster if member is empty. It returns nil
// if there is no downtime.
func downtimeOf(c *monitor.Cluster, member string) *monitor.Downtime {
	if i := slices.IndexFunc(c.Downtimes, func(d monitor.Downtime) bool { return d.Member == member }); i >= 0 {
		return &c.Downtimes[i]
	}
	return nil
}
