// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dcf

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/gausskit/gausskit/internal/message/problem"
)

// Member is one server of a DCF cluster. It is comparable.
type Member struct {
	Name     string // unique display name of the server; not part of any setting
	Node     Node   // the member's entry in the dcf_config stream that the server uses
	DataPath string // dcf_data_path; absolute and not shared with another server
	LogPath  string // dcf_log_path; absolute, or empty to log into DataPath
}

// Mesh is a whole DCF cluster, with both the shared and the per-server settings.
type Mesh struct {
	Members []Member // in the same order as in dcf_config
	Params  Settings // parameters common to all servers, excluding dcf_config and the local parameters
}

// NodeSettings are the settings of one server.
type NodeSettings struct {
	Name     string   // name of the server, used in reports
	Settings Settings // its parameters
}

// Config returns the dcf_config that every member has.
func (m Mesh) Config() Config {
	nodes := make([]Node, len(m.Members))
	for i, member := range m.Members {
		nodes[i] = member.Node
	}
	return ConfigOf(nodes...)
}

// Settings returns the settings of every member, in member order: enable_dcf, dcf_node_id,
// dcf_config, both paths, and the shared parameters. If anything is invalid, it returns only an
// error of type [Problems] that lists every problem.
func (m Mesh) Settings() ([]NodeSettings, error) {
	text := m.Config().Canonical()
	found := m.check()
	all := make([]NodeSettings, len(m.Members))
	own := func(member Member, s Settings) {
		s[ParamEnable] = "on"
		s[ParamConfig] = text
		s[ParamNodeID] = strconv.Itoa(member.Node.ID)
		s[ParamDataPath] = member.DataPath
		s[ParamLogPath] = member.LogPath
	}
	for i, s := range problem.Own(m.Members, m.Params, own) {
		all[i] = NodeSettings{m.Members[i].Name, s}
	}
	if len(all) == 0 {
		found = append(found, m.Config().Check()...)
	}
	found = append(found, checkEach(all)...)
	if err := found.Err(); err != nil {
		return nil, err
	}
	return all, nil
}

// check finds missing or duplicate names, and parameters that are not allowed in the shared Params.
func (m Mesh) check() Problems {
	var found Problems
	add := func(r Reason, node, key, text, detail string) {
		found = append(found, Problem{Reason: r, Node: node, Index: -1, Key: key, Text: text, Offset: -1, Detail: detail})
	}
	for name, why := range problem.Names(m.Members, func(m Member) string { return m.Name }) {
		add(ReasonBadName, name, "", name, why)
	}
	for _, name := range slices.Sorted(maps.Keys(m.Params)) {
		if p, ok := ParamByName(name); ok && (p.Local || p.Kind == KindConfig || name == ParamEnable) {
			add(ReasonMemberParam, "", name, m.Params[name], "")
		}
	}
	return append(found, sharedPaths(m.Members)...)
}

// sharedPaths finds members on the same machine that use the same data directory.
func sharedPaths(members []Member) Problems {
	var found Problems
	for i, a := range members {
		for _, b := range members[:i] {
			if a.DataPath == "" || a.Node.Addr.Addr() != b.Node.Addr.Addr() {
				continue
			}
			if strings.TrimRight(a.DataPath, "/") == strings.TrimRight(b.DataPath, "/") {
				found = append(found, Problem{Reason: ReasonSamePath, Node: a.Name, Index: -1, Key: ParamDataPath, Text: a.DataPath,
					Offset: -1, Detail: "node " + b.Name + " on the same machine uses it"})
			}
		}
	}
	return found
}

// checkEach checks the settings of each node separately. Problems in the shared node list are
// reported only once, for the first node.
func checkEach(nodes []NodeSettings) Problems {
	return problem.OfEach(nodes, func(n NodeSettings) []Problem { return n.Settings.Check() },
		func(p Problem) bool { return p.Index >= 0 || p.Offset >= 0 || p.Key == keyRole },
		func(p Problem, n NodeSettings) Problem {
			p.Node = n.Name
			return p
		})
}
