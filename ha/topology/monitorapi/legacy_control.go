// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package monitorapi

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/ha/topology/monitor"
	"github.com/gausskit/gausskit/ha/topology/recovery"
	"github.com/gausskit/gausskit/internal/network/httpkit"
)

// This file serves the legacy paths that control recovery as a whole, or a single server.

func legacySetGlobal(enabled bool) func(*request) (any, error) {
	return func(r *request) (any, error) {
		return globalReply(enabled), r.client.SetGlobalRecovery(r.Context(), enabled)
	}
}

func legacyCheckGlobal(r *request) (any, error) {
	enabled, err := r.client.GlobalRecovery(r.Context())
	return globalReply(enabled), err
}

func globalReply(enabled bool) reply {
	state := map[bool]string{true: "enabled", false: "disabled"}[enabled]
	return succeeded(state, "Automatic recovery is globally %s", state)
}

// legacyAcknowledgeAll acknowledges the clusters that have had an operation since their last
// acknowledgement.
func (h *Handler) legacyAcknowledgeAll(r *request) (any, error) {
	comment := strings.TrimSpace(r.URL.Query().Get("comment"))
	history, err := r.client.History(r.Context(), "", 0)
	if err != nil {
		return nil, err
	}
	latest := map[string]*recovery.Record{}
	for i := range history {
		latest[history[i].Cluster] = cmp.Or(latest[history[i].Cluster], &history[i])
	}
	var errs []error
	for _, c := range h.monitor.Clusters() {
		if last := latest[c.Name]; last != nil && (c.Acknowledged == nil || c.Acknowledged.At.Before(last.Ended)) {
			errs = append(errs, r.client.Acknowledge(r.Context(), c.Name, comment))
		}
	}
	return succeeded(comment, "Acknowledged the recoveries of all clusters"), errors.Join(errs...)
}

func (h *Handler) legacySetAlias(r *request) (any, error) {
	s, err := h.subject(r)
	if err != nil {
		return nil, err
	}
	if !r.URL.Query().Has("alias") {
		return nil, httpkit.Errorf(httpkit.CodeInvalid, "send alias=NAME, or alias= to restore the configured alias", "the alias is missing")
	}
	alias := strings.TrimSpace(r.URL.Query().Get("alias"))
	return succeeded(nil, "The alias of %s is %q", clusterName(s.Cluster), alias), r.client.Edit(r.Context(), s.Name, monitor.Edit{Alias: &alias})
}

// legacyServer returns a function that runs operations on one server, in order.
func (h *Handler) legacyServer(operations ...recovery.Operation) func(*request) (any, error) {
	return func(r *request) (any, error) {
		s, err := h.subject(r)
		if err != nil {
			return nil, err
		}
		for _, operation := range operations {
			if _, err := r.run(s.Name, recovery.Request{Operation: operation, Member: s.member.Address}); err != nil {
				return nil, err
			}
		}
		c, err := r.client.Show(r.Context(), s.Name)
		m := cmp.Or(c.Snapshot.Member(s.member.Address), s.member)
		return succeeded(instanceOf(&c, m), "%s of %s: done", operations[len(operations)-1], m.Address), err
	}
}

// legacyMoveUp moves a replica to the upstream of its upstream.
func (h *Handler) legacyMoveUp(r *request) (any, error) {
	s, err := h.subject(r)
	if err != nil {
		return nil, err
	}
	chain := s.Snapshot.Ancestors(s.member.Address)
	if len(chain) < 2 {
		return nil, httpkit.Errorf(httpkit.CodeRefused, "use a takeover to replace the primary", "%s does not follow another replica", s.member.Address)
	}
	s.to = chain[1].Address
	moved, err := r.move(s, *s.member)
	return succeeded(moved, "Instance %s moved up, below %s", s.member.Address, s.to), err
}

// legacyMoveUpReplicas moves the replicas of a replica to its upstream.
func (h *Handler) legacyMoveUpReplicas(r *request) (any, error) {
	s, err := h.subject(r)
	if err != nil {
		return nil, err
	}
	s.to = s.member.Parent
	if s.to == "" {
		return nil, httpkit.Errorf(httpkit.CodeRefused, "specify an intermediate replica", "%s has no upstream", s.member.Address)
	}
	return r.moveReplicas(s)
}

// legacyThrottleReplicas lists the replicas whose lag an online schema change should watch. Those
// are all that are up, except the ones that lag or are stopped on purpose.
func (h *Handler) legacyThrottleReplicas(r *request) (any, error) {
	return h.instances(func(c *candidate) bool {
		m := c.member
		delayed := m.Upstream != nil && m.Upstream.Delay > 0
		excluded := delayed || c.IsDowntimed || c.tags[throttleTag] == "false"
		return m.Up() && m.Role == topology.Replica && m.Address != c.primary && !excluded
	})(r)
}

// throttleTag set to "false" excludes a member from legacyThrottleReplicas.
const throttleTag = "osc"

// legacyDetections lists the detections of dead primaries and intermediate replicas.
func (h *Handler) legacyDetections(r *request) (any, error) {
	s, clusters, err := h.scope(r)
	if err != nil {
		return nil, err
	}
	byName := map[string]*monitor.Cluster{}
	for i := range clusters {
		byName[clusters[i].Name] = &clusters[i]
	}
	events, err := r.client.Audit(r.Context(), s.Name, 0)
	var entries []recoveryEntry
	for _, event := range slices.DeleteFunc(events, func(e monitor.Event) bool { return e.Analysis == "" }) {
		c := cmp.Or(byName[event.Cluster], &monitor.Cluster{Summary: monitor.Summary{Name: event.Cluster}})
		record := recovery.Record{ID: fmt.Sprint(event.At.UnixNano(), "@", event.Cluster), Started: event.At, Ended: event.At}
		e := recoveryOf(c, &record)
		a := &e.AnalysisEntry
		a.AnalyzedInstanceKey = keyOf(event.Member)
		a.ClusterDetails = infoOf(c)
		a.Analysis = event.Analysis
		e.UID = ""
		if id := r.PathValue("id"); id == "" || id == fmt.Sprint(e.ID) {
			entries = append(entries, e)
		}
	}
	return append([]recoveryEntry{}, pageOf(r, entries)...), err
}
