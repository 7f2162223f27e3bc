// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"slices"

	"github.com/gausskit/gausskit/ha"
)

// The rules for a group whose database elects its leader.

// groupJudge holds the state for checking the rules of a group that elects its own leader.
type groupJudge struct {
	ackTerm int64 // latest term in which a row was acknowledged, and the member that did so
	acker   *member
	elected ha.Term // latest recorded term
	// restoredIn is the cluster's term during the last restore. The group's later terms start over.
	restoredIn ha.Term
	// wrong is true if an operator confirmed that a server was stopped although it is running, or a disk has lost WAL.
	wrong   bool
	emptied bool // a member has lost its whole data
	// stale marks the members whose data has not yet been rebuilt from the member that last entered
	// minority mode. Their servers must not run, even if the minority-mode record changes or is
	// deleted.
	stale [maxMembers]bool
	word  [maxMembers]bool // the operator declared this server stopped, but its manager has not confirmed that yet
	// revived marks a stale member that was chosen to replace a lost survivor, until it is stopped after a cancellation.
	revived [maxMembers]bool
	step    ha.MinorityStep
	id      string
	// knownLeader is the leader that each manager knew of when it last began to start its server.
	knownLeader [maxMembers]*member

	order     ha.Regroup // the membership change that is in progress
	regrouped string     // the last change that the group applied
	denied    ha.Regroup // a membership change that was reported as not executed
}

// groupCheck is called after every event.
func (j *judge) groupCheck() {
	if j.groups.wrong {
		return
	}
	alone := (*member)(nil)
	for _, m := range j.c.members {
		if !m.serves() {
			if m.alive && m.machine.State == ha.StateHeld && m.machine.Stopped {
				j.groups.word[m.i] = false
				j.groups.revived[m.i] = j.groups.revived[m.i] && j.c.Records().Minority.Survivor == m.name
			}
			continue
		}
		if m.group.minority && m.group.role == ha.GroupLeader {
			if alone != nil {
				j.fail("G1: %s and %s both run in minority mode", alone.name, m.name)
				return
			}
			alone = m
		}
		if j.groups.revived[m.i] {
			continue
		}
		if j.groups.stale[m.i] && j.groups.word[m.i] {
			j.groups.wrong = true
			return
		}
		if j.groups.stale[m.i] {
			j.fail("G3: the server of %s is running with data from before another member entered minority mode", m.name)
			return
		}
	}
}

// runMode checks that only the member recorded as the survivor enters minority mode. If a new
// survivor has been chosen but has not started yet, the check uses the previous survivor.
func (j *judge) runMode(m *member, a *ha.Action) {
	if a.RunMode != ha.RunMinority || j.groups.wrong {
		return
	}
	rec := &j.c.store.records().Minority
	for rec.Step == ha.MinorityHold && rec.Before != nil {
		rec = rec.Before
	}
	if rec.Survivor != m.name || rec.Step < ha.MinorityAlone || rec.Step >= ha.MinorityDone {
		j.fail("G1: %s is set to minority mode, but the member chosen for minority mode is %q (%s)", m.name, rec.Survivor, rec.Step)
	}
}

// groupAcknowledges checks a row before it is acknowledged to the client. Once a new leader has
// acknowledged any row, an old leader may acknowledge only rows that the new leader also has. Such
// a late acknowledgement can occur after a hang. It is safe because a majority stored the row, and
// one of those nodes voted for the new leader. Rows are not compared with a leader whose data was
// discarded for minority mode; see decidesAlone.
func (j *judge) groupAcknowledges(m *member, row int32) {
	g := &j.groups
	if m.group.term < g.ackTerm && m != g.acker && !g.wrong && !slices.ContainsFunc(g.acker.db.log, func(r record) bool { return r.row == row }) {
		j.fail("G9: %s acknowledges a write in group term %d that is missing on %s, the leader of term %d", m.name, m.group.term, g.acker.name, g.ackTerm)
	}
	if m.group.term >= g.ackTerm {
		g.ackTerm, g.acker = m.group.term, m
	}
}

