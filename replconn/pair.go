// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package replconn

// The server listens on the local endpoint of each of its channels (postmaster.cpp: ParseHaListenAddr),
// so a member can have another address or port for each peer. A different endpoint is taken as intended
// if the peer's channel confirms it, and as a mistake otherwise.

// socket is the address and replication port of an endpoint.
type socket struct {
	host Host
	port uint16
}

func socketOf(e Endpoint) socket { return socket{e.Host.unzoned(), e.Port} }

// pairLinks indexes the links by their two ends.
func (r *rebuilding) pairLinks() {
	r.byEnds = make(map[[2]socket]int, len(r.all))
	for i, l := range r.all {
		r.byEnds[[2]socket{socketOf(l.channel.Local), socketOf(l.channel.Remote)}] = i
	}
}

// reverse returns the link of another member that connects the same two sockets.
func (r *rebuilding) reverse(l link) (back link, ok bool) {
	i, ok := r.byEnds[[2]socket{socketOf(l.channel.Remote), socketOf(l.channel.Local)}]
	if !ok || r.all[i].from == l.from {
		return link{}, false
	}
	return r.all[i], true
}

// hasOwnEndpoint reports whether the peer confirms that a link's local endpoint is not the member's usual one.
func (r *rebuilding) hasOwnEndpoint(l link, usual Endpoint) bool {
	back, ok := r.reverse(l)
	own, seen := l.channel.Local, back.channel.Remote
	return ok && (socketOf(own) != socketOf(usual) || (own.HeartbeatPort == seen.HeartbeatPort && own.ServicePort == seen.ServicePort))
}

// usualEndpoint returns the local endpoint of a member's first link of one kind, preferring a link that the
// peer confirms. It returns nil if the member has no such link.
func (r *rebuilding) usualEndpoint(member int, crossing bool) (first *Endpoint) {
	for i := range r.all {
		l := &r.all[i]
		if l.from != member || l.crosses() != crossing {
			continue
		}
		if _, confirmed := r.reverse(*l); confirmed {
			return &l.channel.Local
		}
		if first == nil {
			first = &l.channel.Local
		}
	}
	return first
}

// checkOwnEndpoints reports a socket for one peer on which another member listens too. [Mesh.Check]
// compares only the usual endpoints.
func (r *rebuilding) checkOwnEndpoints() {
	owner := map[socket]int{}
	for i, m := range r.mesh.Members {
		owner[socketOf(m.Endpoint)], owner[socketOf(m.cross())] = i, i
	}
	for _, l := range r.all {
		m, at := r.mesh.Members[l.from], socketOf(l.channel.Local)
		if _, confirmed := r.reverse(l); !confirmed || at == socketOf(m.Endpoint) || at == socketOf(m.cross()) {
			continue
		}
		if other, taken := owner[at]; taken && other != l.from {
			r.add(l, Conflict{Kind: ConflictPort, Peer: r.name(other), Key: KeyLocalPort, Got: Endpoint{Host: at.host, Port: at.port}.String()})
		}
		owner[at] = l.from
	}
}
