// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"time"

	"github.com/gausskit/gausskit/internal/message/enum"
)

// OrderKind is the kind of an operator request.
type OrderKind uint8

// The kinds of operator requests.
const (
	OrderSwitchover OrderKind = iota + 1
	OrderFailover
	OrderPause
	OrderResume
	OrderConfig
	OrderReinit      // discard one member's data and copy it again
	OrderRestart     // restart one member's server
	OrderCancel      // cancel a scheduled switchover
	OrderApprove     // approve a pending automatic failover
	OrderRemove      // remove a member that is permanently gone
	OrderDowntime    // put a member into maintenance
	OrderEndDowntime // return a member to service
	OrderTakeOver    // take over a cluster in shadow mode
	OrderRunMode     // switch a DCF group to minority or normal mode
	OrderGroup       // add or remove a node of a DCF group, or change its role

	OrderFollowCluster  // make this cluster the standby cluster of another
	OrderPromoteCluster // turn a standby cluster into an independent one
	OrderForget         // delete all of the cluster's records
	OrderPartner        // record which cluster follows this one

	OrderStop  // stop all servers, and keep them stopped
	OrderStart // start the servers of a stopped cluster; except with DCF, the same member leads
)

var orderNames = [...]string{ // read-only
	"", "switchover", "failover", "pause", "resume", "config", "reinit", "restart", "cancel",
	"approve", "remove", "downtime", "end downtime", "take over", "run mode", "change of the group",
	"follow cluster", "promote cluster", "forget", "set partner", "stop", "start",
}

// String returns the kind in lower case.
func (k OrderKind) String() string { return enum.StoredName(k, orderNames[:]) }

// MarshalText returns the same text as String.
func (k OrderKind) MarshalText() ([]byte, error) { return enum.Marshal(k, orderNames[:]) }

// UnmarshalText parses the text that String returns.
func (k *OrderKind) UnmarshalText(text []byte) error { return enum.Unmarshal(k, orderNames[:], text) }

// Order is an operator request, for [Admin.Plan] and [MakePlan].
type Order struct {
	Kind     OrderKind `json:"kind"`
	To       MemberID  `json:"to,omitempty"`     // the new primary in a switchover or failover; empty selects the best candidate
	Reason   string    `json:"reason,omitempty"` // required for a pause and a downtime
	Settings *Settings `json:"settings,omitempty"`

	// Force overrides safety checks. A forced failover skips the checks listed at [Request]. A
	// forced pause or downtime replaces the current one, and a forced downtime may block writes. A
	// forced removal drops a member that may still be needed. For a take-over, see [TakeOverSpec].
	// The plan describes the risk.
	Force bool `json:"force,omitempty"`
	// Postpone refuses a switchover or restart instead of ending a long transaction on the primary. A
	// scheduled switchover first waits for the transaction, for at most [ScheduleGrace].
	Postpone bool `json:"postpone,omitempty"`
	// At is the earliest time for a switchover; zero means now. See also [ScheduleGrace].
	At time.Time `json:"at,omitzero"`
	// Until is when a pause or a downtime expires; zero means never.
	Until time.Time `json:"until,omitzero"`
	// Member is the target of a downtime, removal, reinit or restart.
	Member  MemberID `json:"member,omitempty"`
	Undo    int      `json:"undo,omitempty"`    // ID of the settings change to roll back; used if Settings is not set
	Primary bool     `json:"primary,omitempty"` // restart: allow restarting the primary's server
	// The fields Manager and Without apply to a take-over; see [TakeOverSpec].
	Manager string        `json:"manager,omitempty"`
	Without []MemberID    `json:"without,omitempty"`
	Limit   time.Duration `json:"limit,omitempty"` // timeout of a reinit or restart; 0 selects the default
	// Mode and Stopped apply to a change of run mode; see [RunModeSpec].
	Mode    RunMode    `json:"mode,omitempty"`
	Stopped []MemberID `json:"stopped,omitempty"`
	// Change is the membership change of a group; see [Admin.ChangeGroup].
	Change *GroupChange `json:"change,omitempty"`
	// Source identifies the other cluster in a request to follow a cluster or to set a partner.
	// SourceStopped and UpTo apply to the promotion of a standby cluster. See [FollowSpec],
	// [PartnerSpec] and [PromoteClusterSpec].
	Source        *Source `json:"source,omitempty"`
	SourceStopped bool    `json:"sourceStopped,omitempty"`
	UpTo          LSN     `json:"upTo,omitempty"`
	Hold          bool    `json:"hold,omitempty"`       // stop accepting writes, but follow no source yet; see [FollowSpec]
	Replace       bool    `json:"replace,omitempty"`    // allow following a source that has a different database; see [FollowSpec]
	KeepWrites    bool    `json:"keepWrites,omitempty"` // protect acknowledged writes when following a source; see [FollowSpec]
	// Confirm must be set to the cluster's name in a request to forget the cluster.
	Confirm string `json:"confirm,omitempty"`
}
