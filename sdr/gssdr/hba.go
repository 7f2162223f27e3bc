// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gssdr

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"

	"github.com/gausskit/gausskit/ha/opengauss/conf"
)

// For a connection between the clusters, openGauss uses the method of the first network replication
// rule in pg_hba.conf, regardless of the rule's user and address (hba.cpp: check_hba_replication).
// If that method is trust, any password is accepted. For replication inside a cluster, the methods
// are ignored. The rules for the other cluster therefore come before all other replication rules.

const (
	methodPassword = "sha256"
	methodReject   = "reject"
)

// Decides returns the pg_hba.conf rule that openGauss applies to all connections between clusters,
// and reports whether that rule rejects clients that have no password. If there is no such rule,
// every client is admitted. Call Decides again after the file changes, because gs_guc sorts the
// file when it adds a rule.
func Decides(h *conf.HBA) (rule conf.HBARule, guarded bool) {
	for _, r := range h.Rules() {
		if forReplication(r) {
			return r, r.Method != "trust"
		}
	}
	return conf.HBARule{}, false
}

func forReplication(r conf.HBARule) bool {
	return r.Type != "local" && slices.Contains(r.Databases, conf.HBAToken{Text: "replication"})
}

// Admit lets the other cluster connect as the given user with password authentication. It adds one
// rule for each server of that cluster, and places these rules before all other replication rules.
// It is idempotent.
func (r Relation) Admit(h *conf.HBA, user string) error { return r.lead(h, user, methodPassword) }

// Bar locks the other cluster out when the relation ends. It turns the rules of [Relation.Admit]
// into reject rules, and removes the rules that gs_sdr wrote for the other cluster's servers. The
// reject rules also block connections from any other cluster until Admit is called again. osUser is
// the system user that runs the local servers. Existing connections stay open.
func (r Relation) Bar(h *conf.HBA, user, osUser string) error {
	for _, rule := range r.toolRules(osUser) {
		h.Remove(rule)
	}
	return r.lead(h, user, methodReject)
}

// Withdraw removes the rules written by [Relation.Admit] and [Relation.Bar]. Use it to abandon the
// setup of a relation. Connections between clusters are then authenticated by the same rule as
// before.
func (r Relation) Withdraw(h *conf.HBA, user string) {
	for _, method := range []string{methodPassword, methodReject} {
		for _, rule := range r.rules(user, method) {
			h.Remove(rule)
		}
	}
}

// RewindRules returns the additional rules that the other cluster's servers need for an incremental
// build. A full build does not need them. In an incremental build, gs_ctl connects without a
// password as osUser, the system user that runs the servers. Root on any of those machines can do
// the same, so remove the rules after the build.
func (r Relation) RewindRules(osUser string) []conf.HBARule {
	all := make([]conf.HBARule, len(r.Remote.Nodes))
	for i, n := range r.Remote.Nodes {
		all[i] = conf.HBARule{Type: "host", Databases: conf.Words("all"), Users: conf.Words(osUser), Address: single(n.DataIP), Method: "trust"}
	}
	return all
}

func (r Relation) lead(h *conf.HBA, user, method string) error {
	if user == "" || len(r.Remote.Nodes) == 0 {
		return fmt.Errorf("%w: pg_hba.conf rules require a user and the other cluster's servers", ErrInvalid)
	}
	ours := r.rules(user, method)
	other := func(x conf.HBARule) bool {
		return forReplication(x) && !slices.ContainsFunc(ours, func(o conf.HBARule) bool { return o.String() == x.String() })
	}
	var errs []error
	for _, rule := range ours {
		errs = append(errs, h.SetBefore(rule, other))
	}
	return errors.Join(errs...)
}

func (r Relation) rules(user, method string) []conf.HBARule {
	token := conf.HBAToken{Text: user, Quoted: user == "all" || user != "" && user[0] == '+'}
	all := make([]conf.HBARule, len(r.Remote.Nodes))
	for i, n := range r.Remote.Nodes {
		all[i] = conf.HBARule{Type: "host", Databases: conf.Words("replication"), Users: []conf.HBAToken{token}, Address: single(n.DataIP), Method: method}
	}
	return all
}

func single(ip netip.Addr) conf.HBAToken {
	return conf.HBAToken{Text: netip.PrefixFrom(ip, ip.BitLen()).String()}
}

// toolRules returns the rules that gs_sdr writes for the other cluster's servers, so that they can
// be removed. They include a rule for each server's whole network, unless the local cluster is in
// that network too. (gs_sdr itself removes the network rule even in that case.)
func (r Relation) toolRules(osUser string) []conf.HBARule {
	line := func(database, user string, address conf.HBAToken, method string) conf.HBARule {
		return conf.HBARule{Type: "host", Databases: conf.Words(database), Users: conf.Words(user), Address: address, Method: method}
	}
	var all []conf.HBARule
	for _, n := range r.Remote.Nodes {
		if _, ours := r.Local.node(n.DataIP); ours {
			continue // both clusters are on this machine
		}
		all = append(all,
			line("all", osUser, single(n.DataIP), "trust"), line("replication", osUser, single(n.DataIP), "trust"),
			line("all", "all", single(n.DataIP), methodPassword))
		if network := wide(n.DataIP); !slices.ContainsFunc(r.Local.Nodes, func(l Node) bool { return network.Contains(l.IP) || network.Contains(l.DataIP) }) {
			all = append(all, line("replication", "all", conf.HBAToken{Text: network.String()}, methodPassword))
		}
	}
	return all
}

// wide returns the network of an address, as gs_sdr guesses it.
func wide(ip netip.Addr) netip.Prefix {
	const bits4, bits6 = 16, 32 // for IPv6, gs_sdr keeps two groups and writes /64
	if ip.Is4() {
		return netip.PrefixFrom(ip, bits4).Masked()
	}
	const written = 64
	return netip.PrefixFrom(netip.PrefixFrom(ip, bits6).Masked().Addr(), written)
}
