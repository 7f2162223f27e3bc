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
	// Addresses are the host:port addresses of all its servers, 1 to 16. This cluster
	// replicates from whichever is the primary.
	Addresses []string `json:"addresses"`
}

// maxSources is how many servers another cluster may have.
const maxSources = 16

// Validate returns all violations, joined, or nil.
func (s *Source) Validate() error {
	var errs []error
	if !validName(s.Cluster) {
		errs = append(errs, fmt.Errorf("source: Cluster %w", MemberID(s.Cluster).Validate()))
	}
	if len(s.Addresses) == 0 || len(s.Addresses) > maxSources {
		errs = append(errs, fmt.Errorf("source: Addresses: %d of them, want 1 to %d", len(s.Addresses), maxSources))
	}
	for i, a := range s.Addresses {
		host, port, err := net.SplitHostPort(a)
		n, perr := strconv.Atoi(port)
		switch {
		case err != nil || host == "" || perr != nil || n < 1 || n > 65535:
			errs = append(errs, fmt.Errorf("source: Addresses: %q: want host:port", a))
		case slices.Contains(s.Addresses[:i], a):
			errs = append(errs, fmt.Errorf("source: Addresses: %q: named twice", a))
		}
	}
	return errors.Join(errs...)
}

// Following is the record that makes a cluster the standby cluster of another.
// While it is there no server of the cluster accepts writes; only an order
// takes it away, in the transaction that begins a primary's term.
type Following struct {
	Source
	// End is where this cluster's own WAL ended when it gave up writing: all that
	// it had acknowledged is before it. 0 for one that was founded as a copy.
	End  LSN    `json:"end,omitempty"`
	By   string `json:"by,omitempty"`
	Why  string `json:"why,omitempty"`
	Wall int64  `json:"wall,omitempty"` // Unix nanoseconds by the clock of who wrote it
	// Timeline is that of the WAL that ended at End; 0 in records of earlier versions.
	Timeline uint32 `json:"timeline,omitempty"`
	// Refused is where the WAL of the source ended when this cluster gave its word not to
	// take over; see [Admin.RefuseHandOver].
	Refused LSN `json:"refused,omitempty"`

	// Rival is, of a cluster that is superseded, the server of the other one that its
	// members saw: it was promoted in the place of this cluster, and accepted writes. Then
	// Addresses is empty, so that the cluster follows nobody, and all its data stays as it
	// is until FollowCluster or PromoteCluster decides.
	Rival Peer `json:"rival,omitzero"`

	// Barrier stands there on a shared storage, for managers of older releases: they read it
	// as Wall, and cannot.
	Barrier string `json:"Wall,omitempty"`
}

// held reports whether the cluster follows nobody for now.
func (f *Following) held() bool { return len(f.Addresses) == 0 }

// other is the other cluster of the two, as far as it is on record.
func (c *Cluster) other() *Source {
	if c.FollowingRev != 0 && !c.Following.held() {
		return &c.Following.Source
	}
	return &c.Partner.Source
}

// needs is how far WAL on a timeline has to go so that nothing is missing that this
// cluster acknowledged before it followed another. On a newer timeline the WAL is that
// of the other cluster's primary, which had all of it, or what it lacked was given up
// when that one was promoted: then the end of WAL that is no more says nothing.
func (f *Following) needs(timeline uint32) LSN {
	if f.Timeline != 0 && timeline > f.Timeline {
		return 0
	}
	return f.End
}

// forked reports whether the other cluster's WAL, which ended at upTo, cannot have gone on from
// this cluster's own, which is still here: what was written there then is missing, however far
// the WAL here goes.
func (f *Following) forked(upTo LSN, timeline uint32) bool {
	return upTo != 0 && upTo < f.needs(timeline)
}

// gaveUp reports whether WAL on a timeline lacks what this cluster acknowledged before it was
// superseded: that of the other cluster does, whose promotion nobody here had a part in.
func (f *Following) gaveUp(timeline uint32) bool {
	return f.Rival.Address != "" && timeline >= f.Rival.Timeline
}

