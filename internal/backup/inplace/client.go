// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package inplace

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/internal/backup"
	"github.com/gausskit/gausskit/internal/host/wait"
)

// Client plans, begins and follows rounds.
type Client struct {
	Store         dcs.Store
	Cluster       string
	Actor, Reason string
}

// Plan describes what a request would do.
type Plan struct {
	Title string
	Steps []string // empty if there is nothing to confirm
	Risk  string

	request Request
	resumes bool
	seen    Record // when the plan was created
	next    Record
	replies map[ha.MemberID]Reply
}

// Status is the record with its interpretation.
type Status struct {
	Record
	Waiting string `json:"waiting,omitempty"`
	Failure string `json:"failure,omitempty"`
	// Advice says what the operator can do about the failure or the wait.
	Advice string `json:"advice,omitempty"`
}

// Status returns the progress of the latest round.
func (c Client) Status(ctx context.Context) (Status, error) {
	ctx, cancel := context.WithTimeout(ctx, storeTimeout)
	defer cancel()
	s, err := keys(c.Cluster).load(ctx, c.Store)
	if err != nil {
		return Status{}, err
	}
	v := s.advance(time.Time{})
	if names := s.deleting(); names != nil && !s.active() {
		v.waiting = "deleting the files of " + s.describe(names)
	}
	return Status{Record: s.Record, Waiting: v.waiting, Failure: v.failure, Advice: s.advice(v)}, nil
}

// deleting lists the running members that have yet to delete files.
func (s *state) deleting() (names []ha.MemberID) {
	for _, m := range s.Members {
		if len(m.Discard) > 0 && s.isAlive(m.Name) {
			names = append(names, m.Name)
		}
	}
	return names
}

// Plan checks a request with the members. An error that matches [ha.ErrRefused] says why it is impossible. The checks
// change no data, but the primary commits an empty transaction and archives its WAL.
func (c Client) Plan(ctx context.Context, q Request) (Plan, error) {
	s, err := keys(c.Cluster).load(ctx, c.Store)
	if err != nil {
		return Plan{}, err
	}
	p := Plan{request: q, seen: s.Record, resumes: s.resumes(q)}
	if p.replies, err = c.check(ctx, s, &p); err != nil {
		return Plan{}, err
	}
	if p.next, err = s.recordFor(&p); err != nil {
		return Plan{}, err
	}
	s.explain(&p)
	return p, nil
}

// check returns the replies that a plan needs.
func (c Client) check(ctx context.Context, s *state, p *Plan) (map[ha.MemberID]Reply, error) {
	switch {
	case p.resumes:
		return nil, nil
	case p.request.Action == Discard && s.active():
		return nil, errUnfinished()
	case p.request.Action == Discard:
		all := Record{Members: s.members()}
		return c.ask(ctx, Question{Action: Discard}, all.present(func(m *Member) bool { return s.isAlive(m.Name) }))
	}
	next, err := s.draft(p.request)
	if err != nil || next.Phase != Parking {
		return nil, err
	}
	q := Question{Action: next.Action, Target: next.Target, Restorer: next.Restorer, Primary: s.cluster.Reign.Holder, Wanted: next.Wanted}
	q.Cancels = s.cancels()
	return c.ask(ctx, q, next.present(func(*Member) bool { return true }))
}

// recordFor returns the record that carries out a plan.
func (s *state) recordFor(p *Plan) (Record, error) {
	switch {
	case p.resumes:
		return s.resumed(p.request)
	case p.request.Action == Discard:
		return s.discarded(p.replies)
	}
	next, err := s.draft(p.request)
	if err != nil {
		return next, err
	}
	if next.Action == Restore && p.next.Restorer != "" { // the primary may have changed since
		next.Restorer = p.next.Restorer
	}
	return s.complete(next, p.replies)
}

// Begin records a confirmed plan. The error matches [ha.ErrPlanStale] if the request would now do something else.
func (c Client) Begin(ctx context.Context, p Plan) error {
	for {
		s, err := keys(c.Cluster).load(ctx, c.Store)
		if err != nil {
			return err
		}
		txn, err := s.txnFor(&p, c, time.Now())
		if err != nil {
			return err
		}
		if _, err = c.Store.Commit(ctx, txn); errors.Is(err, dcs.ErrConflict) {
			continue
		}
		if err != nil || p.request.Action != Discard {
			return err
		}
		return c.deleteFormers(ctx, s.Round)
	}
}

