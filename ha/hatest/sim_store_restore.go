// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"slices"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/internal/kvtree"
)

// This file simulates restoring the store from a backup after it has permanently lost its quorum. A
// restored store is not linearizable (assumption A1 in docs/internals/safety.md): it may assign a term a
// second time, and it may lack the lease that the primary relies on.

func (c *Cluster) backUpStore() {
	c.tell("store is backed up in term %d", c.Records().Reign.Term)
	c.store.backup = c.store.tree.Backup()
	c.judge.lost.backedUp = c.Records().Revision
}

// restoreStore reverts the records to the last backup, under a new revision.
func (c *Cluster) restoreStore() {
	if c.store.backup != nil {
		c.replaceStore(c.store.backup)
		c.judge.lost.snapshot = true
		c.tell("store is restored: its records are of term %d", c.Records().Reign.Term)
	}
}

// wipeStore replaces the store with an empty one.
func (c *Cluster) wipeStore() {
	c.replaceStore(&kvtree.Backup{})
	c.tell("store is wiped")
}

func (c *Cluster) replaceStore(with *kvtree.Backup) {
	s := &c.store
	s.restores++
	successors := c.judge.successors()
	s.tree.Restore(with, s.time())
	for id, ttl := range s.ttls {
		s.ends[id] = s.time() + ttl
	}
	c.judge.restored(c.Records())
	c.judge.lost.successors = successors
	s.dirty, s.sweepAt = true, 0
	s.changed()
}

// restored makes the judge forget the terms that the store has lost. The judge keeps tracking all
// rows, and still treats two writable servers as a violation.
func (j *judge) restored(r *ha.Cluster) {
	term, holder := j.newest()
	j.grant = r.Grant
	j.grantRev = int64(r.GrantRev)
	j.term = r.Reign.Term
	j.topTerm = min(j.topTerm, j.term)
	j.forgetWitnesses()
	if m := r.Member(r.Grant.Holder); m != nil {
		j.lease = int64(m.Lease)
	}
	j.lost = lostStoreJudge{recovery: r.RecoveryRev, backedUp: j.lost.backedUp, term: term, holder: holder, grantRev: j.grantRev}
	j.groups.elected = r.Reign.Elected
	j.groups.step = r.Minority.Step
	j.groups.id = r.Minority.ID
	j.storage.versions = nil
	j.storage.held = false
	j.following = nil
	j.ops = opsJudge{skewed: j.ops.skewed}
	for _, m := range j.c.members {
		m.db.term = min(m.db.term, j.term)
		j.excuseHolder(m, false)
	}
}

// lostStoreJudge is what the judge remembers of a store that was wiped or restored.
type lostStoreJudge struct {
	recovery dcs.Revision // revision at which a member last repopulated the store
	snapshot bool         // the store was restored from a backup, and no member has repopulated it yet
	backedUp dcs.Revision // store revision at which the backup was taken
	// unchecked is a member that became primary without being able to detect that the store had
	// been restored. The check for lost rows is postponed until this member acknowledges a write or
	// another member rejoins as its standby, because no data is lost before then.
	unchecked *member
	// successors are the members whose pledges the last primary needs. An empty store no longer has
	// this list.
	successors *ha.FailSafe

	// These fields hold the latest term and its leader from before the store lost its records, and
	// the leader lock's revision from just after the loss.
	term     ha.Term
	holder   ha.MemberID
	grantRev int64
}

// newest returns the term that was granted last, and its holder. A term that the store has lost
// remains the newest until the store grants another.
func (j *judge) newest() (ha.Term, ha.MemberID) {
	if l := &j.lost; l.term > j.term && l.grantRev == j.grantRev {
		return l.term, l.holder
	}
	return j.term, j.grant.Holder
}

// refilled updates the judge if a member has repopulated the store from its saved records.
// Repopulating deletes the leader lock, so the judge must tolerate that the previous holder is
// still running.
func (j *judge) refilled(r *ha.Cluster) {
	if r.RecoveryRev == j.lost.recovery {
		return
	}
	j.groups.elected, j.storage.versions = r.Reign.Elected, nil // the saved records that refilled the store may be stale
	j.lost.recovery, j.lost.snapshot = r.RecoveryRev, false
	if r.GrantRev == 0 && j.holder != "" {
		j.excuseHolder(j.c.member(ha.MemberID(j.holder)), false)
	}
}

// postpones reports whether the check of a new primary's rows must be postponed. That is the case if
// the store was restored from a snapshot and the member has saved no newer records that would reveal
// the restore.
func (j *judge) postpones(m *member) bool {
	unaware := m.self.CanSave && (m.self.Saved == nil || m.self.Saved.Revision <= j.lost.backedUp)
	j.lost.unchecked = nil
	if j.lost.snapshot && unaware {
		j.lost.unchecked = m
	}
	return j.lost.unchecked != nil
}

// checkPostponed runs the postponed check of a new primary's rows. It is called before that primary
// acknowledges a row, and before another member rejoins as its standby.
func (j *judge) checkPostponed(m *member) {
	if m != nil && j.lost.unchecked == m {
		j.lost.unchecked = nil
		j.durable(m)
	}
}

// startNewRun resets the manager's state after the store has reverted to older contents, as ha.Node
// does. A primary resets immediately; other members wait until their engine is idle.
func (m *member) startNewRun() bool {
	k := &m.machine
	busy := k.Flights[ha.LaneEngine].ID != 0 || k.Flights[ha.LaneStop].ID != 0
	leaving := m.view.Leaving
	if !m.wentBack || m.view.Closing || (busy && k.State != ha.StatePrimary) {
		return false
	}
	m.tell("the store was restored: the manager resets its state")
	reached, latest := k.Reached, m.saving
	continues := k.State == ha.StatePrimary || (k.State == ha.StateStarting && m.self.Continues)
	m.suspect()
	m.endManager()
	m.boot()
	m.machine.Reached = reached
	m.self.Saved = latest
	m.self.Continues = continues
	m.saving, m.view.Leaving = latest, leaving
	return true
}

// save starts writing the cluster records to the member's disk. The write completes during a later
// decision, so the records are lost if the member crashes first.
func (m *member) save(d *ha.Decision) {
	if m.c.now >= m.savedAt || d.To == ha.StateStopped {
		m.saved = m.saving
	}
	if d.Save {
		m.saving, m.savedAt = m.view.Cluster, m.c.now+int64(5*time.Millisecond)*max(m.slowIO, 1)
	}
}

// lostStore wipes the store in some schedules, either while the managers are running or during a
// power loss. After a power loss, the members start in random order. The function uses its own
// random source.
func (g *generator) lostStore(seed uint64) {
	d := dice{seed: mix(seed ^ 0x10575)}
	if !d.oneIn(8) || g.o.Shadow || g.o.Source {
		return
	}
	// A member on an empty or wrong disk may bootstrap another cluster, which only an operator can
	// resolve.
	if g.o.Empty || g.o.Late > 0 || slices.ContainsFunc(g.steps, func(s Step) bool { return strings.HasPrefix(s.Do, "exchange") }) {
		return
	}
	at := d.between(2*time.Second, faultTime-4*time.Second)
	if d.oneIn(2) {
		g.add(at, "wipe-store")
		return
	}
	if d.oneIn(2) { // this member's data and saved records become stale
		g.add(at-d.between(0, at-time.Second), "crash %s", d.pick("standby", "primary"))
	}
	g.add(at, "crash all")
	g.add(at, "wipe-store")
	for i := range g.o.Members {
		g.add(at+d.between(0, 4*time.Second), "restart m%d", i+1)
	}
}
