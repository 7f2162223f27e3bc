// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package render draws a cluster and its problems as text, as a Mermaid flowchart or as an SVG image.
// Names and messages that come from servers are escaped, and never become markup or terminal codes.
package render

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/gausskit/gausskit/ha/topology"
)

// row describes one member in a depth-first listing of the tree. Its strings are already escaped
// for printing.
type row struct {
	address, name, role, state, lag, sync string

	parent   int // index of the parent's row; -1 for a root
	depth    int
	last     bool // the row is the last among its siblings
	primary  bool
	flowing  bool
	severity topology.Severity
	codes    []string
}

// rows lists every member once, starting with the primary. Members that replicate in a ring are
// listed starting from the ring's first member.
func rows(s topology.Snapshot, problems []topology.Problem) []row {
	members := map[string]*topology.Member{}
	children := map[string][]*topology.Member{}
	for i := range s.Members {
		m := &s.Members[i]
		members[m.Address], children[m.Parent] = m, append(children[m.Parent], m)
	}
	problemsOf := map[string][]topology.Problem{}
	for _, p := range problems {
		problemsOf[p.Member] = append(problemsOf[p.Member], p)
	}
	var all []row
	visited := map[string]bool{}
	var visit func(m, top *topology.Member, parent, depth int, last bool)
	visit = func(m, top *topology.Member, parent, depth int, last bool) {
		if visited[m.Address] {
			return
		}
		visited[m.Address] = true
		r := describe(m, members[m.Parent], top, depth)
		r.parent = parent
		r.depth = depth
		r.last = last
		for _, p := range problemsOf[m.Address] {
			r.codes = append(r.codes, printable(string(p.Code)))
			if p.Severity.Rank() > r.severity.Rank() {
				r.severity = p.Severity
			}
		}
		all = append(all, r)
		at := len(all) - 1
		below := slices.DeleteFunc(slices.Clone(children[m.Address]), func(c *topology.Member) bool { return visited[c.Address] })
		for i, child := range below {
			visit(child, top, at, depth+1, i == len(below)-1)
		}
	}
	if primary := s.Primary(); primary != nil {
		visit(primary, primary, -1, 0, true)
	}
	for _, rootsOnly := range []bool{true, false} {
		for i := range s.Members {
			if m := &s.Members[i]; !rootsOnly || members[m.Parent] == nil {
				visit(m, m, -1, 0, true)
			}
		}
	}
	return all
}

func describe(m, parent, top *topology.Member, depth int) row {
	r := row{
		address: printable(m.Address), name: printable(m.Name), role: printable(role(m, depth)), state: printable(state(m)),
		primary: m.Role == topology.Primary, flowing: m.Replicating() || (m.Up() && m.Upstream == nil),
	}
	if m.Up() && top != m && top.Up() && !m.Applied.IsZero() {
		r.lag = "0"
		if behind := m.Applied.Lacks(top.Received); behind != (topology.Distance{}) {
			r.lag = behind.String()
		}
		if m.Upstream != nil && m.Upstream.Lag >= time.Second {
			r.lag += ", " + m.Upstream.Lag.Round(time.Second).String()
		}
	}
	switch {
	case !m.Up():
	case m.Role == topology.Primary && m.Sync.Required > 0:
		r.sync = fmt.Sprintf("needs %d, has %d", m.Sync.Required, m.Sync.Connected)
	case parent != nil && parent.Up() && m.Upstream != nil && m.Receiving():
		r.sync = "async"
		if slices.ContainsFunc(parent.Downstreams, func(d topology.Downstream) bool { return d.Member == m.Address && d.Synchronous }) {
			r.sync = "sync"
		} else if parent.Role == topology.Primary && parent.Sync.Admits(m) {
			r.sync = "potential"
		}
	}
	return r
}

func role(m *topology.Member, depth int) string {
	name := cmp.Or(string(m.Role), "unknown")
	if m.Role == topology.Replica && (m.Kind == topology.PostgreSQL || m.Kind == topology.OpenGauss) {
		name = "standby"
	}
	if m.Role == topology.Replica && (depth > 1 || strings.HasPrefix(m.State, "Cascade")) {
		name = "cascade"
	}
	if m.Group != nil {
		name += " (" + strings.TrimSpace(string(m.Group.Kind)+" "+strings.ToLower(m.Group.Role)) + ")"
	}
	return name
}

func state(m *topology.Member) string {
	switch u := m.Upstream; {
	case m.Down():
		return "down"
	case !m.Up():
		return string(m.Failure)
	case u == nil && m.Writable:
		return "writable"
	case u == nil:
		return "read-only"
	case u.State == topology.Streaming && u.Silent():
		return "silent"
	case u.State == topology.Streaming && !u.Applying:
		return "not applying"
	default:
		return cmp.Or(string(u.State), "unknown")
	}
}

// title describes a cluster in one line.
func title(s topology.Snapshot) string {
	names := map[topology.Kind]string{topology.PostgreSQL: "PostgreSQL", topology.OpenGauss: "openGauss", topology.MySQL: "MySQL", topology.MariaDB: "MariaDB"}
	text := cmp.Or(names[s.Kind], string(s.Kind))
	if primary := s.Primary(); primary != nil && primary.Version != "" {
		text += " " + primary.Version
	} else if at := slices.IndexFunc(s.Members, func(m topology.Member) bool { return m.Version != "" }); at >= 0 {
		text += " " + s.Members[at].Version
	}
	text += ", " + strconv.Itoa(len(s.Members)) + " member"
	if len(s.Members) != 1 {
		text += "s"
	}
	if s.Manager != "" {
		managers := map[topology.Manager]string{topology.Patroni: "Patroni", topology.CM: "CM"}
		text += ", managed by " + cmp.Or(managers[s.Manager], string(s.Manager))
	}
	return printable(text)
}

// printable escapes control characters, bidirectional overrides and invalid UTF-8 as Go does.
func printable(text string) string {
	var b strings.Builder
	for _, r := range text {
		if unicode.IsPrint(r) {
			b.WriteRune(r)
			continue
		}
		b.WriteString(strings.Trim(strconv.QuoteRuneToASCII(r), "'"))
	}
	return b.String()
}

// width returns the number of terminal columns that text occupies. East Asian characters take two.
func width(text string) int {
	n := 0
	for _, r := range text {
		switch {
		case unicode.In(r, unicode.Han, unicode.Hiragana, unicode.Katakana, unicode.Hangul):
			n += 2
		case !unicode.Is(unicode.Mn, r):
			n++
		}
	}
	return n
}

func joined(separator string, parts ...string) string {
	return strings.Join(slices.DeleteFunc(parts, func(part string) bool { return part == "" }), separator)
}

// label returns the lines that describe a member in a diagram.
func (r row) label() []string {
	lag := ""
	if r.lag != "" && r.lag != "0" {
		lag = r.lag + " behind"
	}
	return append([]string{joined("  ", r.address, r.name), joined(", ", r.role, r.state, r.sync, lag)}, r.codes...)
}

// colors returns the fill and the border of a member in a diagram.
func (r row) colors() (fill, border string) {
	switch {
	case r.severity == topology.Critical:
		return "#fde8e8", "#c0262d"
	case r.severity == topology.Warning:
		return "#fdf3dc", "#a66a00"
	case r.primary:
		return "#e4f0fd", "#1f62b5"
	}
	return "#f6f7f9", "#8a929c"
}
