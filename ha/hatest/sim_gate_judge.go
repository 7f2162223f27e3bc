// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"cmp"
	"encoding/json"
	"slices"

	"github.com/gausskit/gausskit/ha"
)

// This file checks that the gate holds a member when it must, and not after an ordinary failover.

// dataJudge is what the judge remembers for those two rules.
type dataJudge struct {
	tampered bool // a disk has lost WAL, or a server was started by hand
	lostWAL  [maxMembers]bool
	// unnoticedRow is the last row that each server wrote in a start by hand that its engine cannot detect, or 0.
	unnoticedRow [maxMembers]int32
	// unusual is true after anything else that can justify a hold: damage, a lost store, or an operator's use of force.
	unusual bool
	// unproven is true once a term has begun while acknowledged rows may have been on one member only, and promised
	// once the settings have guaranteed that none is lost. With both, the gate cannot tell whether that guarantee held.
	unproven, promised bool
}

// noteTerm is called when a term has been assigned.
func (d *dataJudge) noteTerm(r *ha.Cluster, given *circumstances, winner *member) {
	// A standby that has replayed the archive cannot be told from a restored one, so its position proves nothing.
	provable := given.safe && winner.view.Obs.OwnEnd == 0
	// Without a record of the first promotion, its WAL cannot be told from WAL that is older than the cluster.
	firstUnrecorded := r.Reign.Timeline == 0 && winner.c.judge.promotions > 0
	d.unusual = d.unusual || given.force || firstUnrecorded
	d.unproven = d.unproven || (!provable && r.Reign.Loss.Kind != ha.LossSafe)
}

// held is called when the gate makes a member wait for an operator.
func (j *judge) held(m *member, why error) {
	d := &j.data
	justified := d.tampered || d.unusual || (d.unproven && d.promised)
	if !justified && j.doubles == 0 && !j.c.opt.Shadow {
		j.fail("hold: %s waits for an operator after ordinary failures: %v", m.name, why)
	}
}

// mayPredateCluster reports whether the member's commits look exactly like those of a primary from before the cluster's
// first term, so that it must wait. That is so if they follow the first promotion, the upstream has nothing of that
// promotion's timeline to compare them with, and the history has no earlier position of the member. A server that had
// been promoted at the same position outside the cluster could have the same timeline number and the same history file.
func (r *rejoin) mayPredateCluster() bool {
	first, found := r.m.c.firstPromotion()
	if !found || first.Parent != 0 || first.Holder == r.m.name {
		return false
	}
	wasSeen := slices.ContainsFunc(first.Candidates, func(v ha.Verdict) bool { return v.Member == r.m.name && v.Timeline != 0 })
	return !wasSeen && r.m.db.hasTimeline(first.Timeline) && !r.up.db.hasTimeline(first.Timeline)
}

// firstPromotion returns the oldest entry of the history.
func (c *Cluster) firstPromotion() (first ha.TermEntry, found bool) {
	var terms []ha.TermEntry
	for _, stored := range c.store.tree.Load(c.keys.History()).Entries {
		var e ha.TermEntry
		if json.Unmarshal(stored.Value, &e) == nil {
			terms = append(terms, e)
		}
	}
	if len(terms) == 0 {
		return first, false
	}
	return slices.MinFunc(terms, func(a, b ha.TermEntry) int { return cmp.Compare(a.Term, b.Term) }), true
}

func (db *database) hasTimeline(timeline uint32) bool {
	return slices.ContainsFunc(db.log[:db.flushed], func(r record) bool { return r.timeline == timeline })
}