// decidesAlone records that one member, the survivor, is about to run in minority mode. All other
// members stay stopped until they are rebuilt from the survivor, so they cannot override its writes
// with a newer term.
func (j *judge) decidesAlone(r *ha.Minority) {
	g := &j.groups
	g.revived = [maxMembers]bool{}
	for _, m := range j.c.members {
		g.stale[m.i], g.word[m.i] = m.name != r.Survivor, slices.Contains(r.Stopped, m.name)
	}
	if g.acker != nil && g.stale[g.acker.i] {
		g.ackTerm, g.acker = 0, nil
	}
}

// copied is called when a member's data has been replaced by another one's.
func (g *groupJudge) copied(m, up *member) { g.stale[m.i] = g.stale[up.i] }

// emptied is called before a member's data is deleted by hand. The group's guarantees still hold, except for the rows
// that no other member has.
func (j *judge) emptied(m *member) {
	j.groups.emptied = true
	for _, rec := range m.db.log[:m.db.flushed] {
		row := &j.c.writer.rows[rec.row]
		row.rolledBack = true
		row.lost = row.lost || !j.c.hasElsewhere(m, rec)
	}
	if j.groups.acker == m {
		j.groups.ackTerm, j.groups.acker = 0, nil
	}
}

// groupLed is called when a leader begins to accept writes.
func (j *judge) groupLed(m *member) {
	c := j.c
	j.promotions++
	lost, _ := c.writer.missing(m.db)
	if lost > 0 {
		c.tell("%d acknowledged rows are lost", lost)
	}
	rec := c.store.records()
	if m.group.minority && !rec.Minority.Founding {
		c.writer.eachAbsent(m.db, func(row *rowState) { row.abandoned = true })
	}
	if lost == 0 || j.groups.wrong {
		return
	}
	switch {
	case !m.group.minority:
		j.fail("durability: %d acknowledged rows are missing on %s, which a majority has elected", lost, m.name)
	case rec.MinorityRev == 0 || rec.Minority.Loss.Kind == ha.LossSafe:
		j.fail("verdict: %d acknowledged rows are missing on %s, but the promotion was reported as safe", lost, m.name)
	case !rec.Minority.Force && j.better(m):
		j.fail("survivor: %d acknowledged rows are missing on %s, and another running member has more WAL", lost, m.name)
	case rec.Minority.Step > ha.MinorityAlone:
		j.fail("durability: %d acknowledged rows are missing on the survivor %s after it has accepted new writes", lost, m.name)
	}
}

// better reports whether another member has more WAL than the survivor. Only members whose running
// node has reported their current WAL position are considered.
func (j *judge) better(m *member) bool {
	return slices.ContainsFunc(j.c.members, func(o *member) bool {
		x := j.c.Records().Member(o.name)
		return o != m && o.alive && !o.copying && o.db.data == ha.DataPresent && m.behindOf(o) && x != nil && x.Status.Group.Held != "" &&
			x.Status.Group.Index == uint64(o.db.flushed) && x.Status.Timeline == o.db.timelineAt(o.db.flushed)
	})
}

// diverged is called when a member must discard records that it has already committed and applied,
// because they conflict with the leader's log.
func (j *judge) diverged(m, from *member, at int) {
	if !j.groups.wrong {
		j.fail("G10: %s had applied records that are missing from the WAL of %s, starting at record %d", m.name, from.name, at+1)
	}
}

