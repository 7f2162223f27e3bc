// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/data/custody"
	"github.com/gausskit/gausskit/internal/data/gate"
)

// This file takes the copies in a DCF group through the real gate, with the evidence that the openGauss engine has,
// and checks what they discard.

// groupWALTerm is the term in the WAL of a DCF group, which no election changes.
const groupWALTerm = 1

// committed returns the part of a node's log that its server has written to the WAL.
func (m *member) committed() *database {
	db := *m.db
	db.flushed = min(db.flushed, m.group.commit)
	return &db
}

// admitToGroup is like admit for a member of a group that has complete data.
func (r *rejoin) admitToGroup(a *ha.Action) (keeps bool, err error) {
	m := r.m
	if !a.Copy && !m.db.unserved {
		return true, m.admitNode(a.Upstream)
	}
	if m.db.running {
		m.db.crash()
		m.serverGone()
	}
	err = r.inquireInGroup(context.Background(), m.c.keys.RejoinSpec(*a, m.name, reviewStore{m: m}, nil))
	if errors.Is(err, ha.ErrDataAtRisk) {
		m.tell("keeps its data, which has %d commits that %s lacks", len(r.lacking()), r.up.name)
		m.c.judge.heldInGroup(r, err)
	}
	return false, err
}

// inquireInGroup returns nil if the gate permits a copy.
func (r *rejoin) inquireInGroup(ctx context.Context, spec ha.RejoinSpec) error {
	q := r.m.gate.Inquire(spec)
	expendable, err := q.Inspected(gate.Contents{State: r.m.db.data, Unserved: r.m.db.unserved})
	if err != nil {
		return err
	}
	if !expendable {
		q.Compared(gate.Comparison{Records: custody.Absent})
		if err := r.saveGroupWAL(ctx, q, spec.Reviewer); err != nil {
			return err
		}
	}
	if q.NeedsTraces() {
		if err := q.Traced(ctx, gate.Traces{}); err != nil {
			return err
		}
	}
	permit, err := q.Permit(ctx, custody.Copy)
	if err != nil {
		return err
	}
	return permit.Check(custody.Copy)
}

// sharedEnd returns the end of the WAL that the member and its leader share, or 0 if no commit is still in both.
func (r *rejoin) sharedEnd() ha.LSN {
	own, theirs := r.m.committed(), r.up.committed()
	end := own.lsn(own.sharedRecords(theirs))
	if len(own.commits(theirs.lsn(theirs.recycled), end)) == 0 {
		return 0
	}
	return end
}

// saveGroupWAL submits the WAL that the leader lacks to the manager.
func (r *rejoin) saveGroupWAL(ctx context.Context, q *gate.Inquiry, manager ha.WALReviewer) error {
	own := r.m.committed()
	// The simulated statuses show the group's term as the timeline, so the leader's stands for the equal terms of the WAL.
	found := gate.GroupComparison{Shared: r.sharedEnd(), Complete: true, Term: r.up.db.timelineAt(r.up.db.flushed)}
	fork, err := found.Fork(ctx, manager)
	if err != nil {
		return err
	}
	if held, _ := r.m.gate.HeldWAL(); held.End == own.end() && held.Precedes(fork) {
		fork = held.Fork
	}
	if fork >= own.end() {
		q.NothingToSave()
		return nil
	}
	saved := ha.SavedWAL{Wall: r.m.skewedWall(), Path: "saved-wal", Timeline: groupWALTerm, End: own.end(), Fork: fork, Commits: ha.CommitsUnknown}
	saved.ID = fmt.Sprint(fork, saved.End)
	commits := own.commits(fork, saved.End)
	if fork != 0 && len(commits) > 0 {
		saved.FirstCommit = commits[0].end
	}
	if fork != 0 && fork >= own.lsn(own.recycled) {
		saved.Commits = ha.CommitCount(len(commits))
	}
	return q.Review(ctx, saved)
}

// admitNode returns the error with which the engine refuses to start a stopped node.
func (m *member) admitNode(leader ha.Upstream) error {
	if m.gate == nil {
		return nil
	}
	records := custody.NotCompared
	if r := m.comparableWith(m.c.serverOf(leader)); r != nil {
		records = custody.Same
		if len(r.lacking()) > 0 {
			records = custody.Different
		}
	}
	err := m.gate.CheckGroupStart(records)
	if err != nil && records == custody.Different {
		m.tell("does not start, because %s lacks some of its commits", leader.Member)
	}
	return err
}