func (s *state) txnFor(p *Plan, c Client, now time.Time) (dcs.Txn, error) {
	if s.Round != p.seen.Round {
		return dcs.Txn{}, ha.ErrPlanStale
	}
	next, err := s.recordFor(p)
	if err != nil {
		return dcs.Txn{}, err
	}
	if p.resumes || p.request.Action == Discard {
		return s.replace(next, dcs.Txn{}), nil
	}
	all := func(*Member) bool { return true }
	sameMembers := slices.Equal(next.present(all), p.next.present(all))
	if !sameMembers || next.Wanted != p.next.Wanted {
		return dcs.Txn{}, ha.ErrPlanStale
	}
	next.By, next.Reason = c.Actor, c.Reason
	next.Began = now
	return s.begin(next), nil
}

// deleteFormers deletes the saved records of the former databases, unless another round has begun.
func (c Client) deleteFormers(ctx context.Context, round int64) error {
	k := keys(c.Cluster)
	for {
		s, err := k.loadOwn(ctx, c.Store)
		if err != nil || (s.Round != round && s.Action != "") {
			return err
		}
		saved, err := c.Store.Load(ctx, k.formers())
		if err != nil || len(saved.Entries) == 0 {
			return err
		}
		var txn dcs.Txn
		for _, e := range saved.Entries[:min(len(saved.Entries), atOnce)] {
			txn.Then = append(txn.Then, dcs.Op{Key: e.Key, Delete: true})
		}
		if _, err := c.Store.Commit(ctx, s.guarded(txn)); err != nil && !errors.Is(err, dcs.ErrConflict) {
			return err
		}
	}
}

// Await follows a plan after [Client.Begin], and calls progress when the round waits for something else. It outlasts an
// unavailable store. The error matches [ha.ErrFailed] if the round has failed, or another has replaced it.
func (c Client) Await(ctx context.Context, p Plan, progress func(string)) (Record, error) {
	var adviseAt time.Time // zero once the advice for the current wait was shown
	for shown := ""; ctx.Err() == nil; wait.For(ctx, pollInterval) {
		s, err := c.Status(ctx)
		switch {
		case errors.Is(err, dcs.ErrUnavailable):
			s.Waiting = "waiting for the store"
		case err != nil:
			return Record{}, err
		case s.Round != p.next.Round:
			return s.Record, backup.Failure(errors.New("another request has replaced this one; see gausskit restore --status"))
		case s.Failure != "":
			return s.Record, backup.Failure(fmt.Errorf("the restore failed: %s\n%s", s.Failure, s.Advice))
		case s.Phase == Done && s.Waiting == "":
			return s.Record, undeleted(&s.Record, p.request.Action)
		}
		if s.Waiting != "" && s.Waiting != shown && ctx.Err() == nil {
			shown, adviseAt = s.Waiting, time.Now().Add(patience)
			progress(shown)
		}
		if s.Advice != "" && !adviseAt.IsZero() && time.Now().After(adviseAt) {
			adviseAt = time.Time{}
			progress(s.Advice)
		}
	}
	return Record{}, context.Cause(ctx)
}

// undeleted returns the problems of a discard.
func undeleted(r *Record, action Action) error {
	var problems []string
	for _, m := range r.Members {
		if action == Discard && m.Problem != "" {
			problems = append(problems, fmt.Sprintf("%s: %s", m.Name, m.Problem))
		}
	}
	if problems == nil {
		return nil
	}
	return backup.Failure(errors.New("cannot delete all files: " + strings.Join(problems, "; ")))
}

// MarkReported notes that the operator has seen the result of a round, so that the same request begins a new one.
func (c Client) MarkReported(ctx context.Context, round int64) error {
	return keys(c.Cluster).update(ctx, c.Store, func(r *Record) { r.Reported = r.Reported || r.Round == round })
}
