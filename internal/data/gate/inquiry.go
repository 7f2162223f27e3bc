// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gate

import (
	"cmp"
	"context"
	"fmt"
	"reflect"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/data/custody"
	"github.com/gausskit/gausskit/internal/data/history"
)

// Inquiry collects the evidence for one step of a rejoin. An engine calls Compared, Traced if NeedsTraces is true,
// Review or NothingToSave, and then Permit. If it omits a call, it gets no permit, unless Inspected has found the data expendable.
type Inquiry struct {
	// EarlierCheck, if set, returns the result of a CheckUpstream that began earlier in the same rejoin. Permit runs the
	// check itself unless that result is known.
	EarlierCheck func() (known bool, result error)

	gate  *Gate
	spec  ha.RejoinSpec
	facts custody.Facts
	details
}

// Inquire begins an inquiry. A requested copy counts as the operator's consent. If a manager
// requests one by itself, as in a DCF group, its review decides about the commits.
func (g *Gate) Inquire(spec ha.RejoinSpec) *Inquiry {
	if spec.Reviewer == nil || spec.Evidence == nil { // the caller may have passed on only the manager's reviewer
		spec.Evidence, _ = spec.Reviewer.(ha.RejoinEvidence)
	}
	q := &Inquiry{gate: g, spec: spec, facts: custody.Facts{Consent: spec.Copy}, details: details{member: g.Member, upstream: spec.Upstream.Member}}
	_, lastErr := g.LastRecord()
	_, heldErr := g.HeldWAL()
	q.unreadableNote = cmp.Or(lastErr, heldErr)
	return q
}

// Contents describes what is in the data directory.
type Contents struct {
	State    ha.DataState
	Unserved bool           // the database is as the engine has initialized it
	Earlier  custody.Permit // a permit to copy over the same data, from an earlier step of this rejoin
}

// Inspected records the contents, and reports whether they are expendable, in which case Permit needs no further
// evidence. Broken data is not expendable as such, because another program may have left it so.
func (q *Inquiry) Inspected(c Contents) (expendable bool, err error) {
	marked, err := q.gate.Replacing()
	if err != nil {
		return false, err
	}
	q.facts.Empty = c.State == ha.DataNone
	q.facts.Unserved = c.Unserved
	q.facts.Replacing = marked || c.Earlier.Check(custody.Copy) == nil
	return q.facts.Expendable(), nil
}

// CheckReadable returns a hold if an unreadable file already rules out a rewind and a copy. An engine calls it before
// it stops the server, which can then keep running for an export.
func (q *Inquiry) CheckReadable() error {
	if v := q.judge(custody.Copy); v.Cause.Has(custody.UnreadableMarker | custody.UnreadableNote) {
		return q.gate.record(q.details, v)
	}
	return nil
}

// Comparison describes the member's WAL relative to the upstream's.
type Comparison struct {
	History history.Relation
	Reused  bool // the upstream uses the number of the member's timeline for another one
	Records custody.Records
	Fork    ha.LSN // where the records begin to differ, if they do
}

// traced is the set of doubts that matter only if no records could be compared.
const traced = custody.SourceReset | custody.EarlierCluster | custody.OutsideStart

// Compared records a comparison, in place of an earlier one. A fork that was found earlier, or a start by hand, stands
// until records disprove it, because the upstream removes the WAL that shows it.
func (q *Inquiry) Compared(c Comparison) {
	if c.Records == custody.NotCompared {
		return
	}
	q.fork = c.Fork
	if c.Records != custody.Same && c.Records != custody.Different {
		m := q.gate.Marks()
		q.fork = cmp.Or(m.Fork, m.Opened)
	}
	q.facts.Set(custody.Forked, q.fork != 0 || c.Records == custody.Different)
	q.facts.Set(custody.ReusedTimeline, c.Reused)
	q.facts.Set(custody.Diverged, c.History != history.Contained)
	if c.Records != custody.Absent && c.Records != custody.Removed {
		q.facts.Checked |= traced
	}
}

// judge reads the markers again, because the server may have received WAL since the inquiry began.
func (q *Inquiry) judge(act custody.Act) custody.Verdict {
	q.marks = q.gate.Marks()
	f, marked := q.facts, q.marks.Facts()
	if !f.Checked.Has(custody.Forked) {
		q.fork = q.marks.Fork
	}
	f.Found |= marked.Found &^ f.Checked
	f.Checked |= marked.Checked
	f.Set(custody.UnreadableNote, q.unreadableNote != nil)
	return custody.Judge(act, f)
}

