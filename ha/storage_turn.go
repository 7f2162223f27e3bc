// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"cmp"
	"context"
	"fmt"

	"github.com/gausskit/gausskit/ha/dcs"
)

// Standby clusters on a storage of their own (docs/second-site.md). A database that starts
// writes into a file that all members share whether they are a primary cluster or a standby
// cluster, and the next reform goes by that. So F8: while the record "following" exists, no
// database of the storage is started as one of a primary cluster. The record comes and goes
// only while none runs, and none is on its way:
//
//  1. Who leads judges the order, and says so on record (Request.Agreed). From then on no
//     member signs in, and none starts its server.
//  2. All others stop their servers, leave the list, and say so (MemberStatus.Halted).
//  3. A primary stops last and closes the WAL. It waits for the reform without the others: a
//     server that is stopped when one begins ends by force. A main standby has nothing to
//     close, and stops with the others.
//  4. The transaction that changes the record takes the last member off the list. It stands
//     on the list and on what each member has said.
//
// A start needs a place on the list that is newer than the last stop. Signing in stands on the
// list, so on the record, too: whoever has a place knows in which mode to start. What another
// member has dropped may still be starting on a host that was frozen; that one has not said
// that it has halted.

// StorageFollower is the ability of a [StorageMember] to run its servers as those of a
// standby cluster. There
//
//   - Start starts them as servers of a primary cluster, and StartFollowing as those of a
//     standby cluster. The owner of the database's lock is then the main standby
//     (Observation.Role), applies the WAL of the other cluster, and accepts no writes;
//   - Observation.LSN is the end of the WAL on the storage. It is exact, and Clean is true,
//     when the database was stopped in order and nobody runs it.
type StorageFollower interface {
	StorageMember
	SourceFinder
	StartFollowing(ctx context.Context) error
}

// turning reports whether all servers of a storage are being stopped, so that they can be
// started as those of the other kind of cluster.
func (c *Cluster) turning() bool {
	q := &c.Request
	return c.RequestRev != 0 && q.Agreed && (q.Kind == RequestFollow) == (c.FollowingRev == 0)
}

// promoting reports whether that is over for an order to promote the cluster, and nobody leads yet.
func (c *Cluster) promoting() bool {
	q := &c.Request
	return c.RequestRev != 0 && q.Agreed && q.Kind == RequestPromote && c.FollowingRev == 0
}

// halts reports whether this member's server has to stop for that.
func (d storageArbiter) halts() bool {
	return d.c.turning() && (!d.chosen() || d.follows() || d.unhalted() == "" && d.alone())
}

// alone reports whether the database was seen to go on without the other members.
func (d storageArbiter) alone() bool {
	a := d.in.View.Obs.Storage
	return d.fresh() && (a == nil || a.Together <= 1)
}

// halted reports whether this member has no server, none on its way, and no place to start one.
func (d storageArbiter) halted() bool {
	return d.m.State == StateJoining && d.c.turning() && d.m.Stopped && d.fresh() && !d.in.View.Obs.Running && d.place() == nil
}

// unhalted is another member that may have a server, or may be about to; "" for none.
// After the order to promote the cluster, those that were dropped count no more: what they
// start late is no server of a primary cluster.
func (d storageArbiter) unhalted() MemberID {
	me := d.in.Self.Name
	for _, list := range []*Resource{&d.c.DMS, &d.c.DSS} {
		for i := range list.Instances {
			if x := &list.Instances[i]; x.Name != me {
				return x.Name
			}
		}
	}
	if d.c.Request.Kind == RequestFollow {
		for i := range d.c.Members {
			if m := &d.c.Members[i]; m.Name != me && (m.Known || m.Alive()) && m.Status.Halted != d.c.Request.ID {
				return m.Name
			}
		}
	}
	return ""
}

// astray reports whether the server is one of the wrong kind of cluster.
func (d storageArbiter) astray() bool {
	o := &d.in.View.Obs
	return d.fresh() && o.Running && o.Answers && (d.follows() && o.Writable || !d.follows() && o.Role == RoleMainStandby)
}

