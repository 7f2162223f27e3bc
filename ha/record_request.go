// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"slices"
	"time"

	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/internal/message/enum"
)

// RequestKind is the kind of a cluster-wide operator request.
type RequestKind uint8

// The kinds of requests.
const (
	// RequestSwitchover is a planned change of primary. Both members cooperate, and no data is
	// lost.
	RequestSwitchover RequestKind = iota + 1
	// RequestFailover changes the primary without the old primary's cooperation. If the old primary
	// is running, it is stopped immediately.
	RequestFailover
	// RequestFollow turns the cluster into a standby cluster of another.
	RequestFollow
	// RequestPromote turns a standby cluster into an independent cluster.
	RequestPromote
)

var requestNames = [...]string{"", "switchover", "failover", "follow cluster", "promote cluster"} // read-only

// String returns the kind in lower case.
func (k RequestKind) String() string { return enum.StoredName(k, requestNames[:]) }

// MarshalText returns the same text as String.
func (k RequestKind) MarshalText() ([]byte, error) { return enum.Marshal(k, requestNames[:]) }

// UnmarshalText parses the text that String returns.
func (k *RequestKind) UnmarshalText(text []byte) error {
	return enum.Unmarshal(k, requestNames[:], text)
}

// Request is a cluster-wide operator request. It stays in the store until it is answered. A cluster
// has at most one at a time.
type Request struct {
	ID   string      `json:"id"`
	Kind RequestKind `json:"kind"`
	// To is the member to make primary. If it is empty, the managers choose the best candidate.
	To MemberID `json:"to,omitempty"`
	// Force lets a failover skip the checks that only protect data: lag limits, members whose WAL
	// position is unknown, and the never-promote tag. It never skips the checks that prevent two
	// primaries.
	Force bool   `json:"force,omitempty"`
	Term  Term   `json:"term"` // term of the primary that the request was submitted to
	By    string `json:"by"`
	// Cause is stored in the [Reign] record of the resulting term. If it is empty, the request's kind
	// is used.
	Cause string `json:"cause,omitempty"`
	Why   string `json:"why,omitempty"`
	Wall  int64  `json:"wall"` // Unix nanoseconds by the requester's clock

	// Postpone refuses the request instead of ending a long transaction on the primary.
	Postpone bool `json:"postpone,omitempty"`

	// NotBefore is the time of a scheduled switchover, in Unix nanoseconds. From is the member that
	// was primary when the switchover was scheduled.
	NotBefore int64    `json:"notBefore,omitempty"`
	From      MemberID `json:"from,omitempty"`

	// Source is the cluster to follow in a RequestFollow. UpTo applies to RequestPromote: it is the
	// end of the source's WAL, which this cluster must receive first, or 0 if unknown.
	Source *Source `json:"source,omitempty"`
	// Replace allows the source of a RequestFollow to have a different database, which then replaces
	// this cluster's database.
	Replace bool `json:"replace,omitempty"`
	// KeepWrites protects acknowledged writes from being discarded; see [FollowSpec].KeepWrites.
	KeepWrites bool `json:"keepWrites,omitempty"`
	UpTo       LSN  `json:"upTo,omitempty"`
	// Agreed applies to RequestFollow and RequestPromote on shared storage. It is set once the
	// leader has validated the request. All members then stop their servers and keep them stopped
	// until the request has been executed.
	Agreed bool `json:"agreed,omitempty"`
}

// ScheduleGrace is how late a scheduled switchover may start. A start is late if, at the scheduled
// time, there was no writable primary or another request was in progress. After the grace period the
// switchover is rejected, because it would take operators by surprise.
const ScheduleGrace = 15 * time.Minute

// AnswerCode is the result of a request.
type AnswerCode uint8

// The possible results of a request.
const (
	AnswerDone      AnswerCode = iota + 1 // the request was executed
	AnswerRefused                         // nothing was changed
	AnswerFailed                          // the request was started but did not succeed
	AnswerScheduled                       // the request is scheduled; a final answer follows
	AnswerCancelled                       // the request was cancelled before its scheduled time
	AnswerUncertain                       // the request was started and its result is unknown; it may still take effect
)

var answerNames = [...]string{"", "done", "refused", "failed", "scheduled", "cancelled", "uncertain"} // read-only

// String returns the answer in lower case.
func (c AnswerCode) String() string { return enum.StoredName(c, answerNames[:]) }

// MarshalText returns the same text as String.
func (c AnswerCode) MarshalText() ([]byte, error) { return enum.Marshal(c, answerNames[:]) }

// UnmarshalText parses the text that String returns.
func (c *AnswerCode) UnmarshalText(text []byte) error {
	return enum.Unmarshal(c, answerNames[:], text)
}

