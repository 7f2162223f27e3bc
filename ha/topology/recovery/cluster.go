// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package recovery

import (
	"maps"
	"slices"
	"time"

	"github.com/gausskit/gausskit/ha/topology"
)

// Cluster holds all the inputs for planning an operation on a cluster.
type Cluster struct {
	Snapshot topology.Snapshot `json:"snapshot"`
	State    State             `json:"state"`
	Evidence Evidence          `json:"evidence"`
	Traits   map[string]Traits `json:"traits,omitempty"` // by address
	Policy   Policy            `json:"policy"`
	// Operator is used only to check which operations the driver supports. If it is nil, every
	// operation is refused.
	Operator topology.Operator `json:"-"`
}

// Promotion specifies how strongly a member is preferred when a new primary is chosen.
type Promotion string

// The promotion rules. The zero value is the same as Neutral.
const (
	Prefer  Promotion = "prefer"
	Neutral Promotion = "neutral"
	Avoid   Promotion = "avoid" // promote only if there is no other candidate
	Never   Promotion = "never"
)

// Valid reports whether p is one of the rules, or empty.
func (p Promotion) Valid() bool {
	return slices.Contains([]Promotion{"", Prefer, Neutral, Avoid, Never}, p)
}

func (p Promotion) rank() int { return map[Promotion]int{Prefer: -1, Avoid: 1, Never: 2}[p] }

// Traits holds the settings that operators have assigned to a member.
type Traits struct {
	Zone      string            `json:"zone,omitempty"`
	Region    string            `json:"region,omitempty"`
	Promotion Promotion         `json:"promotion,omitempty"`
	Tags      map[string]string `json:"tags,omitempty"`
	// StandbyName is the member's name in synchronous_standby_names. It is needed if the server does
	// not report that name.
	StandbyName string `json:"standby_name,omitempty"`
	// Downtime excludes the member from promotion and from automatic repairs.
	Downtime bool `json:"downtime,omitempty"`
}

// Policy holds a cluster's recovery settings.
type Policy struct {
	Automatic     bool     `json:"automatic,omitempty"`       // automatic recovery is on
	SameZone      bool     `json:"same_zone,omitempty"`       // fail over only within the primary's zone
	AllowUnfenced bool     `json:"allow_unfenced,omitempty"`  // fail over even if an asynchronous primary cannot be fenced
	Rebuild       bool     `json:"rebuild,omitempty"`         // a rejoin may fall back to a full copy if no acknowledged commit is lost
	Hooks         []Moment `json:"hooks,omitempty"`           // the events for which hooks are configured
	SameRegion    bool     `json:"same_region,omitempty"`     // fail over only within the primary's region
	CoPrimaryOnly bool     `json:"co_primary_only,omitempty"` // replace one of two co-primaries only with the other
	ManualWrites  bool     `json:"manual_writes,omitempty"`   // a failover leaves a MySQL or MariaDB primary read-only
	// MaxLoss bounds the known loss that a failover accepts.
	MaxLoss LossLimit `json:"max_loss,omitzero"`
}

// State holds the facts about a cluster that cannot be read from its servers. The caller must
// persist it.
type State struct {
	Primary string            `json:"primary,omitempty"`
	Former  map[string]Former `json:"former,omitempty"` // former primaries that have not yet rejoined as replicas
	// Strays lists the members that were promoted while the recorded primary was still running. They
	// are not accepted as the cluster's primary, and they are not fenced automatically.
	Strays []string `json:"strays,omitempty"`
	// Detached are the replicas that an operation has detached and not yet attached.
	Detached []string `json:"detached,omitempty"`
	// Promoting is a member whose promotion has an unknown outcome.
	Promoting string `json:"promoting,omitempty"`
	// ReadOnly is true if the primary is still read-only because an operation has not yet enabled
	// writes.
	ReadOnly bool `json:"read_only,omitempty"`
	// Names holds each member's last known standby name, because a server may not report that name
	// while it is a primary.
	Names map[string]string `json:"names,omitempty"`
	// Stalled lists the replicas that a failover could not promote. The next attempt prefers others.
	Stalled []string `json:"stalled,omitempty"`
	// TLS holds the TLS options with which each MySQL or MariaDB member last replicated, because a
	// promotion removes them from the server.
	TLS map[string]topology.ChannelTLS `json:"tls,omitempty"`
	// ReadOnlyAtStart reports that a MySQL or MariaDB member was once seen to start read-only. That
	// suggests the same for the members that do not reveal it.
	ReadOnlyAtStart bool `json:"read_only_at_start,omitempty"`
}

