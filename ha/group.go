// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import "context"

// Arbitration says who decides which member accepts writes.
type Arbitration uint8

// The arbitrations.
const (
	// ArbitrationGrant: the grant in the store decides, guarded by its holder's
	// lease or by its synchronous standbys; see [Durability].
	ArbitrationGrant Arbitration = iota
	// ArbitrationDCF: the servers are one group that elects its leader by
	// itself, by a majority of its votes, as openGauss does with DCF. Nodes
	// start servers, publish what was elected, and carry out orders. Tags, probes
	// and downtimes count for orders only. Where no member has data one makes the
	// database, and leads alone until a majority has a copy.
	ArbitrationDCF
	// ArbitrationStorage: there is one database, on a storage that all members
	// share, as openGauss does with DSS and DMS. Whoever has the lock of the
	// database ([LockReformer]) is made its primary by it, the others run as
	// standbys. Nodes keep the list of those that share the storage, fence there
	// who is lost, and move the lock after that. See [StorageMember].
	ArbitrationStorage
)

var arbitrationNames = [...]string{"grant", "dcf", "shared storage"} // read-only

// String gives the arbitration in lower case.
func (a Arbitration) String() string { return nameOf(a, arbitrationNames[:]) }

// MarshalText returns the same text as String.
func (a Arbitration) MarshalText() ([]byte, error) { return marshalName(a, arbitrationNames[:]) }

// UnmarshalText parses the text that String returns.
func (a *Arbitration) UnmarshalText(text []byte) error {
	return unmarshalName(a, arbitrationNames[:], text)
}

// RunMode says who decides in a DCF group: its majority, or an operator who lets
// one survivor of a lost majority decide alone.
type RunMode uint8

// The run modes.
const (
	RunNormal   RunMode = iota // more than half of the votes decide
	RunMinority                // a number of votes that was named decides
)

var runModeNames = [...]string{"normal", "minority"} // read-only

// String gives the mode in lower case.
func (m RunMode) String() string { return nameOf(m, runModeNames[:]) }

// MarshalText returns the same text as String.
func (m RunMode) MarshalText() ([]byte, error) { return marshalName(m, runModeNames[:]) }

// UnmarshalText parses the text that String returns.
func (m *RunMode) UnmarshalText(text []byte) error { return unmarshalName(m, runModeNames[:], text) }

// GroupRole is the role of a node in a DCF group.
type GroupRole uint8

// The roles.
const (
	GroupUnknown   GroupRole = iota // not known, or the server does not run
	GroupLeader                     // was elected
	GroupFollower                   // has WAL and data, votes, can be elected
	GroupCandidate                  // a follower that sees no leader and asks for votes
	GroupLogger                     // has the WAL and votes; it has no data and cannot be elected
	GroupPassive                    // has WAL and data, and no vote
)

var groupRoleNames = [...]string{"unknown", "leader", "follower", "candidate", "logger", "passive"} // read-only

// String gives the role in lower case.
func (r GroupRole) String() string { return nameOf(r, groupRoleNames[:]) }

// MarshalText returns the same text as String.
func (r GroupRole) MarshalText() ([]byte, error) { return marshalName(r, groupRoleNames[:]) }

// UnmarshalText parses the text that String returns.
func (r *GroupRole) UnmarshalText(text []byte) error {
	return unmarshalName(r, groupRoleNames[:], text)
}

// GroupMember is the ability of an engine whose database elects its leader by
// itself; [ArbitrationDCF] needs it. In such a group
//
//   - Observe fills in Observation.Group, and Writable only for a leader whose
//     first entry was committed: who is Writable can commit what it is told;
//   - while there is no data, Observation.Group is what the member is configured
//     to be: its Node, its Role and Nodes, of which Alone follows;
//   - Start starts the server as the node of the group that it is, whatever the
//     mode of the StartSpec;
//   - Promote asks the group to elect this member, and returns when it leads;
//   - Rejoin with Copy copies the data of the upstream, which leads.
//
// Follow, Detach and SetSync are not called.
type GroupMember interface {
	// SetRunMode lets this member's node be elected, and commit, with that many
	// votes (minority), or with a majority again (normal, votes 0). It returns
	// when the group has taken it. Nothing in the database guards it: two nodes
	// in minority mode are two leaders. A restart of the server ends minority
	// mode.
	SetRunMode(ctx context.Context, mode RunMode, votes int) error
}

