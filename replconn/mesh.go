// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package replconn

import (
	"cmp"
	"errors"
	"slices"
	"strconv"
)

// Recovery is the kind of disaster recovery between two clusters.
type Recovery uint8

// The kinds of disaster recovery that need channels between clusters.
const (
	// RecoveryNone means a single cluster.
	RecoveryNone Recovery = iota
	// RecoveryStreaming is used by gs_sdr. Among replconninfo1 to 8, the channels within the
	// cluster come first and have iscascade=true. The channels to the other cluster follow and have
	// iscrossregion=true.
	RecoveryStreaming
	// RecoveryShared is used by gs_ddr and by dual clusters on shared storage. Channels to the
	// other cluster are in cross_cluster_replconninfo1 to 8 and have only the four required fields.
	RecoveryShared
)

var recoveries = labels{ // read-only
	RecoveryNone:      {code: "none"},
	RecoveryStreaming: {code: "streaming"},
	RecoveryShared:    {code: "shared"},
}

// String returns "none", "streaming" or "shared".
func (r Recovery) String() string { return recoveries.code("Recovery", uint8(r)) }

// MarshalText implements [encoding.TextMarshaler] and returns the same text as String.
func (r Recovery) MarshalText() ([]byte, error) { return []byte(r.String()), nil }

// UnmarshalText implements [encoding.TextUnmarshaler].
func (r *Recovery) UnmarshalText(text []byte) error {
	i, err := recoveries.find("kind of recovery", text)
	if err == nil {
		*r = Recovery(i)
	}
	return err
}

// Member is one server of a mesh. It is comparable.
type Member struct {
	Name    string
	Cluster int // 0 or 1
	// Endpoint is where the member listens. [DeriveEndpoint] computes it from the SQL client port.
	Endpoint Endpoint
	// CrossHost is the address that the other cluster uses (dataIp in gs_sdr), if it differs from
	// the host in Endpoint. The ports are the same.
	CrossHost Host
	// Cascade marks the member as a cascade standby. This flag is left out of the channel settings in
	// streaming disaster recovery, where iscascade has a different meaning.
	Cascade bool
	// Uwal describes the member's UWAL service. It is included in the channels that point to this
	// member.
	Uwal Uwal
}

// cross returns the endpoint at which the other cluster reaches this member.
func (m Member) cross() Endpoint {
	e := m.Endpoint
	e.Host = cmp.Or(m.CrossHost, e.Host)
	return e
}

// Mesh is one cluster, or two clusters linked by disaster recovery, in which every member has a
// channel to every other member. This is how the cluster tools configure openGauss.
type Mesh struct {
	Members  []Member
	Recovery Recovery
	// SharedStorage indicates that the members of a cluster share their storage and have no
	// channels to each other.
	SharedStorage bool
}

// MemberSettings are the settings of one member.
type MemberSettings struct {
	Member   string
	Settings Settings
}

// Check returns all conflicts in the mesh, in member order. A conflict means that the settings
// cannot be generated or would not work.
func (m Mesh) Check() []Conflict {
	var found []Conflict
	clusters := [2]int{}
	for i, a := range m.Members {
		if a.Name == "" || slices.ContainsFunc(m.Members[:i], func(b Member) bool { return b.Name == a.Name }) {
			found = append(found, Conflict{Kind: ConflictName, Member: a.Name, Got: a.Name})
		}
		if a.Cluster < 0 || a.Cluster > 1 {
			found = append(found, Conflict{Kind: ConflictCluster, Member: a.Name, Got: strconv.Itoa(a.Cluster)})
		} else {
			clusters[a.Cluster]++
		}
		ends := Channel{Local: a.cross(), Remote: a.Endpoint, Uwal: a.Uwal}
		if err := ValueOf(ends, ends.Mirror()).Validate(); err != nil {
			found = append(found, Conflict{Kind: ConflictEndpoint, Member: a.Name, Got: a.Endpoint.String(), Err: once(err)})
		}
		for _, kind := range [2]bool{false, true} {
			if n := m.channels(a, kind); n > SlotsPerKind {
				found = append(found, Conflict{Kind: ConflictTooMany, Member: a.Name, Got: strconv.Itoa(n), Want: strconv.Itoa(SlotsPerKind)})
			}
		}
	}
	two := clusters[0] > 0 && clusters[1] > 0
	if two != (m.Recovery != RecoveryNone) || m.Recovery > RecoveryShared {
		found = append(found, Conflict{Kind: ConflictRecovery, Got: m.Recovery.String()})
	}
	return append(found, m.portConflicts()...)
}

