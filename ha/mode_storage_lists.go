// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/internal/message/cause"
)

// This file manages the list of members on the shared storage, and the owner of the database lock.
// A member is removed from the list either by its own manager, after its server has stopped, or by
// another manager in three steps, each recorded before the next. First the member is marked, which
// hides the ownership of its locks. Then its host is fenced, and the fencing is verified. Finally
// the member is removed, if nothing has changed since it was marked.

// lists holds the new contents of the DSS and DMS instance lists.
type lists struct {
	dss, dms Resource
	after    dcs.Revision // the new versions exceed this, too
}

func (d storageArbiter) lists() *lists {
	l := &lists{dss: d.c.DSS.Clone(), dms: d.c.DMS.Clone()}
	l.dms.Reserved = LockReformer
	return l
}

// put sets an instance in both lists. The shares argument says whether the instance's database is
// in the working set. A reform waits for all databases in that set.
func (l *lists) put(name MemberID, instance uint32, status ResourceStatus, shares, fencing bool) error {
	x := ResourceInstance{
		Node: instance + 1, CMInstance: 20001 + instance, ID: instance, Member: true, Status: status, Name: name, Fencing: fencing,
	}
	if err := l.dss.Put(x); err != nil {
		return err
	}
	x.ID += DMSOffset
	x.Member = shares
	return l.dms.Put(x)
}

// remove deletes a member from both lists and frees its locks.
func (l *lists) remove(x *ResourceInstance) {
	l.dss.Remove(x.ID - DMSOffset)
	l.dms.Remove(x.ID)
}

// commitLists writes both lists, together with txn.
func (d storageArbiter) commitLists(l *lists, txn dcs.Txn) {
	if !d.store.ready() {
		return
	}
	k := d.keys()
	d.storageMemory.Asked = 0
	on := []dcs.Cond{
		d.session.unchanged(),
		{Key: k.Resource(ResourceDSS), Modified: d.c.DSSRev}, {Key: k.Resource(ResourceDMS), Modified: d.c.DMSRev},
	}
	if d.c.DSSRev == 0 || d.c.DMSRev == 0 {
		d.store.commit(ActResources, dcs.Txn{If: on, Then: d.foundLists()})
		return
	}
	txn.If = append(txn.If, on...)
	after := max(d.c.Revision, l.after)
	if l.dss.Seal(&d.c.DSS, after) {
		txn.Then = append(txn.Then, dcs.Op{Key: k.Resource(ResourceDSS), Value: encode(l.dss)})
	}
	if l.dms.Seal(&d.c.DMS, after) {
		txn.Then = append(txn.Then, dcs.Op{Key: k.Resource(ResourceDMS), Value: encode(l.dms)})
	}
	if x := l.dms.Of(d.in.Self.Name); x != nil {
		d.storageMemory.Asked = x.Since
	}
	d.store.commit(ActResources, txn)
}

// foundLists returns operations that create an empty record for each missing list, so that later
// changes can be conditional on the record's revision. Requiring the record to be absent would be
// unsafe: if it were deleted between two such changes, both could succeed and write the same
// version.
func (d storageArbiter) foundLists() []dcs.Op {
	var ops []dcs.Op
	k := d.keys()
	if d.c.DSSRev == 0 {
		ops = append(ops, dcs.Op{Key: k.Resource(ResourceDSS), Value: encode(Resource{})})
	}
	if d.c.DMSRev == 0 {
		ops = append(ops, dcs.Op{Key: k.Resource(ResourceDMS), Value: encode(Resource{Reserved: LockReformer})})
	}
	return ops
}

// register registers this member on the list with a new version, as stopped (offline) or running
// (online). While the member is stopped, reforms proceed without it unless it holds the lock, and
// another dssserver may become master.
func (d storageArbiter) register(status ResourceStatus) {
	at := d.in.View.Obs.Storage
	if at == nil || at.Instance < 0 || at.Instance >= MaxInstances {
		d.setProblem(cause.InstanceUnknown, "its instance number on the shared storage is unknown")
		return
	}
	me, n := d.in.Self.Name, uint32(at.Instance)
	if x := d.c.DMS.Instance(n + DMSOffset); x != nil && x.Name != me {
		d.setProblem(cause.InstanceInUse, fmt.Sprintf("its instance number %d is already used by %s", n, x.Name))
		return
	}
	l := d.lists()
	if x := d.place(); x != nil && x.ID != n+DMSOffset {
		l.remove(x) // its instance number was changed while it was stopped
	}
	if status == ResourceOffline {
		l.dss.Remove(n)
	}
	if err := l.put(me, n, status, status == ResourceOnline || d.chosen(), false); err != nil {
		d.setProblem(cause.Other, err.Error())
		return
	}
	l.dss.Renew(n)
	l.dms.Renew(n + DMSOffset)
	d.commitLists(l, dcs.Txn{})
}

