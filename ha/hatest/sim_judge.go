// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
)

// judge checks the rules after every event. The first violation stops the cluster.
type judge struct {
	c      *Cluster
	broken string

	duties [32]uint64 // bitmask of the action kinds that each state allows

	holder   string   // current holder of the leader lock in the store
	grant    ha.Grant // the most recently assigned grant
	grantRev int64    // revision of the grant
	lease    int64    // the lease that the grant is bound to
	term     ha.Term  // the most recently assigned term
	excused  [maxMembers]excuse
	byForce  ha.Term       // the latest term in which a forced failover made a server writable
	given    circumstances // the state of the store when the latest term was assigned
	asked    circumstances // the state of the store at the last attempt to take the leader lock

	// These fields are used in quorum mode. topTerm is the latest term in which a server became
	// writable, and top is that server's member.
	quorum  bool // the cluster is, or was, in quorum mode
	topTerm ha.Term
	top     *member

	ops  opsJudge
	lost lostStoreJudge
	data dataJudge

	bonds [maxMembers][]bond // pledges that each member has given
	stray ha.Term            // the latest term in which a forced failover promoted a member not listed as a fail-safe successor

	groups  groupJudge
	storage storageJudge

	// led is the last member that served clients as primary. It may become primary again regardless of
	// its tags, because that is not a role change.
	led *member

	following *ha.Cluster // records before the latest change
	promotes  *ha.Request // the request that promoted this standby cluster
	unseen    bool        // the cluster became a standby cluster, but its primary may not know that yet

	promotions, switchovers int
	doubles                 int // number of events at which two writable servers were permitted
}

// circumstances describes the state of the store just before a term was assigned.
type circumstances struct {
	published ha.LSN // last position that the former primary published
	free      bool   // no lag limit applies: the failover is forced, or replication is synchronous
	force     bool   // a forced failover was recorded
	safe      bool   // the recorded rules guarantee that no acknowledged row is missing
	forbidden bool   // the cluster was paused, and no change of primary was requested
	ops       opsCircumstances
	list      *ha.FailSafe
}

// excuse temporarily exempts a member from the rules after its leader lock was removed externally.
// It specifies how long the server may stay writable without the lock, and whether a second
// writable server is allowed during that time.
type excuse struct {
	until  int64
	double bool
}

func (j *judge) init(c *Cluster) {
	j.c, j.quorum = c, c.opt.Settings.Durability.Quorum
	for _, s := range ha.States() {
		for _, k := range ha.Duties(s) {
			j.duties[s] |= 1 << k
		}
	}
}

func (j *judge) fail(format string, args ...any) {
	if j.broken == "" {
		j.broken = fmt.Sprintf(format, args...)
		j.c.tell("BROKEN: %s", j.broken)
	}
}

// excuseHolder lets a primary stay writable after its leader lock was removed manually, until it
// has had time to notice. The exemption ends at the primary's lease deadline at the latest.
func (j *judge) excuseHolder(m *member, double bool) {
	if m == nil {
		return
	}
	e := &j.excused[m.i]
	e.until = j.c.now + int64(j.c.set.TTL)*102/100 + 2*int64(m.slowWatch)
	e.double = e.double || double
}

