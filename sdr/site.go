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

// Site is one of the two clusters, together with the software that operates it: nodes of package
// ha, or openGauss's own tools. A task is a plan built from the steps that each site contributes.
type Site interface {
	// Name returns the cluster's name, which must differ from the other site's.
	Name() string
	// Look returns the site's state without changing anything. If the site is unreachable, the
	// error matches [ErrUnseen], and nothing can be assumed about what the site is doing.
	Look(ctx context.Context) (State, error)
	// Steps returns the site's steps for one part of a task with the given partner site. Building
	// the steps changes nothing. At run time, the steps call the partner's Look method for facts
	// such as the end of its WAL. Step names must be unique among the site's steps for one task.
	Steps(p Part, other Site) ([]plan.Step, error)
	// Refuse makes a standby durably reject the pending switchover. Afterwards, [PartTake] will not
	// promote the standby at the WAL position where the other site stepped down, so the other site
	// can safely resume writes. The error matches [ErrTaken] if it is too late.
	Refuse(ctx context.Context, yielded State) error
	// Progress returns a store for the progress of tasks, or nil if the site has none. Every later
	// run for this site, by any program, must find the progress there, and the store's lock keeps
	// two runs from working on a task at once.
	Progress() plan.Store
}

// Preflight is an optional interface of a [Site]. Its methods are called before a start, switchover
// or failover changes either site.
type Preflight interface {
	// Ready returns an error if the site is currently unable to complete p, its part of a task. It
	// changes nothing.
	Ready(ctx context.Context, p Part) error
	// FenceAdvice returns advice for the operator about servers that a failover could not fence:
	// which software would restart them on this kind of site, and how to prevent the restart. The
	// result is empty if nothing would restart them.
	FenceAdvice() string
}

var (
	// ErrUnseen means that the site is unreachable and its state is unknown.
	ErrUnseen = errors.New("sdr: the site is unreachable")
	// ErrTaken means that the site is already the primary, or cannot be prevented from becoming the
	// primary. The task can only be resumed; reversing it takes another switchover.
	ErrTaken = errors.New("sdr: the site has taken over")
)

// Part identifies the work that one of the two sites performs in a task.
type Part string

// The parts that a site can perform in a task.
const (
	PartOffer    Part = "offer"    // primary: allow the other site to copy this one and stream from it
	PartJoin     Part = "join"     // become a copy of the other site, replacing the local data
	PartYield    Part = "yield"    // primary: durably stop accepting writes, and report where the WAL ends
	PartTake     Part = "take"     // standby: take over once all WAL has arrived, unless Refuse was called
	PartFollow   Part = "follow"   // after PartYield: stream from the new primary site
	PartFence    Part = "fence"    // stop all reachable servers from accepting writes
	PartSeize    Part = "seize"    // standby: become the primary without the other site's cooperation
	PartSettle   Part = "settle"   // revert the temporary changes of the task
	PartDissolve Part = "dissolve" // primary: revoke the other site's access and remove the relation
	PartLeave    Part = "leave"    // standby: stop following, and remain read-only
)

// Role is a site's role in its disaster recovery relation.
type Role string

// The roles of a site.
const (
	RoleUnknown Role = ""           // too little is known to determine the role
	RoleAlone   Role = "alone"      // the site has no disaster recovery partner
	RolePrimary Role = "primary"    // serves clients' writes
	RoleStandby Role = "standby"    // receives the other site's WAL
	RoleYielded Role = "yielded"    // former primary that stopped accepting writes so that the other site can take over
	RoleOld     Role = "superseded" // former primary; the other site was promoted without its cooperation
)

// State is the observed state of a site.
type State struct {
	Cluster string    `json:"cluster"`
	At      time.Time `json:"at"` // time of the observation, by the observer's clock
	Role    Role      `json:"role"`
	// Writable reports whether a server of the site accepts writes.
	Writable bool `json:"writable"`
	// Blocked says why a writable site cannot confirm a commit, or why a standby site could not after its promotion. It
	// is empty if no such reason is known. A blocked site is still Writable, because its commits can resume at any time.
	Blocked string `json:"blocked,omitempty"`
	// Partner is the other cluster of the relation, or empty if there is none.
	Partner string   `json:"partner,omitempty"`
	Members []Member `json:"members,omitempty"`
	// Known lists the addresses of the partner's servers, if the site has recorded them.
	Known []string `json:"known,omitempty"`
	// End is the end of the site's WAL. On a primary site, it is the primary's flush position. On a
	// standby site, it is the position that the main standby has received and flushed. For
	// RoleYielded, it is a position that covers every acknowledged commit.
	End wal.LSN `json:"end"`
	// Applied is the position up to which a standby has replayed the WAL.
	Applied  wal.LSN `json:"applied,omitempty"`
	Timeline uint32  `json:"timeline,omitempty"` // timeline of the WAL; openGauss has terms instead
	Term     uint64  `json:"term,omitempty"`
	// Age is an upper bound on how old the position in End was when the site was observed.
	Age time.Duration `json:"age,omitempty"`
	// Safe is the recovery point of a standby site: every commit that the primary site acknowledged
	// before this time has reached the standby. It is based only on what the standby knows, and is
	// zero if unknown.
	Safe time.Time `json:"safe,omitzero"`
	// Lag is how far a standby is behind the position that the primary reported, and LagTime is how
	// long it has been behind.
	Lag     wal.Bytes     `json:"lag,omitempty"`
	LagTime time.Duration `json:"lagTime,omitempty"`
	// Refused identifies the last switchover that this standby rejected. It is the WAL position at
	// which the other site had stepped down. See the Refuse method of [Site].
	Refused wal.LSN `json:"refused,omitempty"`
	// Unfit explains why no server of a standby site could become the primary now. It is empty if a
	// server could be promoted, or if that is unknown.
	Unfit string `json:"unfit,omitempty"`
	// Seized reports whether the site became the primary without the other site's cooperation.
	Seized bool `json:"seized,omitempty"`
	// Open lists unfinished work and inconsistencies, in human-readable form.
	Open []string `json:"open,omitempty"`
	// OpenCodes optionally has a code for each entry of Open, at the same index; see [Status].AlarmCodes.
	OpenCodes []string `json:"openCodes,omitempty"`
}

// Member is a server of a site.
type Member struct {
	Name    string `json:"name"`
	Address string `json:"address,omitempty"` // host:port
	Role    string `json:"role"`              // the role, as the database names it
	State   string `json:"state,omitempty"`   // the state, as the database names it
	Seen    bool   `json:"seen"`
	Main    bool   `json:"main,omitempty"` // true for the main standby, which streams from the other site
	// Stopped is true if the server is known not to be running.
	Stopped bool `json:"stopped,omitempty"`
	// Admits lists the hosts that may replicate from the server, separated by spaces. It is empty
	// if the hosts are unknown, or if the task itself grants access to the other site.
	Admits string `json:"admits,omitempty"`
}
