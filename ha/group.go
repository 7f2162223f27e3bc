// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import "context"

// Arbitration selects the mechanism that decides which member accepts writes.
type Arbitration uint8

// The arbitration modes.
const (
	// ArbitrationGrant means that the grant in the store determines the primary. The grant is
	// protected by its holder's lease or by its synchronous standbys; see [Durability].
	ArbitrationGrant Arbitration = iota
	// ArbitrationDCF means that the servers form a group that elects its own leader by majority vote,
	// as openGauss does with DCF. Managers start servers, publish the result of elections, and
	// execute requests. Tags, probes and downtimes affect only requests. If no member has data, one
	// creates the database and leads alone until a majority has a copy.
	ArbitrationDCF
	// ArbitrationStorage means that all members share one database on shared storage, as openGauss
	// does with DSS and DMS. The database makes the owner of its lock ([LockReformer]) the primary,
	// and the others run as standbys. Managers maintain the storage's member list, fence lost members
	// there, and then move the lock. See [StorageMember].
	ArbitrationStorage
)

var arbitrationNames = [...]string{"grant", "dcf", "shared storage"} // read-only

// String returns the arbitration in lower case.
func (a Arbitration) String() string { return nameOf(a, arbitrationNames[:]) }

// MarshalText returns the same text as String.
func (a Arbitration) MarshalText() ([]byte, error) { return marshalName(a, arbitrationNames[:]) }

// UnmarshalText parses the text that String returns.
func (a *Arbitration) UnmarshalText(text []byte) error {
	return unmarshalName(a, arbitrationNames[:], text)
}

// RunMode selects whether a DCF group runs on its majority or, on an operator's request, on a
// single survivor of a lost majority.
type RunMode uint8

// The run modes.
const (
	RunNormal   RunMode = iota // more than half of the votes are required
	RunMinority                // a specified number of votes is enough
)

var runModeNames = [...]string{"normal", "minority"} // read-only

// String returns the mode in lower case.
func (m RunMode) String() string { return nameOf(m, runModeNames[:]) }

// MarshalText returns the same text as String.
func (m RunMode) MarshalText() ([]byte, error) { return marshalName(m, runModeNames[:]) }

// UnmarshalText parses the text that String returns.
func (m *RunMode) UnmarshalText(text []byte) error { return unmarshalName(m, runModeNames[:], text) }

// GroupRole is the role of a node in a DCF group.
type GroupRole uint8

// The roles.
const (
	GroupUnknown   GroupRole = iota // unknown, or the server is not running
	GroupLeader                     // the elected leader of the group
	GroupFollower                   // has WAL and data, votes, can be elected
	GroupCandidate                  // a follower that sees no leader and asks for votes
	GroupLogger                     // has the WAL and votes; it has no data and cannot be elected
	GroupPassive                    // has WAL and data, and no vote
)

var groupRoleNames = [...]string{"unknown", "leader", "follower", "candidate", "logger", "passive"} // read-only

// String returns the role in lower case.
func (r GroupRole) String() string { return nameOf(r, groupRoleNames[:]) }

// MarshalText returns the same text as String.
func (r GroupRole) MarshalText() ([]byte, error) { return marshalName(r, groupRoleNames[:]) }

// UnmarshalText parses the text that String returns.
func (r *GroupRole) UnmarshalText(text []byte) error {
	return unmarshalName(r, groupRoleNames[:], text)
}

// GroupMember is an engine whose database elects its own leader. [ArbitrationDCF] requires it. In
// such a group:
//
//   - Observe fills in Observation.Group. It sets Writable only for a leader whose first
//     entry has been committed, so a Writable server can commit.
//   - While there is no data, Observation.Group holds the member's configuration: its
//     Node, Role and Nodes, from which Alone is derived.
//   - Start starts the server as its node of the group, regardless of StartSpec.Mode.
//   - Promote asks the group to elect this member, and returns when it is the leader.
//   - Rejoin with Copy copies the data of the upstream, which is the leader.
//
// Follow, Detach and SetSync are not called.
type GroupMember interface {
	// SetRunMode lets this member's node be elected, and commit, with the given number of votes
	// (minority mode) or with a majority again (normal mode, votes 0). It returns when the group
	// has accepted the change. The database has no safeguard: two nodes in minority mode are two
	// leaders. Restarting the server ends minority mode.
	SetRunMode(ctx context.Context, mode RunMode, votes int) error
}

