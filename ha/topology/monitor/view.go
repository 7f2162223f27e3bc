// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package monitor

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/ha/topology/recovery"
)

// Errors that callers can test for with errors.Is.
var (
	ErrNotFound  = errors.New("not found")
	ErrInvalid   = errors.New("invalid request")
	ErrRefused   = errors.New("refused") // nothing was changed
	ErrStale     = errors.New("the plan has changed")
	ErrNotActive = errors.New("no monitor is active")
)

// Cluster is the state of a cluster after the last poll. Its maps and slices must not be modified.
type Cluster struct {
	Summary
	Snapshot  topology.Snapshot          `json:"snapshot"`
	Problems  []topology.Problem         `json:"problems,omitempty"`
	Traits    map[string]recovery.Traits `json:"traits,omitempty"` // by address
	Downtimes []Downtime                 `json:"downtimes,omitempty"`
	// Former lists the former primaries that have not yet rejoined as replicas.
	Former  []string         `json:"former,omitempty"`
	Running *recovery.Record `json:"running,omitempty"`
	// CoolDown is the time until which an automatic failover is blocked, or zero.
	CoolDown time.Time `json:"cool_down,omitzero"`
	// Acknowledged is the most recent acknowledgement by an operator. It applies to all operations
	// that ended before it.
	Acknowledged *Event `json:"acknowledged,omitempty"`
	// Failover is the plan that an automatic failover would follow if the primary died now.
	// [Monitor.Clusters] omits it.
	Failover *recovery.Plan `json:"failover,omitempty"`
}

// Summary is the overview of a cluster that is shown in cluster lists.
type Summary struct {
	Name     string            `json:"name"`
	Alias    string            `json:"alias,omitempty"`
	Kind     topology.Kind     `json:"kind,omitempty"`
	Manager  topology.Manager  `json:"manager,omitempty"`
	Primary  string            `json:"primary,omitempty"`
	Members  int               `json:"members"`
	Up       int               `json:"up"`
	Severity topology.Severity `json:"severity,omitempty"` // severity of the worst problem
	Worst    topology.Code     `json:"worst,omitempty"`
	Recovery bool              `json:"recovery"` // automatic recovery is enabled
	// Error says why the cluster cannot be monitored, such as a wrong password.
	Error string `json:"error,omitempty"`
	// Blocked explains why a needed automatic operation is not running.
	Blocked string `json:"blocked,omitempty"`
}

// Downtime is a period without automatic recovery for a member or a whole cluster.
type Downtime struct {
	Member string    `json:"member,omitempty"` // empty for the whole cluster
	Actor  string    `json:"actor"`
	Reason string    `json:"reason"`
	Since  time.Time `json:"since"`
	Until  time.Time `json:"until,omitzero"` // zero means that the downtime must be ended explicitly
}

// Event is an entry of the audit log.
type Event struct {
	At      time.Time `json:"at"`
	Cluster string    `json:"cluster"`
	Member  string    `json:"member,omitempty"`
	Actor   string    `json:"actor"`
	// Kind is a [recovery.Operation], or one of detection, discover, forget, edit, begin-downtime,
	// end-downtime and acknowledge.
	Kind string `json:"kind"`
	Text string `json:"text"`
	// Analysis is Orchestrator's name for the failure, if the event reports a dead server.
	Analysis string `json:"analysis,omitempty"`
}

// Instance identifies a monitor.
type Instance struct {
	Name string `json:"name"`
	URL  string `json:"url,omitempty"`
}

// Status describes a monitor. Its counters are reset to 0 when the process starts.
type Status struct {
	Instance
	Active       bool     `json:"active"`
	Leader       Instance `json:"leader,omitzero"` // the active instance, if there is one
	StoreError   string   `json:"store_error,omitempty"`
	Polls        uint64   `json:"polls"`
	FailedProbes uint64   `json:"failed_probes"`
	// Operations counts the operations that have ended on this instance.
	Operations map[recovery.Operation]map[recovery.Outcome]uint64 `json:"operations,omitempty"`
}

