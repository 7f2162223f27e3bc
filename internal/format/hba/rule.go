// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hba

import (
	"net/netip"
	"slices"
	"strings"
)

// Rule is one line of pg_hba.conf.
type Rule struct {
	kind             string
	databases, users []string // a quoted name keeps its quotes if it would otherwise be a keyword
	address          string
	network          netip.Prefix // valid if the address is numeric
	hasGaps          bool         // the netmask is not contiguous, so the rule may match any address
	method, options  string
	head             string
}

// Parse parses a rule. It returns false for a comment and for a line with too few fields.
func Parse(line string) (r Rule, ok bool) {
	split, _ := Split(line) // the server accepts misplaced commas and quotes
	var fields []string
	for _, f := range split {
		fields = append(fields, line[f.From:f.To])
	}
	method := 4
	if len(fields) > 0 && fields[0] == "local" {
		method = 3
	}
	if len(fields) <= method {
		return Rule{}, false
	}
	r = Rule{kind: fields[0], databases: names(split[1]), users: names(split[2])}
	if r.kind != "local" {
		r.address = split[3].Text()
		r.network, _ = Network(r.address, fields[4]) // stays invalid for a name
		_, isAddr := ParseAddr(r.address)
		if _, isMask := ParseAddr(fields[4]); isAddr && isMask && len(fields) > 5 {
			r.hasGaps, method = !r.network.IsValid(), 5
		}
	}
	r.method = fields[method]
	r.options = strings.Join(fields[method+1:], " ")
	r.head = strings.Join(fields[:method+1], " ")
	return r, true
}

func names(list Field) (all []string) {
	for _, w := range list.Words {
		name := w.Text
		if w.Quoted && (isOpen(name) || name == "all" || name == "replication") {
			name = `"` + name + `"`
		}
		all = append(all, name)
	}
	return all
}

// isOpen reports whether a name stands for a set of names that the rule does not list.
func isOpen(name string) bool {
	return strings.IndexAny(name, "+@/") == 0 || slices.Contains([]string{"sameuser", "samerole", "samegroup"}, name)
}

// String returns the rule without its options, which may contain a password.
func (r Rule) String() string { return r.head }

// Method returns the authentication method.
func (r Rule) Method() string { return r.method }

// AdmitsRemote reports whether the rule may admit a client on another host.
func (r Rule) AdmitsRemote() bool {
	local := r.kind == "local" || r.address == "samehost" || r.address == "localhost" || r.network.Masked().Addr().IsLoopback()
	return !local && r.method != "reject"
}

// RequiresEncryption reports whether the rule matches only encrypted connections.
func (r Rule) RequiresEncryption() bool { return r.kind == "hostssl" || r.kind == "hostgssenc" }

// IsInitdbDefault reports whether this is a rule that gs_initdb writes for a loopback address.
func (r Rule) IsInitdbDefault() bool {
	return r.head == "host all all 127.0.0.1/32 trust" || r.head == "host all all ::1/128 trust"
}

// IsOnlyFor reports whether the rule applies to no user except the given ones.
func (r Rule) IsOnlyFor(users ...string) bool {
	return !slices.ContainsFunc(r.users, func(u string) bool { return !slices.Contains(users, u) })
}

// Hides reports whether r, if it comes first, may apply another method to a connection that the later
// rule matches.
func (r Rule) Hides(later Rule) bool {
	return (r.method != later.method || r.options != later.options) && r.Overlaps(later)
}

// Overlaps reports whether a connection may match both rules.
func (r Rule) Overlaps(o Rule) bool {
	negates := func(a, b string) bool { return a == "hostno"+strings.TrimPrefix(b, "host") }
	if (r.kind == "local") != (o.kind == "local") || negates(r.kind, o.kind) || negates(o.kind, r.kind) {
		return false
	}
	if r.network.IsValid() && o.network.IsValid() && !r.network.Overlaps(o.network) {
		return false
	}
	return mayShare(r.users, o.users, "") && mayShare(r.databases, o.databases, "replication")
}

// mayShare reports whether a name may be in both lists. The keyword apart matches only itself.
func mayShare(a, b []string, apart string) bool {
	isWide := func(name string) bool { return name == "all" || isOpen(name) }
	for _, x := range a {
		for _, y := range b {
			ordinary := x != apart && y != apart
			if x == y || (ordinary && (isWide(x) || isWide(y))) {
				return true
			}
		}
	}
	return false
}

// Covers reports whether r certainly matches every connection that o matches.
func (r Rule) Covers(o Rule) bool {
	if r.kind != o.kind && (r.kind != "host" || o.kind == "local") {
		return false
	}
	inside := r.network.IsValid() && o.network.IsValid() && r.network.Bits() <= o.network.Bits() && r.network.Contains(o.network.Addr())
	sameName := r.address == o.address && !r.network.IsValid()
	if !inside && !sameName && r.address != "all" {
		return false
	}
	return includes(r.users, o.users, "") && includes(r.databases, o.databases, "replication")
}

func includes(a, b []string, apart string) bool {
	return !slices.ContainsFunc(b, func(name string) bool {
		return !slices.Contains(a, name) && (name == apart || !slices.Contains(a, "all"))
	})
}