// Group is a DCF group as the server of one member sees it.
type Group struct {
	Node     int       `json:"node"`             // this member's number in the group
	Role     GroupRole `json:"role"`             // what it is in it now
	Term     Term      `json:"term"`             // of the group's elections, the newest that it knows; not the one of [Reign]
	Leader   int       `json:"leader,omitempty"` // number of the leader; 0 when it knows none
	Majority bool      `json:"majority"`         // a leader is known that has enough votes
	Mode     RunMode   `json:"mode"`             // of this node alone
	Index    uint64    `json:"index"`            // number of the last entry of its WAL
	// Alone is with how many votes this node decides by itself in minority mode;
	// 0 when it cannot: it has no vote, cannot be elected, or is a majority.
	Alone int         `json:"alone,omitempty"`
	Nodes []GroupNode `json:"nodes,omitempty"` // all, this one included, by number
}

// GroupNode is one node of a group as another one knows it.
type GroupNode struct {
	Node   int       `json:"node"`
	Role   GroupRole `json:"role"`            // leader, follower, logger or passive
	Weight int       `json:"weight"`          // of its vote; 0 for none
	Index  uint64    `json:"index,omitempty"` // how far it is; only the leader knows
}

// Quorum is the weight that decides: more than half of all votes.
func (g *Group) Quorum() int {
	sum := 0
	for i := range g.Nodes {
		sum += g.Nodes[i].Weight
	}
	return sum/2 + 1
}

// weight is that of one node's vote.
func (g *Group) weight(node int) int {
	for i := range g.Nodes {
		if g.Nodes[i].Node == node {
			return g.Nodes[i].Weight
		}
	}
	return 0
}

// GroupStatus is a member's place in its DCF group, in a [MemberStatus]; see [Group]. While
// the server is not running, it keeps what cannot change meanwhile.
type GroupStatus struct {
	Node     int       `json:"node,omitempty"`
	Role     GroupRole `json:"role,omitempty"`
	Term     Term      `json:"term,omitempty"`
	Leader   int       `json:"leader,omitempty"`
	Majority bool      `json:"majority,omitempty"`
	Mode     RunMode   `json:"mode,omitempty"`
	Index    uint64    `json:"index,omitempty"`
	Weight   int       `json:"weight,omitempty"` // of its vote
	Voters   int       `json:"voters,omitempty"` // nodes with a vote, as it knows them
	Total    int       `json:"total,omitempty"`  // sum of all votes
	Alone    int       `json:"alone,omitempty"`
	// Held is the ID of the [Minority] or [Regroup] record for which the member's
	// server was stopped, and stays so, or the question whether it may be copied.
	// Exact says that LSN is the end of its log. Saw is the question that was seen
	// before the look which this status is of.
	Held  string `json:"held,omitempty"`
	Saw   string `json:"saw,omitempty"`
	Exact bool   `json:"exact,omitempty"`
	// Rebuilt is the ID of the record since which its data was copied.
	Rebuilt string `json:"rebuilt,omitempty"`
	// Fencer is what the fencing device of its node proves.
	Fencer FenceLevel `json:"fencer,omitempty"`
}

// quorum is the weight that decides, as the member knows it.
func (s *GroupStatus) quorum() int { return s.Total/2 + 1 }

// MinorityStep is a step on the way out of a lost majority, and back.
type MinorityStep uint8

// The steps.
const (
	// MinorityHold: all other members stop their servers and say so. The
	// survivor's server was told nothing yet.
	MinorityHold MinorityStep = iota + 1
	// MinorityAlone: all others are known to be stopped; the survivor is, or is
	// being, set to minority mode.
	MinorityAlone
	// MinorityRebuild: the survivor accepts writes; others are copied from it,
	// one at a time, until they are a majority with it.
	MinorityRebuild
	// MinorityReturn: a majority has everything; the survivor is being set to
	// normal mode.
	MinorityReturn
	// MinorityDone: the majority decides again. Members that were not rebuilt
	// are kept down until they are, one at a time. Then the record goes.
	MinorityDone
)

var minorityStepNames = [...]string{"", "hold", "alone", "rebuild", "return", "done"} // read-only

// String gives the step in lower case.
func (s MinorityStep) String() string { return nameOf(s, minorityStepNames[:]) }

// MarshalText returns the same text as String.
func (s MinorityStep) MarshalText() ([]byte, error) { return marshalName(s, minorityStepNames[:]) }

// UnmarshalText parses the text that String returns.
func (s *MinorityStep) UnmarshalText(text []byte) error {
	return unmarshalName(s, minorityStepNames[:], text)
}

