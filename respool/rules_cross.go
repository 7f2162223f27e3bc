// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package respool

import (
	"fmt"
	"net/netip"
	"strings"

	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/replconn"
)

// link is one channel from a node to the other cluster.
type link struct {
	from    *nodeView
	name    string
	channel replconn.Channel
}

// cross checks rule 21: the two clusters can connect to each other in both directions.
func (l *linter) cross() {
	var links []link
	for _, n := range l.all() {
		n.slots(func(name, value string) {
			v, err := replconn.Parse(value)
			switch {
			case err != nil:
				l.bad(n, n.guc(name), strings.TrimPrefix(err.Error(), "replconn: "), "use localhost=... localport=... remotehost=... remoteport=...")
			case len(v.Channels) != 1:
				l.bad(n, n.guc(name), fmt.Sprintf("has %d channels, but the server uses only the first", len(v.Channels)), "use one parameter per channel")
			default:
				links = append(links, link{n, name, v.Channels[0]})
			}
		})
	}
	if len(links) == 0 {
		return
	}
	for _, k := range links {
		l.localEnd(k)
		if len(l.sites) != 2 {
			l.needs("the other cluster's files")
			continue
		}
		l.remoteEnd(k, links)
	}
	if len(l.sites) == 2 {
		l.complete(links)
	}
}

// addresses returns the known addresses of a node.
func (l *linter) addresses(n *nodeView) []netip.Addr {
	var all []netip.Addr
	if n.Facts != nil {
		all = append(all, n.Facts.Addresses...)
	}
	if id, err := n.settings.InstanceID(l.dms); err == nil {
		if self, ok := n.url.Instance(id); ok {
			all = append(all, self.Addr.Addr())
		}
	}
	if self, ok := n.nodes.Get(n.id); ok && n.id >= 0 {
		all = append(all, self.Addr.Addr())
	}
	return all
}

// isAt reports whether an endpoint belongs to a node. The port may be the node's port or the next
// one, on which the WAL senders also listen.
func (l *linter) isAt(n *nodeView, e replconn.Endpoint) bool { return l.hostIs(n, e) && portIs(n, e) }

func (l *linter) hostIs(n *nodeView, e replconn.Endpoint) bool {
	for _, a := range l.addresses(n) {
		if e.Host.SameMachine(replconn.HostFrom(a)) {
			return true
		}
	}
	return false
}

func portIs(n *nodeView, e replconn.Endpoint) bool {
	p := n.port("port")
	return p > 0 && (int(e.Port) == p || int(e.Port) == p+1)
}

func (l *linter) localEnd(k link) {
	n, local := k.from, k.channel.Local
	where := n.guc(k.name)
	if len(l.addresses(n)) > 0 && !l.hostIs(n, local) {
		l.bad(n, where, "localhost="+local.Host.String()+" is not this node", fmt.Sprintf("use localhost=%s", l.addresses(n)[0]))
	}
	port := n.port("port")
	switch {
	case port > 0 && !portIs(n, local):
		l.bad(n, where, fmt.Sprintf("localport=%d, but the node's port is %d", local.Port, port), fmt.Sprintf("use localport=%d", port+1))
	case port > 0 && int(local.Port) == port: // postinit.cpp: "Normal user is not allowed to use HA channel!"
		l.warn(n, where, fmt.Sprintf("localport=%d is the port for clients, so only administrators can log in", port),
			fmt.Sprintf("use localport=%d, and the same as remoteport in the other cluster", port+1))
	}
}

func (l *linter) remoteEnd(k link, links []link) {
	n, remote := k.from, k.channel.Remote
	where := n.guc(k.name)
	var peer *nodeView
	for _, o := range l.all() {
		if o.site != n.site && l.isAt(o, remote) {
			peer = o
		}
	}
	if peer == nil {
		l.bad(n, where, remote.String()+" is not a node of the other cluster", "use the address and port of one of its nodes")
		return
	}
	mirrored := false
	for _, o := range links {
		if o.from == peer && l.isAt(n, o.channel.Remote) {
			mirrored = true
		}
	}
	if !mirrored {
		l.bad(n, where, peer.Name+" of the other cluster has no entry for this node", "add one there: "+k.channel.Mirror().String())
	}
	if peer.hba == nil {
		l.needs("pg_hba.conf of the other cluster")
		return
	}
	if addr, ok := k.channel.Local.Host.Addr(); ok && !admits(peer.hba, addr) {
		l.bad(peer, at{file: peer.HBA.Path}, fmt.Sprintf("does not allow connections from %s, which is %s of the other cluster", addr, n.Name),
			fmt.Sprintf("add: host all all %s sha256, and a trust rule for the servers' user", netip.PrefixFrom(addr, addr.BitLen())))
	}
}

// admits reports whether any user may connect from an address.
func admits(h *conf.HBA, addr netip.Addr) bool {
	for _, r := range h.Rules() {
		if r.Type != "local" && r.Method != "reject" && covers(r, addr) {
			return true
		}
	}
	return false
}

func covers(r conf.HBARule, addr netip.Addr) bool {
	text := r.Address.Text
	if text == "all" || text == "samenet" || text == "samehost" && addr.IsLoopback() {
		return true
	}
	if r.Mask != "" {
		mask, err := netip.ParseAddr(r.Mask)
		base, err2 := netip.ParseAddr(text)
		if err != nil || err2 != nil || mask.BitLen() != addr.BitLen() || base.BitLen() != addr.BitLen() {
			return false
		}
		m := mask.AsSlice()
		b := base.AsSlice()
		a := addr.AsSlice()
		for i := range m {
			if b[i]&m[i] != a[i]&m[i] {
				return false
			}
		}
		return true
	}
	p, err := netip.ParsePrefix(text)
	return err == nil && p.Contains(addr)
}

// complete checks for a channel from each node to each node of the other cluster, because any of
// them can become primary after a failover.
func (l *linter) complete(links []link) {
	for _, n := range l.all() {
		for _, o := range l.all() {
			if n.site == o.site || !n.has() || !o.has() || o.port("port") == 0 {
				continue
			}
			found := false
			for _, k := range links {
				found = found || k.from == n && l.isAt(o, k.channel.Remote)
			}
			if !found {
				l.warn(n, at{file: n.Postgres.Path, key: "cross_cluster_replconninfo"},
					"there is no entry for "+o.Name+" of the other cluster, which can become its primary", "add one")
			}
		}
	}
}