// stored is called when the store has changed.
func (j *judge) stored() {
	r := j.c.store.records()
	j.data.promised = j.data.promised || r.Settings.Durability.K > 0
	j.refilled(r)
	j.operated(r)
	j.sourceStored(r)
	if j.c.opt.Group {
		j.groupStored(r)
	}
	if j.c.opt.Storage {
		j.storageStored(r)
	}
	elects := j.c.opt.Group || j.c.opt.Storage
	j.holder = ""
	if r.GrantRev != 0 {
		j.holder = string(r.Grant.Holder)
	}
	if r.GrantRev == 0 || int64(r.GrantRev) == j.grantRev {
		return
	}
	j.grantRev = int64(r.GrantRev)
	again := elects && r.Grant.Term == j.term && r.Grant.Holder == j.grant.Holder // the database's election remains valid
	if r.Grant.Term <= j.term && !again {
		j.fail("R2: term %d was given to %s after term %d", r.Grant.Term, r.Grant.Holder, j.term)
	}
	if r.Reign.Term != r.Grant.Term {
		j.fail("R2: the leader lock has term %d, but the term record has term %d", r.Grant.Term, r.Reign.Term)
	}
	if j.looking() {
		j.begun(r)
	}
	j.given = j.asked
	if winner := j.c.member(r.Grant.Holder); winner != nil {
		j.data.noteTerm(r, &j.given, winner)
	}
	if j.given.unlisted(r) {
		j.stray = r.Grant.Term
	}
	if j.given.forbidden && !elects && j.grant.Holder != "" && r.Grant.Holder != j.grant.Holder {
		j.fail("pause: %s took the leader lock from %s during a pause", r.Grant.Holder, j.grant.Holder)
	}
	j.grant, j.term = r.Grant, r.Grant.Term
	if e, ok := j.c.store.tree.Load(j.c.keys.State() + "grant").Get(j.c.keys.State() + "grant"); ok {
		j.lease = int64(e.Lease)
	}
	if !elects && !r.Reign.Main {
		j.granted(r)
	}
	j.c.tell("term %d is given to %s: %s", r.Grant.Term, r.Grant.Holder, r.Reign.Cause)
	if r.Reign.Cause == "switchover" {
		j.switchovers++
	}
}

// before is called before each transaction is applied. If the transaction assigns a term, the judge
// saves what the store knew about the former primary.
func (j *judge) before(txn *dcs.Txn) {
	for i := range txn.Then {
		if op := &txn.Then[i]; !op.Delete && strings.HasSuffix(op.Key, "/state/grant") {
			j.asked = circumstancesOf(j.c.store.records())
		}
	}
}

func circumstancesOf(r *ha.Cluster) circumstances {
	anyMain := r.FollowingRev != 0 && r.Pause.Starting && !r.Pause.Kept // a standby cluster starts with any main standby
	paused := r.PauseRev != 0 && !anyMain
	out := circumstances{
		forbidden: paused && r.RequestRev == 0 && !(r.Reign.Released && r.Reign.To != ""),
		ops:       opsOf(r), list: r.Reign.FailSafe,
	}
	// A rule with K == 0 marks a period of asynchronous replication.
	out.safe = len(r.Rules) > 0 && !slices.ContainsFunc(r.Rules, func(x ha.SyncRule) bool { return x.K == 0 })
	out.force = r.RequestRev != 0 && r.Request.Force && r.Request.Kind == ha.RequestFailover
	out.free = out.safe || out.force
	if m := r.Member(r.Reign.Holder); m != nil && r.Reign.Promoted && m.Status.Timeline >= r.Reign.Timeline {
		out.published = m.Status.LSN
	}
	return out
}

// byQuorum reports whether the standbys decide which member is primary. Several servers may then be
// writable at once, but only one can acknowledge writes.
func (j *judge) byQuorum() bool { return j.quorum }

// excuses reports whether the member's server may be writable at the same time as another. This is
// tolerated if the member depends on its lease but has no way to stop its server when the lease
// expires.
func (j *judge) excuses(m *member) bool {
	return j.c.pair == nil && (!j.quorum || !m.machine.Quorum) && j.mayDouble(m)
}

// acknowledges is called before a client is told that its row is committed.
func (j *judge) acknowledges(m *member) {
	j.checkPostponed(m)
	if r := j.c.store.records(); r.FollowingRev != 0 && r.Following.Rival.Address != "" && !j.excuses(m) {
		j.fail("F6: the server of %s acknowledges a write in a cluster that is superseded", m.name)
		return
	}
	if j.byQuorum() && !j.givenUp(m) && j.top != nil && j.top != m && m.db.term <= j.topTerm {
		if j.excuses(m) {
			j.doubles++
			return
		}
		j.fail("Q1: the server of %s acknowledges a write in term %d after %s became primary in term %d", m.name, m.db.term, j.top.name, j.topTerm)
	}
}

