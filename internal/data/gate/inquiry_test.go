// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gate_test

import (
	"cmp"
	"context"
	"errors"
	"io"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/data/custody"
	"github.com/gausskit/gausskit/internal/data/gate"
	"github.com/gausskit/gausskit/internal/data/history"
	"github.com/gausskit/gausskit/internal/message/cause"
)

// manager gives fixed answers.
type manager struct {
	ha.WALReviewer
	review, source, store error
	first                 ha.Reign
	hidden                ha.LSN
	checks                int
	reviewed              ha.SavedWAL
}

func (m *manager) Review(_ context.Context, s ha.SavedWAL) error      { m.reviewed = s; return m.review }
func (m *manager) CheckUpstream(context.Context) error                { m.checks++; return m.source }
func (m *manager) FirstTerm(context.Context) (ha.Reign, error)        { return m.first, m.store }
func (m *manager) HiddenFork(context.Context, uint32) (ha.LSN, error) { return m.hidden, m.store }

// rejoin has the evidence of one rejoin.
type rejoin struct {
	manager
	gate.Comparison
	gate.Traces
	files custody.Memory
	spec  ha.RejoinSpec
	saved ha.SavedWAL
}

func gateOf(files custody.Memory) *gate.Gate {
	return &gate.Gate{Member: "m1", Ledger: custody.Ledger{Data: files, Run: files}}
}

// afterFailover describes a former primary after an ordinary failover.
func afterFailover() *rejoin {
	r := &rejoin{files: custody.Memory{}, saved: ha.SavedWAL{Timeline: 2, Fork: 100, FirstCommit: 150, End: 200, Commits: 1}}
	r.History, r.Records = history.Forked, custody.Same
	r.Timeline, r.LastWritten = 2, time.Unix(50, 5)
	r.LastCommit = func(context.Context, ha.LSN) (time.Time, error) { return time.Unix(50, 0), nil }
	r.spec = ha.RejoinSpec{Term: 3, Reviewer: &r.manager, Evidence: &r.manager}
	return r
}

// run proceeds like an engine, and returns the permitted act, the code of a hold, or the kind of error.
func (r *rejoin) run(t *testing.T) string {
	q := gateOf(r.files).Inquire(r.spec)
	q.Compared(r.Comparison)
	act, _ := q.Route()
	if r.spec.Copy {
		act = custody.Copy
	}
	var err error
	if q.NeedsTraces() {
		err = q.Traced(t.Context(), r.Traces)
	}
	if err == nil {
		err = q.Review(t.Context(), r.saved)
	}
	var permit custody.Permit
	if err == nil {
		permit, err = q.Permit(t.Context(), act)
	}
	_, marked := r.files[custody.HeldMarker]
	if marked != errors.Is(err, ha.ErrDataAtRisk) || (err == nil) != (permit.Check(act) == nil) {
		t.Errorf("the error %v contradicts the permit %v or the files %v", err, permit, r.files)
	}
	switch {
	case err == nil:
		return act.String()
	case marked:
		return cmp.Or(cause.Of(err), "refused")
	}
	return "failed"
}

