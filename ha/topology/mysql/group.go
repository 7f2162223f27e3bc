// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package mysql

import (
	"net"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/ha/topology"
)

// describeGroup adds the server's Group Replication or Galera membership to m.
func (r *reading) describeGroup(m *topology.Member) {
	switch {
	case r.variables["group_replication_group_name"] != "":
		r.describeGroupReplication(m)
	case r.variables.on("wsrep_on") && r.status.number("wsrep_cluster_size") > 0:
		r.describeGalera(m)
	}
}

func (r *reading) describeGroupReplication(m *topology.Member) {
	g := &topology.Group{Kind: topology.GroupReplication, Name: r.variables["group_replication_group_name"], Size: len(r.group)}
	m.Group, m.State = g, "OFFLINE"
	var leader row
	reachable := 0
	for _, peer := range r.group {
		if peer["member_state"] == "ONLINE" || peer["member_state"] == "RECOVERING" {
			reachable++
		}
		if peer["member_role"] == "PRIMARY" {
			leader = peer
		}
		switch peer["member_id"] {
		case "":
		case m.ID:
			g.Role, m.State = peer["member_role"], peer["member_state"]
		default:
			m.Peers = append(m.Peers, groupAddress(peer))
		}
	}
	g.HasQuorum = 2*reachable > g.Size
	if g.Role == "PRIMARY" || m.Writable || m.Upstream != nil { // 5.7 does not report roles
		return
	}
	m.Role, m.Upstream = topology.Replica, &topology.Upstream{State: topology.Stopped}
	if leader != nil {
		m.Upstream.Address, m.Upstream.ID = groupAddress(leader), leader["member_id"]
	}
	switch m.State {
	case "ONLINE":
		m.Upstream.State, m.Upstream.Applying = topology.Streaming, true
	case "RECOVERING":
		m.Upstream.State, m.Upstream.Applying = topology.Connecting, true
	case "ERROR":
		m.Upstream.State = topology.Failed
	}
}

func groupAddress(peer row) string { return net.JoinHostPort(peer["member_host"], peer["member_port"]) }

func (r *reading) describeGalera(m *topology.Member) {
	m.State = r.status["wsrep_local_state_comment"]
	m.Group = &topology.Group{
		Kind: topology.Galera, Name: r.variables["wsrep_cluster_name"], Size: int(r.status.number("wsrep_cluster_size")),
		HasQuorum: r.status["wsrep_cluster_status"] == "Primary",
	}
	m.Writable = m.Writable && m.Group.HasQuorum
	add := func(host, port string) {
		if address := net.JoinHostPort(host, port); host != "" && !slices.Contains(m.Peers, address) {
			m.Peers = append(m.Peers, address)
		}
	}
	for address := range strings.SplitSeq(r.status["wsrep_incoming_addresses"], ",") {
		if host, port, err := net.SplitHostPort(address); err == nil && port != "0" {
			add(host, port)
		}
	}
	if len(m.Peers) >= m.Group.Size {
		return
	}
	// A member may advertise "AUTO" instead of an address, so also read the hosts from
	// wsrep_cluster_address. The ports in that list are Galera's replication ports.
	nodes, _, _ := strings.Cut(strings.TrimPrefix(r.variables["wsrep_cluster_address"], "gcomm://"), "?")
	for node := range strings.SplitSeq(nodes, ",") {
		if host, _, err := net.SplitHostPort(node); err == nil {
			node = host
		}
		add(strings.Trim(node, "[] "), r.variables["port"])
	}
}
