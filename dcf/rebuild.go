// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dcf

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/gausskit/gausskit/internal/message/problem"
)

// Rebuild is the inverse of [Mesh.Settings]. It reconstructs the cluster from the settings of all
// servers, and lists the problems in each server's settings and the conflicts between them: the
// same ID on two servers, a server missing from another's list, lists that disagree about a node,
// and parameters that differ. If there are no problems, the settings describe one cluster.
//
// If the lists differ, Rebuild uses the most common one, or the earliest in a tie. A listed node
// whose settings were not provided becomes a member without a name or paths.
func Rebuild(nodes []NodeSettings) (Mesh, Problems) {
	r := rebuilder{nodes: nodes}
	r.found = checkEach(nodes)
	r.parse()
	r.choose()
	r.ids()
	r.lists()
	r.params()
	mesh := r.mesh()
	r.found = append(r.found, sharedPaths(mesh.Members)...)
	return mesh, r.found
}

// nodeConfig is one server's view of the cluster.
type nodeConfig struct {
	NodeSettings
	id     int // dcf_node_id; 0 if it is invalid
	text   string
	config Config
	ok     bool // config was parsed successfully
}

type rebuilder struct {
	nodes   []NodeSettings
	configs []nodeConfig
	chosen  int // index of the server whose list is used; -1 if none
	found   Problems
}

func (r *rebuilder) add(reason Reason, node, key, text, detail string) {
	r.found = append(r.found, Problem{Reason: reason, Node: node, Index: -1, Key: key, Text: text, Offset: -1, Detail: detail})
}

func (r *rebuilder) parse() {
	for _, n := range r.nodes {
		o := nodeConfig{NodeSettings: n, text: n.Settings.Text(ParamConfig)}
		if id, err := n.Settings.NodeID(); err == nil {
			o.id = id
		}
		if o.text == "" {
			if !n.Settings.Enabled() { // with DCF enabled, the missing dcf_config is already reported
				r.add(ReasonNoSettings, n.Name, ParamConfig, "", "")
			}
		} else if config, err := Parse(o.text); err == nil {
			o.config, o.ok = config, true
		}
		if !n.Settings.Enabled() {
			r.add(ReasonDCFNotEnabled, n.Name, ParamEnable, n.Settings.Text(ParamEnable), "")
		}
		r.configs = append(r.configs, o)
	}
}

// choose selects the list that most servers have.
func (r *rebuilder) choose() {
	r.chosen = problem.Most(r.configs, func(a, b nodeConfig) bool { return a.ok && b.ok && a.config.Equal(b.config) })
}

// ids finds servers that have the same dcf_node_id.
func (r *rebuilder) ids() {
	for o, before := range problem.Repeated(r.configs, func(o, before nodeConfig) bool { return o.id != 0 && o.id == before.id }) {
		r.add(ReasonSameID, o.Name, ParamNodeID, strconv.Itoa(o.id), "node "+before.Name)
	}
}

// lists compares each server's node list with the most common list, node by node.
func (r *rebuilder) lists() {
	if r.chosen < 0 {
		return
	}
	ref := r.configs[r.chosen]
	for _, o := range r.configs {
		if !o.ok || o.text == ref.text {
			continue
		}
		before := len(r.found)
		missing := func(on, listed string) func(Node) {
			return func(n Node) {
				r.add(ReasonNotListed, on, ParamConfig, "", fmt.Sprintf("node %d, listed by %s, is missing", n.ID, listed))
			}
		}
		problem.Compare(ref.config.Nodes, o.config.Nodes,
			func(a, b Node) bool { return a.normal().Stream == b.normal().Stream && a.ID == b.ID },
			func(want, got Node) { r.compare(o, ref, got, want) }, missing(o.Name, ref.Name), missing(ref.Name, o.Name))
		if len(r.found) == before {
			r.add(ReasonTextDiffers, o.Name, ParamConfig, "", "differs from "+ref.Name)
		}
	}
	for _, want := range ref.config.Nodes {
		if want.normal().Stream == ServerStream && !slices.ContainsFunc(r.configs, func(o nodeConfig) bool { return o.id == want.ID }) {
			r.add(ReasonNodeUnseen, "", ParamNodeID, strconv.Itoa(want.ID), "listed by "+ref.Name)
		}
	}
}

// compare reports the fields in which two servers' entries for the same node differ.
func (r *rebuilder) compare(o, ref nodeConfig, got, want Node) {
	for _, key := range knownKeys {
		if a, b := got.raw(key), want.raw(key); a != b {
			r.add(ReasonNodesDiffer, o.Name, key, a, fmt.Sprintf("node %d has %s in the list of %s", want.ID, b, ref.Name))
		}
	}
	if a, b := got.extras(), want.extras(); a != b {
		r.add(ReasonNodesDiffer, o.Name, ParamConfig, a, fmt.Sprintf("node %d has %q in the list of %s", want.ID, b, ref.Name))
	}
}

// params compares the parameters that all servers should share. If the values differ, configuration
// sync would overwrite them with the current primary's value.
func (r *rebuilder) params() {
	for p := range Params() {
		if p.Local || p.Kind == KindConfig || p.Name == ParamEnable || len(r.configs) == 0 {
			continue
		}
		ref := r.common(p)
		for _, o := range r.configs {
			if text := o.Settings.Text(p.Name); !p.same(text, ref.Settings.Text(p.Name)) {
				r.add(ReasonParamDiffers, o.Name, p.Name, text, fmt.Sprintf("node %s has %q", ref.Name, ref.Settings.Text(p.Name)))
			}
		}
	}
}

// common returns the first server that has the most frequent value of p.
func (r *rebuilder) common(p Param) nodeConfig {
	return r.configs[problem.Most(r.configs, func(a, b nodeConfig) bool {
		return p.same(a.Settings.Text(p.Name), b.Settings.Text(p.Name))
	})]
}

// mesh builds the resulting Mesh from the servers' settings.
func (r *rebuilder) mesh() Mesh {
	var m Mesh
	if r.chosen < 0 {
		return m
	}
	for _, n := range r.configs[r.chosen].config.Nodes {
		if n.normal().Stream != ServerStream {
			continue
		}
		member := Member{Node: n}
		i := slices.IndexFunc(r.configs, func(o nodeConfig) bool { return o.id == n.ID })
		if i >= 0 {
			o := r.configs[i]
			member.Name = o.Name
			member.DataPath = o.Settings.Text(ParamDataPath)
			member.LogPath = o.Settings.Text(ParamLogPath)
		}
		m.Members = append(m.Members, member)
	}
	for p := range Params() {
		if p.Local || p.Kind == KindConfig || p.Name == ParamEnable {
			continue
		}
		ref := r.common(p)
		if text, set := ref.Settings[p.Name]; set {
			if m.Params == nil {
				m.Params = Settings{}
			}
			m.Params[p.Name] = text
		}
	}
	return m
}
