// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"context"

	"github.com/gausskit/gausskit/internal/message/enum"
)

// RunMode selects whether a DCF group needs a majority or runs on a single surviving member. An
// operator requests the second mode after the majority is lost.
type RunMode uint8

// The run modes.
const (
	RunNormal   RunMode = iota // more than half of the votes are required
	RunMinority                // a specified number of votes is enough
)

var runModeNames = [...]string{"normal", "minority"} // read-only

// String returns the mode in lower case.
func (m RunMode) String() string { return enum.StoredName(m, runModeNames[:]) }

// MarshalText returns the same text as String.
func (m RunMode) MarshalText() ([]byte, error) { return enum.Marshal(m, runModeNames[:]) }

// UnmarshalText parses the text that String returns.
func (m *RunMode) UnmarshalText(text []byte) error { return enum.Unmarshal(m, runModeNames[:], text) }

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

// groupRoleNames are the stored names of the roles.
var groupRoleNames = [...]string{"unknown", "leader", "follower", "candidate", "logger", "passive"} // read-only

// String returns the role in lower case.
func (r GroupRole) String() string { return enum.StoredName(r, groupRoleNames[:]) }

// MarshalText returns the same text as String.
func (r GroupRole) MarshalText() ([]byte, error) { return enum.Marshal(r, groupRoleNames[:]) }

// UnmarshalText parses the text that String returns.
func (r *GroupRole) UnmarshalText(text []byte) error {
	return enum.Unmarshal(r, groupRoleNames[:], text)
}

// GroupMember is an engine whose database elects its own leader. [ArbitrationDCF] requires it. In
// such a group:
//
//   - Observe fills in Observation.Group. It sets Writable only for a leader whose first
//     entry has been committed, so a Writable server can commit.
//   - If the member has no data yet, Observation.Group reports the configured Node, Role and Nodes.
//     The Alone field is derived from these values.
//   - Start starts the server as this member's node in the group, regardless of StartSpec.Mode.
//     StartSpec.Upstream is the leader, if there is one. Start may return [ErrNeedsRejoin] if the
//     leader lacks commits of this member.
//   - Promote asks the group to elect this member, and returns when it is the leader.
//   - Rejoin with Copy copies the data of the upstream, which is the leader.
//
// Follow, Detach and SetSync are not called.
type GroupMember interface {
	// SetRunMode sets how many votes this member's node needs to be elected and to commit. In
	// minority mode, the given number of votes is enough. In normal mode, a majority is required
	// and votes is 0. It returns when the group has accepted the change. The database has no
	// safeguard: two nodes in minority mode both become leaders. Restarting the server ends minority
	// mode.
	SetRunMode(ctx context.Context, mode RunMode, votes int) error
}