// Former describes a replaced primary.
type Former struct {
	// Inferred is true if the change of primary was detected by polling and no recorded operation
	// caused it.
	Inferred bool `json:"inferred,omitempty"`
	// NoLoss reports that the new primary has every commit that this former primary acknowledged.
	NoLoss bool `json:"no_loss,omitempty"`
	Fenced bool `json:"fenced,omitempty"`
	// Rejoining reports that a rejoin has begun, and may have left the server stopped.
	Rejoining bool `json:"rejoining,omitempty"`
	// NeedsRebuild reports that a rejoin failed because the member needs a full copy. This prevents
	// retries, which would each save another copy of the member's WAL and eventually fill its disk.
	NeedsRebuild bool `json:"needs_rebuild,omitempty"`
}

// Clone returns a copy that shares nothing with s.
func (s State) Clone() State {
	s.Former, s.Names = maps.Clone(s.Former), maps.Clone(s.Names)
	s.Strays, s.Detached = slices.Clone(s.Strays), slices.Clone(s.Detached)
	s.Stalled, s.TLS = slices.Clone(s.Stalled), maps.Clone(s.TLS)
	return s
}

// replace records a change of primary.
func (s *State) replace(primary string, old Former) {
	if s.Primary != "" && s.Primary != primary {
		put(&s.Former, s.Primary, old)
	}
	if s.Promoting != "" && s.Promoting != primary {
		put(&s.Former, s.Promoting, Former{})
	}
	s.Primary = primary
	s.Promoting = ""
	s.ReadOnly = false
	s.Stalled = nil
	s.settle(primary)
}

// settle records that a member has reached its intended place in the replication tree.
func (s *State) settle(address string) {
	delete(s.Former, address)
	s.Strays, s.Detached = without(s.Strays, address), without(s.Detached, address)
}

// Track returns the state updated with the result of a poll. It picks up external changes, such as
// a manual failover. It must not be called while an operation is running, or with a snapshot that
// is older than the state.
func (s State) Track(now topology.Snapshot) State {
	s = s.Clone()
	s.dropUnknown(now)
	if m := now.Member(s.Promoting); m != nil && isPrimary(m) {
		s.replace(m.Address, Former{})
		s.ReadOnly = !m.Writable
	} else if next := s.successor(now); next != nil {
		s.replace(next.Address, Former{Inferred: true})
	}
	primary := now.Member(s.Primary)
	for i := range now.Members {
		m := &now.Members[i]
		if m.Name != "" && m.Role == topology.Replica {
			put(&s.Names, m.Address, m.Name)
		}
		s.ReadOnlyAtStart = s.ReadOnlyAtStart || (m.Binlog != nil && m.Binlog.ReadOnlyAtStart)
		switch {
		case !m.Up():
		case m == primary:
			s.ReadOnly = s.ReadOnly && !m.Writable
		case m.Role != topology.Primary:
			s.trackReplica(now, m)
		case primary != nil:
			s.trackSecondPrimary(now, m, primary)
		}
	}
	return s
}

func (s *State) dropUnknown(now topology.Snapshot) {
	gone := func(address string) bool { return now.Member(address) == nil }
	maps.DeleteFunc(s.Former, func(address string, _ Former) bool { return gone(address) })
	maps.DeleteFunc(s.Names, func(address, _ string) bool { return gone(address) })
	s.Strays, s.Detached = slices.DeleteFunc(s.Strays, gone), slices.DeleteFunc(s.Detached, gone)
	maps.DeleteFunc(s.TLS, func(address string, _ topology.ChannelTLS) bool { return gone(address) })
	if gone(s.Promoting) {
		s.Promoting = ""
	}
	if gone(s.Primary) {
		s.Primary = ""
	}
}

func (s *State) trackReplica(now topology.Snapshot, m *topology.Member) {
	delete(s.Former, m.Address)
	s.Strays = without(s.Strays, m.Address)
	if m.Receiving() && top(now, m) == s.Primary {
		s.Detached, s.Stalled = without(s.Detached, m.Address), without(s.Stalled, m.Address)
		if s.Promoting == m.Address {
			s.Promoting = ""
		}
		delete(s.TLS, m.Address)
		if m.Binlog != nil && m.Binlog.TLS.Enabled {
			put(&s.TLS, m.Address, m.Binlog.TLS)
		}
	}
}

func (s *State) trackSecondPrimary(now topology.Snapshot, m, primary *topology.Member) {
	former, known := s.Former[m.Address]
	// The timeline history also identifies a former primary, even if the stored state was lost.
	leftBehind := slices.ContainsFunc(primary.Received.History, func(f topology.Fork) bool { return f.Timeline == m.Received.Timeline })
	switch {
	case known && m.Writable:
		// The former primary may have acknowledged new commits, unless it still has too few synchronous
		// replicas connected to do so.
		former.Fenced = false
		former.NoLoss = former.NoLoss && m.Sync.Strict() && stillConnected(now, m) < m.Sync.Required
		s.Former[m.Address] = former
	case known:
	case leftBehind && followers(now, m) == 0 && followers(now, primary) > 0:
		put(&s.Former, m.Address, Former{Inferred: true})
	case isPrimary(primary):
		s.Strays = with(s.Strays, m.Address)
	}
}

