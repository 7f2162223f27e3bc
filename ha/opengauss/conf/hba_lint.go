// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package conf

import (
	"fmt"
	"net/netip"
	"slices"
)

// LintHBA reports the problems in a pg_hba.conf: lines that the server rejects, rules that an
// earlier rule shadows, and trust rules for remote addresses. The server applies such trust rules
// only to its own tools.
func LintHBA(h *HBA) []Problem {
	var found []Problem
	before := ruleIndex{lines: h.lines, byKey: map[ruleKey][]int{}}
	for i, l := range h.lines {
		if l.err != nil {
			found = append(found, Problem{h.name, i + 1, "", ReasonSyntax, l.err.Error()})
		}
		if !l.active || l.err != nil {
			continue
		}
		if k, shadowed := before.covering(l.rule); shadowed {
			found = append(found, Problem{h.name, i + 1, l.rule.Type, ReasonShadowed, fmt.Sprintf("line %d already matches all its connections", k+1)})
		} else {
			before.add(i) // a shadowed rule is never the first to cover another
		}
		if l.rule.Method == "trust" && l.rule.Type != "local" && !l.rule.isLoopback() {
			found = append(found, Problem{h.name, i + 1, l.rule.Type, ReasonTrust,
				"the server refuses remote connections with trust, except from its own tools"})
		}
	}
	return found
}

func (r HBARule) isLoopback() bool {
	p, ok := r.prefix()
	return (ok && p.Addr().IsLoopback()) || r.Address.is("samehost") || r.Address.Text == "localhost"
}

// ruleIndex finds the rules that can cover another, so that not every pair of rules is compared.
type ruleIndex struct {
	lines    []hbaLine
	byKey    map[ruleKey][]int
	prefixes []int // the prefix lengths in byKey
}

// ruleKey is one database and one user of a rule, with either its network or its other address.
type ruleKey struct {
	database, user, address HBAToken
	network                 netip.Prefix
}

func (x *ruleIndex) add(line int) {
	r := x.lines[line].rule
	key := ruleKey{address: r.Address}
	if network, ok := r.prefix(); ok {
		key = ruleKey{network: network}
		if !slices.Contains(x.prefixes, network.Bits()) {
			x.prefixes = append(x.prefixes, network.Bits())
		}
	}
	const maxKeys = 1000
	databases := r.Databases
	if len(databases)*len(r.Users) > maxKeys {
		databases = Words("all") // every search includes this key
	}
	for _, database := range databases {
		for _, user := range r.Users {
			key.database, key.user = database, user
			x.byKey[key] = append(x.byKey[key], line)
		}
	}
}

// covering returns the first line whose rule covers r.
func (x *ruleIndex) covering(r HBARule) (line int, found bool) {
	all := HBAToken{Text: "all"}
	keys := []ruleKey{{address: r.Address}, {address: all}}
	if network, ok := r.prefix(); ok {
		for _, bits := range x.prefixes {
			keys = append(keys, ruleKey{network: netip.PrefixFrom(network.Addr(), bits).Masked()})
		}
	}
	var candidates []int
	for _, key := range keys {
		for _, names := range [][2]HBAToken{{r.Databases[0], r.Users[0]}, {r.Databases[0], all}, {all, r.Users[0]}, {all, all}} {
			key.database, key.user = names[0], names[1]
			candidates = append(candidates, x.byKey[key]...)
		}
	}
	slices.Sort(candidates)
	for _, k := range candidates {
		if x.lines[k].rule.covers(r) {
			return k, true
		}
	}
	return 0, false
}