// Group is a DCF group as the server of one member sees it.
type Group struct {
	Node     int       `json:"node"`             // this member's number in the group
	Role     GroupRole `json:"role"`             // its current role
	Term     Term      `json:"term"`             // latest election term that it knows; not the term of [Reign]
	Leader   int       `json:"leader,omitempty"` // number of the leader; 0 when it knows none
	Majority bool      `json:"majority"`         // this node knows of a leader that has enough votes
	Mode     RunMode   `json:"mode"`             // run mode of this node only
	Index    uint64    `json:"index"`            // number of the last entry of its WAL
	// Alone is the number of votes with which this node can run alone in minority mode. It is 0 if
	// the node has no vote, cannot be elected, or already holds a majority of the votes.
	Alone int         `json:"alone,omitempty"`
	Nodes []GroupNode `json:"nodes,omitempty"` // all nodes, including this one, sorted by number
}

// GroupNode is one node of a group, as seen by another.
type GroupNode struct {
	Node   int       `json:"node"`
	Role   GroupRole `json:"role"`            // leader, follower, logger or passive
	Weight int       `json:"weight"`          // weight of the node's vote; 0 if it does not vote
	Index  uint64    `json:"index,omitempty"` // its log position; known only to the leader
}

// Quorum returns the weight of a majority: more than half of all votes.
func (g *Group) Quorum() int {
	sum := 0
	for i := range g.Nodes {
		sum += g.Nodes[i].Weight
	}
	return sum/2 + 1
}

// weight returns the weight of one node's vote.
func (g *Group) weight(node int) int {
	for i := range g.Nodes {
		if g.Nodes[i].Node == node {
			return g.Nodes[i].Weight
		}
	}
	return 0
}

// GroupStatus is a member's status in its DCF group, in a [MemberStatus]; see [Group]. While the
// server is stopped, it keeps the fields that cannot change meanwhile.
type GroupStatus struct {
	Node     int       `json:"node,omitempty"`
	Role     GroupRole `json:"role,omitempty"`
	Term     Term      `json:"term,omitempty"`
	Leader   int       `json:"leader,omitempty"`
	Majority bool      `json:"majority,omitempty"`
	Mode     RunMode   `json:"mode,omitempty"`
	Index    uint64    `json:"index,omitempty"`
	Weight   int       `json:"weight,omitempty"` // weight of the node's vote
	Voters   int       `json:"voters,omitempty"` // the voting nodes that this server knows of
	Total    int       `json:"total,omitempty"`  // sum of all votes
	Alone    int       `json:"alone,omitempty"`
	// Held is the ID of the [Minority] or [Regroup] record that keeps the member's server stopped.
	// It can also hold a poll, with which the member asks the others whether its data may be
	// replaced by a copy. Exact is true if LSN is the end of the member's log. Saw is the latest
	// poll that the member had seen before the observation in this status.
	Held  string `json:"held,omitempty"`
	Saw   string `json:"saw,omitempty"`
	Exact bool   `json:"exact,omitempty"`
	// Rebuilt is the ID of the [Minority] record that was in effect when the member's data was
	// copied.
	Rebuilt string `json:"rebuilt,omitempty"`
	// Fencer is the fencing level that the manager's Fencer guarantees.
	Fencer FenceLevel `json:"fencer,omitempty"`
}

// quorum returns the weight of a majority, as far as the member knows.
func (s *GroupStatus) quorum() int { return s.Total/2 + 1 }