// overturned reports whether a reform has made this member the main standby, whose server is known
// to be one of a primary cluster, and that is not on record yet. Another tool stops all servers
// first, so it is the doing of one of these managers' own that has come up late.
func (d storageArbiter) overturned() bool {
	r := &d.c.Reign
	return d.astray() && !d.follows() && d.grantMine() && d.leaseSure() && !r.Main && (d.m.Storage.Begun || r.Promoted)
}

// recordOverturn ends the term as a main standby's, so that all servers may be started again.
func (d storageArbiter) recordOverturn() {
	if !d.storeReady() {
		return
	}
	k, r := d.keys(), d.c.Reign
	r.Main, r.Released = true, true
	d.commit(ActRelease, dcs.Txn{If: d.grantConds(), Then: []dcs.Op{{Key: k.reign(), Value: encode(r)}, {Key: k.grant(), Delete: true}}})
}

// followsByOther reports whether somebody else has made this the storage of a standby cluster. A
// server of a primary cluster would end that. After a main standby of these managers has
// ceased, the storage says so until the first server of the primary cluster has started.
func (d storageArbiter) followsByOther() bool {
	return !d.follows() && !d.c.Reign.Main && d.in.View.Obs.Storage.follows()
}

func (a *Attachment) follows() bool { return a != nil && a.Follows }

// wouldBeFirst reports whether this would be the first server of a cluster that has a partner,
// which may accept writes in its place (F7). Nobody can tell here which of the two was promoted
// later, so servers that run go on, with an alarm.
func (d storageArbiter) wouldBeFirst() bool {
	return d.watchesPartner() && !d.c.promoting() && !d.othersRun()
}

// othersRun reports whether another member says that its servers run. Since its manager was
// started again that one may not have said anything yet.
func (d storageArbiter) othersRun() bool {
	for i := range d.c.Members {
		m := &d.c.Members[i]
		if m.Name != d.in.Self.Name && m.Alive() && m.StatusRev >= m.SessionRev && m.Status.Running {
			return true
		}
	}
	return false
}

// considerTurn carries out an order to follow another cluster, or to end that, as far as who
// leads does while its server runs.
func (d storageArbiter) considerTurn() {
	m, q := &d.m, &d.c.Request
	if m.HandID != q.ID {
		m.HandID, m.HandSince, m.Source.AskAt, m.ObserveAt = q.ID, d.now, d.now, d.now
	}
	src := &d.c.Following.Source
	if q.Kind == RequestFollow {
		src = cmp.Or(q.Source, src)
	}
	d.seek(src.Addresses)
	late := d.reached(m.HandSince.Add(d.set.SwitchoverLimit))
	switch {
	case (q.Kind == RequestFollow) == d.follows():
		d.answer(AnswerRefused, "there is nothing to change")
	case q.Agreed:
		d.endLateTurn(m.HandSince.Add(3 * d.set.SwitchoverLimit))
	default:
		why, final := d.againstTurn(q, src)
		switch {
		case why == "":
			d.agree(q)
		case final || late:
			d.answer(AnswerRefused, why)
		}
	}
}

// againstTurn says what is against an order, and whether that is so for good.
func (d storageArbiter) againstTurn(q *Request, src *Source) (why string, final bool) {
	m, o, s := &d.m, &d.in.View.Obs, &d.m.Source
	if len(src.Addresses) == 0 {
		return "no source is named", true
	}
	if name := d.c.cannotFollow(); name != "" && q.Kind == RequestFollow {
		return cannotHalt(name), true
	}
	looked := s.LookedAt >= m.HandSince
	if q.Force && !looked { // force does without, and without need it does not
		looked = d.reached(m.HandSince.Add(3 * d.set.StoreLimit))
	}
	switch {
	case !looked || !d.fresh() || d.in.View.ObsBegan < m.HandSince:
		return "its server, or all those of " + src.Cluster + ", do not answer", false
	case s.Alien:
		return "the servers of " + src.Cluster + " have another database", true
	case s.Best.Writable && q.Kind == RequestFollow:
		return fmt.Sprintf("%s at %s accepts writes: this storage has to be copied from there first", src.Cluster, s.Best.Address), true
	case q.Force:
		return "", false
	case s.Best.Writable:
		return fmt.Sprintf("%s at %s accepts writes: stop that cluster, or let it follow this one", src.Cluster, s.Best.Address), true
	case q.Kind == RequestPromote:
		return d.source().lacks(q), false
	case s.Far.Address == "":
		return "no server of " + src.Cluster + " answers", false
	case s.Far.LSN.Behind(o.LSN) > handLag:
		return fmt.Sprintf("%s is %s behind", src.Cluster, s.Far.LSN.Behind(o.LSN)), false
	}
	return "", false
}