// destroys is called before a rejoin rewinds or replaces a member's data.
func (j *judge) destroys(r *rejoin) {
	m, rows := r.m, j.c.writer.rows
	source := j.c.Records().Member(r.up.name)
	checked := source != nil && source.Status.DataCheck.State != ""
	spreadsDamage := checked && r.up.db.corrupt && !m.db.corrupt
	if r.order.Kind == ha.OrderReinit && (r.order.Force || !spreadsDamage) {
		return
	}
	elsewhere := 0
	for _, other := range append([]*member{r.up}, j.c.members...) {
		db := other.db
		if other.aside != nil {
			db = other.aside
		}
		if other != m && !other.copying && !(spreadsDamage && db.corrupt) {
			elsewhere = max(elsewhere, m.db.sharedRecords(db))
		}
	}
	noted, _ := m.gate.Confirmed()
	for _, rec := range m.db.log[elsewhere:m.db.flushed] {
		row := &rows[rec.row]
		// A row that a standby has confirmed and then lost looks unconfirmed, unless the primary has noted it (A17).
		looksUnconfirmed := row.retracted && (noted.Timeline != rec.timeline || noted.LSN < rec.end)
		announced := r.listed && (r.mayLose || looksUnconfirmed)
		// A fork on one timeline leaves no trace once its WAL is recycled, unless the upstream has a record of the start (A19).
		traceless := r.uncompared && (row.skippedInPlace || (row.skippedByHand && !r.up.db.ranByHand))
		if row.acked && !row.abandoned && !announced && !traceless {
			j.fail("last copy: %s discards the acknowledged row at %v, which no other member has, without consent or an announced loss", m.name, rec.end)
			return
		}
	}
}

// rolledBack is called before a member's disk loses all but the given number of records. A new primary must still
// have the rows for which the store shows the confirmations (A17).
func (j *judge) rolledBack(m *member, kept int) {
	if !j.c.opt.Gate {
		return
	}
	j.groups.wrong = j.groups.wrong || j.c.opt.Group // the group's own elections detect no loss
	j.data.tampered, j.data.lostWAL[m.i] = true, true
	for _, rec := range m.db.log[kept:m.db.flushed] {
		row := &j.c.writer.rows[rec.row]
		row.rolledBack, row.waived = true, true
		row.retracted = row.retracted || row.by != m
		row.lost = row.lost || !j.witnessed(m, rec)
	}
}

// witnessed reports whether the statuses show that enough synchronous standbys have applied a row, including the given
// member if it was one of them.
func (j *judge) witnessed(m *member, rec record) bool {
	row, witnesses := &j.c.writer.rows[rec.row], int8(0)
	for _, s := range j.c.members {
		stored := j.c.Records().Member(s.name)
		switch {
		case s == row.by:
		case s != m && !slices.ContainsFunc(j.c.Records().Rules, func(r ha.SyncRule) bool { return slices.Contains(r.Members, s.name) }):
		case stored != nil && stored.Status.Timeline >= rec.timeline && stored.Status.Applied >= rec.end:
			witnesses++
		case s == m:
			return false
		}
	}
	return row.k > 0 && witnesses >= row.k
}

// forgetWitnesses is called when the store has lost its records.
func (j *judge) forgetWitnesses() {
	j.data.unusual = true
	for i := range j.c.writer.rows {
		row := &j.c.writer.rows[i]
		row.lost = row.lost || row.rolledBack
	}
}

// startedByHand is called when a server has written its own WAL. Unless its engine can tell, its position may win an
// election although it lacks rows (A18). Their last copy is still protected.
func (j *judge) startedByHand(m *member) {
	j.data.tampered = true
	unnoticed := m.openedAfter() == 0
	j.c.writer.eachAbsent(m.db, func(row *rowState) { row.lost, row.skippedByHand = row.lost || unnoticed, true })
	if unnoticed {
		j.data.unnoticedRow[m.i] = m.db.lastRow()
	}
}

// excuseUnnoticedStart extends the exemption of startedByHand to the rows that the cluster has acknowledged since, if
// a new primary has that start's WAL.
func (j *judge) excuseUnnoticedStart(m *member) {
	own := j.data.unnoticedRow[m.i]
	j.data.unnoticedRow[m.i] = 0
	if own != 0 && m.db.lastRow() == own {
		j.c.writer.eachAbsent(m.db, func(row *rowState) { row.lost, row.skippedByHand = true, true })
	}
}

// lastRow returns the newest row in the WAL, or 0.
func (db *database) lastRow() int32 {
	for _, r := range slices.Backward(db.log) {
		if r.row != 0 {
			return r.row
		}
	}
	return 0
}

// resumes is called before a stopped server continues its timeline as the primary.
func (j *judge) resumes(m *member) {
	if j.data.lostWAL[m.i] && !m.db.ranByHand && (m.machine.State == ha.StatePrimary || m.db.clean) {
		j.c.writer.eachAbsent(m.db, func(row *rowState) { row.skippedInPlace = true })
	}
}
