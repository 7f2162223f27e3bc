// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package replconn

import "slices"

// place infers the endpoints of members that have no valid settings. The candidates are the remote
// endpoints in other members' channels that match no known member. Assigning an endpoint to one
// member removes a candidate, which may make another member's endpoint unambiguous.
func (r *rebuilding) place() {
	for {
		var silent []int
		for i := range r.mesh.Members {
			if r.mesh.Members[i].Endpoint == (Endpoint{}) {
				silent = append(silent, i)
			}
		}
		found := false
		for _, i := range silent {
			m := &r.mesh.Members[i]
			inside, known := r.sought(i, false, len(silent) == 1)
			cross, crossKnown := r.sought(i, true, len(silent) == 1)
			switch {
			case known && crossKnown && cross.Host != inside.Host:
				m.Endpoint, m.CrossHost = inside, cross.Host
			case known:
				m.Endpoint = inside
			case crossKnown:
				m.Endpoint = cross
			}
			if known || crossKnown {
				found = true
				break // start over, because this assignment removes a candidate for the other members
			}
		}
		if !found {
			return
		}
	}
}

// sought infers the endpoint of member i. It looks for endpoints that other members point to but
// that have no known owner, and succeeds if exactly one could belong to member i. The "crossing"
// argument selects links from the other cluster instead of links within the cluster. The "alone"
// argument is true if i is the only member without an endpoint.
func (r *rebuilding) sought(i int, crossing, alone bool) (at Endpoint, ok bool) {
	for _, l := range r.all {
		there := l.channel.Remote
		switch {
		case l.from == i || l.crosses() != crossing || r.listener(l) >= 0 || !r.canBe(i, there, alone):
		case !ok:
			at, ok = there, true
		case !at.Host.SameMachine(there.Host) || at.Port != there.Port:
			return Endpoint{}, false // ambiguous
		}
	}
	return at, ok
}

// canBe reports whether the endpoint could belong to member i, judging by the parts of the member's
// invalid settings that could be parsed. If nothing could be parsed, i must be the only member
// without an endpoint.
func (r *rebuilding) canBe(i int, at Endpoint, alone bool) bool {
	hint := false
	for _, l := range r.broken {
		own := l.channel.Local
		if l.from != i || own.Host.IsZero() && own.Port == 0 {
			continue
		}
		hint = true
		if (own.Host.IsZero() || own.Host.SameMachine(at.Host)) && (own.Port == 0 || own.Port == at.Port) {
			return true
		}
	}
	return !hint && alone
}

// unread counts a member's settings that do not parse.
func (r *rebuilding) unread(i int) (n int) {
	for _, l := range r.broken {
		if l.from == i {
			n++
		}
	}
	return n
}

// unknown reports whether a member's endpoint is unknown because its settings do not parse.
func (r *rebuilding) unknown(m Member) bool {
	return m.Endpoint == Endpoint{} && slices.ContainsFunc(r.broken, func(l link) bool { return r.name(l.from) == m.Name })
}