// cannotFollow is a member of a cluster on shared storage that keeps it from following
// another: its manager does not run, or could not start its server as one of a standby
// cluster. "" for none.
func (c *Cluster) cannotFollow() MemberID {
	for i := range c.Members {
		if m := &c.Members[i]; (m.Known || m.Alive()) && !(m.Alive() && m.Status.CanFollow) {
			return m.Name
		}
	}
	return ""
}

func cannotHalt(name MemberID) string {
	return fmt.Sprintf("the manager of %s does not run, is of an older release, or has a server that is not set up for a second cluster: it could make this a primary cluster again", name)
}

// agree says on record that all servers are to be stopped.
func (d storageArbiter) agree(q *Request) {
	if !d.storeReady() {
		return
	}
	next, key := *q, d.keys().request()
	next.Agreed = true
	d.commit(ActAnswer, dcs.Txn{
		If:   []dcs.Cond{{Key: key, Modified: d.c.RequestRev}, {Key: d.keys().following(), Modified: d.c.FollowingRev}, d.sessionCond()},
		Then: []dcs.Op{{Key: key, Value: encode(next)}},
	})
}

// dutyTurning is that of a member whose server is stopped for the change.
func (d storageArbiter) dutyTurning() {
	lead := d.c.DMS.Holder(LockReformer)
	switch {
	case lead == nil || d.gone(lead):
		d.answer(AnswerFailed, "who led has gone before all servers were stopped")
	case !d.chosen():
		if d.place() != nil {
			d.signOff()
		}
	case d.unhalted() == "":
		d.turn()
	default:
		d.endLateTurn(d.m.Since.Add(3 * d.set.SwitchoverLimit))
	}
}

// endLateTurn ends an order for which not all servers stop: all are started again as before.
func (d storageArbiter) endLateTurn(late Instant) {
	name := d.unhalted()
	if name == "" {
		if d.reached(late) {
			d.answer(AnswerFailed, "the database does not go on without the other members, so that it cannot be stopped in order")
		}
		return
	}
	m := d.c.Member(name)
	if lost := d.c.Request.Kind == RequestFollow && (m == nil || !m.Alive()); lost || d.reached(late) {
		d.answer(AnswerFailed, fmt.Sprintf("%s has not said that its servers are stopped", name))
	}
}

