// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package replconn

import (
	"errors"
	"fmt"
	"strings"

	"github.com/gausskit/gausskit/internal/message/problem"
)

// ConflictKind classifies a [Conflict]. Its text form, such as "one-sided", is stable and intended
// for programs.
type ConflictKind uint8

// The kinds of conflict. The first group describes problems with the members of a [Mesh]. The
// second describes problems with the setting values passed to [Rebuild].
const (
	ConflictName        ConflictKind = iota + 1 // a member's name is empty or not unique
	ConflictEndpoint                            // a member's host or port is missing or invalid
	ConflictCluster                             // the members form neither a single cluster nor a disaster recovery pair
	ConflictRecovery                            // both kinds of disaster recovery are enabled, or there are two clusters but neither kind is enabled
	ConflictTooMany                             // a member needs more than eight replconninfo or eight cross-cluster settings
	ConflictPort                                // two listeners on the same address and port
	ConflictInvalid                             // a value does not parse; Err holds the cause
	ConflictSeveral                             // a value has several channels; the server uses the first
	ConflictSelf                                // a channel points to its own member
	ConflictDuplicate                           // two settings of a member point to the same peer
	ConflictUnknownPeer                         // no member listens at a channel's remote endpoint
	ConflictOneSided                            // the peer has no reverse channel
	ConflictUnlinked                            // two members need a channel but have none in either direction
	ConflictLocal                               // a member's settings disagree on its local endpoint
	ConflictRemote                              // a channel's remote endpoint differs from the peer's local endpoint
	ConflictFlags                               // flags disagree with those of other channels
)

var conflictKinds = labels{ // read-only
	ConflictName:        {"name", "member names must be unique and not empty"},
	ConflictEndpoint:    {"endpoint", "host or port is missing or invalid"},
	ConflictCluster:     {"cluster", "member must be in cluster 0 or 1, and its channels must match that cluster"},
	ConflictRecovery:    {"recovery", "disaster recovery requires two clusters, and two clusters require exactly one kind of disaster recovery"},
	ConflictTooMany:     {"too-many", "member needs more channels than there are settings"},
	ConflictPort:        {"port", "address and port are used twice"},
	ConflictInvalid:     {"invalid", "value is not valid"},
	ConflictSeveral:     {"several", "several channels in one value"},
	ConflictSelf:        {"self", "channel points to its own member"},
	ConflictDuplicate:   {"duplicate", "another setting points to the same peer"},
	ConflictUnknownPeer: {"unknown-peer", "no member listens there"},
	ConflictOneSided:    {"one-sided", "the peer has no channel back"},
	ConflictUnlinked:    {"unlinked", "no channel in either direction"},
	ConflictLocal:       {"local", "differs from the member's other settings"},
	ConflictRemote:      {"remote", "differs from the peer's own settings"},
	ConflictFlags:       {"flags", "differs from what other channels imply"},
}

// String returns the kind's code, for example "one-sided".
func (k ConflictKind) String() string { return conflictKinds.code("ConflictKind", uint8(k)) }

// MarshalText implements [encoding.TextMarshaler] and returns the kind's code.
func (k ConflictKind) MarshalText() ([]byte, error) { return []byte(k.String()), nil }

// Conflict is one inconsistency in a mesh or between its members' settings. Fields that do not
// apply to the kind are zero.
type Conflict struct {
	Kind      ConflictKind
	Member    string
	Slot      Slot   // the member's setting
	Peer      string // the other member
	OtherSlot Slot   // the peer's setting or, for ConflictDuplicate, the member's second setting
	Key       string // the key whose values disagree
	Got, Want string
	Err       error // the cause, for ConflictInvalid
}

// Error describes the conflict in one line.
func (c Conflict) Error() string {
	var b strings.Builder
	fmt.Fprintf(&b, "member %q: ", c.Member)
	if c.Slot.IsValid() {
		fmt.Fprintf(&b, "%s: ", c.Slot)
	}
	if c.Key != "" {
		fmt.Fprintf(&b, "%s: ", c.Key)
	}
	fmt.Fprintf(&b, "%s (%s)", conflictKinds.text(uint8(c.Kind)), c.Kind)
	if c.Peer != "" {
		fmt.Fprintf(&b, ", peer %q", c.Peer)
	}
	if c.OtherSlot.IsValid() {
		fmt.Fprintf(&b, ", %s", c.OtherSlot)
	}
	if c.Got != "" || c.Want != "" {
		fmt.Fprintf(&b, ": %q", c.Got)
		if c.Want != "" {
			fmt.Fprintf(&b, ", want %q", c.Want)
		}
	}
	if c.Err != nil {
		b.WriteString(": " + strings.TrimPrefix(c.Err.Error(), "replconn: "))
	}
	return b.String()
}

// Unwrap returns the cause of ConflictInvalid.
func (c Conflict) Unwrap() error { return c.Err }

// MeshError holds all conflicts that prevent generating settings from a [Mesh].
type MeshError struct {
	Conflicts []Conflict // never empty
}

// Error lists all conflicts.
func (e *MeshError) Error() string {
	return problem.Join(errors.New("replconn: invalid mesh"), e.Conflicts)
}

// Unwrap returns the individual conflicts.
func (e *MeshError) Unwrap() []error { return problem.Errors(e.Conflicts) }
