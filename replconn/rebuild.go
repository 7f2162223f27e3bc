// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package replconn

import (
	"slices"
	"strconv"
)

// Rebuild reconstructs a mesh from the settings of all its members and lists every conflict. If
// there are no conflicts, calling [Mesh.Settings] on the result yields settings equivalent to the
// input, although slots and spelling may differ and unknown keys are dropped.
//
// With two sites, pass the members of both. For one site alone, each channel to the other is a
// [ConflictUnknownPeer], because the result lacks that channel. Package lint can check one site.
//
// A member may listen on another address or port for each peer, if the channels of both agree. A
// [Member] has only one endpoint, so the result then has the first one, and describes other channels than
// the input.
//
// Some facts cannot be recovered from the settings: the numbering of two clusters (the first
// member's cluster becomes 0), the SQL client port, which members are cascade standbys under
// streaming disaster recovery, and the details of the member in a single-member mesh. If there are
// conflicts, the result is a best effort: a member whose own settings do not parse gets the
// endpoint that the other members point to.
func Rebuild(all []MemberSettings) (Mesh, []Conflict) {
	r := &rebuilding{mesh: Mesh{Members: make([]Member, len(all))}, links: make(map[[2]int]link)}
	for i, s := range all {
		r.mesh.Members[i].Name = s.Member
	}
	for i, s := range all {
		r.collect(i, s.Settings)
	}
	r.pairLinks()
	r.recovery()
	for i := range all {
		r.localSide(i)
	}
	r.place()
	for _, l := range r.all {
		r.resolve(l)
	}
	r.clusters()
	r.mesh.SharedStorage = r.mesh.Recovery == RecoveryShared && r.inside == 0 && len(all) > 2
	for i := range all {
		for j := range all {
			r.compare(i, j)
		}
	}
	r.checkMesh()
	r.checkOwnEndpoints()
	return r.mesh, r.found
}

// link is a channel from one member to another.
type link struct {
	from    int
	slot    Slot
	channel Channel
}

// crosses reports whether the link points to the other cluster.
func (l link) crosses() bool { return l.slot.IsCrossCluster() || l.channel.IsCrossRegion.Bool() }

type rebuilding struct {
	mesh   Mesh
	all    []link            // in the order found
	links  map[[2]int]link   // keyed by the indexes of the member and its peer
	byEnds map[[2]socket]int // indexes in all, keyed by the local and the remote socket
	broken []link            // the readable parts of invalid settings
	inside int               // number of links within a cluster
	found  []Conflict
}

func (r *rebuilding) name(i int) string { return r.mesh.Members[i].Name }

func (r *rebuilding) add(l link, c Conflict) {
	c.Member, c.Slot = r.name(l.from), l.slot
	r.found = append(r.found, c)
}

// collect parses the settings of one member.
func (r *rebuilding) collect(i int, s Settings) {
	for slot, text := range s.All() {
		l := link{from: i, slot: slot}
		p := parser{text: text}
		v := Value{Channels: p.parse()}
		if len(p.problems) > 0 {
			l.channel, _ = v.Channel()
			r.broken = append(r.broken, l)
			r.add(l, Conflict{Kind: ConflictInvalid, Err: p.err()})
			continue
		}
		if len(v.Channels) > 1 {
			r.add(l, Conflict{Kind: ConflictSeveral, Got: strconv.Itoa(len(v.Channels)), Want: "1"})
		}
		var ok bool
		if l.channel, ok = v.Channel(); !ok {
			continue
		}
		r.all = append(r.all, l)
		if !l.crosses() {
			r.inside++
		}
	}
}

// recovery determines the kind of disaster recovery.
func (r *rebuilding) recovery() {
	for _, l := range r.all {
		kind := RecoveryNone
		switch {
		case l.slot.IsCrossCluster():
			kind = RecoveryShared
		case l.crosses():
			kind = RecoveryStreaming
		default:
			continue
		}
		if r.mesh.Recovery == RecoveryNone {
			r.mesh.Recovery = kind
		} else if r.mesh.Recovery != kind {
			r.add(l, Conflict{Kind: ConflictRecovery, Got: kind.String(), Want: r.mesh.Recovery.String()})
		}
	}
}

