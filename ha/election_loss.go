// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import "github.com/gausskit/gausskit/internal/message/enum"

// LossKind classifies the effect of a promotion on acknowledged writes.
type LossKind uint8

// The kinds of data loss. The zero value means that the loss is unknown.
const (
	LossUnknown LossKind = iota // an unknown number of acknowledged writes may be missing
	LossSafe                    // no acknowledged write is missing
	LossUpTo                    // acknowledged writes may be missing, within a known number of bytes
)

var lossKindNames = [...]string{"unknown", "safe", "loses up to"} // read-only

// String returns the kind in lower case.
func (k LossKind) String() string { return enum.StoredName(k, lossKindNames[:]) }

// MarshalText returns the same text as String.
func (k LossKind) MarshalText() ([]byte, error) { return enum.Marshal(k, lossKindNames[:]) }

// UnmarshalText parses the text that String returns.
func (k *LossKind) UnmarshalText(text []byte) error {
	return enum.Unmarshal(k, lossKindNames[:], text)
}

// Loss describes how much data the promotion of a member would lose: Safe, LosesUpTo(n) or Unknown.
// The zero value is Unknown.
type Loss struct {
	Kind LossKind `json:"kind"`
	// Bytes is an amount of WAL. With LossUpTo it is an upper bound on the acknowledged WAL that is
	// missing. With LossUnknown it is the WAL that the member is known to lack. More WAL may be
	// missing, and the amount may include unacknowledged writes. It is 0 with LossSafe.
	Bytes Bytes `json:"bytes,omitempty"`
}

// String returns "safe", "loses up to 16 MiB", "unknown" or "unknown, at least 16 MiB not there".
func (l Loss) String() string {
	switch {
	case l.Kind == LossUpTo:
		return l.Kind.String() + " " + l.Bytes.String()
	case l.Kind == LossUnknown && l.Bytes > 0:
		return l.Kind.String() + ", at least " + l.Bytes.String() + " not there"
	}
	return l.Kind.String()
}

// MemberEnd is the end of a member's WAL: a timeline and a byte position on it.
type MemberEnd struct {
	Member   MemberID
	Timeline uint32 // 0 if unknown, which makes LSN meaningless
	LSN      LSN
}

// Branch describes where a timeline begins. Up to Start, the timeline shares the WAL of Parent.
type Branch struct {
	Timeline, Parent uint32
	Start            LSN
}

// LossInput is the input of [JudgeLoss].
type LossInput struct {
	// Rules are all rules under which writes may have been acknowledged. An empty list means that
	// replication was asynchronous throughout. A temporary asynchronous period needs its own rule
	// with K of 0; without it, the verdict would vouch for writes that no rule covers. Likewise,
	// if commits waited for fewer standbys during some period, add a rule with that smaller K. A rule
	// with fewer than K members acknowledged nothing.
	//
	// A priority list (FIRST k) waits for k of its members, as ANY k does, so both map to the same
	// rule. If a commit must wait for several groups, any one group can be used as the rule.
	Rules []SyncRule

	// Degrades is true if the server can fall back to fewer than K standbys, or to none, when standbys
	// are missing, and Rules does not record such periods. This applies to openGauss with
	// most_available_sync, or with ignore_standby_lsn_window above 0 (syncrep.cpp,
	// SyncRepGetNthLatestSyncRecPtr). The rules then guarantee nothing about the standbys, and all
	// writes count as acknowledged by the primary alone.
	Degrades bool

	// Seen has one entry for each member whose end position is final, meaning that no former
	// primary can add to it. It may include the former primary. Leave out a member whose data was
	// removed or restored from elsewhere since it confirmed writes. A member with an unknown
	// timeline does not count.
	Seen []MemberEnd

	// Chosen is the member to be promoted.
	Chosen MemberID

	// Old is the last primary and its end position, which is exact if OldExact is true (after a
	// clean shutdown) and a lower bound otherwise. The last primary has all writes acknowledged in
	// earlier terms, except those that a forced promotion gave up. If Seen has an entry for the last
	// primary, the position in that entry is used. For a cluster that never had a primary, Old is zero
	// and OldExact is true.
	Old      MemberEnd
	OldExact bool

	// Branches are the known branch points of the WAL. They are needed to count bytes between
	// positions on different timelines.
	Branches []Branch
}

// JudgeLoss determines whether promoting the chosen member loses acknowledged writes.
//
// A write acknowledged under a rule is on the rule's primary and on K of its members. The members'
// WAL is identical up to the acknowledged position, so a member has a write if its WAL reaches the
// position of that write. Hence nothing was acknowledged beyond
//
//   - the end of the primary's WAL, or
//   - the K-th highest WAL end position among the rule's members,
//
// where a member that was not seen may have any end. The smaller of these two positions is a bound
// on the writes under that rule, and the largest such bound covers all rules. The end of the last
// primary is also a bound for all rules, because it has what earlier primaries acknowledged. The
// bound is tight: a write at that position, on the primary and those K members, is consistent with
// everything that was seen.
//
// The verdict is LossSafe if the chosen member has all WAL up to the bound. If it has less, the
// verdict is LossUpTo, with the missing amount. A rule has a bound only if its primary was seen, or
// if at most K-1 of its members were not seen. Without a bound, the verdict is LossUnknown. The
// member with the most WAL is therefore LossSafe when every rule has a bound, which is also the
// condition that lets an election proceed.
//
// With K of 0, without rules, or with LossInput.Degrades, only the end of the primary is a bound.
// Writes of sessions that did not request a synchronous commit were never guaranteed and do not
// count.
func JudgeLoss(in LossInput) Loss {
	chosen := in.end(in.Chosen)
	if chosen == endless {
		return Loss{Kind: LossUnknown}
	}
	bound := in.acknowledged()
	switch missing, counted := in.missing(chosen, bound); {
	case bound.compare(chosen) <= 0, counted && missing == 0:
		return Loss{Kind: LossSafe}
	case counted && bound != endless:
		return Loss{Kind: LossUpTo, Bytes: missing}
	}
	return Loss{Kind: LossUnknown, Bytes: in.atLeast(chosen)}
}