// Peer is a server of another cluster as it was seen.
type Peer struct {
	Address  string `json:"address"`
	Writable bool   `json:"writable"`
	SystemID string `json:"systemId"`
	Timeline uint32 `json:"timeline"`
	LSN      LSN    `json:"lsn"` // end of its WAL: written by a primary, received by a standby
	// Upstream is, of a standby, the address from which it streams, if it is known.
	Upstream string `json:"upstream,omitempty"`
}

// SourceFinder is an ability of engines: to look at the servers of another
// cluster. It returns one Peer for each that has answered, none when none has,
// and an error only when it could not ask. Members of standby clusters need it. A primary
// of quorum mode that has lost the store looks at the other members by it, see [WritesUntil].
type SourceFinder interface {
	FindSource(ctx context.Context, addresses []string) ([]Peer, error)
}

// SourceMemory is what a main standby remembers of the cluster that it follows, and any
// other member of the partner, or of one that is to be followed.
type SourceMemory struct {
	AskAt    Instant `json:"askAt,omitempty"`    // not before
	LookedAt Instant `json:"lookedAt,omitempty"` // when the newest question that has ended was sent
	Best     Peer    `json:"best,omitzero"`      // whom to follow; no address for nobody
	Told     Peer    `json:"told,omitzero"`      // its primary when it answered last
	Alien    bool    `json:"alien,omitempty"`    // who answered has another database
	Far      Peer    `json:"far,omitzero"`       // who has most WAL of the newest timeline, of all that answered

	LostSince Instant `json:"lostSince,omitempty"` // its primary was not seen since; 0 while it is
	LostWall  int64   `json:"lostWall,omitempty"`
	EvenAt    Instant `json:"evenAt,omitempty"` // when this member last had all that it told
	StillLSN  LSN     `json:"stillLsn,omitempty"`
	StillAt   Instant `json:"stillAt,omitempty"` // since when the own WAL ends there, or nothing streams

	FreeSince Instant `json:"freeSince,omitempty"` // there is no main standby since
	FreeTerm  Term    `json:"freeTerm,omitempty"`

	Superseded bool `json:"superseded,omitempty"` // the server was stopped because the partner was promoted
}

// LinkMemory is what a member remembers of the servers of another cluster that the record does
// not name. Its slices are never changed in place.
type LinkMemory struct {
	Found []string `json:"found,omitempty"` // others there stream from them
	Asked []string `json:"asked,omitempty"` // by the newest look, those on record, too
}

// SourceStatus is what a main standby tells of the cluster that it follows, and a primary
// of its partner.
type SourceStatus struct {
	Address string `json:"address,omitempty"` // whom it follows there; empty for nobody
	// Writable: that server is the other cluster's primary, and so the truth.
	Writable bool   `json:"writable,omitempty"`
	Timeline uint32 `json:"timeline,omitempty"`
	LSN      LSN    `json:"lsn,omitempty"` // end of its WAL when it was looked at last
	// LagTime is for how long this member has not had all that it told, rounded
	// down to seconds; 0 while it has.
	LagTime time.Duration `json:"lagTime,omitempty"`
	// Lost is since when no primary of it answers, or none of its servers where it is
	// the partner, Unix nanoseconds by the member's clock; 0 while one does.
	Lost int64 `json:"lost,omitempty"`
}

// SourceReport is, in a [ClusterStatus], the cluster that this one follows.
type SourceReport struct {
	Following
	// Main is the main standby: it alone streams from the other cluster, and the
	// others stream from it. Empty for none.
	Main   MemberID     `json:"main,omitempty"`
	Status SourceStatus `json:"status,omitzero"` // its last word
	// Lag is how much WAL the main standby lacks of what the source has told.
	Lag Bytes `json:"lag"`
	// LagTime is Status.LagTime.
	LagTime Duration `json:"lagTime,omitempty"`
	// Has is how far the WAL of the main standby goes: after a planned stop of
	// the source it has everything when this is not before that one's end.
	Has LSN `json:"has"`
	// Streams says that the main standby receives WAL.
	Streams bool `json:"streams"`
}

