// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/gausskit/gausskit/internal/message/enum"
)

// Role is a server's role in its cluster, in openGauss's terminology.
type Role uint8

// The roles of servers.
const (
	RoleUnknown     Role = iota // could not be determined
	RolePrimary                 // accepts writes
	RoleStandby                 // receives the WAL from the primary
	RoleCascade                 // cascade standby: receives the WAL from a standby
	RoleMainStandby             // first standby of a standby cluster: receives from the other cluster
	RolePending                 // running, and waiting to be assigned a role
	RoleNormal                  // runs alone: accepts writes, no replication configured
	numRoles
)

var roleNames = [numRoles]string{ // read-only
	RoleUnknown: "unknown", RolePrimary: "primary", RoleStandby: "standby", RoleCascade: "cascade standby",
	RoleMainStandby: "main standby", RolePending: "pending", RoleNormal: "normal",
}

// String returns the role in lower case, such as "cascade standby".
func (r Role) String() string { return enum.StoredName(r, roleNames[:]) }

// MarshalText returns the same text as String.
func (r Role) MarshalText() ([]byte, error) { return enum.Marshal(r, roleNames[:]) }

// UnmarshalText parses the text that String returns.
func (r *Role) UnmarshalText(text []byte) error { return enum.Unmarshal(r, roleNames[:], text) }

// ParseRole parses the text that String returns.
func ParseRole(s string) (Role, error) {
	var r Role
	err := r.UnmarshalText([]byte(s))
	return r, err
}

// Term is the sequence number of a leader lock. Only the holder with the highest term may have a
// writable server, and each term is assigned once. Terms are distinct from timelines, which
// number the branches of the database's WAL.
type Term uint64

// String returns the term in decimal.
func (t Term) String() string { return strconv.FormatUint(uint64(t), 10) }

// MemberID names a member of a cluster for its whole life. The name is used in the store's keys. It
// must consist of 1 to 63 lower-case letters, digits, '-' and '_', beginning
// with a letter or a digit. As in a host name, dots may separate several such parts.
type MemberID string

// Validate returns an error if the name is not a valid [MemberID].
func (m MemberID) Validate() error {
	name := string(m)
	for part := range strings.SplitSeq(name, ".") {
		if len(name) > 63 || !isSimpleName(part) {
			return fmt.Errorf("%q: want 1 to 63 characters from a-z, 0-9, '-', '_' and '.', with a letter or digit at the start and after each dot", name)
		}
	}
	return nil
}

// ValidateClusterName returns an error unless name is a valid [MemberID] without dots.
func ValidateClusterName(name string) error {
	if !isSimpleName(name) {
		return fmt.Errorf("%q: want 1 to 63 characters from a-z, 0-9, '-' and '_', starting with a letter or digit", name)
	}
	return nil
}

// isSimpleName reports whether s is a valid cluster name, or one part of a member name.
func isSimpleName(s string) bool {
	if len(s) == 0 || len(s) > 63 || s[0] == '-' || s[0] == '_' {
		return false
	}
	for i := range len(s) {
		switch c := s[i]; {
		case 'a' <= c && c <= 'z', '0' <= c && c <= '9', c == '-', c == '_':
		default:
			return false
		}
	}
	return true
}
