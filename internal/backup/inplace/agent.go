// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package inplace

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/internal/host/wait"
)

const (
	pollInterval = 250 * time.Millisecond
	storeTimeout = 10 * time.Second
)

// Files are a member's database and saved state. The IDs are those of package setaside.
type Files interface {
	// SaveJournal durably replaces the member's journal.
	SaveJournal(Journal) error
	// CheckStopped fails unless it is known that no server runs.
	CheckStopped() error
	// Move sets the files aside, and brings back those of the plan undo unless that is empty. It finishes an interrupted
	// plan instead, if there is one. It calls begin before it moves anything.
	Move(ctx context.Context, undo string, begin func(id string) error) error
	// IsFinished reports whether a plan has moved all of its files.
	IsFinished(id string) bool
	// Discard deletes the files that a plan has set aside. It can be repeated.
	Discard(id string) error
}

// Agent does one member's part. All fields are required.
type Agent struct {
	Store   dcs.Store
	Cluster string
	Member  ha.MemberID
	Files   Files
	// Journal is the result of [ReadJournal]. The agent keeps it current.
	Journal Journal
	// Check answers a client. The ID is that of the plan which an undo would reverse, or "".
	Check func(ctx context.Context, q Question, undo string, aside []Aside) (Reply, error)
	Log   *zap.Logger

	me     situation
	logged string
	latest atomic.Pointer[Record] // for KeepAlarms
}

// Watch runs beside the member's node. It returns nil when the manager must end that node and call [Agent.Park], and
// an error when ctx is done.
func (a *Agent) Watch(ctx context.Context) error {
	a.me = situation{name: a.Member, nodeRuns: true}
	return a.run(ctx, stepLeave)
}

// Park runs while the member has no node. It returns nil when the manager may start one, and an error when ctx is done.
// The argument says whether an earlier manager may have restored files into a tablespace.
func (a *Agent) Park(ctx context.Context, leftovers bool) error {
	a.me = situation{name: a.Member, leftovers: leftovers}
	return a.run(ctx, stepNone)
}

func (a *Agent) run(ctx context.Context, last step) error {
	for ctx.Err() == nil {
		s, done, err := a.step(ctx)
		switch {
		case errors.Is(err, dcs.ErrConflict):
		case err != nil:
			a.logOnce(ctx, err)
			wait.For(ctx, time.Second)
		case done == last:
			return nil
		case done == stepNone && !s.active():
			a.awaitChange(ctx, s)
		case done == stepNone || done == stepWait:
			wait.For(ctx, pollInterval)
		}
	}
	return context.Cause(ctx)
}

func (a *Agent) logOnce(ctx context.Context, err error) {
	nodeReports := a.me.nodeRuns && (errors.Is(err, dcs.ErrUnavailable) || errors.Is(err, dcs.ErrDenied))
	if !nodeReports && ctx.Err() == nil && err.Error() != a.logged {
		a.logged = err.Error()
		a.Log.Warn("a step of gausskit restore failed; retrying", zap.Error(err))
	}
}

// awaitChange waits until the record or a check is written.
func (a *Agent) awaitChange(ctx context.Context, s *state) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	written := func(e dcs.Entry) bool {
		was, _ := s.own.Get(e.Key)
		return was.Modified != e.Modified
	}
	for u := range a.Store.Watch(ctx, s.keys.own()) {
		if errors.Is(u.Err, dcs.ErrWentBack) || slices.ContainsFunc(u.Snapshot.Entries, written) {
			return
		}
	}
}

// step reads the store, and does this member's next step. If there is none, it advances the round.
func (a *Agent) step(ctx context.Context) (*state, step, error) {
	s, err := a.load(ctx)
	if err != nil {
		return nil, stepWait, err
	}
	a.latest.Store(&s.Record)
	if err := a.answerChecks(ctx, s); err != nil {
		return s, stepWait, err
	}
	next := nextStep(&s.Record, s.cluster, &a.Journal, a.me)
	if err := a.do(ctx, s, next); err != nil {
		return s, next, err
	}
	if next != stepNone && next != stepWait {
		return s, next, nil
	}
	if v := s.advance(time.Now()); len(v.txn.Then) > 0 {
		err = a.commit(ctx, v.txn)
	}
	return s, next, err
}

func (a *Agent) load(ctx context.Context) (*state, error) {
	ctx, cancel := context.WithTimeout(ctx, storeTimeout)
	defer cancel()
	s, err := keys(a.Cluster).loadOwn(ctx, a.Store)
	if err != nil || !s.active() {
		return s, err
	}
	return s, s.loadCluster(ctx, a.Store)
}

