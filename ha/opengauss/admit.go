// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"errors"
	"net/netip"
	"slices"

	"github.com/gausskit/gausskit/ha/opengauss/conf"
)

// admit writes the pg_hba.conf rules for the members of both clusters:
//
//   - A trust rule for the operating system user. gs_ctl rewinds over such a session and cannot
//     supply a password. openGauss applies this rule only to its own tools connecting from the
//     addresses in its channels, but it recognizes those tools by the name that they report. Anyone
//     who controls a member's machine can therefore act as the initial user of the other members.
//     The rule is limited to one user, one database and single addresses.
//   - A password rule for Config.User, so that the engines can query each other.
//
// admit also removes such pairs of rules for hosts that are no longer admitted. Clients are
// admitted by Config.Access.
func (e *Engine) admit(ctx context.Context) error {
	before, err := e.accessBefore()
	if err != nil {
		return err
	}
	clients, err := parseAccess(e.accessRules())
	if err != nil {
		return err
	}
	var hosts []netip.Addr
	for _, p := range slices.Concat(e.cfg.Peers, e.admittedServers(), []Peer{e.cfg.self()}) {
		host, err := netip.ParseAddr(p.Host)
		if err != nil {
			return err
		}
		hosts = append(hosts, host.WithZone(""))
	}
	err = conf.EditHBA(ctx, e.path(hbaFile), func(h *conf.HBA) error {
		if err := errors.Join(e.dismiss(ctx, h, hosts), e.admitClients(h, before)); err != nil {
			return err
		}
		for _, host := range hosts {
			for _, r := range e.rulesFor(host) {
				if err := h.SetBefore(r, isOneOf(clients)); err != nil { // insert before the client rules, so that they cannot lock out a member
					return err
				}
			}
		}
		return nil
	})
	if err != nil || slices.Equal(before, e.accessRules()) {
		return err
	}
	return e.recordAccess()
}

// rulesFor returns the rules that admit a member's host.
func (e *Engine) rulesFor(host netip.Addr) []conf.HBARule {
	rule := func(user, method string) conf.HBARule {
		address := conf.HBAToken{Text: netip.PrefixFrom(host, host.BitLen()).String()}
		return conf.HBARule{Type: "host", Databases: conf.Words("postgres"), Users: conf.Words(user), Address: address, Method: method}
	}
	if e.user() == e.userName {
		return []conf.HBARule{rule(e.userName, "trust")}
	}
	return []conf.HBARule{rule(e.userName, "trust"), rule(e.user(), "sha256")}
}

// dismiss removes the rules and channels that an engine wrote for hosts that are not listed in
// keep. It looks for the pair of rules that admit writes for each host, so it also finds rules
// written by an earlier release or copied along with the data.
func (e *Engine) dismiss(ctx context.Context, h *conf.HBA, keep []netip.Addr) error {
	rules := h.Rules()
	has := func(want conf.HBARule) bool {
		return slices.ContainsFunc(rules, func(r conf.HBARule) bool { return r.String() == want.String() })
	}
	var dismissed []string
	for _, r := range rules {
		network, err := netip.ParsePrefix(r.Address.Text)
		if err != nil || slices.Contains(keep, network.Addr()) {
			continue
		}
		if pair := e.rulesFor(network.Addr()); len(pair) == 2 && has(pair[0]) && has(pair[1]) {
			h.Remove(pair[0])
			h.Remove(pair[1])
			dismissed = append(dismissed, network.Addr().String())
		}
	}
	return e.closeCrossChannels(ctx, dismissed) // do this first, because the rules identify the channels
}
