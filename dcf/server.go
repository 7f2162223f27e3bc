// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dcf

import "github.com/gausskit/gausskit/internal/message/enum"

// Outcome is the result of parsing a dcf_config in the library.
type Outcome uint8

// The outcomes of a [Reading].
const (
	OutcomeNodes   Outcome = iota // accepted; the Reading holds the nodes
	OutcomeRefused                // dcf_start fails with error 800, and the server does not start
	OutcomeEmpty                  // accepted, but no node is listed; dcf_start fails without a message
)

var outcomes = [...]string{"nodes", "refused", "empty"}

// String returns the outcome's code, for example "refused".
func (o Outcome) String() string { return enum.Name(o, outcomes[:]) }

// MarshalText implements [encoding.TextMarshaler] by returning the result of [Outcome.String].
func (o Outcome) MarshalText() ([]byte, error) { return []byte(o.String()), nil }

// ServerNode is a node as the library stores it (dcf_node_t in md_defs.h), with almost no
// validation. It is comparable.
type ServerNode struct {
	Stream   uint32 // 0..63; 0 is accepted here, although elsewhere it means "no stream"
	ID       uint32 // 0..255; dcf_start fails on node 0
	IP       string // any text of up to 63 bytes; a non-numeric address fails later with error 202
	Port     uint32 // the configured port; Listens returns the port that is actually used
	Role     Role
	Weight   uint32 // 0..255; 0 is a voter whose vote has no weight
	Group    uint32
	Priority uint64
}

// Listens returns the port that the node actually uses. The library passes only the low 16 bits to
// the socket layer. If they are 0, dcf_start hangs.
func (n ServerNode) Listens() uint16 { return uint16(n.Port) }

// Reading is the library's interpretation of a dcf_config.
type Reading struct {
	Outcome Outcome
	Nodes   []ServerNode // the nodes read, in order; for OutcomeRefused, those before the error
	Index   int          // element at which the value was refused; -1 for the value as a whole
	Key     string       // key at which the value was refused; may be empty
	Offset  int          // byte offset at which the value was refused or parsing ended
}

// ParseServer parses a dcf_config as the library does (DCF commit 8ad714e8: parse_streams_cfg in
// metadata.c, add_stream_member in md_stream.c). The server itself passes the value to the library
// unparsed. The library matches keys in any case, uses the first of duplicate keys, truncates
// fractions, treats negative groups and priorities as 0, ignores text after the array, and checks
// neither addresses nor ports.
//
// The library reads the value only at the first start. Once dcf_data_path contains metadata,
// dcf_config is ignored (md_init in metadata.c).
func ParseServer(text string) Reading {
	root, end, ok := parseC(text)
	if !ok || root.kind != kindArray {
		return Reading{Outcome: OutcomeRefused, Index: -1, Offset: end}
	}
	r := Reading{Outcome: OutcomeNodes, Index: -1, Offset: end}
	for i := range root.elements {
		e := &root.elements[i]
		n, key, at, ok := serverNode(e)
		if !ok || r.clashes(n) {
			if ok {
				key, at = keyNode, e.get(keyNode).at
			}
			r.Outcome = OutcomeRefused
			r.Index = i
			r.Key = key
			r.Offset = at
			return r
		}
		r.Nodes = append(r.Nodes, n)
	}
	if len(r.Nodes) == 0 {
		r.Outcome = OutcomeEmpty
	}
	return r
}

// clashes reports whether the stream already has a node with this ID.
func (r Reading) clashes(n ServerNode) bool {
	for _, o := range r.Nodes {
		if o.Stream == n.Stream && o.ID == n.ID {
			return true
		}
	}
	return false
}

// serverNode parses one element. It reads the keys in the same order as the library and stops at
// the first value that the library would reject.
func serverNode(e *cvalue) (n ServerNode, key string, at int, ok bool) {
	if e.kind != kindObject {
		return n, "", e.at, false
	}
	refused := func(v *cvalue) int {
		if v == nil {
			return e.at
		}
		return v.at
	}
	n = ServerNode{Weight: DefaultWeight}
	for _, key := range knownKeys {
		v := e.get(key)
		optional := key == keyWeight || key == keyGroup || key == keyPriority
		if v == nil && optional {
			continue
		}
		want := kindNumber
		if key == keyIP || key == keyRole {
			want = kindText
		}
		if v == nil || v.kind != want || !n.set(key, v) {
			return n, key, refused(v), false
		}
	}
	// The library checks these after it has read the whole element (add_stream_member).
	switch {
	case n.Stream > MaxStream:
		return n, keyStream, e.get(keyStream).at, false
	case n.ID > MaxNodeID:
		return n, keyNode, e.get(keyNode).at, false
	case n.Weight > MaxWeight:
		return n, keyWeight, e.get(keyWeight).at, false
	}
	return n, "", 0, true
}

// set stores one value, or reports that the library refuses it.
func (n *ServerNode) set(key string, v *cvalue) bool {
	switch key {
	case keyStream:
		n.Stream = uint32(v.number)
	case keyNode:
		n.ID = uint32(v.number)
	case keyIP:
		n.IP = v.text
		return len(v.text) <= maxIP
	case keyPort:
		n.Port = uint32(v.number)
	case keyRole:
		for r := RoleLeader; r <= RolePassive; r++ {
			if equalFoldASCII(v.text, r.String()) {
				n.Role = r
				return true
			}
		}
		return false
	case keyWeight:
		n.Weight = uint32(v.number)
	case keyGroup:
		n.Group = uint32(max(v.number, 0))
	case keyPriority:
		n.Priority = uint64(max(v.number, 0))
	}
	return true
}

// refersTo returns the ServerNode that corresponds to a strictly parsed node.
func (n Node) refersTo() ServerNode {
	n = n.normal()
	return ServerNode{
		Stream: uint32(n.Stream), ID: uint32(n.ID), Port: uint32(n.Addr.Port()), Role: n.Role,
		Weight: uint32(n.Weight), Group: uint32(n.Group), Priority: uint64(n.Priority),
	}
}