func (a *Agent) commit(ctx context.Context, txn dcs.Txn) error {
	ctx, cancel := context.WithTimeout(ctx, storeTimeout)
	defer cancel()
	_, err := a.Store.Commit(ctx, txn)
	return err
}

func (a *Agent) do(ctx context.Context, s *state, next step) error {
	j, m := a.Journal, s.member(a.Member)
	switch next {
	case stepPark, stepRepeat:
		return a.reportFailure(ctx, s, a.hold(s, next))
	case stepReport:
		return a.report(ctx, s, func(m *Member) {
			m.Parked, m.Has = true, j.Database
			m.Problem = ""
		})
	case stepMove:
		return a.reportFailure(ctx, s, a.move(ctx, s))
	case stepRelease:
		j.Parked, j.Restoring = false, s.Phase == Restoring
		if j.Restoring && s.Restorer == a.Member {
			j.Target = &s.Target
		}
		return a.save(j)
	case stepSettle:
		return a.save(Journal{Round: s.Round, Database: m.Has, Aside: j.Aside})
	case stepDiscard:
		return a.discard(ctx, s, m.Discard)
	case stepLost:
		return fmt.Errorf("this member has stopped for gausskit restore, but the store has lost that restore; "+
			"see docs/operate/point-in-time-recovery.md#if-the-command-does-not-finish (round %d)", j.Round)
	}
	return nil
}

func (a *Agent) save(j Journal) error {
	if err := a.Files.SaveJournal(j); err != nil {
		return fmt.Errorf("cannot save the progress: %w", err)
	}
	a.Journal = j
	return nil
}

func (a *Agent) hold(s *state, why step) error {
	if err := a.Files.CheckStopped(); err != nil {
		return err
	}
	j := Journal{Round: s.Round, Parked: true, Database: a.Journal.Database, Aside: a.Journal.Aside}
	if why == stepRepeat {
		j.Database = unfinished
	} else if !a.Journal.Parked {
		j.Database = s.member(a.Member).Has
	}
	if err := a.save(j); err != nil {
		return err
	}
	a.me.leftovers = false
	a.Log.Info("this member stays stopped for gausskit restore", zap.String("action", string(s.Action)), zap.String("by", s.By))
	return nil
}

// move finishes the move in the journal, or else moves to the wanted database.
func (a *Agent) move(ctx context.Context, s *state) error {
	move := a.Journal.Move
	if move.ID == "" {
		move.To = s.Wanted
		if s.Action == Undo && !s.member(a.Member).Lacks {
			move.Undoes = a.Journal.asideOf(s.Wanted)
		}
	}
	if move.ID == "" || !a.Files.IsFinished(move.ID) {
		move.ID = ""
		err := a.Files.Move(ctx, move.Undoes, func(id string) error {
			j := a.Journal
			move.ID = id
			j.Move = move
			return a.save(j)
		})
		if err != nil {
			return err
		}
	}
	a.Log.Info("moved this member's files for gausskit restore", zap.String("setAside", move.ID), zap.String("broughtBack", move.Undoes))
	return a.save(a.Journal.after(move))
}

// discard makes one attempt to delete files. Those that remain stay in the journal for the next request.
func (a *Agent) discard(ctx context.Context, s *state, ids []string) error {
	problem := ""
	for _, aside := range a.Journal.Aside {
		if !slices.Contains(ids, aside.ID) {
			continue
		}
		if err := a.Files.Discard(aside.ID); err != nil {
			problem = cmp.Or(problem, err.Error())
			continue
		}
		a.Log.Info("deleted files that gausskit restore had set aside", zap.String("id", aside.ID))
		j := a.Journal
		j.Aside = j.without(aside.ID)
		if err := a.save(j); err != nil {
			return err
		}
	}
	return a.report(ctx, s, func(m *Member) { m.Discard, m.Problem = nil, problem })
}

// report changes this member's part of the record.
func (a *Agent) report(ctx context.Context, s *state, change func(*Member)) error {
	next := s.clone()
	change(next.member(a.Member))
	return a.commit(ctx, s.replace(next, dcs.Txn{}))
}

// reportFailure shows an error to the operator, and returns it.
func (a *Agent) reportFailure(ctx context.Context, s *state, err error) error {
	if m := s.member(a.Member); err != nil && m != nil && m.Problem != err.Error() {
		_ = a.report(ctx, s, func(m *Member) { m.Problem = err.Error() }) // the next attempt reports it again
	}
	return err
}
