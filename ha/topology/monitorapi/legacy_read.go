// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package monitorapi

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/ha/topology/monitor"
	"github.com/gausskit/gausskit/ha/topology/recovery"
	"github.com/gausskit/gausskit/internal/network/httpkit"
)

func (h *Handler) legacyHealth(*request) (any, error) {
	s := h.status()
	if s.Problem != "" {
		return nil, httpkit.Errorf(httpkit.CodeFailed, "check the monitor's log", "%s", s.Problem)
	}
	details := map[string]any{"Healthy": true, "Hostname": s.Name, "IsActiveNode": s.Active, "ActiveNode": map[string]string{"Hostname": s.Leader.Name}}
	return succeeded(details, "the monitor is healthy"), nil
}

func (h *Handler) clusterInfos() []clusterInfo {
	infos := []clusterInfo{}
	for _, c := range h.monitor.Clusters() {
		infos = append(infos, infoOf(&c))
	}
	slices.SortFunc(infos, func(a, b clusterInfo) int { return strings.Compare(a.ClusterName, b.ClusterName) })
	return infos
}

func (h *Handler) legacyClusterInfos(*request) (any, error) { return h.clusterInfos(), nil }

func (h *Handler) legacyClusterNames(*request) (any, error) {
	names := []string{}
	for _, info := range h.clusterInfos() {
		names = append(names, info.ClusterName)
	}
	return names, nil
}

func (h *Handler) legacyClusterInfo(r *request) (any, error) {
	s, err := h.subject(r)
	if err != nil {
		return nil, err
	}
	return infoOf(s.Cluster), nil
}

// candidate is a member that is being considered for inclusion in a list response.
type candidate struct {
	instance
	member, named *topology.Member // named is the member that the request path specifies, or nil
	primary       string
	search        string
	tags          map[string]string
}

func everyInstance(*candidate) bool     { return true }
func isMaster(c *candidate) bool        { return c.member.Address == c.primary }
func isReplicaOfHost(c *candidate) bool { return c.member.Parent == c.named.Address }
func hasProblems(c *candidate) bool     { return len(c.Problems) > 0 && !c.IsDowntimed }
func isDowntimed(c *candidate) bool     { return c.IsDowntimed }

func matchesSearch(c *candidate) bool {
	return strings.Contains(strings.ToLower(strings.Join([]string{c.member.Address, c.ClusterName, c.SuggestedClusterAlias, c.Version}, "\n")), c.search)
}

// instances returns a handler that lists the matching members of one cluster or of all clusters.
func (h *Handler) instances(match func(*candidate) bool) func(*request) (any, error) {
	return func(r *request) (any, error) {
		s, clusters, err := h.scope(r)
		search := strings.ToLower(strings.TrimSpace(cmp.Or(r.PathValue("text"), r.URL.Query().Get("s"))))
		list := []instance{}
		for _, c := range clusters {
			for i := range c.Snapshot.Members {
				m := &c.Snapshot.Members[i]
				if in := instanceOf(&c, m); match(&candidate{in, m, s.member, c.Primary, search, c.Traits[m.Address].Tags}) {
					list = append(list, in)
				}
			}
		}
		slices.SortFunc(list, func(a, b instance) int {
			return cmp.Or(strings.Compare(a.Key.Hostname, b.Key.Hostname), a.Key.Port-b.Key.Port)
		})
		return list, err
	}
}

func (h *Handler) legacyInstance(r *request) (any, error) {
	s, err := h.subject(r)
	if err != nil {
		return nil, err
	}
	return instanceOf(s.Cluster, s.member), nil
}

func (h *Handler) legacyMaster(r *request) (any, error) {
	s, err := h.subject(r)
	if err != nil {
		return nil, err
	}
	if m := s.Snapshot.Member(s.Primary); m != nil {
		return instanceOf(s.Cluster, m), nil
	}
	return nil, httpkit.Errorf(httpkit.CodeFailed, "check the cluster's problems", "cluster %s has no primary", s.Name)
}

func (h *Handler) legacyAnalysis(r *request) (any, error) {
	s, clusters, err := h.scope(r)
	list := []analysis{}
	for _, c := range clusters {
		for i := range c.Snapshot.Members {
			if m := &c.Snapshot.Members[i]; len(c.Problems) > 0 && (s.member == nil || s.member == m) {
				if a := analysisOf(&c, m); a.Analysis != noProblem || len(a.StructureAnalysis) > 0 {
					list = append(list, a)
				}
			}
		}
	}
	return succeeded(list, "Analysis"), err
}

// drawing is a format in which a cluster is drawn.
type drawing int

const (
	plain drawing = iota
	tabulated
	withTags
)

// legacyTopology returns a function that draws a cluster as text, one member per line.
func (h *Handler) legacyTopology(format drawing) func(*request) (any, error) {
	return func(r *request) (any, error) {
		s, err := h.subject(r)
		if err != nil {
			return nil, err
		}
		var lines []string
		rows, width := treeRows(s.Cluster), 0
		for _, row := range rows {
			width = max(width, len(row[0]))
		}
		for _, row := range rows {
			line := fmt.Sprintf("%-*s [%s]", width, row[0], strings.Join(row[1:], ","))
			if format == withTags {
				address := row[0][strings.LastIndex(row[0], " ")+1:]
				line += " [" + strings.Join(tagList(s.Traits[address].Tags), ",") + "]"
			} else if format == tabulated {
				line = fmt.Sprintf("%-*s|%s|%s", width, row[0], strings.Join(row[1:describedColumns], "|"), strings.Join(row[describedColumns:], ","))
			}
			lines = append(lines, line)
		}
		return succeeded(strings.Join(lines, "\n"), "Topology for cluster %s", clusterName(s.Cluster)), nil
	}
}

