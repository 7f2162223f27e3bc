// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dcf

import (
	"encoding/json"
	"fmt"
	"iter"
	"net/netip"
	"slices"
	"strconv"
	"strings"
)

// Limits of the library (md_defs.h) and of openGauss.
const (
	MaxStream         = 63         // highest stream number; 0 means no stream
	MaxNodeID         = 255        // highest node id; 0 means no node
	MaxNodesPerStream = 32         // maximum number of nodes per stream that the library supports
	MaxServerNodes    = 10         // maximum number of nodes that an openGauss server tracks
	MaxWeight         = 255        // highest weight of a vote
	MaxNumber         = 2147483647 // maximum value of Node.Group and Node.Priority
	ServerStream      = 1          // the stream that openGauss uses
)

// DefaultWeight is the weight of a vote when none is given.
const DefaultWeight = 1

// Node is one element of dcf_config: a node's membership in one stream.
//
// Node is comparable, but == also compares the formatting of a parsed node. Use [Node.Equal] to
// compare only the values. A zero Stream, Weight, Group or Priority means the default.
type Node struct {
	Stream   int            // "stream_id", 1..63, 0 means 1; openGauss uses 1 only
	ID       int            // "node_id", 1..255, unique in the stream
	Addr     netip.AddrPort // "ip" and "port" of the node's own listener; not the database's port
	Role     Role           // "role"; LEADER is only a preference in elections
	Weight   int            // "weight" of the vote, 1..255, 0 means 1
	Group    int            // "group", 0..2147483647; used by dcf_majority_groups and priorities
	Priority int            // "priority", 0..2147483647; the higher one wins a tied election

	form string // the parsed text, which preserves order, spacing and unknown keys
}

// The keys of an element, in the canonical order.
const (
	keyStream   = "stream_id"
	keyNode     = "node_id"
	keyIP       = "ip"
	keyPort     = "port"
	keyRole     = "role"
	keyWeight   = "weight"
	keyGroup    = "group"
	keyPriority = "priority"
)

var (
	requiredKeys = [...]string{keyStream, keyNode, keyIP, keyPort, keyRole}
	knownKeys    = [...]string{keyStream, keyNode, keyIP, keyPort, keyRole, keyWeight, keyGroup, keyPriority}
)

// normal returns n with the defaults filled in and the original text dropped.
func (n Node) normal() Node {
	if n.Stream == 0 {
		n.Stream = ServerStream
	}
	if n.Weight == 0 {
		n.Weight = DefaultWeight
	}
	n.form = ""
	return n
}

// Votes returns the weight of the node's vote, or 0 for a non-voting node.
func (n Node) Votes() int {
	if !n.Role.IsVoter() {
		return 0
	}
	return n.normal().Weight
}

// Equal reports whether two nodes have the same values after defaults are applied, and the same
// unknown keys in the same order.
func (n Node) Equal(o Node) bool {
	return n.normal() == o.normal() && n.extras() == o.extras()
}

// Extras yields the keys that this package does not know, with their values as
// JSON, in order. The library ignores them.
func (n Node) Extras() iter.Seq2[string, string] {
	return func(yield func(string, string) bool) {
		more := true
		n.members(func(m member) {
			if more && !slices.Contains(knownKeys[:], m.key) {
				more = yield(m.key, n.form[m.valueAt:m.valEnd])
			}
		})
	}
}

// Extra returns the JSON value of an unknown key, and whether the key is present.
func (n Node) Extra(key string) (string, bool) {
	for k, v := range n.Extras() {
		if k == key {
			return v, true
		}
	}
	return "", false
}

// WithExtra returns a copy of the node in which an extra key, one that the DCF library does not
// use, is set to a JSON value. An existing key keeps its position, a new key is appended, and an
// empty value removes the key. It returns an error if the library knows the key or if the value is
// not valid JSON.
func (n Node) WithExtra(key, value string) (Node, error) {
	for _, known := range knownKeys {
		if strings.EqualFold(key, known) {
			return Node{}, fmt.Errorf("dcf: cannot set extra key %q: the library uses this key; set the Node field instead", key)
		}
	}
	if value != "" && !json.Valid([]byte(value)) {
		return Node{}, fmt.Errorf("dcf: cannot set extra key %q: %s is not JSON", key, quoteShort(value))
	}
	text, found := n.String(), false
	sc := scanner{s: text}
	var b strings.Builder
	b.WriteByte('{')
	add := func(key, value string) {
		if b.Len() > 1 {
			b.WriteByte(',')
		}
		b.WriteString(key + ":" + value)
	}
	sc.object(func(m member) {
		switch raw := text[m.valueAt:m.valEnd]; {
		case m.key != key:
			add(quote(m.key), raw)
		case value != "" && !found:
			add(quote(m.key), value)
			found = true
		}
	})
	if value != "" && !found {
		add(quote(key), value)
	}
	b.WriteByte('}')
	n.form = b.String()
	return n, nil
}

