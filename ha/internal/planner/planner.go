// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package planner checks an operator's request against a summary of the cluster, and describes its
// steps and risks. It covers the requests that need no election. ha.MakePlan builds the summary, plans
// switchovers and failovers itself, and creates the transactions. All functions are pure.
package planner

import (
	"fmt"
	"slices"
	"time"

	"github.com/gausskit/gausskit/ha/internal/chart"
)

// Plan is a plan in preparation. Fields with the name of a field of ha.Plan have its meaning.
type Plan struct {
	Order           Order
	Primary, Target string
	Steps           []string
	Refused, Risk   string
	Obstacles       []Obstacle

	NoMember bool // the request names a member that the cluster does not have
	NoReason bool // the request needs a reason
}

// Order is a request. Fields with the name of a field of ha.Order have its meaning.
type Order struct {
	Member, To, Reason, Manager, Confirm         string
	Force, Primary, Hold, Replace, SourceStopped bool
	Until                                        time.Time
	Limit                                        time.Duration
	Without, Stopped                             []string
	Source                                       *Other
	Change                                       *Change

	Reinit, EndsDowntime bool   // the kind, for plans that serve two kinds
	ToNormal             bool   // the run mode is normal
	UnknownMode          string // the run mode, if it is invalid
}

// Cluster is what plans need to know about a cluster.
type Cluster struct {
	AtFailoverLimit bool // the latest failover reached the limit

	Name, SystemID                     string
	Restored                           bool   // the database was created from a backup
	Locked                             bool   // a member holds the leader lock
	Primary                            string // that member
	Writable, Recovering, HasFailovers bool

	// The latest term; see ha.Reign.
	Term               uint64
	Holder             string
	Promoted, Released bool
	OutlastsLease      bool // the holder may accept writes without the leader lock

	// The settings, and the limits of package ha.
	Arbitration                          string
	DatabaseElects, HasGroup, SharesData bool
	K                                    int
	MayCommitAlone                       bool // the primary can acknowledge a write that no standby has
	SwitchoverLimit                      time.Duration
	RestartLimit                         time.Duration // how long a primary's requested restart may take
	RestartTimeout                       time.Duration // the default timeout of a request to restart
	MaxLimit                             time.Duration

	Paused             bool
	Pause              Pause
	Request, Scheduled *Request

	Source       *Source
	Partner      *Other
	CannotFollow string // a member that keeps a cluster on shared storage from following another

	Minority *Minority
	Changing *Changing
	Outside  []string // the members whose nodes are not in the DCF group

	Members []Member
}

// Pause describes the pause of a cluster; see ha.Pause.
type Pause struct {
	By, Reason                       string
	Upgrade, Stopped, Starting, Kept bool
	OutlastsStop                     bool // it continues after a stop and a start
}

// Request is a pending request to the cluster or to a member.
type Request struct {
	Kind, By, To string
	NotBefore    int64 // Unix nanoseconds
}

// Member is what plans need to know about a member. Fields with the name of a field or method of ha.Member,
// ha.MemberStatus or ha.Tags have its meaning.
type Member struct {
	Name, SystemID             string
	Known, Alive, Down         bool
	DowntimeBy, DowntimeReason string
	Order                      *Request
	OrderIsCurrent             bool // the order is addressed to the running manager

	State                                       chart.State
	Running, Streaming, IsPrimary, NeverPromote bool
	CanHalt, CanFollow                          bool
	Halted                                      bool // it has confirmed the current request to stop the cluster

	HasData, FilesMissing, HoldsRejoin bool
	Damaged, Outvoted                  bool // the results of the data check

	PendingRestart  bool
	HasNewLimits    bool   // a restart would change its limits; see ha.Capacity
	RestartObstacle string // why another member must be restarted first, if so

	// What the cluster loses without this member.
	CouldLead, MayConfirm bool
	InRules               bool       // a synchronous rule names it
	Counted               bool       // a synchronous rule relies on it
	OthersConfirm         bool       // enough other standbys confirm writes
	Spared                bool       // its data can be discarded safely
	AwaitsCopy            bool       // its server may not run until its data is copied
	Weakens               *Weakening // nil unless its removal lets a failover lose writes

	Group  GroupStatus
	Shadow Shadow
}

// Weakening is the effect of a member's removal on the synchronous rules.
type Weakening struct {
	Primary   string // the only other member that has some of the writes
	Remaining int    // the number of synchronous rules that are left
}

// Member returns the member with the given name, or nil.
func (c *Cluster) Member(name string) *Member {
	if i := slices.IndexFunc(c.Members, func(m Member) bool { return m.Name == name }); i >= 0 {
		return &c.Members[i]
	}
	return nil
}

// Reasons for a refusal that elections give too.
const (
	ManagerDown   = "its manager is not running, or cannot reach the store"
	OtherDatabase = "its data directory holds a different database"
)

// IsPrimary is the reason for refusing a request that must not name the primary.
func IsPrimary(name string) string { return name + " is the primary" }

// NotObserved returns the message for a request that is rejected because the other cluster or the
// local server could not be queried in time.
func NotObserved(cluster string) string {
	return "this member's server does not respond, or no server of " + cluster + " responds"
}

// SourceAcceptsWrites returns the message for a promotion that is rejected because the source
// cluster is still writable.
func SourceAcceptsWrites(cluster, address string) string {
	return fmt.Sprintf("%s at %s accepts writes: stop that cluster, or make it follow this one", cluster, address)
}

// NoMember is the reason for refusing a request that names no known member.
func NoMember(name string) string {
	if name == "" {
		return "there is no other member"
	}
	return "there is no member " + name
}

func managerDown(name string) string   { return name + ": " + ManagerDown }
func otherDatabase(name string) string { return name + ": " + OtherDatabase }

// refuseMissing refuses a request whose Order.Member is empty or unknown.
func (p *Plan) refuseMissing() {
	if p.Order.Member == "" {
		p.Refused = "the request specifies no member"
		return
	}
	p.Refused, p.NoMember = NoMember(p.Order.Member), true
}

func (p *Plan) refuse(format string, args ...any) { p.Refused = fmt.Sprintf(format, args...) }

func (p *Plan) step(format string, args ...any) {
	p.Steps = append(p.Steps, fmt.Sprintf(format, args...))
}

func (p *Plan) risk(format string, args ...any) {
	p.Risk = joinRisk(p.Risk, fmt.Sprintf(format, args...))
}

func joinRisk(a, b string) string {
	if a == "" {
		return b
	}
	return a + "; " + b
}
