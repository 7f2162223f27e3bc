// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package clusterfile

import (
	"encoding/json"
	"maps"
	"net"
	"slices"
	"strconv"

	"go.yaml.in/yaml/v4"

	"github.com/gausskit/gausskit/internal/deploy/keys"
)

// Text returns the file in YAML.
func (f *File) Text() ([]byte, error) {
	var m mapping
	m.add(true, "cluster", f.Sites[0].Cluster)
	m.add(true, "engine", f.Engine)
	m.add(f.Archive != "", "archive", f.Archive)
	m.add(f.SSHUser != "", "sshUser", f.SSHUser)
	m.add(f.Port != 0 && f.Port != 5432, "port", f.Port)
	m.add(f.Timing != "", "timing", f.Timing)
	m.add(f.Compatibility != "", "compatibility", f.Compatibility)
	m.add(f.TLS && len(f.Sites[0].Keys.Only("tls")) == 0, "tls", true)
	m.add(f.DCF, "dcf", true)
	m.add(len(f.Volumes) > 0, "volumes", f.Volumes)
	m.add(len(f.Tablespaces) > 0, "tablespaces", f.Tablespaces)
	m.addSite(&f.Sites[0])
	if len(f.Sites) > 1 {
		var second mapping
		second.add(true, "cluster", f.Sites[1].Cluster)
		second.addSite(&f.Sites[1])
		m.addNode("secondSite", second.node(0))
	}
	return yaml.Dump(m.node(0), yaml.WithIndent(2), yaml.WithLineWidth(-1))
}

// mapping holds the names and values of a section in order.
type mapping []*yaml.Node

func (m mapping) node(style yaml.Style) *yaml.Node {
	return &yaml.Node{Kind: yaml.MappingNode, Style: style, Content: m}
}

func (m *mapping) addNode(name string, value *yaml.Node) {
	*m = append(*m, &yaml.Node{Kind: yaml.ScalarNode, Value: name}, value)
}

func (m *mapping) add(wanted bool, name string, value any) {
	var document yaml.Node
	text, _ := json.Marshal(value) // callers pass plain data
	if wanted && yaml.Load(text, &document) == nil {
		restyle(document.Content[0])
		m.addNode(name, document.Content[0])
	}
}

// restyle removes JSON's quotes, and the braces of sections that contain others.
func restyle(n *yaml.Node) {
	n.Style = 0
	isFlat := !slices.ContainsFunc(n.Content, func(c *yaml.Node) bool { return c.Kind != yaml.ScalarNode })
	if n.Kind != yaml.ScalarNode && isFlat && len(n.Content) <= 6 {
		n.Style = yaml.FlowStyle
	}
	for _, c := range n.Content {
		restyle(c)
	}
}

func (m *mapping) addKeys(k keys.Keys) {
	tree := k.Tree()
	for _, name := range slices.Sorted(maps.Keys(tree)) {
		m.add(true, name, tree[name])
	}
}

func (m *mapping) addSite(s *Site) {
	hosts := &yaml.Node{Kind: yaml.SequenceNode}
	for _, h := range s.Hosts {
		address := h.Address
		if h.Port != 0 {
			address = net.JoinHostPort(address, strconv.Itoa(h.Port))
		}
		var entry mapping
		entry.add(true, "name", h.Name)
		entry.add(true, "address", address)
		entry.add(h.SSH != "", "ssh", h.SSH)
		entry.add(h.Witness, "witness", true)
		entry.addKeys(h.Keys)
		style := yaml.FlowStyle
		if len(h.Keys) > 2 {
			style = 0
		}
		hosts.Content = append(hosts.Content, entry.node(style))
	}
	m.addNode("hosts", hosts)
	m.addKeys(s.Keys)
}
