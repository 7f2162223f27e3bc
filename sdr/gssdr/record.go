// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gssdr

import (
	"net/netip"
	"strconv"
	"strings"
)

// JSON keys of the cluster_conf_record file.
const (
	keyLocal  = "localClusterConf"
	keyRemote = "remoteClusterConf"
	keyPort   = "port"
	keyShards = "shards"
	keyIP     = "ip"
	keyDataIP = "dataIp"
	keyShard  = "shardNum"
)

// Record returns the exact text that the tools write to cluster_conf_record, without a trailing
// newline. IPv6 addresses have all eight groups, because the tools reject shorter forms.
func (r Relation) Record() string {
	var b strings.Builder
	b.WriteString(`{"` + keyRemote + `": `)
	r.Remote.record(&b)
	b.WriteString(`, "` + keyLocal + `": `)
	r.Local.record(&b)
	b.WriteString("}")
	return b.String()
}

func (c Cluster) record(b *strings.Builder) {
	b.WriteString(`{"` + keyPort + `": ` + strconv.Itoa(int(c.Port)) + `, "` + keyShards + `": [[`)
	for i, n := range c.Nodes {
		if i > 0 {
			b.WriteString(", ")
		}
		b.WriteString(`{"` + keyIP + `": "` + eightGroups(n.IP) + `", "` + keyDataIP + `": "` + eightGroups(n.DataIP) + `"`)
		if n.Shard != "" {
			b.WriteString(`, "` + keyShard + `": "` + n.Shard + `"`)
		}
		b.WriteString("}")
	}
	b.WriteString("]]}")
}

// eightGroups formats an address in the form that the tools accept.
func eightGroups(a netip.Addr) string {
	if !a.Is6() {
		return addressText(a)
	}
	groups := make([]string, 8)
	bytes := a.As16()
	for i := range groups {
		groups[i] = strconv.FormatUint(uint64(bytes[2*i])<<8|uint64(bytes[2*i+1]), 16)
	}
	return strings.Join(groups, ":")
}

// ParseRecord parses a cluster_conf_record file. The name argument is used in messages. The error
// is an [*InputError].
func ParseRecord(name string, text []byte) (Relation, error) { return ParseJSON(name, text) }

// ParseJSON parses a file for the tools' --json option, which has the format of
// cluster_conf_record. Like the tools, it ignores keys other than those of the two clusters. The
// name argument is used in messages. The error is an [*InputError].
func ParseJSON(name string, text []byte) (Relation, error) {
	in := reading{file: name}
	in.open(text)
	if in.found != nil {
		return Relation{}, in.err()
	}
	root, ok := in.json()
	if !ok {
		return Relation{}, in.err()
	}
	if root.kind != jsonObject {
		in.add(root.value(""), "not a JSON object", `use {"`+keyRemote+`": {...}, "`+keyLocal+`": {...}}`)
		return Relation{}, in.err()
	}
	local, okLocal := in.rawCluster(root, keyLocal)
	remote, okRemote := in.rawCluster(root, keyRemote)
	if !okLocal || !okRemote {
		return Relation{}, in.err()
	}
	rel := in.relation(local, remote)
	return in.result(rel)
}

func (r *reading) result(rel Relation) (Relation, error) {
	if r.found != nil {
		return Relation{}, r.err()
	}
	return rel, nil
}

func (r *reading) rawCluster(root jsonNode, key string) (c rawCluster, ok bool) {
	v, ok := r.member(root, "", key, jsonObject)
	if !ok {
		return c, false
	}
	c.value = value{field: key, at: v.at}
	port, _ := r.member(v, key, keyPort, jsonScalar)
	c.port = value{key + "." + keyPort, port.text, port.at}
	shards, ok := r.member(v, key, keyShards, jsonList)
	if !ok {
		return c, false
	}
	field := key + "." + keyShards
	nodes := shards.list
	if len(nodes) > 0 && nodes[0].kind == jsonList {
		if len(nodes) > 1 {
			r.add(value{field: field, at: shards.at}, "found "+strconv.Itoa(len(nodes))+" shards", "put all nodes into one list: an openGauss cluster has one shard")
		}
		field, nodes = field+"[0]", nodes[0].list
	}
	for i, n := range nodes {
		at := field + "[" + strconv.Itoa(i) + "]"
		if n.kind != jsonObject {
			r.add(n.value(at), "not a node", `use {"`+keyIP+`": "10.0.0.1", "`+keyDataIP+`": "10.0.0.1"}`)
			continue
		}
		ip, _ := r.member(n, at, keyIP, jsonScalar)
		dataIP, _ := r.member(n, at, keyDataIP, jsonScalar)
		shard := n.get(keyShard)
		c.nodes = append(c.nodes, rawNode{
			value{at + "." + keyIP, ip.text, ip.at}, value{at + "." + keyDataIP, dataIP.text, dataIP.at}, value{at + "." + keyShard, shard.text, shard.at},
		})
	}
	return c, true
}

// member returns the value of a key in an object, ignoring case.
func (r *reading) member(n jsonNode, path, key string, kind jsonKind) (jsonNode, bool) {
	field := strings.TrimPrefix(path+"."+key, ".")
	v := n.get(key)
	switch {
	case v.kind == jsonNone && kind == jsonScalar:
		v.at = n.at // a missing value is reported later, when it is validated
		return v, false
	case v.kind == jsonNone:
		r.add(value{field: field, at: n.at}, "missing", n.near(key))
	case v.kind != kind:
		r.add(v.value(field), "found "+v.kind.String(), "want "+kind.String())
	default:
		return v, true
	}
	return jsonNode{at: v.at}, false
}