// Minority is the record of the survivor that decides alone, and how far the way back is. A
// cluster has at most one, so only one survivor can be in minority mode. Every
// step stands on it, and any run of the nodes goes on where the last one was.
type Minority struct {
	ID       string       `json:"id"`
	Survivor MemberID     `json:"survivor"`
	Votes    int          `json:"votes"` // with which it decides alone
	Step     MinorityStep `json:"step"`
	// Stopped are members of which the operator says that their servers do not
	// run, and stay so until their nodes start them.
	Stopped []MemberID `json:"stopped,omitempty"`
	// Fenced are members of which a [Fencer] has made sure.
	Fenced []MemberID `json:"fenced,omitempty"`
	// Rebuilt are members whose data was copied since; Turn is the one whose
	// data is being copied.
	Rebuilt []MemberID `json:"rebuilt,omitempty"`
	Turn    MemberID   `json:"turn,omitempty"`
	// Mark is the end of the survivor's WAL after it was seen in normal mode
	// again: a majority has to have it before the step is MinorityDone.
	Mark LSN `json:"mark,omitempty"`
	// Founding: the survivor has made the cluster's first database, so nobody else
	// can run on it but those of Had, whose turn it was to be copied.
	Founding bool       `json:"founding,omitempty"`
	Had      []MemberID `json:"had,omitempty"`
	// Before is the record that this one has replaced: its survivor decided alone, and
	// this was by force, or members are still to be copied for it. It counts again when
	// this one is called off.
	Before *Minority `json:"before,omitempty"`
	// Force: the survivor may have less WAL than another member.
	Force bool   `json:"force,omitempty"`
	Loss  Loss   `json:"loss,omitzero"` // what may be missing on the survivor
	By    string `json:"by"`
	Why   string `json:"why,omitempty"`
	Wall  int64  `json:"wall"` // Unix nanoseconds by the asker's clock
}

// alone reports whether the survivor decides alone, or may already.
func (r *Minority) alone() bool { return r.Step >= MinorityAlone && r.Step < MinorityDone }

// GroupMemory is the part of a [Machine] for [ArbitrationDCF].
type GroupMemory struct {
	Rebuilt string  `json:"rebuilt,omitempty"` // record under which this member's data was copied
	Copying string  `json:"copying,omitempty"` // the same, of the copy under way
	StartAt Instant `json:"startAt,omitempty"` // the server is not started before
	Starts  int     `json:"starts,omitempty"`  // starts that were followed by an end soon after
	ModeAt  Instant `json:"modeAt,omitempty"`  // the run mode is not ordered before
	// Normal is the record under which this run has seen its order of normal mode
	// taken, after any of minority mode; ToNormal that of such an order under way.
	Normal   string `json:"normal,omitempty"`
	ToNormal string `json:"toNormal,omitempty"`

	Since   Instant  `json:"since,omitempty"`   // when the record at hand was seen first
	Seen    string   `json:"seen,omitempty"`    // its ID
	AskedID string   `json:"askedId,omitempty"` // switchover that was seen, since AskedAt
	AskedAt Instant  `json:"askedAt,omitempty"`
	Asked   bool     `json:"asked,omitempty"`  // the group was asked to elect this member for it
	NoWhy   string   `json:"noWhy,omitempty"`  // why it did not
	Fence   MemberID `json:"fence,omitempty"`  // whom the device was asked to make sure of
	Fenced  MemberID `json:"fenced,omitempty"` // whom it has, not on record yet

	// A copy over data that is whole: whether the server takes no WAL, what is asked
	// before it is stopped and after, since when, and when to try again; and the
	// question of another member, with when it was seen.
	Starved bool    `json:"starved,omitempty"`
	Ask     string  `json:"ask,omitempty"`
	Mark    string  `json:"mark,omitempty"`
	MarkAt  Instant `json:"markAt,omitempty"`
	CopyAt  Instant `json:"copyAt,omitempty"`
	Saw     string  `json:"saw,omitempty"`
	SawAt   Instant `json:"sawAt,omitempty"`

	// A change of the group's nodes: its ID, since when it is known, the next try,
	// the entry that a majority has to have; whether this run has put on record
	// that the group is asked, whether it may have happened, and why it did not.
	ChangeID        string  `json:"changeId,omitempty"`
	ChangeSince     Instant `json:"changeSince,omitempty"`
	ChangeAsked     Instant `json:"changeAsked,omitempty"` // the nodes are asked since
	ChangeAt        Instant `json:"changeAt,omitempty"`
	ChangeFrom      uint64  `json:"changeFrom,omitempty"`      // end of the WAL when the order was seen, and then at ChangeReady
	ChangeReady     Instant `json:"changeReady,omitempty"`     // who leaves is stopped since
	ChangeIdle      uint64  `json:"changeIdle,omitempty"`      // end of the WAL then
	ChangeWrote     bool    `json:"changeWrote,omitempty"`     // it stayed there, and a checkpoint was ordered
	ChangeUnwritten string  `json:"changeUnwritten,omitempty"` // why that has failed
	ChangeIndex     uint64  `json:"changeIndex,omitempty"`
	ChangeMine      bool    `json:"changeMine,omitempty"`
	ChangeSure      bool    `json:"changeSure,omitempty"` // a majority is left, as this run knows since its last try
	ChangeDoubt     bool    `json:"changeDoubt,omitempty"`
	ChangeNo        string  `json:"changeNo,omitempty"`
	StayAt          Instant `json:"stayAt,omitempty"` // when a member that was to leave stays
}