func TestRejoin(t *testing.T) {
	type steps []func(*rejoin)
	file := func(name, text string) func(*rejoin) { return func(r *rejoin) { r.files[name] = text } }
	outside := func(at int64) func(*rejoin) { return func(r *rejoin) { r.OutsideStart = time.Unix(at, 0) } }
	founded := func(at int64) func(*rejoin) {
		return func(r *rejoin) { r.first = ha.Reign{Timeline: 2, Wall: at * 1e9} }
	}
	behind := func(r *rejoin) { r.History = history.Contained }
	removed := func(r *rejoin) { r.Records = custody.Removed }
	differs := func(r *rejoin) { r.Records, r.Fork = custody.Different, 80 }
	damaged := func(r *rejoin) { r.source = ha.ErrDataAtRisk }
	reset := func(r *rejoin) { r.SourceReset = true }
	unanswered := func(r *rejoin) { r.Failure = io.EOF }
	denied := func(r *rejoin) { r.Failure, r.Denied = io.EOF, true }
	abroad := func(r *rejoin) { r.spec.Upstream.As = "c/m1" }
	forked, opened, gap := file(custody.HeldMarker, "fork 0/50"), file("pgsql_tmp.opened", "0/50"), file("pgsql_tmp.lost-wal", "gap")
	for name, c := range map[string]struct {
		steps           steps
		want, requested string
	}{
		"ordinary failover":        {nil, "rewind", "copy"},
		"behind a damaged source":  {steps{behind, damaged}, "rejoin", "refused"},
		"lost WAL":                 {steps{behind, gap}, "copy", "copy"},
		"reused timeline":          {steps{behind, func(r *rejoin) { r.Reused = true }}, "copy", "copy"},
		"not compared":             {steps{func(r *rejoin) { r.Records = custody.NotCompared }}, "failed", "copy"},
		"acknowledged commits":     {steps{func(r *rejoin) { r.review = ha.ErrDataAtRisk }}, "refused", "refused"},
		"no review":                {steps{func(r *rejoin) { r.review = io.EOF }}, "failed", "failed"},
		"no check of the source":   {steps{func(r *rejoin) { r.source = io.EOF }}, "failed", "failed"},
		"wrapped reviewer":         {steps{damaged, func(r *rejoin) { r.spec.Reviewer = struct{ ha.WALReviewer }{r.spec.Reviewer} }}, "refused", "refused"},
		"only a reviewer":          {steps{damaged, func(r *rejoin) { r.spec.Evidence = nil }}, "refused", "refused"},
		"no reviewer":              {steps{damaged, removed, func(r *rejoin) { r.spec.Reviewer = nil }}, "rewind", "copy"},
		"fork":                     {steps{behind, differs}, cause.HeldFork, "copy"},
		"fork without a position":  {steps{differs, func(r *rejoin) { r.Fork = 0 }}, cause.HeldFork, "copy"},
		"fork and lost WAL":        {steps{gap, differs}, cause.HeldFork, "copy"},
		"fork in removed WAL":      {steps{forked, removed, outside(60)}, cause.HeldFork, "copy"},
		"disproved fork":           {steps{forked, opened, behind}, "rejoin", "copy"},
		"opened, and ahead":        {steps{opened, func(r *rejoin) { r.Records = custody.Ahead }}, cause.HeldFork, "copy"},
		"overwritten":              {steps{behind, file("pgsql_tmp.wal-overwritten", "0/50")}, cause.HeldOverwritten, "copy"},
		"unreadable marker":        {steps{behind, file("pgsql_tmp.wal-overwritten", "")}, cause.HeldUnreadable, "copy"},
		"unreadable hold":          {steps{file(custody.HeldMarker, "?")}, cause.HeldUnreadable, "copy"},
		"unreadable held WAL":      {steps{file("held-wal.json", "{")}, cause.HeldUnreadable, "copy"},
		"unreadable last record":   {steps{file("last-record.json", "")}, cause.HeldUnreadable, "copy"},
		"unreadable confirmation":  {steps{file("confirmed.json", "")}, cause.HeldUnreadable, "copy"},
		"no commits to confirm":    {steps{file("confirmed.json", ""), func(r *rejoin) { r.saved.Commits = 0 }}, "rewind", "copy"},
		"reset":                    {steps{removed, reset, outside(60)}, cause.HeldSourceReset, "copy"},
		"reset, and no WAL":        {steps{reset, func(r *rejoin) { r.Records = custody.Absent }}, cause.HeldSourceReset, "copy"},
		"missed outside start":     {steps{removed, outside(50)}, cause.HeldOutsideStart, "copy"},
		"earlier outside start":    {steps{removed, outside(49)}, "rewind", "copy"},
		"outside start, same WAL":  {steps{outside(60)}, "rewind", "copy"},
		"no answer about traces":   {steps{removed, unanswered}, "failed", "copy"},
		"reset, then no answer":    {steps{removed, reset, unanswered}, cause.HeldSourceReset, "copy"},
		"traces denied":            {steps{removed, denied}, "failed", "copy"},
		"other cluster is silent":  {steps{removed, abroad, unanswered}, "failed", "copy"},
		"other cluster denies":     {steps{removed, abroad, denied}, "rewind", "copy"},
		"no traces":                {steps{removed, func(r *rejoin) { r.Traces = gate.Traces{} }}, "rewind", "copy"},
		"earlier cluster":          {steps{removed, founded(52)}, cause.HeldEarlierCluster, "copy"},
		"clocks differ":            {steps{removed, founded(51)}, "rewind", "copy"},
		"adopted cluster":          {steps{removed, founded(52), func(r *rejoin) { r.first.Adopted = true }}, "rewind", "copy"},
		"later timeline":           {steps{removed, founded(52), func(r *rejoin) { r.Timeline = 3 }}, "rewind", "copy"},
		"other cluster's upstream": {steps{removed, founded(52), abroad}, "rewind", "copy"},
		"unknown first term":       {steps{removed, func(r *rejoin) { r.store = io.EOF }}, "failed", "copy"},
	} {
		t.Run(name, func(t *testing.T) {
			r := afterFailover()
			for _, step := range c.steps {
				step(r)
			}
			for i, want := range []string{c.want, c.want, c.requested} {
				r.spec.Copy = i == 2
				if got := r.run(t); got != want {
					t.Errorf("attempt %d (requested: %t) ends with %q, want %q", i+1, r.spec.Copy, got, want)
				}
			}
		})
	}
}

