// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gsconf

import (
	"context"
	"net/netip"
	"slices"

	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsdata"
)

// Admission lists the connections that pg_hba.conf must allow.
type Admission struct {
	Hosts   []netip.Addr // hosts of the members of both clusters
	User    string       // database user that the engines log in as
	Clients []string     // client rules, in order

	// Strict refuses to change a file with an invalid line, because a running server might keep its old
	// rules, and with them an access that is being revoked.
	Strict bool

	// Dismissed is called, before the file is saved, with the hosts whose rules are being removed.
	Dismissed func(ctx context.Context, hosts []string) error
}

// Admit writes the pg_hba.conf rules for the members of both clusters:
//
//   - A trust rule for the operating system user. gs_ctl rewinds over such a session and cannot
//     supply a password. openGauss applies this rule only to its own tools connecting from the
//     addresses in its channels, but it recognizes those tools by the name that they report. Anyone
//     who controls a member's machine can therefore act as the initial user of the other members.
//     The rule is limited to one user, one database and single addresses.
//   - A password rule for a.User, so that the engines can query each other.
//
// Admit also removes such pairs of rules for hosts that are no longer admitted. Clients are
// admitted by a.Clients.
func (c *Files) Admit(ctx context.Context, a Admission) error {
	before, err := c.accessBefore()
	if err != nil {
		return err
	}
	clients, err := ParseAccess(a.Clients)
	if err != nil {
		return err
	}
	err = conf.EditHBA(ctx, c.Dir.Path(gsdata.HBAFile), func(h *conf.HBA) error {
		old := h.String()
		if err := c.dismiss(ctx, h, a); err != nil {
			return err
		}
		if err := c.admitClients(h, before, a.Clients); err != nil {
			return err
		}
		for _, host := range a.Hosts {
			for _, r := range c.rulesFor(host, a.User) {
				if err := h.SetBefore(r, isOneOf(clients)); err != nil { // insert before the client rules, so that they cannot lock out a member
					return err
				}
			}
		}
		if a.Strict && h.String() != old {
			return h.Err()
		}
		return nil
	})
	if err != nil {
		return err
	}
	if err := c.copyAccessRecord(a.Clients); err != nil || slices.Equal(before, a.Clients) {
		return err
	}
	return c.recordAccess(a.Clients)
}

// rulesFor returns the rules that admit a member's host.
func (c *Files) rulesFor(host netip.Addr, engineUser string) []conf.HBARule {
	rule := func(user, method string) conf.HBARule {
		address := conf.HBAToken{Text: netip.PrefixFrom(host, host.BitLen()).String()}
		return conf.HBARule{Type: "host", Databases: conf.Words("postgres"), Users: conf.Words(user), Address: address, Method: method}
	}
	if engineUser == c.Dir.UserName {
		return []conf.HBARule{rule(c.Dir.UserName, "trust")}
	}
	return []conf.HBARule{rule(c.Dir.UserName, "trust"), rule(engineUser, "sha256")}
}

// dismiss removes the rules and channels that an engine wrote for hosts that are not listed in
// a.Hosts. It looks for the pair of rules that Admit writes for each host, so it also finds rules
// written by an earlier release or copied along with the data.
func (c *Files) dismiss(ctx context.Context, h *conf.HBA, a Admission) error {
	var dismissed []string
	for _, host := range c.admittedHosts(h, a.User) {
		if slices.Contains(a.Hosts, host) {
			continue
		}
		for _, r := range c.rulesFor(host, a.User) {
			h.Remove(r)
		}
		dismissed = append(dismissed, host.String())
	}
	return a.Dismissed(ctx, dismissed) // do this first, because the rules identify the channels
}

// admittedHosts returns the hosts that have the pair of rules of a member.
func (c *Files) admittedHosts(h *conf.HBA, engineUser string) (hosts []netip.Addr) {
	rules := h.Rules()
	has := func(want conf.HBARule) bool {
		return slices.ContainsFunc(rules, func(r conf.HBARule) bool { return r.String() == want.String() })
	}
	for _, r := range rules {
		network, err := netip.ParsePrefix(r.Address.Text)
		if err != nil || slices.Contains(hosts, network.Addr()) {
			continue
		}
		if pair := c.rulesFor(network.Addr(), engineUser); len(pair) == 2 && has(pair[0]) && has(pair[1]) {
			hosts = append(hosts, network.Addr())
		}
	}
	return hosts
}

// HasMemberRules reports whether pg_hba.conf admits the host of a member. An unreadable file admits none.
func (c *Files) HasMemberRules(engineUser string) bool {
	h, err := conf.OpenHBA(c.Dir.Path(gsdata.HBAFile))
	return err == nil && len(c.admittedHosts(h, engineUser)) > 0
}