// turn changes what kind of cluster this is, in the transaction in which the last member
// leaves the list.
func (d storageArbiter) turn() {
	q, o, k, r := &d.c.Request, &d.in.View.Obs, d.keys(), d.c.Reign
	follow := q.Kind == RequestFollow
	if follow && !o.Clean {
		d.answer(AnswerFailed, "its server was not stopped in order, so that nobody knows where its WAL ends: order it again")
		return
	}
	l := d.lists()
	l.remove(d.place())
	txn := dcs.Txn{If: append(d.grantConds(), dcs.Cond{Key: k.following(), Modified: d.c.FollowingRev})}
	if r.Holder == d.in.Self.Name && !r.Released {
		r.Released, r.End, r.Exact = true, o.LSN, o.Clean
		txn.Then = append(txn.Then, dcs.Op{Key: k.reign(), Value: encode(r)})
	}
	if d.c.GrantRev != 0 {
		txn.Then = append(txn.Then, dcs.Op{Key: k.grant(), Delete: true})
	}
	if !follow { // the order is done when somebody leads
		txn.If = append(txn.If, dcs.Cond{Key: k.request(), Modified: d.c.RequestRev})
		txn.Then = append(txn.Then, dcs.Op{Key: k.following(), Delete: true},
			dcs.Op{Key: k.partner(), Value: encode(Partner{Source: d.c.Following.Source, By: q.By, Why: q.Why, Wall: d.in.View.Wall})})
		d.commitLists(l, txn)
		return
	}
	for i := range d.c.Members {
		if m := &d.c.Members[i]; m.Name != d.in.Self.Name {
			txn.If = append(txn.If, dcs.Cond{Key: k.member(m.Name), Modified: m.StatusRev})
		}
	}
	txn.Then = append(txn.Then, dcs.Op{Key: k.following(), Value: encode(Following{
		Source: *q.Source, End: o.LSN, Timeline: o.Timeline, By: q.By, Why: q.Why, Wall: d.in.View.Wall, Barrier: followBarrier,
	})})
	d.c.end(k, &txn, dcs.Cond{Key: k.request(), Modified: d.c.RequestRev}, Answer{ID: q.ID, Code: AnswerDone, Term: r.Term, Primary: r.Holder, End: o.LSN})
	d.commitLists(l, txn)
}

// followBarrier keeps managers of older releases from starting servers of a storage whose
// cluster follows another: they would start them as those of a primary cluster.
const followBarrier = "this cluster on shared storage follows another one, which this release cannot"

// nameCause says why a term begins with which a cluster has changed.
func (d storageArbiter) nameCause(next *Reign) {
	q := &d.c.Request
	switch {
	case d.follows():
		next.Cause = "main standby"
	case d.c.promoting():
		next.Cause, next.Actor, next.Why = causeClusterPromoted, q.By, cmp.Or(q.Why, next.Why)
		if q.Force || q.UpTo == 0 {
			next.Loss = Loss{Kind: LossUnknown}
		}
	}
}

// againstFounding says why this new cluster cannot follow another: the storage has to have a
// copy of that one's database, because nobody here makes one.
func (d storageArbiter) againstFounding() string {
	switch {
	case !d.in.Self.CanFollow || !d.in.View.Obs.Storage.Dual:
		return "this member's engine cannot start its server as one of a standby cluster, or the server is not set up for that"
	case d.in.View.Obs.SystemID != d.m.Source.Far.SystemID:
		return "the storage has another database than " + d.in.Self.Source.Cluster + ": copy it from there first"
	case len(d.c.DMS.Instances) > 0, len(d.c.DSS.Instances) > 0:
		return "somebody has signed in at the storage already"
	}
	return ""
}

// found completes the transaction that makes a new cluster the standby cluster of another.
func (d storageArbiter) found(txn *dcs.Txn) {
	k := d.keys()
	txn.If = append(txn.If, dcs.Cond{Key: k.Resource(ResourceDSS), Modified: d.c.DSSRev}, dcs.Cond{Key: k.Resource(ResourceDMS), Modified: d.c.DMSRev})
	txn.Then[1].Value = encode(Following{Source: *d.in.Self.Source, By: string(d.in.Self.Name), Wall: d.in.View.Wall, Barrier: followBarrier})
}

// againstTurn says what is against an order to follow another cluster on a shared storage, as
// far as the records tell.
func (c *Cluster) againstTurn(o *Order) string {
	able := false
	for i := range c.Members {
		able = able || c.Members[i].Status.CanFollow
	}
	switch {
	case !able:
		return "the members of this cluster share a storage, which is copied by its own means; they follow no other cluster"
	case o.Hold:
		return "the servers of a shared storage take the WAL from where their files say, so they cannot follow nobody"
	case o.Replace:
		return "the managers do not copy a shared storage: copy it first, and start them with Config.Source"
	case c.FollowingRev != 0:
		return ""
	case c.GrantRev == 0:
		return "there is no primary that could stop"
	case c.cannotFollow() != "":
		return cannotHalt(c.cannotFollow())
	}
	return ""
}

// noMainSwitchover is why the main standby of a shared storage is not moved by order.
const noMainSwitchover = "the main standby of a cluster on shared storage changes only when it is lost"
