// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dcf

import (
	"fmt"
	"slices"
	"strings"
)

// Config is a dcf_config: the nodes of a DCF group, with one element per node and stream. All nodes
// of a group have the same Config.
//
// A parsed Config keeps its text. [Config.String] reproduces it byte for byte, except for the
// values that were changed. The zero Config has no nodes.
type Config struct {
	Nodes []Node

	head string   // text before the first element: "["
	gaps []string // between elements: ","
	tail string   // text after the last element: "]"
}

// ConfigOf returns a configuration with these nodes.
func ConfigOf(nodes ...Node) Config { return Config{Nodes: nodes} }

// Node returns the node with this ID in the stream that openGauss uses, and whether it exists.
func (c Config) Node(id int) (Node, bool) {
	i := c.index(ServerStream, id)
	if i < 0 {
		return Node{}, false
	}
	return c.Nodes[i], true
}

func (c Config) index(stream, id int) int {
	return slices.IndexFunc(c.Nodes, func(n Node) bool {
		return n.ID == id && n.normal().Stream == stream
	})
}

// Equal reports whether two configurations have equal nodes in the same order, ignoring formatting.
func (c Config) Equal(o Config) bool {
	return slices.EqualFunc(c.Nodes, o.Nodes, Node.Equal)
}

// Clone returns a copy that shares no mutable memory with c.
func (c Config) Clone() Config {
	c.Nodes, c.gaps = slices.Clone(c.Nodes), slices.Clone(c.gaps)
	return c
}

// String returns the configuration as JSON. A parsed configuration keeps its formatting, and a
// configuration built in code is written in canonical form.
func (c Config) String() string {
	var b strings.Builder
	b.WriteString(c.opening())
	for i, n := range c.Nodes {
		if i > 0 {
			b.WriteString(c.gap(i - 1))
		}
		b.WriteString(n.String())
	}
	if c.head == "" {
		b.WriteByte(']')
	}
	b.WriteString(c.tail)
	return b.String()
}

// opening returns the text before the first element.
func (c Config) opening() string {
	if c.head == "" {
		return "["
	}
	return c.head
}

// gap returns the text between element i and the next element.
func (c Config) gap(i int) string {
	switch {
	case i < len(c.gaps):
		return c.gaps[i]
	case len(c.gaps) > 0:
		return c.gaps[len(c.gaps)-1]
	default:
		return ","
	}
}

// Canonical returns the configuration in canonical form, which is the form used in the openGauss
// documentation. It has no spaces, and the keys are in the order stream_id, node_id, ip, port,
// role, weight, group, priority, followed by unknown keys. Default weights, groups and priorities
// are omitted, and roles are in upper case.
func (c Config) Canonical() string {
	b := make([]byte, 0, 2+96*len(c.Nodes))
	b = append(b, '[')
	for i, n := range c.Nodes {
		if i > 0 {
			b = append(b, ',')
		}
		b = append(b, n.canonical()...)
	}
	return string(append(b, ']'))
}

// Validate reports all problems that [Parse] and [Config.Check] would find, as [Problems]. It
// returns nil if a group can be started with the configuration.
func (c Config) Validate() error {
	got, err := Parse(c.String())
	if err != nil {
		return err
	}
	if !got.Equal(c) {
		return fmt.Errorf("%w: %s would be parsed as a different configuration", ErrInvalid, quoteShort(c.String()))
	}
	return c.Check().Err()
}

// AppendText implements [encoding.TextAppender] by appending the result of [Config.String]. If
// [Parse] would reject the configuration, it returns an error and appends nothing.
func (c Config) AppendText(b []byte) ([]byte, error) {
	text := c.String()
	if _, err := Parse(text); err != nil {
		return b, err
	}
	return append(b, text...), nil
}

// MarshalText implements [encoding.TextMarshaler] like [Config.AppendText].
func (c Config) MarshalText() ([]byte, error) { return c.AppendText(nil) }

// UnmarshalText implements [encoding.TextUnmarshaler] with [Parse]. On an error
// c is unchanged.
func (c *Config) UnmarshalText(text []byte) error {
	got, err := Parse(string(text))
	if err != nil {
		return err
	}
	*c = got
	return nil
}

// MarshalJSON implements json.Marshaler. The configuration is already JSON.
func (c Config) MarshalJSON() ([]byte, error) { return c.MarshalText() }

// UnmarshalJSON implements json.Unmarshaler with [Parse].
func (c *Config) UnmarshalJSON(text []byte) error { return c.UnmarshalText(text) }