// groupStored checks the group rules after each change to the records in the store.
func (j *judge) groupStored(r *ha.Cluster) {
	g := &j.groups
	j.regroupAnswered(r)
	followsRestore := g.restoredIn != 0 && r.Reign.Term == g.restoredIn+1
	if r.Reign.Elected < g.elected && !j.groupLostData() && !followsRestore {
		j.older(r)
	}
	g.elected = r.Reign.Elected
	step, id := r.Minority.Step, r.Minority.ID
	switch {
	case step == g.step && id == g.id:
		return
	case id != "" && id == g.id:
		j.c.tell("minority: %s", step)
	case id != "":
		j.c.tell("minority: %s is to decide alone", r.Minority.Survivor)
		if i := j.c.member(r.Minority.Survivor).i; g.stale[i] && r.Minority.Force {
			g.revived[i] = true
		}
	default:
		j.c.tell("minority: the record is gone")
	}
	if id == "" && (g.step == ha.MinorityAlone || g.step == ha.MinorityRebuild || g.step == ha.MinorityReturn) {
		j.fail("G5: the minority record is deleted too early, at step %s", g.step)
	}
	if id == "" && g.step == ha.MinorityDone && !g.wrong {
		for _, m := range j.c.members {
			if x := r.Member(m.name); x != nil && !slices.Contains(r.Regroup.Outside, m.name) && g.stale[m.i] {
				j.fail("G5: the minority record is deleted before %s has received a new copy of the data", m.name)
			}
		}
	}
	if step == ha.MinorityDone && g.step != ha.MinorityDone && !g.wrong {
		j.everywhere(r.Minority.Survivor)
	}
	if id == g.id && g.step == ha.MinorityHold && step == ha.MinorityAlone {
		j.decidesAlone(&r.Minority)
	}
	g.step, g.id = step, id
}

// everywhere checks, on the return to normal mode, that a majority has every acknowledged row.
func (j *judge) everywhere(survivor ha.MemberID) {
	copies := make([]int, len(j.c.writer.rows))
	by := j.c.member(survivor)
	for _, m := range j.c.members {
		if by.weightOf(m) == 0 || m.copying || j.groups.stale[m.i] {
			continue
		}
		for i := range m.db.log[:m.db.flushed] {
			copies[m.db.log[i].row]++
		}
	}
	for row := range j.c.writer.rows {
		if r := &j.c.writer.rows[row]; r.acked && !r.lost && !r.rolledBack && copies[row] < by.quorum() {
			j.fail("G4: row %d is on only %d members when normal mode resumes", row, copies[row])
			return
		}
	}
}

// maxUnconfirmed is the maximum number of WAL records that can await confirmation in a healthy
// group.
const maxUnconfirmed = 20

// groupSettled is the equivalent of Cluster.settled for a database that elects its own leader.
func (c *Cluster) groupSettled() bool {
	var p *member
	for _, m := range c.members {
		if m.writable() {
			if p != nil {
				return false
			}
			p = m
		}
	}
	r := c.Records()
	outside := r.Regroup.Outside
	// A completed minority-mode record may remain if some members are outside the group, because those
	// members are not rebuilt.
	kept := r.MinorityRev != 0 && (r.Minority.Step != ha.MinorityDone || len(outside) == 0)
	if p == nil || !p.alive || p.machine.State != ha.StateLeading || c.judge.holder != string(p.name) || kept || p.group.minority || r.Regroup.ID != "" {
		return false
	}
	if p.db.flushed-p.group.commit > maxUnconfirmed {
		return false // some writes have not reached a majority yet
	}
	for _, m := range c.members {
		if slices.Contains(outside, m.name) {
			if m.db.running || m.machine.State != ha.StateHeld {
				return false
			}
			continue
		}
		if m.gate != nil && !m.committed().beginsOf(p.db) {
			return false // its manager notices that when the leader has more WAL
		}
		if m != p && (!m.alive || m.machine.State != ha.StateStandby || !m.serves() || m.group.leader != p.i+1 || m.db.flushed < p.group.commit) {
			return false
		}
	}
	return r.RequestRev == 0 && !slices.ContainsFunc(r.Members, func(m ha.Member) bool { return m.OrderRev != 0 })
}
