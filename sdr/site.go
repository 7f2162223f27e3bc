// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package sdr

import (
	"context"
	"errors"
	"time"

	"github.com/gausskit/gausskit/ha/wal"
	"github.com/gausskit/gausskit/plan"
)

// Site is one of the two clusters, in the hands of whatever runs it: nodes of
// package ha, or openGauss's own tools. A task is a plan made of what each site has
// to do for it.
type Site interface {
	// Name is the cluster's, unique among the two.
	Name() string
	// Look says where the site stands, and changes nothing. A site that does not
	// answer is an error that matches [ErrUnseen]: it may do anything meanwhile.
	Look(ctx context.Context) (State, error)
	// Steps are what the site does for a part of a task with the other site as
	// partner. Making them changes nothing. They read what the other has to tell, such
	// as the end of its WAL, from its Look when they run.
	// Their names are unique among the site's for one task.
	Steps(p Part, other Site) ([]plan.Step, error)
	// Refuse is a standby's durable word that it does not become the primary by
	// [PartTake] of what the other site yielded, so that the other can take it back. It
	// matches [ErrTaken] when the word comes too late.
	Refuse(ctx context.Context, yielded State) error
	// Progress keeps how far a task is where each later run for this site finds it,
	// whichever program runs it, and keeps two from working on it. Nil for none.
	Progress() plan.Store
}

// Preflight is an optional ability of a [Site]. A start, switchover or failover consults it before
// it changes either site.
type Preflight interface {
	// Ready returns an error if the site could not complete the part now. It changes nothing.
	Ready(ctx context.Context, p Part) error
	// FenceAdvice says what restarts the servers of a site of this kind that a failover could not
	// fence, and how to prevent that. It is empty if nothing does.
	FenceAdvice() string
}

var (
	// ErrUnseen: the site does not answer. Nothing is known of it.
	ErrUnseen = errors.New("sdr: the site is unreachable")
	// ErrTaken: the site is the primary already, or cannot be kept from becoming it. What
	// led to that can only go on; the way back is another switchover.
	ErrTaken = errors.New("sdr: the site has taken over")
)

// Part is what one site does within a task.
type Part string

// The parts.
const (
	PartOffer    Part = "offer"    // primary: let the other site copy this one and stream from it
	PartJoin     Part = "join"     // become the copy of the other site; own data are replaced
	PartYield    Part = "yield"    // primary: accept no writes any more, durably, and tell where its WAL ends
	PartTake     Part = "take"     // standby: become the primary, with all WAL of the other, which has yielded; not when refused
	PartFollow   Part = "follow"   // after PartYield: stream from the other site, the primary now
	PartFence    Part = "fence"    // keep all servers that can be reached from accepting writes
	PartSeize    Part = "seize"    // standby: become the primary without the other site's word
	PartSettle   Part = "settle"   // put back what was changed for the time of the task
	PartDissolve Part = "dissolve" // primary: let the other site in no longer, and forget it
	PartLeave    Part = "leave"    // standby: cease to follow, and stay without writes
)

// Role is what a site is in its relation.
type Role string

// The roles.
const (
	RoleUnknown Role = ""           // not everything was seen that would tell
	RoleAlone   Role = "alone"      // in no relation
	RolePrimary Role = "primary"    // its clients write
	RoleStandby Role = "standby"    // it receives the other site's WAL
	RoleYielded Role = "yielded"    // it was primary, and accepts no writes so that the other can take over
	RoleOld     Role = "superseded" // it was primary, and the other site has been promoted without its word
)

// State is where a site stands, as it was seen.
type State struct {
	Cluster string    `json:"cluster"`
	At      time.Time `json:"at"` // by the clock of who looked
	Role    Role      `json:"role"`
	// Writable: a server of it accepts writes.
	Writable bool `json:"writable"`
	// Partner is the other cluster of the relation; empty without one.
	Partner string   `json:"partner,omitempty"`
	Members []Member `json:"members,omitempty"`
	// Known are the addresses at which the site looks for the partner's servers, where it has
	// them on record.
	Known []string `json:"known,omitempty"`
	// End is where its WAL ends: what the primary has flushed, what the main standby
	// has received and flushed, or, of RoleYielded, all that was ever acknowledged.
	End wal.LSN `json:"end"`
	// Applied is how far a standby has applied that WAL.
	Applied  wal.LSN `json:"applied,omitempty"`
	Timeline uint32  `json:"timeline,omitempty"` // of that WAL; openGauss has terms instead
	Term     uint64  `json:"term,omitempty"`
	// Age is how much older than At, at most, the word on End may be.
	Age time.Duration `json:"age,omitempty"`
	// Safe is, of a standby, up to when it has all that the other site acknowledged, as
	// far as it can tell alone. Zero for not known.
	Safe time.Time `json:"safe,omitzero"`
	// Lag is how much a standby lacks of what the primary has told, and LagTime for how
	// long it has not had all of it.
	Lag     wal.Bytes     `json:"lag,omitempty"`
	LagTime time.Duration `json:"lagTime,omitempty"`
	// Refused is, of a standby, where the WAL ended that the other site yielded last and
	// that it will not take; see [Site].
	Refused wal.LSN `json:"refused,omitempty"`
	// Unfit is, of a standby, why none of its servers could become the primary now; empty when
	// one could, and when that is not known.
	Unfit string `json:"unfit,omitempty"`
	// Seized: it became the primary without the other site's word.
	Seized bool `json:"seized,omitempty"`
	// Open is what is left to do, or contradicts, for people.
	Open []string `json:"open,omitempty"`
}

// Member is a server of a site.
type Member struct {
	Name    string `json:"name"`
	Address string `json:"address,omitempty"` // host:port
	Role    string `json:"role"`              // in the words of its database
	State   string `json:"state,omitempty"`   // likewise
	Seen    bool   `json:"seen"`
	Main    bool   `json:"main,omitempty"` // the one that streams from the other site
}
