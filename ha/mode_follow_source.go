// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"time"
)

// Source names the cluster that a standby cluster follows.
type Source struct {
	// Cluster is the name of the source cluster, for display. It has the syntax of a member name.
	Cluster string `json:"cluster"`
	// Addresses lists all servers of the source cluster as host:port. It must have 1 to 16 entries.
	// This cluster replicates from whichever server is the primary.
	Addresses []string `json:"addresses"`
}

// maxSources is the maximum number of addresses of another cluster.
const maxSources = 16

// Validate returns one error that joins all violations, or nil if the source is valid.
func (s *Source) Validate() error {
	var errs []error
	if ValidateClusterName(s.Cluster) != nil {
		errs = append(errs, fmt.Errorf("source: Cluster %w", ValidateClusterName(s.Cluster)))
	}
	if len(s.Addresses) == 0 || len(s.Addresses) > maxSources {
		errs = append(errs, fmt.Errorf("source: Addresses: got %d, want 1 to %d", len(s.Addresses), maxSources))
	}
	for i, a := range s.Addresses {
		host, port, err := net.SplitHostPort(a)
		n, perr := strconv.Atoi(port)
		validPort := perr == nil && n >= 1 && n <= 65535
		switch {
		case err != nil || host == "" || !validPort:
			errs = append(errs, fmt.Errorf("source: Addresses: %q: want host:port", a))
		case slices.Contains(s.Addresses[:i], a):
			errs = append(errs, fmt.Errorf("source: Addresses: %q: listed twice", a))
		}
	}
	return errors.Join(errs...)
}

// Following is the record that makes a cluster a standby cluster of another. While it exists, no
// server of the cluster accepts writes. Only an operator request removes it, in the transaction
// that begins a primary's term.
type Following struct {
	Source
	// End is where this cluster's own WAL ended when it stopped accepting writes. All its
	// acknowledged writes precede it. It is 0 for a cluster that was created as a copy.
	End  LSN    `json:"end,omitempty"`
	By   string `json:"by,omitempty"`
	Why  string `json:"why,omitempty"`
	Wall int64  `json:"wall,omitempty"` // Unix nanoseconds by the writer's clock
	// Timeline is the timeline of End. It is 0 in records of earlier versions.
	Timeline uint32 `json:"timeline,omitempty"`
	// Refused is set if this cluster has rejected a switchover. It is the source's final WAL
	// position in that switchover; see [Admin.RefuseHandOver].
	Refused LSN `json:"refused,omitempty"`
	// KeepWrites protects acknowledged writes from being discarded; see [FollowSpec].KeepWrites.
	KeepWrites bool `json:"keepWrites,omitempty"`

	// Rival is set in a superseded cluster. It identifies a server of the cluster that was promoted
	// to replace this one; this cluster's members saw that server accept writes. Addresses is then
	// empty, so the cluster follows no source and its data stays unchanged until FollowCluster or
	// PromoteCluster is called.
	Rival Peer `json:"rival,omitzero"`

	// Barrier is set on shared storage to keep managers of older releases from using this record.
	// They try to decode the string into the numeric Wall field, and fail.
	Barrier string `json:"Wall,omitempty"`
}

// held reports whether the cluster currently follows no source.
func (f *Following) held() bool { return len(f.Addresses) == 0 }

// other returns the source or the partner, as recorded.
func (c *Cluster) other() *Source {
	if c.FollowingRev != 0 && !c.Following.held() {
		return &c.Following.Source
	}
	return &c.Partner.Source
}

// needs returns the position that WAL on the given timeline must reach to include all writes that
// this cluster acknowledged as a primary cluster. End does not apply to a newer timeline. Such WAL
// comes from the other cluster's primary, and any writes that it lacked were given up when it was
// promoted.
func (f *Following) needs(timeline uint32) LSN {
	if f.Timeline != 0 && timeline > f.Timeline {
		return 0
	}
	return f.End
}

// KeepsWrites reports whether data on the given timeline must be kept because it may contain writes
// that the source lacks; see [FollowSpec].KeepWrites.
func (f *Following) KeepsWrites(timeline uint32) bool { return f.KeepWrites && f.needs(timeline) != 0 }

// forked reports whether the two clusters have diverged: this cluster still has its own WAL, and the
// other cluster's WAL, which ended at upTo, cannot be a continuation of it. The other cluster's
// writes are then missing here, however long the local WAL is.
func (f *Following) forked(upTo LSN, timeline uint32) bool {
	return upTo != 0 && upTo < f.needs(timeline)
}

// gaveUp reports whether WAL on a timeline lacks writes that this cluster acknowledged before it was
// superseded. That is true of the other cluster's WAL, because this cluster was not involved when
// the other cluster was promoted.
func (f *Following) gaveUp(timeline uint32) bool {
	return f.Rival.Address != "" && timeline >= f.Rival.Timeline
}