// Status returns the state of this instance. It does not block.
func (m *Monitor) Status() Status {
	m.mu.Lock()
	defer m.mu.Unlock()
	s := m.status
	s.Active, s.Operations = m.term != nil, maps.Clone(s.Operations)
	for operation, counts := range s.Operations {
		s.Operations[operation] = maps.Clone(counts)
	}
	return s
}

// Changed returns a channel that is closed at the next poll or other change. With many clusters the
// channel is closed almost immediately, so callers should limit their rate.
func (m *Monitor) Changed() <-chan struct{} {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.changed == nil {
		m.changed = make(chan struct{})
	}
	return m.changed
}

// notify wakes the goroutines that are waiting on Changed. If edit is not nil, notify first calls
// it to update the status.
func (m *Monitor) notify(edit func(*Status)) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if edit != nil {
		edit(&m.status)
	}
	if m.changed != nil {
		close(m.changed)
		m.changed = nil
	}
}

// Clusters returns all clusters, least healthy first. It does not block.
func (m *Monitor) Clusters() []Cluster {
	var all []Cluster
	for _, c := range m.all() {
		all = append(all, c.view(false))
	}
	slices.SortFunc(all, func(a, b Cluster) int {
		return cmp.Or(b.Severity.Rank()-a.Severity.Rank(), strings.Compare(a.Name, b.Name))
	})
	return all
}

// Cluster returns the cluster with the given name, alias or member address. It does not block.
func (m *Monitor) Cluster(name string) (Cluster, error) {
	c, err := m.find(name)
	if err != nil {
		return Cluster{}, err
	}
	return c.view(true), nil
}

func (m *Monitor) all() []*cluster {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Collect(maps.Values(m.clusters))
}

func (m *Monitor) find(name string) (*cluster, error) {
	m.mu.Lock()
	found := m.clusters[name]
	m.mu.Unlock()
	if found != nil {
		return found, nil
	}
	aliased := 0
	for _, c := range m.all() {
		c.mu.Lock()
		if name != "" && c.alias() == name {
			found, aliased = c, aliased+1
		} else if found == nil && c.duplicate == "" && c.rec.Snapshot.Member(name) != nil {
			found = c
		}
		c.mu.Unlock()
	}
	if aliased > 1 { // queries and patterns can give several clusters the same alias
		return nil, fmt.Errorf("%w: %d clusters have the alias %.100q; use a cluster's name or a member's address", ErrInvalid, aliased, name)
	} else if found == nil {
		return nil, fmt.Errorf("cluster %.100q: %w", name, ErrNotFound)
	}
	return found, nil
}

func (c *cluster) view(detailed bool) Cluster {
	c.mu.Lock()
	defer c.mu.Unlock()
	rec, now := &c.rec, time.Now()
	input := c.input(now)
	v := Cluster{
		Summary: Summary{
			Name: c.name, Alias: c.alias(), Kind: rec.Snapshot.Kind, Manager: rec.Snapshot.Manager, Primary: rec.State.Primary,
			Members: len(rec.Snapshot.Members), Recovery: c.recovers(), Error: cmp.Or(c.duplicate, c.failure), Blocked: c.blocked,
		},
		Snapshot: rec.Snapshot, Problems: c.problems, Traits: input.Traits, Running: c.running, Acknowledged: rec.Acknowledged,
		Former: slices.Sorted(maps.Keys(rec.State.Former)),
	}
	for i := range rec.Snapshot.Members {
		if rec.Snapshot.Members[i].Up() {
			v.Up++
		}
	}
	if v.Recovery {
		v.Blocked = cmp.Or(c.m.globallyDisabled(), v.Blocked)
	}
	if len(c.problems) > 0 {
		v.Severity, v.Worst = c.problems[0].Severity, c.problems[0].Code
	}
	if v.Error != "" {
		v.Severity = topology.Critical
	}
	for _, member := range slices.Sorted(maps.Keys(rec.Downtimes)) {
		if rec.inDowntime(member, now) {
			v.Downtimes = append(v.Downtimes, rec.Downtimes[member])
		}
	}
	if until := rec.CoolDowns[string(recovery.Failover)]; until.After(now) {
		v.CoolDown = until
	}
	if detailed && v.Members > 0 && c.running == nil {
		v.Failover = new(input.Rehearse())
	}
	return v
}