// MinorityStep is a step in the recovery from a lost majority.
type MinorityStep uint8

// The steps.
const (
	// MinorityHold means that all other members stop their servers and confirm it. The survivor's
	// server has not been reconfigured yet.
	MinorityHold MinorityStep = iota + 1
	// MinorityAlone means that all others are known to be stopped; the survivor is, or is being, set
	// to minority mode.
	MinorityAlone
	// MinorityRebuild means that the survivor accepts writes. Other members are copied from it, one
	// at a time, until they form a majority with it.
	MinorityRebuild
	// MinorityReturn means that a majority has all WAL and the survivor is being set to normal mode.
	MinorityReturn
	// MinorityDone means that the group is in normal mode again. Members that were not rebuilt are
	// kept stopped until they are, one at a time. The record is then deleted.
	MinorityDone
)

var minorityStepNames = [...]string{"", "hold", "alone", "rebuild", "return", "done"} // read-only

// String returns the step in lower case.
func (s MinorityStep) String() string { return nameOf(s, minorityStepNames[:]) }

// MarshalText returns the same text as String.
func (s MinorityStep) MarshalText() ([]byte, error) { return marshalName(s, minorityStepNames[:]) }

// UnmarshalText parses the text that String returns.
func (s *MinorityStep) UnmarshalText(text []byte) error {
	return unmarshalName(s, minorityStepNames[:], text)
}

// Minority records the survivor that runs alone, and the progress of the return to normal mode. A
// cluster has at most one such record, so only one survivor can be in minority mode. Each step is
// saved only if the record is unchanged, and restarted managers resume from the saved step.
type Minority struct {
	ID       string       `json:"id"`
	Survivor MemberID     `json:"survivor"`
	Votes    int          `json:"votes"` // number of votes that the survivor needs in minority mode
	Step     MinorityStep `json:"step"`
	// Stopped lists members whose servers the operator has declared stopped, until their managers
	// start them.
	Stopped []MemberID `json:"stopped,omitempty"`
	// Fenced lists members that a [Fencer] has fenced.
	Fenced []MemberID `json:"fenced,omitempty"`
	// Rebuilt lists members whose data has been copied during this recovery. Turn is the member that
	// is being copied.
	Rebuilt []MemberID `json:"rebuilt,omitempty"`
	Turn    MemberID   `json:"turn,omitempty"`
	// Mark is the end of the survivor's WAL after it was seen in normal mode again. A majority must
	// reach it before the step becomes MinorityDone.
	Mark LSN `json:"mark,omitempty"`
	// Founding is true if the survivor created the cluster's first database. No other member can
	// then run on that database, except the members listed in Had, which have had their turn to be
	// copied.
	Founding bool       `json:"founding,omitempty"`
	Had      []MemberID `json:"had,omitempty"`
	// Before is the record that this one replaced. Either the earlier record was replaced by force
	// while its survivor ran alone, or it still had members waiting to be copied. It is restored if
	// this record is cancelled.
	Before *Minority `json:"before,omitempty"`
	// Force allows the survivor to have less WAL than another member.
	Force bool   `json:"force,omitempty"`
	Loss  Loss   `json:"loss,omitzero"` // what may be missing on the survivor
	By    string `json:"by"`
	Why   string `json:"why,omitempty"`
	Wall  int64  `json:"wall"` // Unix nanoseconds by the requester's clock
}

// alone reports whether the survivor runs alone, or may already do so.
func (r *Minority) alone() bool { return r.Step >= MinorityAlone && r.Step < MinorityDone }