// Peer is an observation of a server in another cluster.
type Peer struct {
	Address  string `json:"address"`
	Writable bool   `json:"writable"`
	SystemID string `json:"systemId"`
	Timeline uint32 `json:"timeline"`
	LSN      LSN    `json:"lsn"` // end of its WAL: written by a primary, received by a standby
	// Upstream is the address from which a standby streams, if known.
	Upstream string `json:"upstream,omitempty"`
}

// SourceFinder is an engine that can query the servers of another cluster. It returns one Peer for
// each server that responded, and an error only if it could not query at all. Members of standby
// clusters require it. A primary in quorum mode that has lost the store also uses it to check the
// other members; see [WritesUntil].
type SourceFinder interface {
	FindSource(ctx context.Context, addresses []string) ([]Peer, error)
}

// SourceMemory holds a member's observations of another cluster. For a main standby, that cluster is
// the source. For other members, it is the partner or a future source.
//
// Deprecated: This part of a [Machine] is opaque, and exported only so that a [Record] can be stored.
type SourceMemory struct {
	AskAt    Instant `json:"askAt,omitempty"`    // earliest time for the next query
	LookedAt Instant `json:"lookedAt,omitempty"` // when the latest finished query was sent
	Best     Peer    `json:"best,omitzero"`      // the server to follow; its address is empty if there is none
	Told     Peer    `json:"told,omitzero"`      // the source's primary, as last seen
	Alien    bool    `json:"alien,omitempty"`    // the responding servers have a different database
	Far      Peer    `json:"far,omitzero"`       // the responding server with the most WAL on the latest timeline

	LostSince Instant `json:"lostSince,omitempty"` // when contact with the source's primary was lost, or 0
	LostWall  int64   `json:"lostWall,omitempty"`
	EvenAt    Instant `json:"evenAt,omitempty"` // when this member last had all WAL that the source reported
	// Awaited is the oldest answer of the source's primary whose WAL has not arrived yet. Safe is the latest whose WAL has.
	Awaited sourceMark `json:"awaited,omitzero"`
	Safe    sourceMark `json:"safe,omitzero"`

	StillLSN LSN     `json:"stillLsn,omitempty"`
	StillAt  Instant `json:"stillAt,omitempty"` // when the local WAL stopped advancing, or streaming stopped

	FollowedAt Instant `json:"followedAt,omitempty"` // when the server was told to follow; cleared once it responds again

	FreeSince Instant `json:"freeSince,omitempty"` // when the role of main standby became vacant
	FreeTerm  Term    `json:"freeTerm,omitempty"`

	Superseded bool `json:"superseded,omitempty"` // the server was stopped because the partner was promoted
}

// LinkMemory is what a member remembers about servers of another cluster whose addresses were
// discovered rather than read from the store. Its slices are never modified in place.
//
// Deprecated: This part of a [Machine] is opaque, and exported only so that a [Record] can be stored.
type LinkMemory struct {
	Found []string `json:"found,omitempty"` // discovered as upstreams of that cluster's standbys
	Asked []string `json:"asked,omitempty"` // addresses in the latest query, including the recorded ones
}

// SourceStatus is what a main standby reports about its source, or what a primary reports about its
// partner.
type SourceStatus struct {
	Address string `json:"address,omitempty"` // the server of the other cluster that is followed, if any
	// Writable is true if that server is the other cluster's primary, whose WAL is authoritative.
	Writable bool   `json:"writable,omitempty"`
	Timeline uint32 `json:"timeline,omitempty"`
	LSN      LSN    `json:"lsn,omitempty"` // end of that server's WAL at the last query
	// LagTime is how long this member has been behind LSN, rounded down to seconds, or 0 if it has
	// caught up.
	LagTime time.Duration `json:"lagTime,omitempty"`
	// Lost is when contact with the other cluster was lost, in Unix nanoseconds on the member's
	// clock, or 0 while there is contact. Contact with a source is lost when its primary stops
	// responding. Contact with a partner is lost when all its servers stop responding.
	Lost int64 `json:"lost,omitempty"`
	// Safe is when the main standby sent its latest query for a position that it has since received, in Unix nanoseconds
	// on its clock. It has every commit that the source acknowledged before then. Safe is 0 if there is no such query,
	// or if the manager is of an earlier release.
	Safe int64 `json:"safe,omitempty"`
}

// SourceReport describes the cluster that this one follows, in a [ClusterStatus].
type SourceReport struct {
	Following
	// Main is the main standby, if there is one. Only it streams from the other cluster; the other
	// members stream from it.
	Main   MemberID     `json:"main,omitempty"`
	Status SourceStatus `json:"status,omitzero"` // the main standby's last report
	// Lag is how far the main standby is behind the source's reported position.
	Lag Bytes `json:"lag"`
	// LagTime is the replication lag as a duration, copied from Status.LagTime.
	LagTime Duration `json:"lagTime,omitempty"`
	// Has is the end of the main standby's WAL. After a planned stop of the source, the main standby
	// has all data once this value reaches the source's final WAL position.
	Has LSN `json:"has"`
	// Streams is true while the main standby receives WAL.
	Streams bool `json:"streams"`
}

