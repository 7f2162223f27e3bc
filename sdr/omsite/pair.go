// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package omsite

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"path"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/plan"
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

// pair returns both clusters as they are recorded.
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
	new, err := p.Connect(s.tool(), n.dataAddress(), old)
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

// channels returns the step that adds channels to the other site's servers and marks the local
// ones.
func (s *Site) channels(other sdr.Site) plan.Step {
	return plan.Step{Name: "channels", Why: "a main standby finds the other site by them, and the others their own cluster",
		Do: s.forEach(func(n *Node) string {
			return "gs_guc set -Z datanode -D " + plan.Quote(n.Dir) + " -c \"replconninfo...='localhost=" + n.Address + " ... remotehost=<each server of " + other.Name() + "> ... iscascade=false iscrossregion=true'\""
		}, func(ctx context.Context, n *Node) error {
			changes, err := s.missingChannels(ctx, n)
			if err != nil {
				return err
			}
			return s.set(ctx, n, beforeRelation, changes)
		}),
		After: []plan.Check{check("each has channels to all of both sites", func(ctx context.Context) (string, error) {
			return s.every(ctx, func(ctx context.Context, n *Node) (string, error) {
				changes, err := s.missingChannels(ctx, n)
				if err == nil && len(changes) > 0 {
					return "replication channels are missing", nil
				}
				return "", err
			})
		})},
		Undo: []plan.Op{do("gs_guc set: put back the settings as they were", func(ctx context.Context) error { return s.putBack(ctx, beforeRelation) })},
	}
}

// rules changes pg_hba.conf of a node for the relation.
func (s *Site) rules(ctx context.Context, n *Node, change func(p gssdr.Relation, h *conf.HBA, user, osUser string) error) error {
	p, r, err := s.pair(ctx)
	if err != nil {
		return err
	}
	if r.User == "" && s.c.Login != nil { // a relation created by gs_sdr
		l, err := s.loginFor(ctx)
		if err != nil {
			return err
		}
		r.User = l.Name
	}
	name, err := s.must(ctx, n, nil, "id", "-un")
	if err != nil {
		return err
	}
	err = s.edit(ctx, n, path.Join(n.Dir, hbaFile), func(text string) (string, error) {
		h := conf.ParseHBA(hbaFile, text)
		if err := change(p, h, r.User, strings.TrimSpace(name)); err != nil {
			return "", err
		}
		return h.String(), nil
	})
	if err != nil {
		return err
	}
	return s.reload(ctx, n)
}

// decides returns the authentication method that applies to all connections from other clusters.
func (s *Site) decides(ctx context.Context, n *Node) (string, error) {
	text, _, err := s.read(ctx, n, path.Join(n.Dir, hbaFile))
	rule, _ := gssdr.Decides(conf.ParseHBA(hbaFile, string(text)))
	return rule.Method, err
}

func admit(p gssdr.Relation, h *conf.HBA, user, osUser string) error {
	ours := p.RewindRules(osUser)
	other := func(x conf.HBARule) bool {
		return !slices.ContainsFunc(ours, func(o conf.HBARule) bool { return o.String() == x.String() })
	}
	for _, rule := range ours {
		if err := h.SetBefore(rule, other); err != nil {
			return err
		}
	}
	return p.Admit(h, user)
}

func withdraw(p gssdr.Relation, h *conf.HBA, user, osUser string) error {
	p.Withdraw(h, user)
	return endRewind(p, h, user, osUser)
}

// endRewind removes the rules that only builds need.
func endRewind(p gssdr.Relation, h *conf.HBA, _, osUser string) error {
	for _, rule := range p.RewindRules(osUser) {
		h.Remove(rule)
	}
	return nil
}

// forBuilds names the nodes that still have the rules for builds.
func (s *Site) forBuilds(ctx context.Context, r record) (string, error) {
	if len(r.Peers) == 0 {
		return "", nil
	}
	return s.every(ctx, func(ctx context.Context, n *Node) (string, error) {
		text, _, err := s.read(ctx, n, path.Join(n.Dir, hbaFile))
		if err != nil {
			return "", err
		}
		for _, rule := range conf.ParseHBA(hbaFile, string(text)).Rules() {
			if rule.Method == "trust" && slices.ContainsFunc(r.Peers, func(a netip.Addr) bool { return rule.Address.Text == netip.PrefixFrom(a, a.BitLen()).String() }) && rule.Databases[0].Text == "all" {
				return hbaFile + " still has a rule for builds: " + rule.String(), nil
			}
		}
		return "", nil
	})
}

func bar(p gssdr.Relation, h *conf.HBA, user, osUser string) error { return p.Bar(h, user, osUser) }

// admitted returns the step that admits the other site's servers with a password.
func (s *Site) admitted(other sdr.Site) plan.Step {
	return plan.Step{Name: "rules", Why: "the first line for replication counts for everybody from the other site",
		Do: s.forEach(func(n *Node) string {
			return "put first in " + path.Join(n.Dir, hbaFile) + ": host replication <user> <each server of " + other.Name() + "> sha256; and, until the end of the task: host all <system's user> <the same> trust"
		}, func(ctx context.Context, n *Node) error { return s.rules(ctx, n, admit) }),
		After: []plan.Check{check("the first line for replication asks for a password, and is for "+other.Name(), s.isAdmitted)},
		Undo: s.forEach(func(n *Node) string { return "take those lines out of " + path.Join(n.Dir, hbaFile) },
			func(ctx context.Context, n *Node) error { return s.rules(ctx, n, withdraw) }),
	}
}

// isAdmitted names the nodes on which a rule is missing or is not first.
func (s *Site) isAdmitted(ctx context.Context) (string, error) {
	p, r, err := s.pair(ctx)
	if err != nil {
		return "", err
	}
	return s.every(ctx, func(ctx context.Context, n *Node) (string, error) {
		name, err := s.must(ctx, n, nil, "id", "-un")
		if err != nil {
			return "", err
		}
		text, _, err := s.read(ctx, n, path.Join(n.Dir, hbaFile))
		if err != nil {
			return "", err
		}
		h := conf.ParseHBA(hbaFile, string(text))
		if err := admit(p, h, r.User, strings.TrimSpace(name)); err != nil || h.String() != string(text) {
			return "the rule is missing or is not first", err
		}
		return "", nil
	})
}

// barred returns the step that locks the other site's servers out.
func (s *Site) barred() plan.Step {
	return plan.Step{Name: "rules", Why: "only a rule keeps a main standby out; the first one for replication counts for all",
		Do: s.forEach(func(n *Node) string {
			return "put first in " + path.Join(n.Dir, hbaFile) + ": host replication <user> <each server of the other site> reject"
		}, func(ctx context.Context, n *Node) error { return s.rules(ctx, n, bar) }),
		After: []plan.Check{check("the first line for replication rejects", func(ctx context.Context) (string, error) {
			return s.every(ctx, func(ctx context.Context, n *Node) (string, error) {
				if method, err := s.decides(ctx, n); err != nil || method != "reject" {
					return "its method is " + method, err
				}
				return "", nil
			})
		})},
	}
}

func sameRelation(r record, partner string, role sdr.Role, peers []netip.Addr, port uint16) bool {
	return r.Partner == partner && r.Role == role && r.PeerPort == port && slices.Equal(r.Peers, peers)
}