// describedColumns is the number of columns in a row, excluding the flags.
const describedColumns = 6

// treeRows returns each member's indented address and description, parents first.
func treeRows(c *monitor.Cluster) (rows [][]string) {
	drawn := map[string]bool{}
	var draw func(m *topology.Member, depth int)
	draw = func(m *topology.Member, depth int) {
		if m == nil || drawn[m.Address] {
			return
		}
		drawn[m.Address] = true
		name := m.Address
		if depth > 0 {
			name = strings.Repeat("  ", depth-1) + map[bool]string{true: "+ ", false: "- "}[m.Replicating()] + name
		}
		rows = append(rows, append([]string{name}, describe(c, m)...))
		for _, child := range c.Snapshot.Children(m.Address) {
			draw(child, depth+1)
		}
	}
	draw(c.Snapshot.Member(c.Primary), 0)
	for _, m := range c.Snapshot.Children("") {
		draw(m, 0)
	}
	for i := range c.Snapshot.Members { // add members in replication cycles, and those whose parent is no longer monitored
		draw(&c.Snapshot.Members[i], 0)
	}
	return rows
}

// describe returns a member's columns: lag, status, version, access mode, log format and any flags.
func describe(c *monitor.Cluster, m *topology.Member) []string {
	in := instanceOf(c, m)
	lag := fmt.Sprintf("%ds", in.SecondsBehindMaster.Int64)
	status := "ok"
	access := "rw"
	format := "WAL"
	switch {
	case !m.Up():
		lag, status = "unknown", "invalid"
	case slices.Contains(in.Problems, "not_replicating"):
		lag, status = "null", "nonreplicating"
	case slices.Contains(in.Problems, "replication_lag"):
		status = "lag"
	}
	if in.ReadOnly {
		access = "ro"
	}
	b := cmp.Or(m.Binlog, &topology.Binlog{})
	if b.Enabled {
		format = b.Format
	} else if m.Binlog != nil {
		format = "nobinlog"
	}
	errant := slices.Contains(in.Problems, "errant_gtid")
	row := []string{lag, status, m.Version, access, format}
	for _, flag := range []struct {
		text string
		set  bool
	}{
		{">>", b.Enabled && b.LogsApplied}, {"GTID", b.UsesGTID && !errant}, {"GTID:errant", errant},
		{"semi:master", in.SemiSyncMasterStatus}, {"semi:replica", in.SemiSyncReplicaStatus}, {"downtimed", in.IsDowntimed},
	} {
		if flag.set {
			row = append(row, flag.text)
		}
	}
	return row
}

func (h *Handler) legacyAudit(r *request) (any, error) {
	s, _, err := h.scope(r)
	if err != nil {
		return nil, err
	}
	events, err := r.client.Audit(r.Context(), s.Name, 0)
	events = slices.DeleteFunc(events, func(e monitor.Event) bool { return s.member != nil && e.Member != s.member.Address })
	list := []map[string]any{}
	for _, e := range pageOf(r, events) {
		list = append(list, map[string]any{
			"AuditId": e.At.UnixMicro(), "AuditTimestamp": timestamp(e.At), "AuditType": e.Kind, "AuditInstanceKey": keyOf(e.Member), "Message": e.Actor + ": " + e.Text,
		})
	}
	return list, err
}

func isRecovery(r *recovery.Record) bool {
	return r.Plan.Request.Operation.ChangesPrimary() || r.Plan.Request.Operation == recovery.Repair
}

func (h *Handler) legacyRecoveries(r *request) (any, error) {
	s, clusters, err := h.scope(r)
	if err != nil {
		return nil, err
	}
	byName := map[string]*monitor.Cluster{}
	var records []recovery.Record
	for i, c := range clusters {
		byName[c.Name] = &clusters[i]
		if c.Running != nil {
			records = append(records, *c.Running)
		}
	}
	ended, err := r.client.History(r.Context(), s.Name, 0)
	running := slices.DeleteFunc(records, func(a recovery.Record) bool {
		return slices.ContainsFunc(ended, func(b recovery.Record) bool { return a.ID == b.ID })
	})
	var entries []recoveryEntry
	for _, record := range append(running, ended...) {
		e := recoveryOf(cmp.Or(byName[record.Cluster], &monitor.Cluster{Summary: monitor.Summary{Name: record.Cluster}}), &record)
		hidden := e.Acknowledged && r.URL.Query().Get("unacknowledged") == "true"
		if isRecovery(&record) && !hidden && cmp.Or(r.PathValue("uid"), record.ID) == record.ID {
			entries = append(entries, e)
		}
	}
	return append([]recoveryEntry{}, pageOf(r, entries)...), err
}

func legacySteps(r *request) (any, error) {
	record, err := r.client.Operation(r.Context(), r.PathValue("uid"))
	list := []map[string]any{}
	for i, e := range record.Log {
		message := strings.TrimSuffix(e.Text+": "+e.Error, ": ")
		list = append(list, map[string]any{"Id": i + 1, "RecoveryUID": record.ID, "AuditAt": timestamp(e.At), "Message": message})
	}
	return list, err
}