func sourceReport(c *Cluster) *SourceReport {
	if c.FollowingRev == 0 {
		return nil
	}
	out := &SourceReport{Following: c.Following}
	out.Barrier = ""
	if m := c.Member(c.Grant.Holder); c.GrantRev != 0 && m != nil {
		out.Main, out.Status, out.Has, out.Streams = m.Name, m.Status.Source, m.Status.LSN, m.Status.Streaming
		out.Lag, out.LagTime = m.Status.LSN.Behind(m.Status.Source.LSN), Duration(m.Status.Source.LagTime)
	}
	return out
}

// memberRole is what a member's server is in its cluster. In a standby cluster,
// in openGauss's words, the one that streams from the other cluster is the main
// standby and those that stream from it are cascade standbys.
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

// FollowSpec says which cluster this one is to follow.
type FollowSpec struct {
	Source Source
	// Force lets a running cluster follow one that accepts writes already (what
	// that one lacks of this cluster's WAL is thrown away), or that does not
	// answer, or is far behind.
	Force bool
	// Hold lets the cluster follow nobody for now: it accepts no writes, its data stays
	// as it is, and a later order lets it follow a cluster or promotes it. Source.Cluster
	// says in whose favour; addresses are put on record as the partner's, if there are any.
	Hold bool
	// Replace lets the source have another database: it takes the place of this cluster's,
	// whose data are lost on all members. Without it the order is refused then.
	Replace bool
	Reason  string
}

// Order is the order that FollowCluster gives, for [Admin.Plan].
func (s FollowSpec) Order() Order {
	return Order{Kind: OrderFollowCluster, Source: &s.Source, Force: s.Force, Hold: s.Hold, Replace: s.Replace, Reason: s.Reason}
}

// FollowCluster makes a running cluster the standby cluster of another, or
// changes which one a standby cluster follows. The primary writes a checkpoint,
// stops its server in order, and gives the grant back in the same transaction
// that makes the cluster follow; from then on none of its servers accepts writes.
// Answer.End says where its WAL ends. Members whose WAL the other cluster does
// not have are rewound or copied.
//
// A planned switchover of two clusters, where B follows A, is this:
//
//	answer, err := a.FollowCluster(ctx, ha.FollowSpec{Source: b}) // A takes no writes any more
//	_, err = b.PromoteCluster(ctx, ha.PromoteClusterSpec{SourceStopped: true, UpTo: answer.End})
//
// In between the main standbys of both fetch what they lack of each other. When
// the second order is refused, the same order to A makes it a primary again.
func (a *Admin) FollowCluster(ctx context.Context, spec FollowSpec) (Answer, error) {
	return a.do(ctx, spec.Order())
}

// PromoteClusterSpec says what is known of the cluster that this one follows.
type PromoteClusterSpec struct {
	// SourceStopped is your word that no server of the source accepts writes, and
	// that none will: only what answers can be asked. Without it the order takes
	// Force.
	SourceStopped bool
	// UpTo is where the source's WAL ended: Answer.End of the order that it follow
	// this cluster. The order waits until all of it is here, at most
	// Settings.SwitchoverLimit, and the verdict on the loss is safe. 0 for not known.
	// One before the end of this cluster's own WAL shows that the two have diverged, and
	// needs Force.
	UpTo LSN
	// Force promotes whatever the source does, and whatever is missing.
	Force  bool
	Reason string
}

// Order is the order that PromoteCluster gives, for [Admin.Plan].
func (s PromoteClusterSpec) Order() Order {
	return Order{Kind: OrderPromoteCluster, SourceStopped: s.SourceStopped, UpTo: s.UpTo, Force: s.Force, Reason: s.Reason}
}

// PromoteCluster makes a standby cluster one of its own: its main standby becomes
// the primary. It returns when that accepts writes. The plan has the verdict on
// what is lost, and so has the reign on record.
func (a *Admin) PromoteCluster(ctx context.Context, spec PromoteClusterSpec) (Answer, error) {
	return a.do(ctx, spec.Order())
}
