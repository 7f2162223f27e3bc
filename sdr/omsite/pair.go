// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package omsite

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"path"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/replconn"
	"github.com/gausskit/gausskit/sdr"
	"github.com/gausskit/gausskit/sdr/gssdr"
)

// peersOf returns the addresses of the servers that a site reports, and their common port.
func peersOf(st sdr.State) (all []netip.Addr, port uint16, err error) {
	for _, m := range st.Members {
		a, err := netip.ParseAddrPort(m.Address)
		if err != nil {
			return nil, 0, fmt.Errorf("%s: server %s: address %q: want an IP address and a port", st.Cluster, m.Name, m.Address)
		}
		if port != 0 && a.Port() != port {
			return nil, 0, fmt.Errorf("%s: servers use ports %d and %d, but all must use the same port", st.Cluster, port, a.Port())
		}
		port = a.Port()
		all = append(all, a.Addr().Unmap())
	}
	if len(all) == 0 {
		return nil, 0, fmt.Errorf("%s does not report its servers", st.Cluster)
	}
	return all, port, nil
}

// cluster describes this site as openGauss's tools do.
func (s *Site) cluster() gssdr.Cluster {
	c := gssdr.Cluster{Port: uint16(s.c.Port)}
	for _, n := range s.nodes() {
		c.Nodes = append(c.Nodes, gssdr.Node{IP: n.address(), DataIP: n.dataAddress()})
	}
	return c
}

// pair returns the description of both clusters from the saved relation record.
func (s *Site) pair(ctx context.Context) (gssdr.Relation, record, error) {
	r, err := s.load(ctx)
	if err == nil && len(r.Peers) == 0 {
		err = errors.New("no server of the other site is recorded")
	}
	return s.pairOf(r), r, err
}

func (s *Site) pairOf(r record) gssdr.Relation {
	p := gssdr.Relation{Local: s.cluster(), Remote: gssdr.Cluster{Port: r.PeerPort}}
	for _, a := range r.Peers {
		p.Remote.Nodes = append(p.Remote.Nodes, gssdr.Node{IP: a, DataIP: a})
	}
	return p
}

// channelsIn reads the channels of a postgresql.conf.
func channelsIn(text string) replconn.Settings {
	f := conf.Parse(confFile, text)
	var all replconn.Settings
	for slot := range replconn.Slots() {
		if set, ok := f.Get(slot.String()); ok {
			all = all.With(slot, set.Value)
		}
	}
	return all
}

// missingChannels returns the channel settings that a server lacks for this relation.
func (s *Site) missingChannels(ctx context.Context, n *Node) (map[string]*string, error) {
	p, _, err := s.pair(ctx)
	if err != nil {
		return nil, err
	}
	text, err := s.configuration(ctx, n)
	if err != nil {
		return nil, err
	}
	old := channelsIn(text)
	new, err := p.Connect(s.procedures().tool(), n.dataAddress(), old)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", n.Name, err)
	}
	changes := map[string]*string{}
	for slot := range replconn.Slots() {
		if value := new.Get(slot); value != old.Get(slot) {
			changes[slot.String()] = &value
			if value == "" {
				changes[slot.String()] = nil
			}
		}
	}
	return changes, nil
}

// rules changes pg_hba.conf of a node for the relation.
func (s *Site) rules(ctx context.Context, n *Node, change func(p gssdr.Relation, h *conf.HBA, user, osUser string) error) error {
	p, r, err := s.pair(ctx)
	if err != nil {
		return err
	}
	name, err := s.must(ctx, n, nil, "id", "-un")
	if err != nil {
		return err
	}
	// A relation that gs_sdr created has no recorded user. Its only new rule is the one that rejects the
	// other site, and the server ignores the user of that rule.
	osUser := strings.TrimSpace(name)
	user := cmp.Or(r.User, osUser)
	err = s.edit(ctx, n, path.Join(n.Dir, hbaFile), func(text string) (string, error) {
		h := conf.ParseHBA(hbaFile, text)
		if err := change(p, h, user, osUser); err != nil {
			return "", err
		}
		return h.String(), nil
	})
	if err != nil {
		return err
	}
	return s.reload(ctx, n)
}

// endRewind removes the pg_hba.conf rules that were added only for gs_ctl build.
func endRewind(p gssdr.Relation, h *conf.HBA, _, osUser string) error {
	for _, rule := range p.RewindRules(osUser) {
		h.Remove(rule)
	}
	return nil
}

// remainingBuildRules names the nodes whose pg_hba.conf still has the rules that were added for
// gs_ctl build.
func (s *Site) remainingBuildRules(ctx context.Context, r record) (string, error) {
	if len(r.Peers) == 0 {
		return "", nil
	}
	return s.every(ctx, func(ctx context.Context, n *Node) (string, error) {
		text, _, err := s.read(ctx, n, path.Join(n.Dir, hbaFile))
		if err != nil {
			return "", err
		}
		for _, rule := range conf.ParseHBA(hbaFile, string(text)).Rules() {
			if rule.Method == "trust" && slices.ContainsFunc(r.Peers, func(a netip.Addr) bool {
				return rule.Address.Text == netip.PrefixFrom(a, a.BitLen()).String()
			}) && rule.Databases[0].Text == "all" {
				return hbaFile + " still has a rule for builds: " + rule.String(), nil
			}
		}
		return "", nil
	})
}

func sameRelation(r record, partner string, role sdr.Role, peers []netip.Addr, port uint16) bool {
	return r.Partner == partner && r.Role == role && r.PeerPort == port && slices.Equal(r.Peers, peers)
}