// members calls the given function for every JSON member of the node's parsed text.
func (n Node) members(each func(member)) {
	if n.form != "" {
		sc := scanner{s: n.form}
		sc.object(each)
	}
}

// extras writes the unknown members without spaces: `,"key":value`.
func (n Node) extras() string {
	var b strings.Builder
	for key, value := range n.Extras() {
		b.WriteString("," + quote(key) + ":")
		b.WriteString(compact(value))
	}
	return b.String()
}

// compact removes the white space between the tokens of a JSON value.
func compact(raw string) string {
	if !strings.ContainsAny(raw, " \t\r\n") {
		return raw
	}
	var b strings.Builder
	inText := false
	for i := 0; i < len(raw); i++ {
		c := raw[i]
		switch {
		case inText && c == '\\':
			b.WriteByte(c)
			i++ // the scanner has checked that another byte follows
			b.WriteByte(raw[i])
			continue
		case c == '"':
			inText = !inText
		case !inText && (c == ' ' || c == '\t' || c == '\r' || c == '\n'):
			continue
		}
		b.WriteByte(c)
	}
	return b.String()
}

// raw returns the JSON of one known key.
func (n Node) raw(key string) string {
	n = n.normal()
	switch key {
	case keyStream:
		return strconv.Itoa(n.Stream)
	case keyNode:
		return strconv.Itoa(n.ID)
	case keyIP:
		if !n.Addr.Addr().IsValid() {
			return `""`
		}
		return quote(n.Addr.Addr().String())
	case keyPort:
		return strconv.Itoa(int(n.Addr.Port()))
	case keyRole:
		return quote(n.Role.String())
	case keyWeight:
		return strconv.Itoa(n.Weight)
	case keyGroup:
		return strconv.Itoa(n.Group)
	default:
		return strconv.Itoa(n.Priority)
	}
}

// canonical writes the element in the canonical form, with its unknown keys
// at the end.
func (n Node) canonical() string {
	b := make([]byte, 0, 128)
	b = append(b, '{')
	for _, key := range knownKeys {
		raw := n.raw(key)
		if key == keyWeight && raw == "1" || (key == keyGroup || key == keyPriority) && raw == "0" {
			continue
		}
		if len(b) > 1 {
			b = append(b, ',')
		}
		b = append(b, '"')
		b = append(b, key...)
		b = append(b, '"', ':')
		b = append(b, raw...)
	}
	b = append(b, n.extras()...)
	return string(append(b, '}'))
}

// String returns the element as JSON. A parsed node keeps its order, spacing, spelling and unknown
// keys. Only changed values are rewritten, and new values are appended.
func (n Node) String() string {
	if n.form == "" {
		return n.canonical()
	}
	old, _ := parseNode(n.form) // the text has already been validated
	if old == n {
		return n.form
	}
	var b strings.Builder
	at := 0
	last := 0
	seen := map[string]bool{}
	n.members(func(m member) {
		seen[m.key] = true
		last = m.valEnd
		if slices.Contains(knownKeys[:], m.key) && old.raw(m.key) != n.raw(m.key) {
			b.WriteString(n.form[at:m.valueAt])
			b.WriteString(n.raw(m.key))
			at = m.valEnd
		}
	})
	b.WriteString(n.form[at:last])
	comma, colon := n.style()
	for _, key := range knownKeys {
		if !seen[key] && old.raw(key) != n.raw(key) {
			b.WriteString(comma + `"` + key + `"` + colon + n.raw(key))
		}
	}
	b.WriteString(n.form[last:])
	return b.String()
}

// style returns the comma and colon separators as they were written in the parsed text. It takes
// the comma from between the first two members and the colon from after the first key.
func (n Node) style() (comma, colon string) {
	comma, colon = ",", ":"
	end, count := 0, 0
	n.members(func(m member) {
		count++
		switch count {
		case 1:
			sc := scanner{s: n.form, i: m.keyAt}
			sc.text()
			colon = n.form[sc.i:m.valueAt]
		case 2:
			comma = n.form[end:m.keyAt]
		}
		end = m.valEnd
	})
	return comma, colon
}
