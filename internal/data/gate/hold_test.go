// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gate_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/data/custody"
	"github.com/gausskit/gausskit/internal/data/gate"
	"github.com/gausskit/gausskit/internal/data/history"
	"github.com/gausskit/gausskit/internal/message/cause"
)

// compared returns an inquiry that has the comparison, and no commits to save.
func (r *rejoin) compared() *gate.Inquiry {
	q := gateOf(r.files).Inquire(r.spec)
	q.Compared(r.Comparison)
	q.NothingToSave()
	return q
}

func TestHoldKeepsThePositionOfAFork(t *testing.T) {
	r := afterFailover()
	for _, r.Comparison = range []gate.Comparison{{Records: custody.Different, Fork: 80}, {Records: custody.NotCompared}} {
		q := r.compared()
		act, _ := q.Route()
		_, err := q.Permit(t.Context(), act)
		if at := gateOf(r.files).Marks().Fork; act != custody.Rewind || at != 80 {
			t.Errorf("after %+v, the %v is held (%v) at %d; want a rewind, held at 80", r.Comparison, act, err, at)
		}
	}
}

func TestTracesHoldAtOnceAndNameTheirEvidence(t *testing.T) {
	for want, change := range map[string]func(*rejoin){
		"1970-01-01T00:01:00Z": func(r *rejoin) { r.OutsideStart = time.Unix(60, 0) },
		"founder":              func(r *rejoin) { r.first = ha.Reign{Holder: "founder", Timeline: 2, Wall: 60e9} },
	} {
		r := afterFailover()
		r.Records = custody.Removed
		change(r)
		q := r.compared()
		if err := q.Traced(t.Context(), r.Traces); !errors.Is(err, ha.ErrDataAtRisk) || !strings.Contains(err.Error(), want) || q.NeedsTraces() {
			t.Errorf("Traced = %v, want a final hold that names %s", err, want)
		}
	}
}

func TestEarlierClusterNeedsACommitAndTheHistory(t *testing.T) {
	r := afterFailover()
	r.Records, r.first = custody.Removed, ha.Reign{Timeline: 2, Wall: 60e9}
	r.LastCommit = func(context.Context, ha.LSN) (time.Time, error) { return time.Time{}, nil }
	for _, r.store = range []error{nil, io.EOF} {
		if err := r.compared().Traced(t.Context(), r.Traces); !errors.Is(err, r.store) {
			t.Errorf("Traced = %v, want %v", err, r.store)
		}
	}
}

func TestPermitEndsOnlyTheDoubtsThatItsActResolves(t *testing.T) {
	for act, want := range map[custody.Act]custody.Doubt{custody.Resume: 0, custody.Rewind: custody.Opened, custody.Copy: custody.Opened | custody.Held} {
		r := afterFailover()
		r.History, r.files = history.Contained, custody.Memory{custody.HeldMarker: "", "pgsql_tmp.opened": "0/50"}
		q := r.compared()
		if act == custody.Copy {
			inspect(t, q, gate.Contents{Unserved: true}) // no evidence has disproved the hold
		}
		_, err := q.Permit(t.Context(), act)
		if left := gateOf(r.files).Marks().Doubts; err != nil || left != want {
			t.Errorf("the permit for a %v (%v) leaves the doubts %b, want %b", act, err, left, want)
		}
	}
}

// damagedSource shows whether the upstream was checked, which reads all its data.
type damagedSource struct {
	manager
	checked bool
}

func (s *damagedSource) CheckUpstream(context.Context) error {
	s.checked = true
	return ha.ErrDataAtRisk
}

func TestMissingEvidenceOnlyDelaysARejoin(t *testing.T) {
	var source damagedSource
	_, err := gateOf(custody.Memory{}).Inquire(ha.RejoinSpec{Reviewer: &source}).Permit(t.Context(), custody.Rewind)
	if err == nil || errors.Is(err, ha.ErrNeedsRejoin) || source.checked {
		t.Errorf("Permit = %v (upstream checked: %t), want a plain error before that check", err, source.checked)
	}
}

func TestRequestedCopyWithoutAHiddenFork(t *testing.T) {
	for reviewer, want := range map[ha.WALReviewer]error{nil: nil, &manager{hidden: 100}: nil, &manager{store: io.EOF}: io.EOF} {
		known := ha.SavedWAL{Fork: 100}
		err := gateOf(custody.Memory{}).Inquire(ha.RejoinSpec{Copy: true, Reviewer: reviewer}).LowerFork(t.Context(), &known)
		if !errors.Is(err, want) || known.Problem != "" {
			t.Errorf("LowerFork = %v with the problem %q, want %v and no problem", err, known.Problem, want)
		}
	}
}

func TestMessagesNameTheRecordedPosition(t *testing.T) {
	g, o := gateOf(custody.Memory{"pgsql_tmp.opened": "0/5", "pgsql_tmp.wal-overwritten": "0/7"}), standby()
	if g.Report(g.Marks(), &o); o.ProblemCode != cause.ServerUnfit || !strings.Contains(o.Problem, "0/5") {
		t.Errorf("the problem is %q with the code %q, want an unfit server and 0/5", o.Problem, o.ProblemCode)
	}
	if err := g.CheckStart(9); !strings.Contains(fmt.Sprint(err), "0/7") {
		t.Errorf("CheckStart = %v, want the first position, 0/7", err)
	}
}

func TestFailedQueryGivesNoPermit(t *testing.T) {
	r := afterFailover()
	r.Records = custody.Removed
	q := r.compared()
	failure := q.Traced(t.Context(), gate.Traces{Failure: io.EOF})
	if _, err := q.Permit(t.Context(), custody.Copy); !errors.Is(failure, io.EOF) || err == nil {
		t.Errorf("Traced = %v, and Permit = %v; want the failure, and no permit", failure, err)
	}
}

func TestUnreadableFileHoldsBeforeAnyComparison(t *testing.T) {
	for name, holds := range map[string]bool{"last-record.json": true, "pgsql_tmp.opened": true, "other": false} {
		for _, requested := range []bool{false, true} {
			g := gateOf(custody.Memory{name: "?"})
			err := g.Inquire(ha.RejoinSpec{Copy: requested}).CheckReadable()
			if want := holds && !requested; (err != nil) != want || g.Marks().Doubts.Has(custody.Held) != want {
				t.Errorf("CheckReadable with a damaged %s (requested: %t) = %v, want a recorded hold: %t", name, requested, err, want)
			}
		}
	}
}

// ownCheck is a reviewer with only one method of ha.RejoinEvidence. Its values cannot be compared.
type ownCheck struct {
	ha.WALReviewer
	check func() error
}

func (c ownCheck) CheckUpstream(context.Context) error { return c.check() }

func TestReviewerAddsItsOwnCheckOfTheUpstream(t *testing.T) {
	r := afterFailover()
	if got := r.run(t); r.checks != 1 {
		t.Errorf("the upstream was checked %d times before the %s, want once", r.checks, got)
	}
	r.spec.Reviewer = ownCheck{r.spec.Reviewer, func() error { return ha.ErrDataAtRisk }}
	for _, r.spec.Evidence = range []ha.RejoinEvidence{&r.manager, nil} {
		if got := r.run(t); got != "refused" {
			t.Errorf("with the evidence %T, the rejoin ends with %q, want a refusal", r.spec.Evidence, got)
		}
	}
}
