// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gssdr

import (
	"net/netip"
	"strconv"
	"strings"

	"github.com/gausskit/gausskit/internal/format/plaintext"
	"github.com/gausskit/gausskit/replconn"
)

// Relation describes two clusters from the point of view of one of them.
type Relation struct {
	Local, Remote Cluster
}

// Cluster is one of the two clusters of a [Relation].
type Cluster struct {
	// Port is the port for SQL clients, 1 to [MaxPort]. It is the same on all nodes.
	Port  uint16
	Nodes []Node // one for each database server
}

// Node is a machine with a database server.
type Node struct {
	IP     netip.Addr // address that tools use within the node's own cluster
	DataIP netip.Addr // address used by the other cluster for replication; often equal to IP
	// Shard is the value of "shardNum" in the tools' JSON files, or empty if that key is missing.
	Shard string
}

// MaxPort is the highest client port that a cluster can use, because its servers also need the next
// five ports.
const MaxPort = 65530

// maxNodes is the maximum number of servers in both clusters together, because each server needs a
// channel to every other one.
const maxNodes = replconn.SlotsPerKind + 1

// Mirror returns the relation from the other cluster's point of view.
func (r Relation) Mirror() Relation { return Relation{Local: r.Remote, Remote: r.Local} }

// Check validates a relation in the same way as the parsers. The error is an [*InputError].
func (r Relation) Check() error {
	var in reading
	in.relation(r.Local.raw("local"), r.Remote.raw("remote"))
	return in.err()
}

// rawCluster is a cluster whose values have not been validated.
type rawCluster struct {
	value // the input value that holds the whole cluster
	port  value
	nodes []rawNode
}

type rawNode struct{ ip, dataIP, shard value }

func (c Cluster) raw(name string) rawCluster {
	none := func(field, text string) value { return value{name + "." + field, text, -1} }
	raw := rawCluster{value: value{name, "", -1}, port: none("Port", strconv.Itoa(int(c.Port)))}
	for i, n := range c.Nodes {
		at := "Nodes[" + strconv.Itoa(i) + "]."
		raw.nodes = append(raw.nodes, rawNode{none(at+"IP", addressText(n.IP)), none(at+"DataIP", addressText(n.DataIP)), none(at+"Shard", n.Shard)})
	}
	return raw
}

func addressText(a netip.Addr) string {
	if !a.IsValid() {
		return ""
	}
	return a.String()
}

// relation parses the values of two clusters and reports every problem.
func (r *reading) relation(local, remote rawCluster) Relation {
	rel := Relation{r.cluster(local), r.cluster(remote)}
	if n := len(rel.Local.Nodes) + len(rel.Remote.Nodes); n > maxNodes {
		r.add(remote.value, "the two clusters have "+strconv.Itoa(n)+" servers, but a server can have channels to only "+
			strconv.Itoa(replconn.SlotsPerKind)+" others", "omit some servers of the other cluster; its main standby connects to one of those that are listed")
	}
	const ports = 5 // number of ports that a server uses above its SQL port
	if p, q := int(rel.Local.Port), int(rel.Remote.Port); p == 0 || q == 0 || p > q+ports || q > p+ports {
		return rel
	}
	ours := map[netip.Addr]bool{}
	for _, n := range rel.Local.Nodes {
		ours[n.DataIP] = true
	}
	for i, n := range rel.Remote.Nodes {
		if n.DataIP.IsValid() && ours[n.DataIP] {
			r.add(remote.nodes[i].dataIP, "the local cluster has this address, with ports that overlap", "use the addresses of the other cluster")
		}
	}
	return rel
}

func (r *reading) cluster(raw rawCluster) Cluster {
	c := Cluster{Port: r.port(raw.port)}
	if len(raw.nodes) == 0 {
		r.add(raw.value, "the cluster has no nodes", "list the addresses of its servers")
	}
	ips, dataIPs := map[netip.Addr]bool{}, map[netip.Addr]bool{}
	for _, n := range raw.nodes {
		node := Node{IP: r.address(n.ip, ips), DataIP: r.address(n.dataIP, dataIPs), Shard: n.shard.text}
		if strings.Trim(node.Shard, "0123456789") != "" {
			r.add(n.shard, "not a number", "")
		}
		c.Nodes = append(c.Nodes, node)
	}
	return c
}

func (r *reading) port(v value) uint16 {
	text := tidy(v.text)
	if whole, ok := strings.CutSuffix(text, ".0"); ok { // spreadsheets may append ".0" to an integer
		text = whole
	}
	n, err := strconv.ParseUint(text, 10, 16)
	if err == nil && n > 0 && n <= MaxPort {
		return uint16(n)
	}
	fix := "use the port for SQL clients, 1 to " + strconv.Itoa(MaxPort)
	switch {
	case text == "":
		r.add(v, "the port is missing", fix)
	case err != nil && strings.Trim(text, "0123456789") != "":
		r.add(v, "not a valid port", fix)
	default:
		r.add(v, "a server cannot use this port together with the five above it", fix)
	}
	return 0
}

// address parses an IP address and reports it as a duplicate if it is already in the seen map.
func (r *reading) address(v value, seen map[netip.Addr]bool) netip.Addr {
	text := strings.Trim(tidy(v.text), "[]")
	a, err := netip.ParseAddr(text)
	a = a.Unmap()
	switch {
	case text == "":
		r.add(v, "the address is missing", "")
	case err != nil && strings.Contains(text, "/"):
		r.add(v, "this is a network address", "use the server's address without the prefix length")
	case err != nil && strings.Count(text, ":") == 1:
		r.add(v, "not an IP address", "omit the port")
	case err != nil:
		r.add(v, "not an IP address", "host names cannot be used here")
	case a.Zone() != "" || a.IsUnspecified() || a.IsMulticast():
		r.add(v, "other machines cannot reach a server at this address", "use the server's own address")
	case seen[a]:
		r.add(v, "another node of the cluster has this address", "each server needs its own machine")
	default:
		seen[a] = true
		return a
	}
	return netip.Addr{}
}

// tidy replaces typographic characters in a value and trims whitespace.
func tidy(text string) string { return strings.TrimSpace(plaintext.Typed(text)) }