// once removes duplicate problems from an error of [Value.Validate]. Duplicates arise because a
// member's host and ports occur several times in the validated value.
func once(err error) error {
	var all *ParseError
	if !errors.As(err, &all) {
		return err
	}
	var first []Problem
	for _, p := range all.Problems {
		if !slices.ContainsFunc(first, func(q Problem) bool { return q.Reason == p.Reason && q.Text == p.Text }) {
			first = append(first, p)
		}
	}
	return &ParseError{Problems: first}
}

// channels returns how many settings of one kind (replconninfo or cross_cluster_replconninfo) a
// member needs.
func (m Mesh) channels(a Member, crossCluster bool) (n int) {
	for _, b := range m.Members {
		inside := a.Cluster == b.Cluster
		switch {
		case inside && (crossCluster || m.SharedStorage || a.Name == b.Name):
		case !inside && crossCluster != (m.Recovery == RecoveryShared):
		default:
			n++
		}
	}
	return n
}

// portConflicts finds listeners with the same address and port. It ignores the service port,
// because no release of the server listens on it.
func (m Mesh) portConflicts() (found []Conflict) {
	type address struct {
		host Host
		port uint16
	}
	type user struct{ member, key string }
	users := make(map[address]user)
	for _, a := range m.Members {
		for i, e := range [2]Endpoint{a.Endpoint, a.cross()} {
			if e.Host.IsZero() || i > 0 && e == a.Endpoint {
				continue
			}
			for _, l := range [2]struct {
				key  string
				port uint16
			}{{KeyLocalPort, e.Port}, {KeyLocalHeartbeatPort, e.HeartbeatPort}} {
				if l.port == 0 {
					continue
				}
				at, me := address{e.Host.unzoned(), l.port}, user{a.Name, l.key}
				other, taken := users[at]
				if !taken {
					users[at] = me
				} else if other != me {
					found = append(found, Conflict{Kind: ConflictPort, Member: a.Name, Peer: other.member, Key: l.key,
						Got: Endpoint{Host: e.Host, Port: l.port}.String()})
				}
			}
		}
	}
	return found
}

// Settings returns the settings of every member, in member order. A member has one channel in
// canonical form for each peer, starting with the peers in its own cluster. The error is a
// [*MeshError] with all conflicts that [Mesh.Check] finds.
func (m Mesh) Settings() ([]MemberSettings, error) {
	if found := m.Check(); len(found) > 0 {
		return nil, &MeshError{Conflicts: found}
	}
	all := make([]MemberSettings, len(m.Members))
	for i, a := range m.Members {
		all[i] = MemberSettings{Member: a.Name, Settings: m.settingsOf(i)}
	}
	return all, nil
}

func (m Mesh) settingsOf(i int) (s Settings) {
	n := 0
	a := m.Members[i]
	for j, b := range m.Members {
		if i == j || a.Cluster != b.Cluster || m.SharedStorage {
			continue
		}
		n++
		s = s.With(Own(n), m.inside(a, b).String())
	}
	if m.Recovery == RecoveryShared {
		n = 0
	}
	for _, b := range m.Members {
		if a.Cluster == b.Cluster {
			continue
		}
		n++
		slot, c := m.across(n, a, b)
		s = s.With(slot, c.String())
	}
	return s
}

// inside returns the channel from a to b in the same cluster.
func (m Mesh) inside(a, b Member) Channel {
	c := Channel{Local: a.Endpoint, Remote: b.Endpoint, Uwal: b.Uwal}
	switch {
	case m.Recovery == RecoveryStreaming:
		c.IsCascade, c.IsCrossRegion = True, False
	case b.Cascade:
		c.IsCascade = True
	}
	return c
}

// across returns the channel from member a to member b in the other cluster, and the slot that
// holds it. The slot number is n.
func (m Mesh) across(n int, a, b Member) (Slot, Channel) {
	if m.Recovery == RecoveryShared {
		bare := func(e Endpoint) Endpoint { return Endpoint{Host: e.Host, Port: e.Port} }
		return CrossCluster(n), Channel{Local: bare(a.cross()), Remote: bare(b.cross())}
	}
	return Own(n), Channel{Local: a.cross(), Remote: b.cross(), Uwal: b.Uwal, IsCascade: False, IsCrossRegion: True}
}