func TestOmittedStepGivesNoPermit(t *testing.T) {
	for omitted := range 4 {
		q := gateOf(custody.Memory{}).Inquire(ha.RejoinSpec{})
		for i, step := range []func(){
			func() { q.Compared(gate.Comparison{Records: custody.Removed}) },
			func() { _ = q.Traced(t.Context(), gate.Traces{}) },
			q.NothingToSave,
		} {
			if i != omitted {
				step()
			}
		}
		if _, err := q.Permit(t.Context(), custody.Copy); (err == nil) != (omitted == 3) || errors.Is(err, ha.ErrDataAtRisk) {
			t.Errorf("without step %d, Permit returns %v; want a permit only after all steps, and no hold", omitted, err)
		}
		inspect(t, q, gate.Contents{State: ha.DataNone})
		if _, err := q.Permit(t.Context(), custody.Copy); err != nil {
			t.Errorf("expendable data is not replaced: %v", err)
		}
	}
}

func TestReviewerLearnsSinceWhenTheSameWALIsHeld(t *testing.T) {
	r := afterFailover()
	for i, step := range []struct {
		timeline uint32
		end      ha.LSN
		result   error
		heldIn   ha.Term
	}{
		{2, 200, io.EOF, 0}, {2, 200, ha.ErrDataAtRisk, 0}, {2, 200, io.EOF, 2}, {2, 200, ha.ErrDataAtRisk, 2}, {2, 200, ha.ErrDataAtRisk, 2},
		{2, 300, ha.ErrDataAtRisk, 0}, {3, 300, ha.ErrDataAtRisk, 0}, {3, 300, nil, 7}, {3, 300, nil, 0},
	} {
		r.spec.Term, r.review, r.saved.Timeline, r.saved.End = ha.Term(i+1), step.result, step.timeline, step.end
		if err := gateOf(r.files).Inquire(r.spec).Review(t.Context(), r.saved); r.reviewed.Term != step.heldIn {
			t.Errorf("term %d: Review reported a hold since term %d (%v), want %d", r.spec.Term, r.reviewed.Term, err, step.heldIn)
		}
	}
}

func TestWALIsSavedFromTheEarliestFork(t *testing.T) {
	for _, c := range []struct {
		requested                        bool
		histories, hidden, records, want ha.LSN
	}{{true, 100, 0, 0, 100}, {true, 100, 50, 0, 50}, {false, 100, 50, 0, 100}, {true, 100, 150, 120, 100}, {true, 100, 50, 40, 40}, {false, 0, 0, 40, 40}} {
		q := gateOf(custody.Memory{}).Inquire(ha.RejoinSpec{Copy: c.requested, Reviewer: &manager{hidden: c.hidden}})
		q.Compared(gate.Comparison{Records: custody.Different, Fork: c.records})
		known := ha.SavedWAL{Fork: c.histories}
		if err := q.LowerFork(t.Context(), &known); err != nil || known.Fork != c.want {
			t.Errorf("%+v: the fork is %d (%v); want known.Fork = %v and no error", c, known.Fork, err, c.want)
		}
	}
}

func TestMarkConfirmed(t *testing.T) {
	q := gateOf(custody.Memory{"confirmed.json": `{"systemId":"7","timeline":2,"lsn":"0/8","wall":5}`}).Inquire(ha.RejoinSpec{})
	for name, c := range map[string]struct {
		saved    ha.SavedWAL
		systemID string
		upTo     ha.LSN
		last     int64
	}{
		"flushed":                 {ha.SavedWAL{Timeline: 2, FirstCommit: 8}, "7", 8, 0},
		"not flushed":             {ha.SavedWAL{Timeline: 2, FirstCommit: 9}, "7", 0, 0},
		"other database":          {ha.SavedWAL{Timeline: 2, FirstCommit: 8}, "6", 0, 0},
		"other timeline":          {ha.SavedWAL{Timeline: 3, FirstCommit: 8}, "7", 0, 0},
		"unreadable, flushed":     {ha.SavedWAL{Timeline: 2, Fork: 7, Commits: ha.CommitsUnknown}, "", 0, 5},
		"unreadable, not flushed": {ha.SavedWAL{Timeline: 2, Fork: 8, Commits: ha.CommitsUnknown}, "", 0, 0},
	} {
		if got := q.MarkConfirmed(&c.saved, c.systemID); got != c.upTo || c.saved.Confirmed != (got != 0 || c.last != 0) || c.saved.LastConfirmed != c.last {
			t.Errorf("%s: confirmed up to %v in %#v, want %v and the time %d", name, got, c.saved, c.upTo, c.last)
		}
	}
}