// comparableWith returns nil unless the member can reach a leader and finds a commit in the WAL of both. The leader may be nil.
func (m *member) comparableWith(leader *member) *rejoin {
	r := &rejoin{m: m, up: leader}
	if leader == nil || !m.meets(leader) || !leader.writable() || r.sharedEnd() == 0 {
		return nil
	}
	return r
}

// orderedStart is called when a manager begins to start a node. It notes the leader that the manager knows of.
func (j *judge) orderedStart(m *member) {
	known := m.view.Cluster
	j.groups.knownLeader[m.i] = nil
	if lead := known.Member(known.Grant.Holder); lead != nil && lead.Alive() && lead.Status.Writable && m.machine.State == ha.StateStandby {
		j.groups.knownLeader[m.i] = j.c.member(lead.Name)
	}
}

// startsNode is called before a node starts, whatever the gate has decided.
func (j *judge) startsNode(m *member) {
	if m.gate == nil {
		return
	}
	if m.db.marks.Doubts != 0 {
		j.fail("G11: %s starts although it waits for an operator", m.name)
	}
	if r := m.comparableWith(j.groups.knownLeader[m.i]); r != nil && len(r.lacking()) > 0 {
		j.fail("G11: %s starts, so the leader %s will overwrite %d of its commits", m.name, r.up.name, len(r.lacking()))
	}
}

// lacking returns the commits in the member's WAL that the source of the copy lacks.
func (r *rejoin) lacking() []record {
	own := r.m.committed()
	return slices.DeleteFunc(slices.Clone(own.log[own.sharedRecords(r.up.db):own.flushed]), func(rec record) bool { return rec.row == 0 })
}

// reported returns the number of commits that the history lists for the member's current WAL.
func (r *rejoin) reported() ha.CommitCount {
	end := r.m.committed().end()
	for _, stored := range r.m.c.store.savedWAL.Load("").Entries {
		var sets []ha.SavedWAL
		if json.Unmarshal(stored.Value, &sets) != nil || len(sets) == 0 {
			continue
		}
		if last := sets[len(sets)-1]; last.Member == r.m.name && last.End == end {
			return last.Commits
		}
	}
	return 0
}

// heldInGroup is called when the gate makes a member of a group wait for an operator.
func (j *judge) heldInGroup(r *rejoin, why error) {
	// After a restore, the history may no longer show that an operator has accepted the loss of a row.
	needed := func(rec record) bool { return j.data.tampered || !j.c.writer.rows[rec.row].abandoned }
	if !slices.ContainsFunc(r.lacking(), needed) {
		j.fail("hold: %s waits for an operator, although a copy would discard no commit whose loss is not accepted: %v", r.m.name, why)
	}
}

// destroysInGroup is called before a copy replaces the complete data of a group's member, whatever the gate has decided.
func (j *judge) destroysInGroup(r *rejoin) {
	m, lacking := r.m, r.lacking()
	if m.gate == nil || m.db.systemID != r.up.db.systemID {
		return
	}
	// If members were restored and no WAL is left to compare, the engine can only keep the newest segments (A19).
	traceless := j.data.tampered && r.sharedEnd() == 0 && m.db.marks.Doubts == 0
	reported := r.reported()
	if reported != 0 {
		m.tell("discards %d commits, and the history says %v", len(lacking), reported)
	}
	if !traceless && reported != ha.CommitsUnknown && int(reported) != len(lacking) {
		j.fail("G11: %s discards %d commits that %s lacks, but the history lists %d", m.name, len(lacking), r.up.name, reported)
		return
	}
	if traceless || r.order.Kind == ha.OrderReinit || r.inTurn {
		return
	}
	for _, rec := range lacking {
		if row := &j.c.writer.rows[rec.row]; row.acked && !row.abandoned && !j.c.hasElsewhere(m, rec) {
			j.fail("last copy: %s discards the acknowledged row at %v, which no other member has, without consent", m.name, rec.end)
			return
		}
	}
}

// hasElsewhere reports whether a member other than the given one has a record.
func (c *Cluster) hasElsewhere(m *member, rec record) bool {
	return slices.ContainsFunc(c.members, func(other *member) bool {
		db := other.db
		if other.aside != nil {
			db = other.aside
		}
		return other != m && !other.copying && slices.Contains(db.log[:db.flushed], rec)
	})
}