// deregister removes this member from the list after its server has stopped. This frees the
// member's locks and, if it is the leader, ends its term.
func (d storageArbiter) deregister() {
	l := d.lists()
	k := d.keys()
	r := d.c.Reign
	l.remove(d.place())
	txn := dcs.Txn{}
	if d.chosen() && r.Holder == d.in.Self.Name && !r.Released {
		r.Released = true
		r.End = d.in.View.Obs.LSN
		r.Exact = true
		r.Failure = FailureNone
		if d.state == StateJoining && !d.inDowntime() && !d.c.Pause.Stopped && !d.isDeposed() {
			r.Failure, r.Lost = FailureCrash, true
			if d.server.silentSince != 0 {
				r.Failure = FailureHang
			}
		}
		txn.If = []dcs.Cond{{Key: k.grant(), Modified: d.c.GrantRev}, {Key: k.reign(), Modified: d.c.ReignRev}}
		txn.Then = []dcs.Op{{Key: k.reign(), Value: encode(r)}}
		if d.c.GrantRev != 0 {
			txn.Then = append(txn.Then, dcs.Op{Key: k.grant(), Delete: true})
		}
	}
	d.commitLists(l, txn)
}

// gone reports whether an instance's manager is not running, or reforms wait for a database that it does not have.
func (d storageArbiter) gone(x *ResourceInstance) bool {
	m := d.c.Member(x.Name)
	return m == nil || !m.Alive() || (x.Member && m.lacksInstance())
}

// lacksInstance reports whether a manager has found an empty data directory or another database. It cannot tell whether
// the instance's servers have stopped, so it does not leave the list by itself.
func (m *Member) lacksInstance() bool {
	s := &m.Status
	unusable := s.State == StateFenced || (s.State == StateStarting && s.Data == DataNone)
	return m.statusIsCurrent() && !s.Running && unusable
}

// sameManager returns the condition that no manager of a member has started or exited since the records were read.
func (d storageArbiter) sameManager(name MemberID) dcs.Cond {
	cond := dcs.Cond{Key: d.keys().session(name)}
	if m := d.c.Member(name); m != nil {
		cond.Modified = m.SessionRev
	}
	return cond
}

// keepList removes members that are gone. Normally the primary's manager
// does this. If that manager is down too, the manager of the next primary does it.
func (d storageArbiter) keepList() {
	s := d.storageMemory
	if d.problemCode == cause.StorageNotFenced && !slices.ContainsFunc(d.c.DMS.Instances, func(x ResourceInstance) bool { return x.Fencing }) {
		d.clearProblem() // the lost member has returned or has been removed
	}
	held := (d.c.holdsRoles() && !d.resumesAfterStop()) || d.inDowntime()
	if (held && d.failoverTarget() != d.in.Self.Name) || !d.leaseSure() {
		return
	}
	lost := d.c.DMS.Holder(LockReformer)
	switch {
	case d.chosen():
		s.Vacant, lost = 0, nil
	case lost != nil && !d.gone(lost):
		s.Vacant = 0
		return
	default:
		s.Vacant = cmp.Or(s.Vacant, d.now)
		d.election = d.successors()
		if d.election.Until != 0 {
			d.wakeAt(d.election.Until)
		}
		if d.election.Hold != HoldNone {
			return
		}
		if !d.candidacy.mayFailOver() {
			d.candidacy.deferFailover()
			return
		}
		if lost == nil {
			d.succeed(nil)
			return
		}
	}
	for i := range d.c.DMS.Instances {
		x := &d.c.DMS.Instances[i]
		preferred := lost == nil || (x.Member && !lost.Member)
		if x.Name != d.in.Self.Name && d.gone(x) && preferred {
			lost = x // prefer the members that block reforms
		}
	}
	if lost != nil {
		d.expel(lost)
	}
}