func sourceReport(c *Cluster) *SourceReport {
	if c.FollowingRev == 0 {
		return nil
	}
	out := &SourceReport{Following: c.Following}
	out.Barrier = ""
	if m := c.Member(c.Grant.Holder); c.GrantRev != 0 && m != nil {
		out.Main = m.Name
		out.Status = m.Status.Source
		out.Has = m.Status.LSN
		out.Streams = m.Status.Streaming
		out.Lag, out.LagTime = m.Status.LSN.Behind(m.Status.Source.LSN), Duration(m.Status.Source.LagTime)
	}
	return out
}

// memberRole returns the role of a member's server. In a standby cluster, in openGauss's
// terminology, the server that streams from the other cluster is the main standby, and those that
// stream from it are cascade standbys.
func memberRole(c *Cluster, name MemberID, role Role, upstream MemberID) Role {
	switch {
	case c.FollowingRev == 0 || role != RoleStandby:
		return roleOf(c, role, upstream)
	case c.GrantRev != 0 && c.Grant.Holder == name:
		return RoleMainStandby
	case upstream != "":
		return RoleCascade
	}
	return role
}

// FollowSpec holds the parameters of [Admin.FollowCluster].
type FollowSpec struct {
	Source Source
	// Force lets a running cluster follow a source that does not respond, is far behind, or already
	// accepts writes. In the last case, any WAL that exists only in this cluster is discarded.
	Force bool
	// Hold makes the cluster follow no source for now. It accepts no writes and keeps its data
	// until a later request makes it follow a cluster or promotes it. Source.Cluster names the
	// cluster that it yields to; any addresses are recorded as the partner's.
	Hold bool
	// Replace allows the source to have a different database. That database replaces this cluster's
	// data, which is lost on all members. Without Replace such a request is rejected.
	Replace bool
	// KeepWrites protects the writes that this cluster has acknowledged, in case the source is
	// promoted without them. In that case the main standby keeps its data and reports that it cannot
	// follow. It is rewound or replaced only after a later request with Force.
	KeepWrites bool
	Reason     string
}

// Order returns the request that FollowCluster submits, for use with [Admin.Plan].
func (s FollowSpec) Order() Order {
	return Order{Kind: OrderFollowCluster, Source: &s.Source, Force: s.Force, Hold: s.Hold, Replace: s.Replace, KeepWrites: s.KeepWrites, Reason: s.Reason}
}

// FollowCluster makes a running cluster a standby cluster of another, or changes a standby
// cluster's source. The primary writes a checkpoint, stops its server cleanly, and releases the
// leader lock in the same transaction that makes the cluster follow. From then on, none of its servers
// accepts writes. Answer.End is the end of its WAL. Members with WAL that the other cluster lacks
// are rewound or copied.
//
// A planned switchover between two clusters, where B follows A, is:
//
//	answer, err := a.FollowCluster(ctx, ha.FollowSpec{Source: b}) // A stops accepting writes
//	_, err = b.PromoteCluster(ctx, ha.PromoteClusterSpec{SourceStopped: true, UpTo: answer.End})
//
// In between, the two main standbys fetch any missing WAL from each other. If the second request is
// rejected, sending it to A instead makes A primary again.
func (a *Admin) FollowCluster(ctx context.Context, spec FollowSpec) (Answer, error) {
	return a.do(ctx, spec.Order())
}

// PromoteClusterSpec holds the parameters of [Admin.PromoteCluster].
type PromoteClusterSpec struct {
	// SourceStopped is your confirmation that no server of the source accepts writes now or will do
	// so later. The managers can check only servers that respond. Without this confirmation, the
	// request requires Force.
	SourceStopped bool
	// UpTo is the end of the source's WAL, or 0 if unknown. Take it from Answer.End of the request
	// that made the source follow this cluster. The promotion waits up to Settings.SwitchoverLimit
	// for all of that WAL, and is then reported as safe. A position before the end of this cluster's
	// own WAL shows that the two have diverged, and requires Force.
	UpTo LSN
	// Force promotes regardless of the source's state and of missing WAL.
	Force  bool
	Reason string
}

// Order returns the request that PromoteCluster submits, for use with [Admin.Plan].
func (s PromoteClusterSpec) Order() Order {
	return Order{Kind: OrderPromoteCluster, SourceStopped: s.SourceStopped, UpTo: s.UpTo, Force: s.Force, Reason: s.Reason}
}

// PromoteCluster makes a standby cluster independent by promoting its main standby. It returns when
// that server accepts writes. Both the plan and the record of the new term say whether data may have
// been lost.
func (a *Admin) PromoteCluster(ctx context.Context, spec PromoteClusterSpec) (Answer, error) {
	return a.do(ctx, spec.Order())
}
