// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package replconn

import "slices"

// clusters assigns each member to one of two clusters. An internal link puts two members in the
// same cluster, and a cross-cluster link puts them in different clusters. In each group of linked
// members, the first member is assigned to cluster 0.
func (r *rebuilding) clusters() {
	side := make([]int, len(r.mesh.Members)) // 1 or 2; 0 if not yet assigned
	for start := range side {
		if side[start] != 0 {
			continue
		}
		side[start] = 1
		for queue := []int{start}; len(queue) > 0; queue = queue[1:] {
			i := queue[0]
			for j := range side {
				want, linked := r.sideOf(i, j, side[i])
				switch {
				case !linked:
				case side[j] == 0:
					side[j] = want
					queue = append(queue, j)
				case side[j] != want && i < j:
					l, ok := r.links[[2]int{i, j}]
					if !ok {
						l = r.links[[2]int{j, i}]
					}
					r.add(l, Conflict{Kind: ConflictCluster, Peer: r.name(i + j - l.from)})
				}
			}
		}
	}
	for i, s := range side {
		r.mesh.Members[i].Cluster = s - 1
	}
}

// sideOf infers the cluster of member j from the links between j and i, given that member i is in
// cluster s.
func (r *rebuilding) sideOf(i, j, s int) (side int, linked bool) {
	l, ok := r.links[[2]int{i, j}]
	if !ok {
		l, ok = r.links[[2]int{j, i}]
	}
	if ok && l.crosses() {
		s = 3 - s
	}
	return s, ok
}

// compare checks the link from member i to member j against the reverse link and against the known
// properties of j.
func (r *rebuilding) compare(i, j int) {
	l, there := r.links[[2]int{i, j}]
	back, returns := r.links[[2]int{j, i}]
	a, b := r.mesh.Members[i], &r.mesh.Members[j]
	switch {
	case i == j:
		return
	case !there:
		if r.needed(i, j) && !returns && i < j && !r.unknown(a) && !r.unknown(*b) && !(r.explained(i) && r.explained(j)) {
			r.found = append(r.found, Conflict{Kind: ConflictUnlinked, Member: a.Name, Peer: b.Name})
		}
		return
	case !returns && r.explained(j):
	case !returns:
		r.add(l, Conflict{Kind: ConflictOneSided, Peer: b.Name})
	case l.crosses() != back.crosses() && i < j:
		r.add(l, Conflict{Kind: ConflictFlags, Peer: b.Name, OtherSlot: back.slot, Key: KeyIsCrossRegion,
			Got: FlagOf(l.crosses()).String(), Want: FlagOf(back.crosses()).String()})
	}
	want := b.Endpoint
	if l.crosses() {
		want = b.cross()
	}
	if returns && r.hasOwnEndpoint(back, want) {
		want = back.channel.Local
	}
	r.differ(l, ConflictRemote, j, l.channel.Remote, want, l.slot.IsCrossCluster())
	r.flags(l, j)
	r.uwal(l, j)
}

// needed reports whether member i requires a channel to member j.
func (r *rebuilding) needed(i, j int) bool {
	if r.mesh.Members[i].Cluster == r.mesh.Members[j].Cluster {
		return i != j && !r.mesh.SharedStorage
	}
	return r.mesh.Recovery != RecoveryNone
}

// explained reports whether member i has no channels because all of its settings failed to parse.
// The parse errors have already been reported, so the missing channels need not be reported too.
func (r *rebuilding) explained(i int) bool {
	broken, missing := r.unread(i), 0
	for j := range r.mesh.Members {
		if _, there := r.links[[2]int{i, j}]; there {
			return false
		} else if r.needed(i, j) {
			missing++
		}
	}
	return broken > 0 && missing <= broken
}

// flags checks iscascade. Without streaming disaster recovery, the flag marks the peer as a cascade
// standby, and all channels to that peer must agree. With streaming disaster recovery, it marks a
// channel within the cluster.
func (r *rebuilding) flags(l link, to int) {
	b := &r.mesh.Members[to]
	got := l.channel.IsCascade.Bool()
	want := got
	switch {
	case l.slot.IsCrossCluster():
	case r.mesh.Recovery == RecoveryStreaming:
		want = !l.crosses()
	case r.firstTo(l, to):
		b.Cascade = got
	default:
		want = b.Cascade
	}
	if got != want {
		r.add(l, Conflict{Kind: ConflictFlags, Peer: b.Name, Key: KeyIsCascade, Got: FlagOf(got).String(), Want: FlagOf(want).String()})
	}
}

// firstTo reports whether the owner of link l is the first member in the list that has a
// replconninfo channel to the given peer. Cross-cluster channels are ignored.
func (r *rebuilding) firstTo(l link, to int) bool {
	for i := range l.from {
		if first, ok := r.links[[2]int{i, to}]; ok && !first.slot.IsCrossCluster() {
			return false
		}
	}
	return true
}

// uwal checks that all channels to a peer agree on its UWAL service.
func (r *rebuilding) uwal(l link, to int) {
	b, got := &r.mesh.Members[to], l.channel.Uwal
	if l.slot.IsCrossCluster() {
		return
	}
	if r.firstTo(l, to) {
		b.Uwal = got
		return
	}
	c := Conflict{Kind: ConflictRemote, Peer: b.Name}
	if got.NodeID != b.Uwal.NodeID {
		c.Key = KeyRemoteNodeID
		c.Got = digits(got.NodeID)
		c.Want = digits(b.Uwal.NodeID)
		r.add(l, c)
	}
	if got.Host != b.Uwal.Host {
		c.Key = KeyRemoteUwalHost
		c.Got = got.Host.String()
		c.Want = b.Uwal.Host.String()
		r.add(l, c)
	}
	if got.Port != b.Uwal.Port {
		c.Key = KeyRemoteUwalPort
		c.Got = digits(got.Port)
		c.Want = digits(b.Uwal.Port)
		r.add(l, c)
	}
}

// checkMesh records name, port and disaster recovery conflicts in the rebuilt mesh. A member
// without channels also lacks an endpoint, but that is already reported as missing links.
func (r *rebuilding) checkMesh() {
	for _, c := range r.mesh.Check() {
		if c.Kind == ConflictName || c.Kind == ConflictPort {
			r.found = append(r.found, c)
		}
	}
	if r.mesh.Recovery != RecoveryNone && !slices.ContainsFunc(r.mesh.Members, func(m Member) bool { return m.Cluster == 1 }) {
		r.found = append(r.found, Conflict{Kind: ConflictRecovery, Got: r.mesh.Recovery.String()})
	}
}
