// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/internal/data/custody"
	"github.com/gausskit/gausskit/internal/data/gate"
	"github.com/gausskit/gausskit/internal/kvtree"
)

// This file takes a rejoin through the real gate and the manager's real review.

// rejoin is one attempt to make a member a standby of another.
type rejoin struct {
	m, up *member
	// mayLose is true if the settings that the manager knew when it began allow the loss of acknowledged rows.
	mayLose    bool
	order      ha.MemberOrder // the operator's request at that time, if any
	inTurn     bool           // the copy is a step of the minority procedure
	listed     bool           // the history lists commits that the upstream lacks
	uncompared bool           // the WAL that would show a fork is gone, so the engine saves the newest segments
}

func (m *member) beginRejoin(up *member) *rejoin {
	known := m.view.Cluster
	r := &rejoin{m: m, up: up, mayLose: known.Settings.Durability.K == 0 || known.FollowingRev != 0}
	r.inTurn = known.MinorityRev != 0 && known.Minority.Turn == m.name
	if me := known.Member(m.name); me != nil {
		r.order = me.Order
	}
	return r
}

// admit reports whether the member keeps its data. It returns an error if the data may be neither kept nor replaced.
func (r *rejoin) admit(a *ha.Action) (keeps bool, err error) {
	m, db := r.m, r.m.db
	switch {
	case db.data != ha.DataPresent || m.copying:
		return false, nil
	case m.gate == nil:
		return !a.Copy && db.systemID == r.up.db.systemID && db.beginsOf(r.up.db), nil
	case m.c.opt.Group:
		return r.admitToGroup(a)
	}
	if held := m.gate.CheckStart(db.overwritten); held != nil && !a.Copy {
		return false, held
	}
	m.examineStopped()
	act, err := r.inquire(context.Background(), m.c.keys.RejoinSpec(*a, m.name, reviewStore{m: m}, r.checkSource))
	switch {
	case errors.Is(err, ha.ErrDataAtRisk):
		m.awaitOperator()
		if !r.mayPredateCluster() {
			m.c.judge.held(m, err)
		}
	case err == nil && act != custody.Resume:
		m.c.judge.destroys(r)
	}
	return act == custody.Resume, err
}

// inquire returns the act for which the gate has given a permit.
func (r *rejoin) inquire(ctx context.Context, spec ha.RejoinSpec) (custody.Act, error) {
	q, found := r.m.gate.Inquire(spec), r.m.db.compare(r.up.db)
	q.Compared(found.Comparison)
	act, _ := q.Route()
	r.uncompared = found.Records == custody.Removed || found.Records == custody.Absent
	if r.uncompared || spec.Copy {
		act = custody.Copy
	}
	expendable, err := q.Inspected(gate.Contents{State: r.m.db.data, Unserved: r.m.db.unserved})
	if err != nil {
		return act, err
	}
	if act != custody.Resume && !expendable {
		if q.NeedsTraces() {
			if err := q.Traced(ctx, r.traces()); err != nil {
				return act, err
			}
		}
		if err := r.saveWAL(ctx, q, found); err != nil {
			return act, err
		}
	}
	permit, err := q.Permit(ctx, act)
	if err != nil {
		return act, err
	}
	return act, permit.Check(act)
}

func (r *rejoin) traces() gate.Traces {
	db := r.m.db
	t := gate.Traces{Timeline: db.timelineAt(db.flushed), LastWritten: r.lastCommit(0, db.end())}
	t.LastCommit = func(_ context.Context, after ha.LSN) (time.Time, error) { return r.lastCommit(after, db.end()), nil }
	theirs := custody.Ledger{Data: r.up.db.markers}
	if outside := theirs.LastOutsideStart(r.up.db.started); outside != 0 {
		t.OutsideStart = time.Unix(outside, 0)
	}
	return t
}

// lastCommit returns the time of the member's last commit between two positions, or the zero time.
func (r *rejoin) lastCommit(after, upTo ha.LSN) time.Time {
	commits := r.m.db.commits(after, upTo)
	if len(commits) == 0 {
		return time.Time{}
	}
	return time.Unix(0, r.m.c.writer.rows[commits[len(commits)-1].row].wall)
}

// saveWAL submits the WAL that the upstream lacks to the manager.
func (r *rejoin) saveWAL(ctx context.Context, q *gate.Inquiry, found comparison) error {
	db := r.m.db
	saved := ha.SavedWAL{
		Wall: r.m.skewedWall(), Path: "saved-wal", Timeline: db.timelineAt(db.flushed), End: db.end(),
		ForkTimeline: found.shared.Timeline, Fork: found.shared.End, NextTimeline: found.shared.Next,
	}
	if err := q.LowerFork(ctx, &saved); err != nil {
		return err
	}
	if saved.Fork >= saved.End {
		q.NothingToSave()
		return nil
	}
	saved.ID = fmt.Sprint(saved.Timeline, saved.Fork, saved.End)
	if commits := db.commits(saved.Fork, saved.End); len(commits) > 0 {
		saved.Commits, saved.FirstCommit = ha.CommitCount(len(commits)), commits[0].end
	}
	if saved.Fork < db.lsn(db.recycled) {
		saved.Commits = ha.CommitsUnknown
	}
	if confirmed := q.MarkConfirmed(&saved, db.systemID); confirmed != 0 {
		saved.LastConfirmed = max(saved.LastConfirmed, r.lastCommit(saved.Fork, confirmed).UnixNano())
	}
	before := r.m.c.store.savedWAL.Revision()
	err := q.Review(ctx, saved)
	r.listed = saved.Commits != 0 && r.m.c.store.savedWAL.Revision() != before
	return err
}

// checkSource is the manager's ha.Config.CheckSource.
func (r *rejoin) checkSource(context.Context, ha.MemberID) (damage string, err error) {
	r.up.db.foundCorrupt = r.up.db.corrupt
	if r.up.db.corrupt {
		damage = "a page has a wrong checksum"
	}
	return damage, nil
}

// awaitOperator leaves the server as an engine does after it has measured the WAL: stopped cleanly, or running as a
// standby without an upstream.
func (m *member) awaitOperator() {
	db := m.db
	if db.running && (db.hung || db.role == ha.RolePrimary) {
		db.crash()
		m.serverGone()
	}
	stoppedPrimary := db.clean && db.role == ha.RolePrimary
	if !db.running && !stoppedPrimary && db.start(ha.StartSpec{Mode: ha.StartStandby}) == nil {
		m.launched(0)
	}
	db.upstream = ha.Upstream{}
	m.disconnect()
}

// reviewStore is the store as a member's review uses it. Its requests take no virtual time.
type reviewStore struct {
	dcs.Store // a review only loads and commits
	m         *member
}

func (s reviewStore) Load(_ context.Context, prefix string) (dcs.Snapshot, error) {
	c := s.m.c
	if c.store.down || !c.reaches(s.m.i, atStore) || !c.reaches(atStore, s.m.i) {
		return dcs.Snapshot{}, dcs.ErrUnavailable
	}
	return s.tree(prefix).Load(prefix), nil
}

func (s reviewStore) Commit(_ context.Context, txn dcs.Txn) (dcs.Revision, error) {
	return s.m.c.store.savedWAL.Commit(txn, 0)
}

func (s reviewStore) tree(prefix string) *kvtree.Tree {
	if c := s.m.c; prefix == c.keys.State() || prefix == c.keys.History() {
		return c.store.tree
	}
	return s.m.c.store.savedWAL
}
