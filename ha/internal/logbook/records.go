// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package logbook

import (
	"fmt"
	"strings"

	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"

	"github.com/gausskit/gausskit/ha/wal"
)

// Records summarizes a cluster's records. Fields with the name of a field of ha.Reign have its meaning.
type Records struct {
	Term                                    uint64
	Holder, Former, Cause, Why              string
	Promoted, Main, Quorum, Released, Exact bool
	Timeline                                uint32
	Start, Received, Last, End              wal.LSN
	Reported                                wal.LSN // the holder's furthest known position

	Predecessor string // the last primary before this term
	LastPrimary string // the last primary, which may be the holder
	Failure     string // how the term ended, if it has; empty if the holder stepped down voluntarily
	Lossless    bool   // the term began without a loss of acknowledged writes
	LossBounded bool   // Lost is an upper bound, and not a lower one
	Lost        wal.Bytes

	Locked     bool // a member holds the leader lock
	NeedsVotes bool // only the standbys can end the term
	Paused     bool
	Recovered  bool // the store was refilled
	Minority   bool // a DCF group recovers from a lost majority
	SystemID   string
	Source     string // the cluster that this one follows
}

// Term logs the outcome of a promotion on every member: the cause, and what was lost. The
// argument "own" is true if this run of the manager began the term.
func (b *Book) Term(r *Records, own bool) {
	if !r.Promoted || r.Term == b.term || !b.Enabled() {
		return
	}
	first := b.term == 0 && !own
	b.term = r.Term
	if first && !r.Locked && !r.NeedsVotes {
		b.Event(zapcore.InfoLevel, "term", fmt.Sprintf("the last primary was %s, in term %d", r.Holder, r.Term))
		return
	}
	if !first && r.Quorum && r.Former == r.Holder {
		return // the primary has only renewed its term, as it does after an outage of the store
	}
	if former := r.Predecessor; first || former == "" || former == r.Holder {
		b.Event(zapcore.InfoLevel, "term", fmt.Sprintf("%s is the primary in term %d", r.Holder, r.Term))
		return
	}
	cause := r.Cause
	if r.Why != "" {
		cause += "; " + r.Why
	}
	level := zapcore.InfoLevel
	if !r.Lossless {
		level = zapcore.WarnLevel
	}
	b.Event(level, "term", fmt.Sprintf("%s replaced %s as primary in term %d (%s): %s", r.Holder, r.Predecessor, r.Term, cause, r.describeLoss()))
}

func (r *Records) describeLoss() string {
	switch {
	case r.Lossless:
		return "no acknowledged writes were lost"
	case r.LossBounded:
		return fmt.Sprintf("up to %s of acknowledged WAL may be lost", r.Lost)
	case r.Lost > 0:
		return fmt.Sprintf("at least %s of WAL is missing, which may include acknowledged writes", r.Lost)
	}
	return "acknowledged writes may be lost; the amount is unknown"
}

// Request is an operator's request to the cluster.
type Request struct {
	Revision          int64
	Kind, To, By, Why string
	Force             bool
}

// Request logs a request once.
func (b *Book) Request(q Request) {
	if q.Revision == b.request {
		return
	}
	b.request = q.Revision
	text := q.Kind
	if q.Force {
		text = "forced " + text
	}
	if q.To != "" {
		text += " to " + q.To
	}
	text += " requested"
	if q.By != "" {
		text += " by " + q.By
	}
	b.Event(zapcore.InfoLevel, "request", strings.TrimSuffix(text+": "+q.Why, ": "))
}

// Pause is the pause of a cluster.
type Pause struct {
	Revision   int64 // 0 if there is none
	By, Reason string
	Automatic  bool
}

// Pause logs that a pause has begun, changed or ended.
func (b *Book) Pause(p Pause) {
	switch {
	case p.Revision == b.pause:
	case p.Revision == 0:
		b.log.Info("the cluster is no longer paused")
	case p.Automatic:
		b.log.Warn("automatic failover has paused itself; run gausskit resume to enable it again", zap.String("reason", p.Reason))
	default:
		b.log.Info("the cluster is paused", zap.String("by", p.By), zap.String("reason", p.Reason))
	}
	b.pause = p.Revision
}