// stillConnected returns how many replicas may acknowledge the commits of a former primary. MySQL
// and MariaDB notice that a replica has disconnected only when they next send it data.
func stillConnected(now topology.Snapshot, m *topology.Member) int {
	if m.Binlog == nil {
		return m.Sync.Connected
	}
	listed := 0
	for _, d := range m.Downstreams {
		left := func(r topology.Member) bool {
			return d.Name != "" && r.Name == d.Name && r.Up() && r.Parent != m.Address
		}
		listed += count(!slices.ContainsFunc(now.Members, left))
	}
	return min(listed, m.Sync.Connected)
}

// successor returns the member that has evidently taken the place of the recorded primary, or nil.
func (s *State) successor(now topology.Snapshot) *topology.Member {
	old := now.Member(s.Primary)
	if old != nil && !retired(now, old) {
		return nil
	}
	var best *topology.Member
	tie := false
	for i := range now.Members {
		m := &now.Members[i]
		if m == old || !s.mayLead(now, m, old) {
			continue
		}
		if best == nil || followers(now, m) > followers(now, best) {
			best, tie = m, false
		} else if followers(now, m) == followers(now, best) {
			tie = true
		}
	}
	if tie {
		return nil
	}
	return best
}

// mayLead reports whether m may be accepted as the new primary. The old argument is the previous
// primary, or nil.
func (s *State) mayLead(now topology.Snapshot, m, old *topology.Member) bool {
	if m.Address == "" || m.Role == topology.Replica || m.Role == topology.MainStandby {
		return false
	}
	if old == nil && !m.Up() {
		return followers(now, m) > 0 // the primary was already down at the first poll
	}
	_, former := s.Former[m.Address]
	suspect := former || slices.Contains(s.Strays, m.Address)
	if !m.Up() || (suspect && followers(now, m) == 0) {
		return false
	}
	return m.Writable || old == nil || old.Role != topology.Primary
}

// retired reports whether m, the recorded primary, has stopped acting as the primary.
func retired(now topology.Snapshot, m *topology.Member) bool {
	if m.Up() && m.Role != topology.Primary {
		return true
	}
	return followers(now, m) == 0 && (!m.Up() || !m.Writable)
}

// followers counts the replicas that are up and are configured to follow m directly.
func followers(now topology.Snapshot, m *topology.Member) (n int) {
	for i := range now.Members {
		if r := &now.Members[i]; r.Parent == m.Address && isReplica(r) {
			n++
		}
	}
	return n
}

// top returns the address at the root of a member's chain of upstreams.
func top(s topology.Snapshot, m *topology.Member) string {
	if chain := s.Ancestors(m.Address); len(chain) > 0 {
		return chain[len(chain)-1].Address
	}
	return m.Address
}

func isPrimary(m *topology.Member) bool { return m != nil && m.Up() && m.Role == topology.Primary }
func isReplica(m *topology.Member) bool { return m != nil && m.Up() && m.Role == topology.Replica }

// isCascadeStandby reports whether a member is an openGauss cascade standby. Such a standby cannot
// replicate directly from a primary or have replicas of its own.
func isCascadeStandby(m *topology.Member) bool {
	return m.Kind == topology.OpenGauss && isReplica(m) && m.Upstream != nil && !m.Upstream.Acknowledges
}

func linkState(m *topology.Member) topology.LinkState {
	if m.Upstream == nil {
		return topology.Stopped
	}
	return m.Upstream.State
}

func (c *Cluster) where(match func(*topology.Member) bool) []*topology.Member {
	var found []*topology.Member
	for i := range c.Snapshot.Members {
		if m := &c.Snapshot.Members[i]; match(m) {
			found = append(found, m)
		}
	}
	return found
}

func (c *Cluster) supports(op topology.Operation, m *topology.Member) bool {
	_, lifecycle := c.Operator.(topology.Lifecycle)
	if slices.Contains([]topology.Operation{topology.OpStart, topology.OpStop, topology.OpRejoin, topology.OpRebuild}, op) && !lifecycle {
		return false
	}
	return c.Operator != nil && c.Operator.Supports(op, *m)
}

// quiet returns how long the primary has shown no sign of life.
func (c *Cluster) quiet() time.Duration { return c.Snapshot.Taken.Sub(c.Evidence.Alive) }

func put[V any](m *map[string]V, key string, value V) {
	if *m == nil {
		*m = map[string]V{}
	}
	(*m)[key] = value
}

func with(set []string, name string) []string {
	if slices.Contains(set, name) {
		return set
	}
	return append(slices.Clip(set), name)
}

func without(set []string, name string) []string {
	return slices.DeleteFunc(set, func(s string) bool { return s == name })
}