// localSide derives a member's endpoint from the local sides of its channels.
func (r *rebuilding) localSide(i int) {
	m := &r.mesh.Members[i]
	inside, cross := r.usualEndpoint(i, false), r.usualEndpoint(i, true)
	for _, l := range r.all {
		usual := inside
		if l.crosses() {
			usual = cross
		}
		if l.from == i && !r.hasOwnEndpoint(l, *usual) {
			r.differ(l, ConflictLocal, -1, l.channel.Local, *usual, false)
		}
	}
	switch {
	case inside != nil:
		m.Endpoint = *inside
	case cross != nil:
		m.Endpoint = *cross
	}
	if inside == nil || cross == nil {
		return
	}
	if cross.Host != inside.Host {
		m.CrossHost = cross.Host
	}
	for _, l := range r.all {
		if l.from == i && l.crosses() {
			if !r.hasOwnEndpoint(l, m.cross()) {
				r.differ(l, ConflictLocal, -1, l.channel.Local, m.cross(), r.mesh.Recovery == RecoveryShared)
			}
			return
		}
	}
}

// differ adds a conflict for each field in which two endpoints differ. The "bare" argument
// indicates that the first endpoint has only a host and a port.
func (r *rebuilding) differ(l link, kind ConflictKind, peer int, got, want Endpoint, bare bool) {
	host, keys := KeyLocalHost, [...]string{KeyLocalPort, KeyLocalHeartbeatPort, KeyLocalService}
	if kind == ConflictRemote {
		host, keys = KeyRemoteHost, [...]string{KeyRemotePort, KeyRemoteHeartbeatPort, KeyRemoteService}
	}
	c := Conflict{Kind: kind}
	if peer >= 0 {
		c.Peer = r.name(peer)
	}
	same := got.Host == want.Host
	if kind == ConflictRemote {
		same = got.Host.SameMachine(want.Host)
	}
	if !same {
		c.Key = host
		c.Got = got.Host.String()
		c.Want = want.Host.String()
		r.add(l, c)
	}
	for i, p := range [...][2]uint16{{got.Port, want.Port}, {got.HeartbeatPort, want.HeartbeatPort}, {got.ServicePort, want.ServicePort}} {
		if bare && i > 0 {
			break
		}
		if p[0] != p[1] {
			c.Key = keys[i]
			c.Got = digits(p[0])
			c.Want = digits(p[1])
			r.add(l, c)
		}
	}
}

// resolve finds the member that a link points to.
func (r *rebuilding) resolve(l link) {
	to := r.listener(l)
	switch {
	case to < 0 && slices.ContainsFunc(r.mesh.Members, r.unknown):
		return // the link may point to the member whose endpoint is unknown
	case to < 0:
		r.add(l, Conflict{Kind: ConflictUnknownPeer, Got: l.channel.Remote.String()})
		return
	case to == l.from:
		r.add(l, Conflict{Kind: ConflictSelf, Got: l.channel.Remote.String()})
		return
	}
	if first, twice := r.links[[2]int{l.from, to}]; twice {
		r.add(l, Conflict{Kind: ConflictDuplicate, Peer: r.name(to), OtherSlot: first.slot})
		return
	}
	r.links[[2]int{l.from, to}] = l
}

// listener returns the member that listens at the link's remote endpoint, or -1. The member that
// owns the link is returned only if no other member matches.
func (r *rebuilding) listener(l link) int {
	if back, ok := r.reverse(l); ok {
		return back.from
	}
	found := -1
	at := l.channel.Remote
	for i, m := range r.mesh.Members {
		if m.Endpoint.Port != at.Port {
			continue
		}
		if !m.Endpoint.Host.SameMachine(at.Host) && !m.cross().Host.SameMachine(at.Host) {
			continue
		}
		if i != l.from {
			return i
		}
		found = i
	}
	return found
}