// one checks that at most one member at a time reports accepting writes. Frozen and dead managers
// are ignored.
func (j *judge) one(m *member) {
	if j.looking() || j.c.opt.Group || j.c.opt.Storage || !m.takesWrites() {
		return
	}
	for _, o := range j.c.members {
		if o != m && o.takesWrites() && !j.mayDouble(o) && !j.mayDouble(m) {
			j.fail("W3: %s and %s both report that they accept writes", m.name, o.name)
		}
	}
}

func (m *member) takesWrites() bool {
	now := m.clock.local(m.c.now)
	return m.alive && !m.frozen && ha.WritesUntil(now, &m.self, &m.machine, &m.view) > now
}

// check is called after every event and right before a server stops.
func (j *judge) check() {
	if (j.c.opt.Device || j.c.opt.DeviceRequired) && !j.looking() {
		j.watched()
	}
	if j.c.opt.Source {
		j.sourceCheck()
	}
	if j.broken != "" || j.byQuorum() || j.looking() {
		return
	}
	if j.c.opt.Group {
		j.groupCheck()
		return
	}
	if j.c.opt.Storage {
		j.storageCheck()
		return
	}
	var first *member
	for _, m := range j.c.members {
		if !m.writable() {
			continue
		}
		if first != nil {
			j.two(first, m)
		}
		first = m
		j.checkHoldsGrant(m)
	}
}

func (j *judge) two(a, b *member) {
	if j.mayDouble(a) || j.mayDouble(b) || j.strays(a) || j.strays(b) {
		j.doubles++
		return
	}
	j.fail("R1: the servers of %s and %s accept writes at the same time", a.name, b.name)
}

func (j *judge) mayDouble(m *member) bool {
	e := &j.excused[m.i]
	return (e.double && j.c.now < e.until) || j.unguarded(m)
}

// unguarded reports whether the server may be running unsupervised: either nothing can stop it, or
// its manager has only just returned and has not had time to stop it. A watchdog closes this gap.
func (j *judge) unguarded(m *member) bool {
	if (!j.c.opt.NoWatchdog && !m.self.HasWatchdog) || !m.guard.suspect {
		return false
	}
	set := j.c.set
	patience := set.Margin + 2*set.StopLimit + 2*set.StoreLimit + time.Second
	return !m.alive || m.frozen || j.c.now-m.backAt < int64(patience)
}

// checkHoldsGrant checks that a writable server holds the leader lock and an unexpired lease.
func (j *judge) checkHoldsGrant(m *member) {
	if j.c.now < j.excused[m.i].until || j.unguarded(m) || j.strays(m) {
		return
	}
	end := j.c.store.ends[dcs.LeaseID(j.lease)]
	if late := j.holder != string(m.name) || j.c.store.time() > end; late && j.runsOnPledges(m) {
		return
	}
	if j.holder != string(m.name) {
		j.fail("R1: the server of %s accepts writes while %q holds the leader lock", m.name, j.holder)
		return
	}
	if j.c.store.time() > end {
		j.fail("R1: the server of %s accepts writes %v after its lease expired", m.name, j.c.store.time()-end)
	}
}

// forces reports whether an operator has forced the promotion of m, before or after its term began.
func (j *judge) forces(m *member) bool {
	r := j.c.store.records()
	pending := r.RequestRev != 0 && r.Request.Kind == ha.RequestFailover && r.Request.Force
	return j.given.force || (pending && (r.Request.To == "" || r.Request.To == m.name))
}

