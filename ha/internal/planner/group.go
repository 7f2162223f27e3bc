// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package planner

import (
	"github.com/gausskit/gausskit/ha/internal/enums"
	"github.com/gausskit/gausskit/ha/wal"
)

// GroupRole is the role of a node in a DCF group.
type GroupRole uint8

// The roles, in the order of ha.GroupRole.
const (
	GroupUnknown GroupRole = iota
	GroupLeader
	GroupFollower
	GroupCandidate
	GroupLogger
	GroupPassive
)

// ChangeKind is the kind of a [Change].
type ChangeKind uint8

// The kinds, in the order of ha.ChangeKind.
const (
	NodeJoins ChangeKind = iota + 1
	NodeLeaves
	NodeRole
)

// GroupRoleNames are the stored names of the roles.
var GroupRoleNames = [...]string{"unknown", "leader", "follower", "candidate", "logger", "passive"} // read-only

// ChangeKindNames are the stored names of the kinds.
var ChangeKindNames = [...]string{"", "joins", "leaves", "role"} // read-only

// String returns the role in lower case.
func (r GroupRole) String() string { return enums.Name(r, GroupRoleNames[:]) }

// String returns the kind in lower case.
func (k ChangeKind) String() string { return enums.Name(k, ChangeKindNames[:]) }

// Change has the fields of ha.GroupChange.
type Change struct {
	Kind    ChangeKind
	Member  string
	Node    int
	Address string
	Role    GroupRole
}

// Changing is the membership change in progress.
type Changing struct {
	Change Change
	By     string
}

// GroupStatus describes a member in its DCF group. Fields with the name of a field of ha.GroupStatus have
// its meaning.
type GroupStatus struct {
	Node, Leader, Weight, Total, Alone int
	Role                               GroupRole
	Majority                           bool
	Index                              uint64
	Saw                                string
	Fencer                             string    // the level of the manager's Fencer; empty if it has none that fences storage
	Behind                             wal.Bytes // the WAL that the member lacks
	Lags                               bool      // it lacks so much that its vote would delay writes
}
