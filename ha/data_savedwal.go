// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"context"
	"encoding/json"
	"errors"
	"strconv"
)

// WALSaver is an engine whose Rejoin saves the WAL that the upstream lacks before rewinding or
// replacing the data. The WAL is saved outside the data directory. After saving, and before it
// changes the data, Rejoin calls RejoinSpec.Reviewer and returns the reviewer's error, if any. A
// failure to save is reported in SavedWAL.Problem and does not fail the rejoin by itself.
type WALSaver interface {
	// SavedWAL lists the sets of saved WAL that are still on disk, oldest first. It may be called
	// while any other method runs.
	SavedWAL(ctx context.Context) ([]SavedWAL, error)
}

// WALReviewer is the interface through which a [WALSaver] consults the manager during a rejoin.
type WALReviewer interface {
	// ForkPoint returns the position at which the cluster's WAL branches off from the given timeline,
	// according to the cluster's history. It returns 0 if that is unknown. The method is intended for
	// engines whose servers keep no timeline history.
	ForkPoint(ctx context.Context, timeline uint32) (LSN, error)

	// Review records saved WAL in the cluster's history, and returns nil if the data may be
	// rewound or replaced. The error wraps [ErrDataAtRisk] if an operator has to decide. If the same
	// WAL was held before, saved.Term is the term of that rejoin, and no later failover ends the hold.
	Review(ctx context.Context, saved SavedWAL) error
}

// RejoinEvidence is what a manager knows about a rejoin, and its engine cannot find out.
type RejoinEvidence interface {
	// CheckUpstream returns nil if the upstream's data may take the place of the member's. An engine calls it
	// before it rewinds or replaces existing data, and returns its error.
	CheckUpstream(ctx context.Context) error

	// HiddenFork returns where two primaries began the given timeline, or an ancestor of it, at the same position, or 0.
	// Timeline histories do not show such a fork; see [Fork].
	HiddenFork(ctx context.Context, timeline uint32) (LSN, error)

	// FirstTerm returns the cluster's first term, or the zero value if the history no longer has it.
	FirstTerm(ctx context.Context) (Reign, error)
}

// ErrDataAtRisk is returned by a rejoin that would discard transactions which may have been
// acknowledged. The data is unchanged.
var ErrDataAtRisk = errors.New("ha: rejoin would discard committed transactions")

// SavedWAL describes WAL that a member had and its new upstream lacked.
type SavedWAL struct {
	ID     string   `json:"id"` // unique among this member's sets of saved WAL
	Member MemberID `json:"member"`
	Wall   int64    `json:"wall"` // when it was saved, in Unix nanoseconds
	// Path is the directory on the member's host. It is empty if nothing could be saved.
	Path string `json:"path,omitempty"`
	Size Bytes  `json:"size"` // total size of the saved files

	// Commits is the number of committed transactions that the upstream lacked. Whether their
	// clients received an acknowledgement is not recorded in the WAL.
	Commits     CommitCount `json:"commits"`
	FirstCommit LSN         `json:"firstCommit,omitempty"` // end of the first commit record
	// Confirmed is true if the member was the primary, and its synchronous standbys had flushed that record.
	Confirmed bool `json:"confirmed,omitempty"`
	// LastConfirmed is the time of the last commit that they had flushed, in Unix nanoseconds, or 0. It is an estimate if Commits is unknown.
	LastConfirmed int64 `json:"lastConfirmed,omitempty"`

	// Timeline and End locate the end of the member's WAL. ForkTimeline and Fork locate the point
	// where that WAL diverged from the upstream's. NextTimeline is the timeline on which the upstream
	// continued from there. Each field is 0 if it is unknown.
	Timeline     uint32 `json:"timeline,omitempty"`
	End          LSN    `json:"end,omitempty"`
	ForkTimeline uint32 `json:"forkTimeline,omitempty"`
	Fork         LSN    `json:"fork,omitempty"`
	NextTimeline uint32 `json:"nextTimeline,omitempty"`

	// Problem says why the files are incomplete or the number of commits is unknown.
	Problem string `json:"problem,omitempty"`

	// The manager sets the remaining fields.
	Term    Term `json:"term,omitempty"`    // the term whose promotion made this WAL obsolete
	Expired bool `json:"expired,omitempty"` // the files have been removed; updated whenever the member saves WAL
}

// String returns the number of transactions and where they are saved.
func (s SavedWAL) String() string {
	text := s.Commits.transactions()
	switch {
	case s.Path == "":
		text += ", not saved"
	case s.Expired:
		text += ", no longer in " + s.Path
	default:
		text += ", saved in " + s.Path
	}
	if s.Problem != "" {
		text += " (" + s.Problem + ")"
	}
	return text
}

// CommitCount is a number of committed transactions, or [CommitsUnknown].
type CommitCount int

// CommitsUnknown means that the WAL could not be read completely.
const CommitsUnknown CommitCount = -1

// String returns the number of commits, or "unknown".
func (n CommitCount) String() string {
	if n < 0 {
		return "unknown"
	}
	return strconv.Itoa(int(n))
}

func (n CommitCount) transactions() string {
	switch {
	case n < 0:
		return "an unknown number of committed transactions"
	case n == 1:
		return "1 committed transaction"
	}
	return n.String() + " committed transactions"
}

// MarshalJSON writes a number, or the string "unknown".
func (n CommitCount) MarshalJSON() ([]byte, error) {
	if n < 0 {
		return json.Marshal(n.String())
	}
	return json.Marshal(int(n))
}

// UnmarshalJSON reads what MarshalJSON writes.
func (n *CommitCount) UnmarshalJSON(text []byte) error {
	if string(text) == `"unknown"` {
		*n = CommitsUnknown
		return nil
	}
	return json.Unmarshal(text, (*int)(n))
}

// Defaults of [WALSaving].
const (
	DefaultSavedWALSize = 1 * GiB
	DefaultSavedWALKeep = 5
)

// WALSaving configures where a [WALSaver] saves WAL, and how much. The disk space used is at most
// MaxSize multiplied by Keep + 2: one more set is being written, and one holds WAL that could not be compared.
type WALSaving struct {
	// Dir is an absolute path outside the data directory. Default: saved-wal in the run directory.
	Dir string
	// MaxSize limits the WAL that is saved before one rewind or copy. Default DefaultSavedWALSize.
	MaxSize Bytes
	// Keep is how many sets of saved WAL are retained. Sets without a committed transaction are
	// removed first, then the oldest. Default DefaultSavedWALKeep.
	Keep int
}