// expel takes the next step in removing a member.
func (d storageArbiter) expel(x *ResourceInstance) {
	s := d.storageMemory
	switch {
	case !x.Fencing:
		l := d.lists()
		if err := l.put(x.Name, x.ID-DMSOffset, ResourceOffline, x.Member, true); err == nil {
			d.commitLists(l, dcs.Txn{If: []dcs.Cond{d.sameManager(x.Name)}})
		}
	case s.Proof == x.Since:
		d.succeed(x)
	case !d.idle(LaneEngine) || !d.idle(LaneStop):
	case d.now < s.FenceAt:
		d.wakeAt(s.FenceAt)
	default:
		s.Fence = x.Since
		d.order(Action{Kind: ActKick, To: x.Name, Host: int(x.ID - DMSOffset), Limit: d.set.SwitchoverLimit})
	}
}

// succeed removes a fenced member and takes the database lock if it is then free. Taking the lock
// begins the next term.
func (d storageArbiter) succeed(lost *ResourceInstance) {
	l, k := d.lists(), d.keys()
	txn := dcs.Txn{If: []dcs.Cond{{Key: k.pause(), Modified: d.c.PauseRev}}}
	if lost != nil {
		l.remove(lost)
		txn.If = append(txn.If, d.sameManager(lost.Name))
	}
	if d.state != StateJoining && l.dms.Give(LockReformer, d.place().ID) {
		next, r := d.nextStorageTerm(d.successionCause()), &d.c.Reign
		d.nameCause(&next)
		if q := &d.c.Request; d.c.failsOver() {
			next.Cause = causeFailover
			next.Actor, next.Why = q.By, q.Why
		}
		next.Fenced = FenceStorage // unless the previous lock holder left voluntarily, it was fenced and removed
		if lost == nil && (r.Term == 0 || r.Released || r.Holder == next.Holder) {
			next.Fenced = FenceStopped
		}
		txn.If, txn.Then = append(txn.If, d.lock.unchanged()...), append(txn.Then, d.lock.takeOps(next)...)
		d.candidacy.logFailover(&txn, &next)
		d.lock.noteTaking()
	}
	d.commitLists(l, txn)
}

func (d storageArbiter) successionCause() string {
	r := &d.c.Reign
	switch {
	case r.Term == 0:
		return "first primary"
	case r.Released && r.Failure == FailureNone && d.c.Pause.Starting:
		return causeStarted
	case r.Released && r.Failure == FailureNone:
		return "handed over"
	}
	return causeFailover
}

// nextStorageTerm returns the Reign record for the term that begins when this member gets the
// database lock.
func (d storageArbiter) nextStorageTerm(cause string) Reign {
	r, next := &d.c.Reign, d.lock.nextReign(cause)
	next.Timeline = d.in.View.Obs.Timeline
	next.Start = r.Start
	next.Parent = r.Parent
	next.Last, next.Loss = lastKnown(d.c), Loss{Kind: LossSafe}
	return next
}

// recordStorageTerm records that the database has made this member its primary. If a manager
// assigned the lock to this member, the term began with that assignment. If the servers handed the
// lock over themselves, a new term begins.
func (d storageArbiter) recordStorageTerm() {
	r := d.c.Reign
	s := d.in.Self
	k := d.keys()
	own := r.Holder == s.Name && !r.Released
	recorded := own && d.reigns() && r.Instance == s.Instance
	if recorded || !d.store.ready() || !d.leaseSure() {
		return
	}
	next, begins := r, !own || (!r.Promoted && !r.Main)
	if !own {
		d.lock.noteTaking()
		next = d.nextStorageTerm(causeHanded)
		next.Fenced = FenceStopped // the server stopped being primary before it transferred the lock
		if q := &d.c.Request; d.c.RequestRev != 0 && q.To == s.Name {
			next.Cause = cmp.Or(q.Cause, q.Kind.String())
			next.Actor = q.By
			next.Why = q.Why
		}
	}
	next.Instance = s.Instance
	next.Promoted = !d.isStandbyCluster()
	next.Main = d.isStandbyCluster()
	txn := d.lock.takeTxn(next, dcs.Cond{Key: k.Resource(ResourceDMS), Modified: d.c.DMSRev})
	if d.lock.recordedAsMine() && d.c.Grant.Term == next.Term { // this member already holds the leader lock
		txn.Then = slices.DeleteFunc(txn.Then, func(op dcs.Op) bool { return op.Key == k.grant() })
	}
	if begins {
		d.lock.notePromoted(cmp.Or(d.lock.history.Free, d.now)) // the fencing and the reform
		txn.Then = append(txn.Then, dcs.Op{Key: k.term(next.Term), Value: encode(d.lock.termEntry(next))})
		d.noteElected(&txn, &next)
	}
	d.store.commit(ActReign, txn)
}

