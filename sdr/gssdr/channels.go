// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gssdr

import (
	"errors"
	"fmt"
	"net/netip"

	"github.com/gausskit/gausskit/replconn"
)

// Mesh returns the servers of both clusters, named by their addresses, and the channels between
// them. The mesh uses the same parameters that the tool sets on each server: replconninfo1 to 8 for
// gs_sdr, and cross_cluster_replconninfo1 to 8 for gs_ddr.
func (r Relation) Mesh(t Tool) (replconn.Mesh, error) {
	if err := r.Check(); err != nil {
		return replconn.Mesh{}, err
	}
	m := replconn.Mesh{Recovery: replconn.RecoveryStreaming}
	if t == DDR {
		m.Recovery, m.SharedStorage = replconn.RecoveryShared, true
	}
	for i, c := range []Cluster{r.Local, r.Remote} {
		for _, n := range c.Nodes {
			m.Members = append(m.Members, replconn.Member{
				Name: n.IP.String(), Cluster: i, Endpoint: c.endpoint(t, n.IP), CrossHost: replconn.HostFrom(n.DataIP),
			})
		}
	}
	return m, nil
}

// endpoint returns the address at which a server listens for other servers. With gs_ddr this is the
// SQL port.
func (c Cluster) endpoint(t Tool, ip netip.Addr) replconn.Endpoint {
	host := replconn.HostFrom(ip)
	if t == DDR {
		return replconn.Endpoint{Host: host, Port: c.Port}
	}
	e, _ := replconn.DeriveEndpoint(host, c.Port) // Check has validated the port
	return e
}

// Connect returns the settings that a server of the local cluster needs for the relation. The
// argument self is one of the server's addresses, and the argument now holds the server's current
// settings. Channels within the cluster are flagged as not cross-region but are otherwise
// preserved, including fields unknown to this package. The channels to the other cluster are listed
// next, and replace the channels of any earlier relation.
func (r Relation) Connect(t Tool, self netip.Addr, now replconn.Settings) (replconn.Settings, error) {
	if err := r.Check(); err != nil {
		return now, err
	}
	node, ok := r.Local.node(self)
	if !ok {
		return now, fmt.Errorf("%w: %s is not an address of the local cluster", ErrInvalid, self)
	}
	inside, across, err := channels(t, now)
	if err != nil {
		return now, err
	}
	local := r.Local.endpoint(t, node.IP)
	if len(inside) > 0 {
		local = inside[0].channel.Local
	}
	local.Host = replconn.HostFrom(node.DataIP)

	last, next := 0, cleared(t, now)
	if n := len(inside); n > 0 {
		last = inside[n-1].slot.Number()
	}
	if last+len(r.Remote.Nodes) > replconn.SlotsPerKind {
		for i := range inside { // gs_sdr adds channels after the highest slot in use, and never fills a gap
			inside[i].slot = replconn.Own(i + 1)
		}
		last = len(inside)
	}
	if last+len(r.Remote.Nodes) > replconn.SlotsPerKind {
		return now, fmt.Errorf("%w: the server has %d channels in its own cluster and needs %d more, but the maximum is %d",
			ErrInvalid, last, len(r.Remote.Nodes), replconn.SlotsPerKind)
	}
	for _, x := range inside {
		next = next.With(x.slot, x.marked(replconn.True, replconn.False))
	}
	for i, n := range r.Remote.Nodes {
		c := replconn.Channel{Local: local, Remote: r.Remote.endpoint(t, n.DataIP)}
		slot := replconn.Own(last + i + 1)
		if t == DDR {
			slot = replconn.CrossCluster(i + 1)
		} else {
			c.IsCascade, c.IsCrossRegion = replconn.False, replconn.True
		}
		for _, old := range across {
			if old.channel.Remote.Host == c.Remote.Host {
				c.Uwal = old.channel.Uwal
				c.SSLMode = old.channel.SSLMode
				c.Extra = old.channel.Extra
			}
		}
		next = next.With(slot, c.String())
	}
	return next, nil
}

// Disconnect returns the settings that a server needs when the relation ends: the channels to the
// other cluster are removed, and the flags that [Relation.Connect] added to the channels within the
// cluster are cleared. This neither closes an existing connection nor prevents the other cluster
// from reconnecting; see [Relation.Bar].
func Disconnect(t Tool, now replconn.Settings) (replconn.Settings, error) {
	inside, _, err := channels(t, now)
	if err != nil {
		return now, err
	}
	next := cleared(t, now)
	for _, x := range inside {
		flags := [2]replconn.Flag{x.channel.IsCascade, x.channel.IsCrossRegion}
		if flags[1] == replconn.False { // gs_sdr set these flags, so iscascade does not indicate a cascade standby
			flags = [2]replconn.Flag{}
		}
		next = next.With(x.slot, x.marked(flags[0], flags[1]))
	}
	return next, nil
}

func (c Cluster) node(ip netip.Addr) (Node, bool) {
	for _, n := range c.Nodes {
		if ip := ip.Unmap().WithZone(""); n.IP == ip || n.DataIP == ip {
			return n, true
		}
	}
	return Node{}, false
}

// entry is a replconninfo setting that contains a channel.
type entry struct {
	slot    replconn.Slot
	text    string
	channel replconn.Channel
}

// marked returns the entry's text with the given flags, or unchanged if it already has them.
func (e entry) marked(cascade, crossRegion replconn.Flag) string {
	c := e.channel
	if c.IsCascade == cascade && c.IsCrossRegion == crossRegion {
		return e.text
	}
	c.IsCascade, c.IsCrossRegion = cascade, crossRegion
	return c.String()
}

// channels splits a server's channels into local and cross-cluster ones. A gs_ddr relation does not
// touch the local ones.
func channels(t Tool, now replconn.Settings) (inside, across []entry, err error) {
	var errs []error
	for slot, text := range now.All() {
		if slot.IsCrossCluster() != (t == DDR) {
			continue
		}
		v, err := replconn.Parse(text)
		if err != nil {
			errs = append(errs, &replconn.SlotError{Slot: slot, Err: err})
			continue
		}
		c, ok := v.Channel()
		switch {
		case !ok: // only whitespace
		case t == DDR || c.IsCrossRegion.Bool():
			across = append(across, entry{slot, text, c})
		default:
			inside = append(inside, entry{slot, text, c})
		}
	}
	return inside, across, errors.Join(errs...)
}

// cleared returns a copy of the settings in which all slots that the tool writes are empty.
func cleared(t Tool, now replconn.Settings) replconn.Settings {
	for slot := range replconn.Slots() {
		if slot.IsCrossCluster() == (t == DDR) {
			now = now.With(slot, "")
		}
	}
	return now
}