// GroupMemory is the part of a [Machine] for [ArbitrationDCF].
type GroupMemory struct {
	Rebuilt string  `json:"rebuilt,omitempty"` // record under which this member's data was copied
	Copying string  `json:"copying,omitempty"` // record under which the current copy is being made
	StartAt Instant `json:"startAt,omitempty"` // earliest time to start the server
	Starts  int     `json:"starts,omitempty"`  // starts that were soon followed by an exit
	ModeAt  Instant `json:"modeAt,omitempty"`  // earliest time to set the run mode
	// Normal identifies the record under which this run successfully switched to normal mode, with
	// no later switch to minority mode. ToNormal is the record of such a switch in progress.
	Normal   string `json:"normal,omitempty"`
	ToNormal string `json:"toNormal,omitempty"`

	Since   Instant  `json:"since,omitempty"`   // when the current record was first seen
	Seen    string   `json:"seen,omitempty"`    // ID of the current record
	AskedID string   `json:"askedId,omitempty"` // ID of the switchover that was first seen at AskedAt
	AskedAt Instant  `json:"askedAt,omitempty"`
	Asked   bool     `json:"asked,omitempty"`  // the group was asked to elect this member for that switchover
	NoWhy   string   `json:"noWhy,omitempty"`  // why this member was not elected
	Fence   MemberID `json:"fence,omitempty"`  // member that the Fencer was asked to fence
	Fenced  MemberID `json:"fenced,omitempty"` // member that was fenced but is not recorded yet

	// These fields track a copy that replaces a complete database. They record whether the server
	// receives no WAL, the polls before and after the server is stopped, when the second poll began,
	// and when to retry. They also hold the current poll of any member, and when it was seen.
	Starved bool    `json:"starved,omitempty"`
	Ask     string  `json:"ask,omitempty"`
	Mark    string  `json:"mark,omitempty"`
	MarkAt  Instant `json:"markAt,omitempty"`
	CopyAt  Instant `json:"copyAt,omitempty"`
	Saw     string  `json:"saw,omitempty"`
	SawAt   Instant `json:"sawAt,omitempty"`

	// These fields track a membership change: its ID, when it was first seen, the time of the next
	// attempt, and the log entry that a majority must have. They also show whether this run has
	// recorded that the group is being asked, whether the change may have happened, and why it
	// failed.
	ChangeID        string  `json:"changeId,omitempty"`
	ChangeSince     Instant `json:"changeSince,omitempty"`
	ChangeAsked     Instant `json:"changeAsked,omitempty"` // when the poll of the members began
	ChangeAt        Instant `json:"changeAt,omitempty"`
	ChangeFrom      uint64  `json:"changeFrom,omitempty"`      // end of the WAL when the request was seen, and again at ChangeReady
	ChangeReady     Instant `json:"changeReady,omitempty"`     // when the leaving member was first seen stopped
	ChangeIdle      uint64  `json:"changeIdle,omitempty"`      // end of the WAL at that time
	ChangeWrote     bool    `json:"changeWrote,omitempty"`     // the WAL did not advance, so a checkpoint was requested
	ChangeUnwritten string  `json:"changeUnwritten,omitempty"` // why that checkpoint failed
	ChangeIndex     uint64  `json:"changeIndex,omitempty"`
	ChangeMine      bool    `json:"changeMine,omitempty"`
	ChangeSure      bool    `json:"changeSure,omitempty"` // since its last attempt, this run has confirmed that a majority remains
	ChangeDoubt     bool    `json:"changeDoubt,omitempty"`
	ChangeNo        string  `json:"changeNo,omitempty"`
	StayAt          Instant `json:"stayAt,omitempty"` // when a member that was about to leave may run again
}

// ChangeKind is the kind of a [GroupChange].
type ChangeKind uint8

// The kinds.
const (
	NodeJoins  ChangeKind = iota + 1 // the node is added to the group, as passive or as a logger
	NodeLeaves                       // it is removed from the group
	NodeRole                         // a follower becomes passive, or a passive node becomes a follower
)

var changeKindNames = [...]string{"", "joins", "leaves", "role"} // read-only

// String returns the kind in lower case.
func (k ChangeKind) String() string { return nameOf(k, changeKindNames[:]) }