// causeHanded is the cause recorded for a new term when the database servers transferred the lock themselves.
const causeHanded = "handed over by the database"

// others reports whether another member could take the lock.
func (d storageArbiter) others() bool {
	return d.c.has(func(m *Member) bool {
		return m.Name != d.in.Self.Name && judgeSharing(d.c, m, false) == ReasonEligible
	})
}

// successors decides which member may take the lock, and when. The best candidate may take it
// immediately; the others wait longer the lower they rank.
func (d storageArbiter) successors() *Election {
	e := &Election{Term: d.c.Reign.Term + 1, Loss: Loss{Kind: LossSafe}}
	var able []*Member
	for i := range d.c.Members {
		m := &d.c.Members[i]
		reason := judgeSharing(d.c, m, false)
		if reason == ReasonEligible {
			able = append(able, m)
		}
		e.Verdicts = append(e.Verdicts, Verdict{Member: m.Name, Reason: reason, Timeline: m.Status.Timeline, LSN: m.Status.LSN})
	}
	slices.SortStableFunc(able, func(a, b *Member) int { return cmp.Compare(b.Status.Tags.Priority, a.Status.Tags.Priority) })
	target := d.failoverTarget()
	if target != "" {
		able = []*Member{d.c.Member(target)}
	}
	rank := slices.IndexFunc(able, func(m *Member) bool { return m.Name == d.in.Self.Name })
	if len(able) > 0 {
		e.Chosen = able[0].Name
	}
	if rank < 0 || (d.in.View.Health.Unfit != "" && target == "") {
		e.Hold = HoldNoCandidate
		return e
	}
	if d.resumesAfterStop() {
		e.Chosen, rank = d.in.Self.Name, 0
	}
	turn := d.storageMemory.Vacant.Add(d.lastPrimarysLead() + time.Duration(4*rank)*d.set.StoreLimit)
	if d.c.Reign.Term == 0 {
		turn = turn.Add(d.set.ElectionWait) // a better candidate may still be starting
	}
	if d.now < turn && target == "" {
		e.Hold, e.Until = HoldTurn, turn
	}
	return e
}

// judgeSharing returns why a member could not take the lock, or ReasonEligible.
func judgeSharing(c *Cluster, m *Member, force bool) Reason {
	if reason := (fitness{purpose: toShare, force: force, last: c.Reign.Holder == m.Name}).judge(c, m); reason != ReasonEligible {
		return reason
	}
	if x := c.DMS.Of(m.Name); !m.Status.Running || x == nil || x.Fencing || x.Status != ResourceOnline {
		return ReasonNotRunning
	}
	return ReasonEligible
}

// blockingMember returns a lost member that prevents all servers from starting: it holds the
// storage lock or the database lock, and no running member can remove it. After a failed attempt to
// fence that member, the result is nil for a while.
func (d storageArbiter) blockingMember() *ResourceInstance {
	s := d.storageMemory
	if d.c.holdsRoles() || d.inDowntime() || !d.leaseSure() || d.others() {
		return nil
	}
	x := d.c.DMS.Holder(LockReformer)
	if main := d.c.DSS.Holder(LockDSS); main != nil && (x == nil || !d.gone(x)) {
		x = d.c.DMS.Instance(main.ID + DMSOffset)
	}
	if x == nil || x.Name == d.in.Self.Name || !d.gone(x) {
		return nil
	}
	if s.Fence == x.Since && s.Proof != x.Since && d.now < s.FenceAt {
		d.wakeAt(s.FenceAt)
		return nil
	}
	return x
}

// judgeStorageLead returns why the primary's server could not hand over to a member, or ReasonEligible.
func judgeStorageLead(c *Cluster, m *Member, force bool) Reason {
	r := judgeSharing(c, m, force)
	if r == ReasonEligible && m.Status.Role == RoleUnknown {
		return ReasonNotJoined
	}
	return r
}
