// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package rollout

import (
	"net/netip"
	"slices"
	"strconv"

	"github.com/gausskit/gausskit/dcf"
	"github.com/gausskit/gausskit/internal/deploy/keys"
)

const (
	dcfPort   = 16683
	dcfConfig = parameter + dcf.ParamConfig
	dcfNodeID = parameter + dcf.ParamNodeID
	dcfSSL    = parameter + "dcf_ssl"
)

// groupNodes returns the DCF nodes that the members' files list, including those of members that are being added.
func (s *site) groupNodes() (nodes []dcf.Node) {
	for _, n := range slices.Concat(s.established(), s.nodes) {
		config, _ := dcf.Parse(n.current().Text(dcfConfig)) // a host without a file adds none
		for _, one := range config.Nodes {
			if !slices.ContainsFunc(nodes, func(known dcf.Node) bool { return known.Addr == one.Addr }) {
				nodes = append(nodes, one)
			}
		}
	}
	return nodes
}

func nodeAt(nodes []dcf.Node, address string) (dcf.Node, bool) {
	i := slices.IndexFunc(nodes, func(one dcf.Node) bool { return one.Addr.Addr().String() == address })
	if i < 0 {
		return dcf.Node{}, false
	}
	return nodes[i], true
}

// keepGroup replaces init's numbering of the nodes, which follows the list of hosts, with that of the running group.
func keepGroup(n *node, k keys.Keys) {
	s := n.site
	members := where(s.established(), hasDatabase)
	if len(members) == 0 {
		return
	}
	known, highest := s.groupNodes(), 0
	for _, one := range known {
		highest = max(highest, one.ID)
	}
	var group []dcf.Node
	for _, m := range where(s.nodes, hasDatabase) {
		one, ok := nodeAt(known, m.Address)
		if address, err := netip.ParseAddr(m.Address); !ok && err == nil { // init has refused other addresses
			highest++
			one = dcf.Node{ID: highest, Addr: netip.AddrPortFrom(address, dcfPort), Role: dcf.RoleFollower}
		}
		group = append(group, one)
		if m.Name == n.Name {
			k.Set(dcfNodeID, strconv.Itoa(one.ID))
		}
	}
	slices.SortFunc(group, func(a, b dcf.Node) int { return a.ID - b.ID })
	k.Set(dcfConfig, dcf.ConfigOf(group...).Canonical())
	if own, err := dcf.Parse(n.current().Text(dcfConfig)); err == nil && own.Equal(dcf.ConfigOf(group...)) {
		k[dcfConfig] = n.current()[dcfConfig]
	}
	if ssl := members[0].current()[dcfSSL]; ssl != "" { // all servers would have to stop for a change
		k[dcfSSL] = ssl
	}
}

// groupNode returns the number and the address of a member's node, or nil.
func (n *node) groupNode() []string {
	config, _ := dcf.Parse(n.want.Text(dcfConfig)) // a leaver has none
	if one, ok := nodeAt(slices.Concat(config.Nodes, n.site.groupNodes()), n.Address); ok {
		return []string{strconv.Itoa(one.ID), one.Addr.String()}
	}
	return nil
}