// ordered is called when a manager starts an engine action. A server may be made writable only if
// the store has just confirmed that its member holds the leader lock (rule R3).
func (j *judge) ordered(m *member, a *ha.Action) {
	if a.Kind == ha.ActRejoin {
		j.checkPostponed(j.c.member(a.Upstream.Member))
	}
	if a.Kind == ha.ActStart && j.c.opt.Group {
		j.orderedStart(m)
	}
	if a.Kind != ha.ActPromote && !(a.Kind == ha.ActStart && a.Mode == ha.StartPrimary) {
		return
	}
	if j.c.opt.Group || j.c.opt.Storage {
		return // the database decides which server becomes writable
	}
	if a.Kind == ha.ActPromote && m.health.Unfit != "" && !m.machine.Resumed && !j.forces(m) {
		j.fail("P1: %s is promoted although %s", m.name, m.health.Unfit)
	}
	onItsTimeline := a.Timeline != 0 && m.db.role == ha.RoleStandby && m.db.timelineAt(m.db.flushed) >= a.Timeline
	if a.Kind == ha.ActPromote && m.promoted == a.Term && onItsTimeline {
		j.fail("R2: %s is promoted a second time in term %d, so it takes the timeline of a later term", m.name, a.Term)
	}
	if j.byQuorum() && m.readTerm == a.Term && a.Term < j.term {
		return // a newer term has already begun, so this server cannot acknowledge writes
	}
	if term, holder := j.newest(); a.Term != term || holder != m.name {
		j.fail("R4: %s is made writable in term %d, but the latest term is %d, held by %s", m.name, a.Term, term, holder)
		return
	}
	limit := 2 * int64(j.c.set.StoreLimit) * 102 / 100
	if m.readTerm != a.Term || j.c.now-m.readAt > limit {
		j.fail("R3: %s is made writable in term %d without having recently confirmed that it holds the leader lock", m.name, a.Term)
	}
}

// read records the time at which the store confirmed that the member holds the leader lock.
func (j *judge) read(m *member) {
	if j.holder == string(m.name) && j.grant.Instance == m.self.Instance {
		m.readTerm, m.readAt = j.grant.Term, j.c.now
	}
}

// becameWritable is called when a server begins to accept writes.
func (j *judge) becameWritable(m *member, term ha.Term) {
	j.promotions++
	if j.bound(m) {
		j.fail("E2: the server of %s becomes writable despite its fail-safe pledge", m.name)
	}
	j.bonds[m.i] = nil // this member's earlier pledges are no longer needed
	j.fenced(m, term)
	j.sourcePromoted(m)
	if newest, _ := j.newest(); j.given.force && term == newest {
		j.byForce = term
	}
	if term >= j.topTerm {
		j.top, j.topTerm = m, term
	} else if j.byQuorum() {
		return
	}
	if !j.byQuorum() && term < j.term && j.holder != string(m.name) {
		if j.c.now >= j.excused[m.i].until {
			j.fail("R4: the server of %s accepts writes in term %d, but the latest term is %d", m.name, term, j.term)
		}
		return // tolerated, because this is a former primary whose lease was revoked manually
	}
	if !j.postpones(m) {
		j.durable(m)
	}
	j.led = m
}

func term(m *member) ha.Term { return m.db.term }

// twice checks that the same input gives the same decision.
func (j *judge) twice(m *member, in *ha.Input, d *ha.Decision) {
	if again := ha.Decide(in); !reflect.DeepEqual(d, &again) {
		j.fail("determinism: %s made two different decisions for the same input", m.name)
	}
}

// decided checks one decision.
func (j *judge) decided(m *member, in *ha.Input, d *ha.Decision) {
	if err := CheckDecision(in, d); err != nil {
		j.fail("%v", err)
	}
	if j.c.opt.Storage {
		j.silenced(m, in, d)
	}
	if d.Parent != nil {
		j.choseParent(m, in, d.Parent.Parent)
	}
	row := ha.Transition(d.From, d.Trigger)
	if row.Kind != ha.RowAllowed && row.Kind != ha.RowIgnored {
		j.fail("table: %s got the unexpected trigger %q in state %s: %s: %s", m.name, d.Trigger, d.From, row.Kind, row.Why)
	}
	for i := range d.Actions {
		if k := d.Actions[i].Kind; j.duties[d.To]&(1<<k) == 0 {
			j.fail("duties: %s issues action %q, which is not allowed in state %s", m.name, k, d.To)
		}
	}
	j.one(m)
	slot := &m.recent[m.made%uint64(len(m.recent))]
	if m.made >= uint64(len(m.recent)) && j.c.now-*slot < int64(busyWithin) {
		j.fail("busy: %s made %d decisions in %v", m.name, len(m.recent), time.Duration(j.c.now-*slot))
	}
	*slot = j.c.now
	m.made++
}

// busyWithin detects busy loops: a manager must not make 64 decisions in less than this time.
const busyWithin = 60 * time.Millisecond
