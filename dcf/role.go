// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dcf

import (
	"fmt"
	"strings"

	"github.com/gausskit/gausskit/internal/message/enum"
)

// Role is the role of a node in a DCF group. The numbers are those of the library (dcf_role_t in
// dcf_interface.h).
type Role uint8

// The roles. LEADER, FOLLOWER, LOGGER and PASSIVE can be configured. RolePreCandidate and
// RoleCandidate are transient election states that appear only in reports.
const (
	RoleUnknown      Role = iota // not known
	RoleLeader                   // accepts writes; in a configuration, the preferred leader
	RoleFollower                 // has the log and the data, votes, can become leader
	RoleLogger                   // has the log but no data, votes, cannot become leader
	RolePassive                  // has the log and the data, does not vote
	RolePreCandidate             // checks whether it could win an election
	RoleCandidate                // requests votes
)

var roleNames = [...]string{
	RoleUnknown: "UNKNOWN", RoleLeader: "LEADER", RoleFollower: "FOLLOWER", RoleLogger: "LOGGER",
	RolePassive: "PASSIVE", RolePreCandidate: "PRE_CANDIDATE", RoleCandidate: "CANDIDATE",
}

// ParseRole parses a role name, ignoring case as the library does (md_get_roletype_by_name in
// metadata.c).
func ParseRole(s string) (Role, error) {
	for r, name := range roleNames {
		if strings.EqualFold(s, name) && len(s) == len(name) {
			return Role(r), nil
		}
	}
	return RoleUnknown, fmt.Errorf("dcf: parse role %q: want LEADER, FOLLOWER, LOGGER or PASSIVE", s)
}

// String returns the name that the library writes: "FOLLOWER".
func (r Role) String() string { return enum.Name(r, roleNames[:]) }

// IsConfigurable reports whether the role is allowed in dcf_config.
func (r Role) IsConfigurable() bool { return r >= RoleLeader && r <= RolePassive }

// IsVoter reports whether a node with this role votes and counts toward a majority. All roles
// except RolePassive and RoleUnknown are voters.
func (r Role) IsVoter() bool {
	return r >= RoleLeader && r <= RoleCandidate && r != RolePassive
}

// IsElectable reports whether a node with this role can become leader.
func (r Role) IsElectable() bool { return r.IsVoter() && r != RoleLogger }

// MarshalText implements [encoding.TextMarshaler] by returning the role's name. It returns an error
// for an invalid role.
func (r Role) MarshalText() ([]byte, error) {
	if int(r) >= len(roleNames) {
		return nil, fmt.Errorf("dcf: marshal role: %s is not a valid role", r)
	}
	return []byte(r.String()), nil
}

// UnmarshalText implements [encoding.TextUnmarshaler] with [ParseRole].
func (r *Role) UnmarshalText(text []byte) error {
	got, err := ParseRole(string(text))
	if err != nil {
		return err
	}
	*r = got
	return nil
}