// Answer is the response to a request.
type Answer struct {
	ID      string     `json:"id"`
	Code    AnswerCode `json:"code"`
	Why     string     `json:"why,omitempty"`
	Term    Term       `json:"term"`    // current term at the time of the answer
	Primary MemberID   `json:"primary"` // member that held the leader lock at the time of the answer
	// End is the end of this cluster's WAL. It is set in the answer to a request to follow another
	// cluster. That cluster must reach this position before it is promoted.
	End LSN `json:"end,omitempty"`
	// OtherWrites is true if the request was rejected because a server of the other cluster accepts
	// writes.
	OtherWrites bool `json:"otherWrites,omitempty"`
}

// keptAnswers is the number of answers that the store keeps. A client watches the store for its
// answer, and misses it only if this many later requests finish before the client reads the update.
const keptAnswers = 32

// answerTo returns the answer to a request, or nil if there is none yet.
func (c *Cluster) answerTo(id string) *Answer {
	i := slices.IndexFunc(c.Answers, func(a Answer) bool { return a.ID == id })
	if i < 0 {
		return nil
	}
	return &c.Answers[i]
}

// answer adds an operation to txn that stores the given answers.
func (c *Cluster) answer(k Keys, txn *dcs.Txn, answers ...Answer) {
	all := slices.Concat(c.Answers, answers)
	txn.If = append(txn.If, dcs.Cond{Key: k.answers(), Modified: c.AnswersRev})
	txn.Then = append(txn.Then, dcs.Op{Key: k.answers(), Value: encode(all[max(0, len(all)-keptAnswers):])})
}

// end adds operations to txn that delete a request and store its answer. The transaction succeeds
// only if the request is unchanged.
func (c *Cluster) end(k Keys, txn *dcs.Txn, order dcs.Cond, a Answer) {
	txn.If = append(txn.If, order)
	txn.Then = append(txn.Then, dcs.Op{Key: order.Key, Delete: true})
	c.answer(k, txn, a)
}

// Failure is the reason why a primary failed.
type Failure uint8

// The kinds of failure. Some kinds have their own cool-down in [Settings]; the others have no
// cool-down.
const (
	FailureNone      Failure = iota
	FailureNode              // the primary's manager was lost, with or without its server
	FailureCrash             // the primary's server exited and could not be restarted in place
	FailureHang              // the primary's server did not respond, or its standbys received nothing from it
	FailurePromotion         // the promotion failed, was vetoed or took too long
	FailureLease             // the primary could not renew its lease in time
)

var failureNames = [...]string{ // read-only
	"none", "node lost", "server crashed", "server hung", "promotion failed", "lease ran out",
}

// String returns a short description of the failure.
func (f Failure) String() string { return enum.StoredName(f, failureNames[:]) }

// MarshalText returns the same text as String.
func (f Failure) MarshalText() ([]byte, error) { return enum.Marshal(f, failureNames[:]) }

// UnmarshalText parses the text that String returns.
func (f *Failure) UnmarshalText(text []byte) error { return enum.Unmarshal(f, failureNames[:], text) }

// Failover records a change of primary caused by a failure.
type Failover struct {
	Term    Term     `json:"term"` // the term that the failover began
	From    MemberID `json:"from"`
	To      MemberID `json:"to"`
	Failure Failure  `json:"failure"`
	// Automatic is true if no operator requested or approved the failover. Only automatic failovers
	// count towards Settings.FailoverLimit.
	Automatic bool  `json:"automatic,omitempty"`
	Wall      int64 `json:"wall"` // Unix nanoseconds by the new primary's clock
}

// KeptFailovers is the number of automatic failovers that the store keeps, and therefore the
// maximum Settings.FailoverLimit. The store keeps the same number of other failovers.
const KeptFailovers = 16

// Downtime marks a member as under maintenance. The member is not promoted, its server is not
// started, it is left out of the synchronous set, and its problems raise no alarms.
type Downtime struct {
	Reason string `json:"reason"`
	By     string `json:"by"` // user or program that scheduled the downtime
	Wall   int64  `json:"wall"`
	// Until is when the downtime expires, in Unix nanoseconds, or 0 for never.
	Until int64 `json:"until,omitempty"`
}

// Down reports whether the member is in downtime.
func (m *Member) Down() bool { return m.DowntimeRev != 0 }

// Approval is an operator's permission for the automatic failover that would begin a given term.
type Approval struct {
	Term Term   `json:"term"`
	By   string `json:"by"`
	Wall int64  `json:"wall"`
}

// Approved reports whether an operator has approved the failover that would
// begin the next term.
func (c *Cluster) Approved() bool { return c.ApprovalRev != 0 && c.Approval.Term == c.Reign.Term+1 }