// Route returns the least destructive of Resume, Rewind and Copy that the evidence does not rule out, and with Copy the
// reason. If all are ruled out, it returns Rewind: that request saves the WAL and is held, without stopping the server.
func (q *Inquiry) Route() (custody.Act, error) {
	switch rewind := q.judge(custody.Rewind); {
	case q.judge(custody.Resume).Ruling == custody.Allow:
		return custody.Resume, nil
	case rewind.Ruling == custody.Refuse && q.judge(custody.Copy).Ruling != custody.Refuse:
		return custody.Copy, rewind.Err()
	}
	return custody.Rewind, nil
}

// Traces are the signs of a fork that remain when no records can be compared. Without them, a member on one side of a
// fork looks like one that is merely outdated. A field is zero if the engine has no such sign.
type Traces struct {
	// Failure is why the upstream could not be queried. Denied is true if the cause is a login that may only replicate.
	Failure error
	Denied  bool

	SourceReset bool // the upstream's WAL was reset after the member's position
	// OutsideStart is when another program last started the upstream's server, which is how a fork without an election
	// begins. LastWritten is when the member's WAL was last written.
	OutsideStart, LastWritten time.Time
	Timeline                  uint32
	// LastCommit returns the time of the member's last commit after a position, or the zero time.
	LastCommit func(ctx context.Context, after ha.LSN) (time.Time, error)
}

// NeedsTraces reports whether the verdict depends on Traced.
func (q *Inquiry) NeedsTraces() bool {
	v := q.judge(custody.Copy)
	return v.Ruling == custody.Retry && v.Cause.Has(traced)
}

// Traced records the traces. It returns any hold at once, so that the server can keep running for an export.
func (q *Inquiry) Traced(ctx context.Context, t Traces) error {
	earlier, err := q.predatesCluster(ctx, t)
	if err != nil {
		return err
	}
	q.outsideStart = t.OutsideStart
	q.facts.Set(custody.SourceReset, t.SourceReset)
	q.facts.Set(custody.EarlierCluster, earlier)
	q.facts.Set(custody.OutsideStart, !t.OutsideStart.IsZero() && t.OutsideStart.Unix() >= t.LastWritten.Unix())
	if v := q.judge(custody.Copy); v.Ruling == custody.Refuse {
		return q.gate.record(q.details, v)
	}
	// A manager repairs the login in its own cluster. The owner of another cluster may have restricted it on purpose.
	if unsupported := t.Denied && q.spec.Upstream.As != ""; t.Failure == nil || unsupported {
		return nil
	}
	q.facts.Checked &^= custody.SourceReset | custody.OutsideStart
	return fmt.Errorf("cannot check how %s was started; the rejoin is retried: %w", q.upstream, t.Failure)
}

// predatesCluster reports whether the WAL has a commit on the timeline of the cluster's first term, from before that
// term began. The first primary knew nothing of earlier timelines, so it may have reused a number.
func (q *Inquiry) predatesCluster(ctx context.Context, t Traces) (bool, error) {
	if q.spec.Evidence == nil || t.LastCommit == nil || q.spec.Upstream.As != "" { // the history does not describe another cluster
		return false, nil
	}
	first, err := q.spec.Evidence.FirstTerm(ctx)
	if err != nil || first.Adopted || first.Timeline != t.Timeline {
		return false, err
	}
	q.firstPrimary = first.Holder
	last, err := t.LastCommit(ctx, first.Start)
	return !last.IsZero() && last.Before(time.Unix(0, first.Wall).Add(-time.Second)), err
}

// Permit checks the upstream's data if nothing else is open, and decides. It records a hold before it returns it, and
// ends one that no longer applies. The act is Resume, Rewind or Copy.
func (q *Inquiry) Permit(ctx context.Context, act custody.Act) (custody.Permit, error) {
	v := q.judge(act)
	if v.Cause == custody.SourceDamaged {
		q.source = q.CheckUpstream(ctx)
		q.facts.Set(custody.SourceDamaged, q.source != nil)
		v = q.judge(act)
	}
	var err error
	switch {
	case v.Ruling != custody.Allow:
		err = q.gate.record(q.details, v)
	case act == custody.Resume:
		err = q.gate.Clear(custody.Contained)
	case !q.facts.Expendable():
		err = q.gate.Clear(custody.Permitted)
	}
	if err != nil {
		return custody.Permit{}, err
	}
	return v.Permit, nil
}

// CheckUpstream runs the manager's check, and that of a reviewer which has its own.
func (q *Inquiry) CheckUpstream(ctx context.Context) error {
	if q.EarlierCheck != nil {
		if known, result := q.EarlierCheck(); known {
			return result
		}
	}
	if q.spec.Evidence != nil {
		if err := q.spec.Evidence.CheckUpstream(ctx); err != nil {
			return err
		}
	}
	own, checks := q.spec.Reviewer.(interface{ CheckUpstream(context.Context) error })
	if !checks || (reflect.ValueOf(own).Comparable() && own == q.spec.Evidence) {
		return nil
	}
	return own.CheckUpstream(ctx)
}