// ChangeKind is the kind of a [GroupChange].
type ChangeKind uint8

// The kinds.
const (
	NodeJoins  ChangeKind = iota + 1 // it is added to the group, as passive or as a logger
	NodeLeaves                       // it is taken out of the group
	NodeRole                         // a follower becomes passive, or a passive node a follower
)

var changeKindNames = [...]string{"", "joins", "leaves", "role"} // read-only

// String gives the kind in lower case.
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
	Member MemberID   `json:"member,omitempty"` // whose node it is; may be empty for one that is no member's
	// Node is its number in the group, 1 to 255. 0 is that of Member, as its node
	// tells it; a node that joins and has told nothing yet needs the number.
	Node int `json:"node,omitempty"`
	// Address is, for NodeJoins, the IP address and port at which its server
	// listens for the group.
	Address string `json:"address,omitempty"`
	// Role is, for NodeJoins, GroupPassive or GroupLogger; for NodeRole,
	// GroupPassive or GroupFollower.
	Role GroupRole `json:"role,omitempty"`
}

// Order is the order that [Admin.ChangeGroup] gives, for [Admin.Plan].
func (g GroupChange) Order(reason string) Order {
	return Order{Kind: OrderGroup, Change: &g, Reason: reason}
}

// GroupChanger is the ability of an engine to change its group; [OrderGroup]
// needs it. A node that joins or leaves is the business of the member that
// leads, a role that of the member itself. ChangeGroup returns when the group
// was asked; what came of it is in Observation.Group. An error that is not
// [Uncertain] says that it does not happen.
type GroupChanger interface {
	ChangeGroup(ctx context.Context, change GroupChange) error
}

// Regroup is the record of changes of the group's nodes: the one that is under
// way, and who is kept out.
type Regroup struct {
	ID     string      `json:"id,omitempty"` // of the order under way; empty for none
	Change GroupChange `json:"change,omitzero"`
	// Agreed: a majority that is left with the change has answered since the order;
	// a member that leaves stops its server. Asked: the group was, or is about to
	// be, asked for it, so that it may have happened.
	Agreed bool `json:"agreed,omitempty"`
	Asked  bool `json:"asked,omitempty"`
	// Again: that a majority is left was found a while ago, so before the next try all
	// are asked anew.
	Again bool   `json:"again,omitempty"`
	By    string `json:"by,omitempty"`
	Why   string `json:"why,omitempty"`
	Wall  int64  `json:"wall,omitempty"` // Unix nanoseconds by the asker's clock
	// Outside are members whose nodes are not in the group. A server that was
	// taken out does not learn of it, so theirs are kept down.
	Outside []MemberID `json:"outside,omitempty"`
}

// alone reports whether a survivor decides alone, or is about to, so that the
// group is nobody's to change.
func (c *Cluster) alone() bool { return c.MinorityRev != 0 && c.Minority.Step != MinorityDone }

// question is what all nodes answer in their status before the group is asked for the
// change; empty when there is nothing to answer.
func (r *Regroup) question() string {
	switch {
	case r.ID != "" && r.Again:
		return r.ID + " again"
	case r.ID != "" && !r.Agreed:
		return r.ID
	}
	return ""
}

// ChangeGroup changes one node of a DCF group: it joins,
// leaves, gets a vote or loses it. It returns when a majority has the change.
//
// A node that joins is passive or a logger. Its server may run then: start its
// member's node, and it copies the data; when it has caught up make it a
// follower. A member that leaves stops its server first, and keeps it down. What
// would take the majority away is refused, and so is what the database cannot do:
// a follower becomes a logger only by leaving and joining again.
//
// Errors: a [*RefusedError] with all that is in the way as Obstacles. One for
// which [Uncertain] is true says that the group was asked, and nobody knows what
// came of it: the status tells when it has happened.
func (a *Admin) ChangeGroup(ctx context.Context, change GroupChange, reason string) (Answer, error) {
	return a.do(ctx, change.Order(reason))
}