// MarshalText returns the same text as String.
func (k ChangeKind) MarshalText() ([]byte, error) { return marshalName(k, changeKindNames[:]) }

// UnmarshalText parses the text that String returns.
func (k *ChangeKind) UnmarshalText(text []byte) error {
	return unmarshalName(k, changeKindNames[:], text)
}

// GroupChange is one change of one node of a DCF group.
type GroupChange struct {
	Kind   ChangeKind `json:"kind"`
	Member MemberID   `json:"member,omitempty"` // the node's member; may be empty if it has none
	// Node is the node's number in the group, 1 to 255. With 0, the number that Member reports is
	// used. A joining node that has not reported yet needs an explicit number.
	Node int `json:"node,omitempty"`
	// Address is the IP address and port at which the node's server listens for the group. It
	// applies only to NodeJoins.
	Address string `json:"address,omitempty"`
	// Role is the node's new role. NodeJoins accepts GroupPassive or GroupLogger, and NodeRole
	// accepts GroupPassive or GroupFollower.
	Role GroupRole `json:"role,omitempty"`
}

// Order returns the request that [Admin.ChangeGroup] submits, for use with [Admin.Plan].
func (g GroupChange) Order(reason string) Order {
	return Order{Kind: OrderGroup, Change: &g, Reason: reason}
}

// GroupChanger is an engine that can change its group's membership. [OrderGroup] requires it.
// Adding or removing a node is done on the leader, and a role change on the member itself.
// ChangeGroup returns once the group has been asked; the result appears in Observation.Group. An
// error that is not [Uncertain] means that the change will not happen.
type GroupChanger interface {
	ChangeGroup(ctx context.Context, change GroupChange) error
}

// Regroup records the group's membership change in progress, and the members that are kept out of
// the group.
type Regroup struct {
	ID     string      `json:"id,omitempty"` // ID of the request in progress, if any
	Change GroupChange `json:"change,omitzero"`
	// Agreed is true once a majority that remains after the change has answered the poll; a leaving
	// member then stops its server. Asked is true once the group has been, or is about to be, asked
	// for the change, so it may have happened.
	Agreed bool `json:"agreed,omitempty"`
	Asked  bool `json:"asked,omitempty"`
	// Again is true if the last poll is too old, so all members are polled again before the next
	// attempt.
	Again bool   `json:"again,omitempty"`
	By    string `json:"by,omitempty"`
	Why   string `json:"why,omitempty"`
	Wall  int64  `json:"wall,omitempty"` // Unix nanoseconds by the requester's clock
	// Outside lists members whose nodes are not in the group. A removed server does not learn of
	// its removal, so it is kept stopped.
	Outside []MemberID `json:"outside,omitempty"`
}

// alone reports whether a survivor runs alone, or is about to, in which case the group must not be
// changed.
func (c *Cluster) alone() bool { return c.MinorityRev != 0 && c.Minority.Step != MinorityDone }

// question returns the poll that all managers answer in their status before the group is asked for
// the change, or "" if there is none.
func (r *Regroup) question() string {
	switch {
	case r.ID != "" && r.Again:
		return r.ID + " again"
	case r.ID != "" && !r.Agreed:
		return r.ID
	}
	return ""
}

// ChangeGroup adds a node to a DCF group, removes one, or changes whether it votes. It returns when
// a majority has the change.
//
// A node joins as passive or as a logger. Its server may run from then on: start its manager, which
// copies the data, and make it a follower when it has caught up. A leaving member first stops its
// server and keeps it stopped. Changes that would lose the majority are rejected, as are those that
// the database does not support: a follower can become a logger only by leaving and joining again.
//
// A rejection is a [*RefusedError] that lists all Obstacles. An error for which [Uncertain] is true
// means that the group was asked and the result is unknown; the status shows the change if it
// happens.
func (a *Admin) ChangeGroup(ctx context.Context, change GroupChange, reason string) (Answer, error) {
	return a.do(ctx, change.Order(reason))
}
