// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package alarms derives the alarms of a cluster from a summary of its status, and stores the
// warnings of a member. It has the severity of each code. No decision depends on the result.
package alarms

import (
	"time"

	"github.com/gausskit/gausskit/ha/internal/chart"
)

// Cluster is what the alarms need to know about a cluster. Fields with the name of a field of
// ha.ClusterStatus or ha.Reign have its meaning. Times of type int64 are in Unix nanoseconds.
type Cluster struct {
	Name, Primary                      string
	Writable, NeedsApproval, ByPledges bool
	QuorumMode                         bool // according to the settings
	NotFailSafe                        string
	K                                  int // confirmations that the settings require

	// The latest term.
	Term                       uint64
	TermBegan                  int64
	Holder, LastPrimary        string
	Promoted, Released, Quorum bool
	FailSafe                   bool // the primary may continue on pledges

	HandsOver bool // the term has ended as planned, or has begun that way and is not over

	Request                    string // the kind of the pending request, if any
	Missing                    string // why no running member has the database, if so
	ShadowPrimary, ShadowSplit string // the writable members under another HA tool

	Forecast      Forecast
	Degraded      *Degradation
	Pause         *Pause
	Group         *Group
	Source        *Source
	Partner       *Partner
	BackupFailure BackupFailure
	Warnings      Set
	Members       []Member
	Accepted      []Subject
}

// Member is what the alarms need to know about a member. Fields with the name of a field of
// ha.MemberReport, ha.MemberStatus or ha.Tags have its meaning.
type Member struct {
	Name                           string
	Alive, Stale, Former, Downtime bool
	Instance                       string
	Timeline                       uint32
	GetsData                       bool // a copy or a rewind is under way
	SilentSince                    time.Time
	Against                        string // why it could not replace the primary, if so

	State                                    chart.State
	IsPrimary, IsStandby, RoleUnknown        bool // the role of its server
	HasData, NoData, BrokenData              bool
	Running, Writable, Streaming, Restarting bool
	LostWAL, HoldsRejoin                     bool
	NameInUse                                bool // by another server or manager
	Cascade, NeverSync, NeverPromote         bool
	Upstream, ParentWhy                      string
	Suspect                                  uint64

	Problem, ProblemCode, ProbeFailure string
	Warnings                           Set
}

// Degradation has the fields of ha.Degradation.
type Degradation struct {
	K, Want int
	Since   time.Time
}

// Pause describes the pause of a cluster; see ha.Pause.
type Pause struct {
	Reason, By                            string
	Wall                                  int64
	Automatic, Upgrade, Stopped, Starting bool
}

// Group describes a DCF group.
type Group struct {
	Majority bool
	Minority *Minority
}

// Minority describes the recovery from a lost majority; see ha.Minority.
type Minority struct {
	Survivor, Step, By string
	Founding, Done     bool
}

// Source describes the cluster that a standby cluster follows; see ha.SourceReport.
type Source struct {
	Cluster, Main string
	Rival         string // the address of the server that has replaced this cluster, if any
	Held, Streams bool
	Lost          int64
}

// Partner describes the cluster that could replace this one; see ha.PartnerReport.
type Partner struct {
	Cluster, Address string
	Newer, Writable  bool
	Lost             int64
}

// BackupFailure has the fields of ha.BackupFailure.
type BackupFailure struct {
	At    int64
	Cause string
}
