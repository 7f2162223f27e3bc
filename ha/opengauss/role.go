// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"fmt"
	"slices"

	"github.com/gausskit/gausskit/ha"
)

// roleTexts are the roles as the server and gs_ctl write them
// (walreceiverfuncs.cpp: wal_get_role_string, pg_ctl.cpp: serverModeMap).
var roleTexts = [...]string{
	ha.RoleUnknown: "Unknown", ha.RolePrimary: "Primary", ha.RoleStandby: "Standby", ha.RoleCascade: "Cascade Standby",
	ha.RoleMainStandby: "Main Standby", ha.RolePending: "Pending", ha.RoleNormal: "Normal",
}

// ParseRole parses a local role as openGauss writes it, such as "Cascade Standby". It is
// case-sensitive, like CM. An unknown role is an error that wraps [ErrFormat], because callers must
// not act on a guessed role.
func ParseRole(text string) (ha.Role, error) {
	i := slices.Index(roleTexts[:], text)
	if i < 0 {
		return ha.RoleUnknown, fmt.Errorf("%w: role %q: want one of %q", ErrFormat, text, roleTexts)
	}
	return ha.Role(i), nil
}

// FormatRole writes a role as openGauss does.
func FormatRole(r ha.Role) string {
	if int(r) < len(roleTexts) {
		return roleTexts[r]
	}
	return r.String()
}

// PeerRole is the role of the server at the other end of a channel. Besides
// the roles of [ParseRole] it can be one of the constants below.
type PeerRole string

// Roles of peers that are not ordinary members of the cluster.
const (
	PeerSecondary      PeerRole = "Secondary"              // stores WAL for a disconnected standby, and has no data
	PeerStandbyCluster PeerRole = "StandbyCluster_Standby" // a member of the standby cluster, over shared storage
)

// Role converts the peer's role to an ha.Role, or [ha.RoleUnknown] if there is no equivalent.
func (p PeerRole) Role() ha.Role {
	r, err := ParseRole(string(p))
	if err != nil {
		return ha.RoleUnknown
	}
	return r
}

// ServerMode is the role in gaussdb.state (replicainternal.h: ServerMode).
type ServerMode int32

// The modes, numbered as in the server.
const (
	ModeUnknown        ServerMode = iota // set when the postmaster starts
	ModeNormal                           // a standalone server
	ModePrimary                          // accepts writes
	ModeStandby                          // receives from the primary
	ModeCascade                          // receives from a standby
	ModePending                          // waiting to be assigned a role
	ModeRecovery                         // used only internally by the server
	ModeStandbyCluster                   // used only internally by the server
	ModeMainStandby                      // first standby of a standby cluster
	numModes
)

var modeRoles = [numModes]ha.Role{
	ModeNormal: ha.RoleNormal, ModePrimary: ha.RolePrimary, ModeStandby: ha.RoleStandby, ModeCascade: ha.RoleCascade,
	ModePending: ha.RolePending, ModeMainStandby: ha.RoleMainStandby,
}

// Role returns the role for the mode, or [ha.RoleUnknown] for modes that are not roles.
func (m ServerMode) Role() ha.Role {
	if 0 <= m && m < numModes {
		return modeRoles[m]
	}
	return ha.RoleUnknown
}

// ModeOf returns the mode for a role.
func ModeOf(r ha.Role) ServerMode {
	return ServerMode(max(slices.Index(modeRoles[:], r), 0))
}

// String returns the text that gs_ctl shows for the mode. For the two modes that gs_ctl never shows,
// it returns the mode's name.
func (m ServerMode) String() string {
	switch {
	case m == ModeRecovery:
		return "Recovery"
	case m == ModeStandbyCluster:
		return "Standby Cluster"
	case 0 <= m && m < numModes:
		return FormatRole(m.Role())
	}
	return fmt.Sprintf("ServerMode(%d)", int32(m))
}