// Group is a DCF group as the server of one member sees it.
type Group struct {
	Node     int       `json:"node"`             // this member's number in the group
	Role     GroupRole `json:"role"`             // this member's current role
	Term     Term      `json:"term"`             // latest election term known to this member; not the term of [Reign]
	Leader   int       `json:"leader,omitempty"` // the leader's node number; 0 if no leader is known
	Majority bool      `json:"majority"`         // this node knows of a leader that has enough votes
	Mode     RunMode   `json:"mode"`             // run mode of this node only
	Index    uint64    `json:"index"`            // index of the last entry in this member's WAL
	// Applied is the index of the last entry that the node has passed to its server, or 0 if unknown.
	Applied uint64 `json:"applied,omitempty"`
	// Alone is the number of votes to set for minority mode so that this node can run alone. It is
	// 0 if the node has no vote, cannot be elected, or already holds a majority of the votes.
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

// GroupStatus is the part of a [MemberStatus] that describes the member in its DCF group; see
// [Group]. Fields that cannot change while the server is stopped keep their last values during that
// time.
type GroupStatus struct {
	Node     int       `json:"node,omitempty"`
	Role     GroupRole `json:"role,omitempty"`
	Term     Term      `json:"term,omitempty"`
	Leader   int       `json:"leader,omitempty"`
	Majority bool      `json:"majority,omitempty"`
	Mode     RunMode   `json:"mode,omitempty"`
	Index    uint64    `json:"index,omitempty"`
	Weight   int       `json:"weight,omitempty"` // weight of the node's vote
	Voters   int       `json:"voters,omitempty"` // number of voting nodes that this server knows of
	Total    int       `json:"total,omitempty"`  // sum of all votes
	Alone    int       `json:"alone,omitempty"`
	// Held is the ID of the [Minority] or [Regroup] record that keeps the member's server stopped.
	// It can also hold a poll: a request to the other members to confirm that this member's data
	// may be replaced by a copy. Exact is true if LSN is the end of the member's log. The Saw field
	// identifies the latest poll that this status answers: the member observed its server after
	// seeing that poll.
	Held  string `json:"held,omitempty"`
	Saw   string `json:"saw,omitempty"`
	Exact bool   `json:"exact,omitempty"`
	// Rebuilt is the ID of the [Minority] record that was in effect when the member's data was
	// copied.
	Rebuilt string `json:"rebuilt,omitempty"`
	// CatchingUp is true until a started follower has applied the entries that the leader had then.
	CatchingUp bool `json:"catchingUp,omitempty"`
	// Fencer is the fencing level that the manager's Fencer guarantees.
	Fencer FenceLevel `json:"fencer,omitempty"`
}

// quorum returns the weight of a majority, as far as the member knows.
func (s *GroupStatus) quorum() int { return s.Total/2 + 1 }

// MinorityStep is a step in the recovery from a lost majority.
type MinorityStep uint8

// The steps of a recovery in minority mode.
const (
	// MinorityHold means that all other members stop their servers and report that they have done
	// so. The survivor's server has not been reconfigured yet.
	MinorityHold MinorityStep = iota + 1
	// MinorityAlone means that all other servers are known to be stopped. The survivor is switching
	// to minority mode or is already in it.
	MinorityAlone
	// MinorityRebuild means that the survivor accepts writes. Other members copy its data, one at a
	// time, until they and the survivor form a majority.
	MinorityRebuild
	// MinorityReturn means that a majority has all WAL and the survivor is being set to normal mode.
	MinorityReturn
	// MinorityDone means that the group is in normal mode again. The remaining members are rebuilt
	// one at a time, and each stays stopped until it has been rebuilt. The record is then deleted.
	MinorityDone
)

var minorityStepNames = [...]string{"", "hold", "alone", "rebuild", "return", "done"} // read-only

// String returns the step in lower case.
func (s MinorityStep) String() string { return enum.StoredName(s, minorityStepNames[:]) }

// MarshalText returns the same text as String.
func (s MinorityStep) MarshalText() ([]byte, error) { return enum.Marshal(s, minorityStepNames[:]) }

// UnmarshalText parses the text that String returns.
func (s *MinorityStep) UnmarshalText(text []byte) error {
	return enum.Unmarshal(s, minorityStepNames[:], text)
}

// Minority records which member of a DCF group (the survivor) runs without a majority, and the
// progress of the return to normal mode. A cluster has at most one such record, so only one
// survivor can be in minority mode. Each step is saved only if the record is unchanged, and
// restarted managers resume from the saved step.
type Minority struct {
	ID       string       `json:"id"`
	Survivor MemberID     `json:"survivor"`
	Votes    int          `json:"votes"` // number of votes that the survivor needs in minority mode
	Step     MinorityStep `json:"step"`
	// Stopped lists members whose servers the operator has declared stopped. The declaration holds
	// until the member's manager starts the server.
	Stopped []MemberID `json:"stopped,omitempty"`
	// Fenced lists members that a [Fencer] has fenced.
	Fenced []MemberID `json:"fenced,omitempty"`
	// Rebuilt lists members whose data has been copied during this recovery. Turn is the member that
	// is being copied.
	Rebuilt []MemberID `json:"rebuilt,omitempty"`
	Turn    MemberID   `json:"turn,omitempty"`
	// Mark is the survivor's last WAL position, read after its return to normal mode. A majority
	// must reach this position before the step becomes MinorityDone.
	Mark LSN `json:"mark,omitempty"`
	// Founding is true if the survivor created the cluster's first database. The Had field then
	// lists the members that have been selected to copy that database. No other member can have a
	// copy.
	Founding bool       `json:"founding,omitempty"`
	Had      []MemberID `json:"had,omitempty"`
	// Before is the previous Minority record, which is restored if this one is cancelled. It is set
	// if the previous recovery was overridden by force while its survivor ran alone, or still had
	// members to rebuild.
	Before *Minority `json:"before,omitempty"`
	// Force allows the survivor to have less WAL than another member.
	Force bool   `json:"force,omitempty"`
	Loss  Loss   `json:"loss,omitzero"` // what may be missing on the survivor
	By    string `json:"by"`
	Why   string `json:"why,omitempty"`
	Wall  int64  `json:"wall"` // Unix nanoseconds by the requester's clock
}

// alone reports whether the survivor is, or may already be, in minority mode.
func (r *Minority) alone() bool { return r.Step >= MinorityAlone && r.Step < MinorityDone }

// GroupMemory is the state that a [Machine] keeps when the cluster uses [ArbitrationDCF].
//
// Deprecated: This part of a [Machine] is opaque, and exported only so that a [Record] can be stored.
type GroupMemory struct {
	Rebuilt string  `json:"rebuilt,omitempty"` // ID of the record that required this member's completed rebuild
	Copying string  `json:"copying,omitempty"` // ID of the record that requires the rebuild in progress
	StartAt Instant `json:"startAt,omitempty"` // earliest time to start the server
	Starts  int     `json:"starts,omitempty"`  // number of times that the server exited soon after starting
	ModeAt  Instant `json:"modeAt,omitempty"`  // earliest time to set the run mode
	// Normal identifies the Minority record for which this manager process switched the server to
	// normal mode. A later switch to minority mode clears it. ToNormal identifies the record while
	// the switch to normal mode is in progress.
	Normal   string `json:"normal,omitempty"`
	ToNormal string `json:"toNormal,omitempty"`

	Since   Instant  `json:"since,omitempty"`   // when the current Minority record was first seen
	Seen    string   `json:"seen,omitempty"`    // ID of the current Minority record
	AskedID string   `json:"askedId,omitempty"` // ID of the switchover that was first seen at AskedAt
	AskedAt Instant  `json:"askedAt,omitempty"`
	Asked   bool     `json:"asked,omitempty"`  // the group was asked to elect this member as the switchover target
	NoWhy   string   `json:"noWhy,omitempty"`  // why this member was not elected
	Fence   MemberID `json:"fence,omitempty"`  // member that the Fencer was asked to fence
	Fenced  MemberID `json:"fenced,omitempty"` // member whose fencing is done but not yet saved in the store

	// These fields track the rebuild of a member that already has a complete database. Starved is
	// true if the server receives no WAL. Ask and Mark identify the polls of the other members
	// before and after the server is stopped. MarkAt is when the second poll began, and CopyAt is
	// when to retry. Saw identifies the current poll, whichever member started it, and SawAt is
	// when that poll was seen.
	Starved bool    `json:"starved,omitempty"`
	Ask     string  `json:"ask,omitempty"`
	Mark    string  `json:"mark,omitempty"`
	MarkAt  Instant `json:"markAt,omitempty"`
	CopyAt  Instant `json:"copyAt,omitempty"`
	Saw     string  `json:"saw,omitempty"`
	SawAt   Instant `json:"sawAt,omitempty"`

	// These fields track the progress of the running server: its last applied entry, when that
	// last advanced, and the leader's last entry when the server began to follow.
	Applied   uint64  `json:"applied,omitempty"`
	AppliedAt Instant `json:"appliedAt,omitempty"`
	Goal      uint64  `json:"goal,omitempty"`

	// These fields track a server that is elected but not writable: since when it has made no progress, its
	// position then, whether it is being stopped, and how often that has happened since it last led.
	StalledAt Instant `json:"stalledAt,omitempty"`
	Replayed  LSN     `json:"replayed,omitempty"`
	Yielding  bool    `json:"yielding,omitempty"`
	Stalls    int     `json:"stalls,omitempty"`

	// These fields track a membership change: its ID, when it was first seen, the time of the next
	// attempt, and the log entry that a majority must have. They also show whether this manager
	// process has recorded that it is sending the request to the group, whether the change may have
	// taken effect, and why the change failed.
	ChangeID        string  `json:"changeId,omitempty"`
	ChangeSince     Instant `json:"changeSince,omitempty"`
	ChangeAsked     Instant `json:"changeAsked,omitempty"` // when the poll of the members began
	ChangeAt        Instant `json:"changeAt,omitempty"`
	ChangeFrom      uint64  `json:"changeFrom,omitempty"`      // end of the WAL when the request was seen; read again after ChangeReady
	ChangeReady     Instant `json:"changeReady,omitempty"`     // when the leaving member was first seen stopped
	ChangeIdle      uint64  `json:"changeIdle,omitempty"`      // end of the WAL when ChangeReady was set
	ChangeWrote     bool    `json:"changeWrote,omitempty"`     // the WAL did not advance, so a checkpoint was requested
	ChangeUnwritten string  `json:"changeUnwritten,omitempty"` // why the requested checkpoint failed
	ChangeIndex     uint64  `json:"changeIndex,omitempty"`
	ChangeMine      bool    `json:"changeMine,omitempty"`
	ChangeSure      bool    `json:"changeSure,omitempty"` // a check since the last attempt showed that the change keeps a majority
	ChangeDoubt     bool    `json:"changeDoubt,omitempty"`
	ChangeNo        string  `json:"changeNo,omitempty"`
	StayAt          Instant `json:"stayAt,omitempty"` // when a member that was stopped for removal may restart its server
}

// ChangeKind is the kind of a [GroupChange].
type ChangeKind uint8

// The kinds of group change.
const (
	NodeJoins  ChangeKind = iota + 1 // the node is added to the group, as passive or as a logger
	NodeLeaves                       // the node is removed from the group
	NodeRole                         // a follower becomes passive, or a passive node becomes a follower
)

// changeKindNames are the stored names of the kinds.
var changeKindNames = [...]string{"", "joins", "leaves", "role"} // read-only

// String returns the kind in lower case.
func (k ChangeKind) String() string { return enum.StoredName(k, changeKindNames[:]) }

// MarshalText returns the same text as String.
func (k ChangeKind) MarshalText() ([]byte, error) {
	return enum.Marshal(k, changeKindNames[:])
}

// UnmarshalText parses the text that String returns.
func (k *ChangeKind) UnmarshalText(text []byte) error {
	return enum.Unmarshal(k, changeKindNames[:], text)
}

// GroupChange is one change of one node of a DCF group.
type GroupChange struct {
	Kind   ChangeKind `json:"kind"`
	Member MemberID   `json:"member,omitempty"` // the cluster member that runs the node, if any
	// Node is the node's number in the group, 1 to 255. If Node is 0, the number reported by the
	// member is used. A joining node that has not reported yet needs an explicit number.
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
// ChangeGroup returns once it has sent the request to the group; the result appears in
// Observation.Group. An error that is not [Uncertain] means that the change will not happen.
type GroupChanger interface {
	ChangeGroup(ctx context.Context, change GroupChange) error
}

// Regroup records the group's membership change in progress, and the members that are kept out of
// the group.
type Regroup struct {
	ID     string      `json:"id,omitempty"` // ID of the request in progress, if any
	Change GroupChange `json:"change,omitzero"`
	// Agreed is true once the poll has been answered by enough members to form a majority after the
	// change. A leaving member then stops its server. Asked is set just before the request is sent
	// to the group. From then on, the change may have taken effect.
	Agreed bool `json:"agreed,omitempty"`
	Asked  bool `json:"asked,omitempty"`
	// Again is true if the members' answers are too old to show that a majority will remain. All
	// members are then polled again before the next attempt to change the group.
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

// question returns the current poll, or "" if there is none. All managers answer the poll in their
// status before the change request is sent to the group.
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
// A node joins as passive or as a logger. Once it has joined, start its manager, which copies the
// data and starts the server. When the node has caught up, change its role to follower. A leaving
// member first stops its server and keeps it stopped. Changes that would lose the majority are
// rejected, as are those that the database does not support: a follower can become a logger only by
// leaving and joining again.
//
// A rejection is a [*RefusedError] that lists all Obstacles. An error for which [Uncertain] is true
// means that the request was sent to the group and the result is unknown; the status shows the
// change if it happens.
func (a *Admin) ChangeGroup(ctx context.Context, change GroupChange, reason string) (Answer, error) {
	return a.do(ctx, change.Order(reason))
}

func groupReport(c *Cluster) *GroupReport {
	if c.Settings.Arbitration != ArbitrationDCF {
		return nil
	}
	out := &GroupReport{}
	for i := range c.Members {
		m := &c.Members[i]
		st := &m.Status.Group
		out.Term = max(out.Term, st.Term)
		if !m.Alive() {
			continue
		}
		out.Majority = out.Majority || st.Majority
		if m.Status.Writable && st.Role == GroupLeader && m.Name == c.Grant.Holder {
			out.Leader, out.Mode = m.Name, st.Mode
		}
	}
	if c.MinorityRev != 0 {
		r := c.Minority
		out.Minority = &r
	}
	if c.RegroupRev != 0 {
		r := c.Regroup
		out.Change = &r
	}
	return out
}
