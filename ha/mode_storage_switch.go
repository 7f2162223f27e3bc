// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"cmp"
	"context"
	"fmt"

	"github.com/gausskit/gausskit/ha/dcs"
)

// Standby clusters on their own shared storage (docs/operate/second-site.md). At startup, a database
// records in a shared file whether it belongs to a primary or a standby cluster, and the next
// reform uses that value. Hence F8: while the record "following" exists, no database on the storage
// is started as part of a primary cluster. The record is created or deleted only while no database
// is running or starting:
//
//  1. The leader validates the request and records that (Request.Agreed). From then on, no
//     member registers or starts its server.
//  2. All other members stop their servers, leave the list, and report it
//     (MemberStatus.Halted).
//  3. A primary stops last and closes the WAL. It first waits for the reform without the
//     others, because a server that is stopped as a reform begins does not shut down
//     cleanly. A main standby has nothing to close, and stops with the others.
//  4. The transaction that changes the record removes the last member from the list. It is
//     conditional on the list and on each member's status.
//
// A start requires a list entry that is newer than the last stop. Registering is conditional on the
// list, and thus on the record, so a registered member knows in which mode to start. If a member
// was removed by another member while its host was frozen, its server may still be starting. In
// that case, however, the member has not reported that it has halted.

// StorageFollower is a [StorageMember] that can run its servers as part of a standby cluster. For
// such an engine:
//
//   - Start is used in a primary cluster, and StartFollowing in a standby cluster. In a standby
//     cluster, the owner of the database lock is the main standby (Observation.Role): it applies
//     the other cluster's WAL and accepts no writes.
//   - Observation.LSN is the end of the WAL on the storage. It is exact, and Clean is true,
//     if the database was shut down cleanly and no member is running it.
type StorageFollower interface {
	StorageMember
	SourceFinder
	StartFollowing(ctx context.Context) error
}

// turning reports whether all servers on the storage are being stopped to switch between primary
// and standby cluster.
func (c *Cluster) turning() bool {
	q := &c.Request
	return c.RequestRev != 0 && q.Agreed && (q.Kind == RequestFollow) == (c.FollowingRev == 0)
}

// stopsSlowly reports whether a clean shutdown may take very long. When a cluster on shared storage
// changes its role, the last server may create many GB of WAL files as it shuts down.
func (a Arbitration) stopsSlowly(c *Cluster) bool { return a == ArbitrationStorage && c.turning() }

// promoting reports whether all servers have stopped for a promotion of the cluster, and no member
// leads yet.
func (c *Cluster) promoting() bool {
	q := &c.Request
	return c.RequestRev != 0 && q.Agreed && q.Kind == RequestPromote && c.FollowingRev == 0
}

// halts reports whether this member's server must stop so that the cluster can switch between
// primary and standby mode.
func (d storageArbiter) halts() bool {
	if !d.c.turning() {
		return false
	}
	return !d.chosen() || d.isStandbyCluster() || (d.unhalted() == "" && d.alone())
}

// alone reports whether a recent observation shows that no other member is running the database.
func (d storageArbiter) alone() bool {
	a := d.in.View.Obs.Storage
	return d.server.fresh() && (a == nil || a.Together <= 1)
}

// halted reports whether this member has no running or starting server, and no list entry.
func (d storageArbiter) halted() bool {
	return d.state == StateJoining && d.c.turning() && d.stopper.stopObserved() && d.place() == nil
}

// unhalted returns the name of another member whose server may be running or starting, or "" if
// there is none. When the cluster is being promoted, removed members are ignored, because a delayed
// start would not bring their servers up in primary cluster mode.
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
		return d.c.nameOf(func(m *Member) bool {
			return m.Name != me && (m.Known || m.Alive()) && m.Status.Halted != d.c.Request.ID
		})
	}
	return ""
}

// runsInWrongRole reports whether the server is running in primary cluster mode when it should be
// in standby cluster mode, or vice versa.
func (d storageArbiter) runsInWrongRole() bool {
	o := &d.in.View.Obs
	wrongRole := (d.isStandbyCluster() && o.Writable) || (!d.isStandbyCluster() && o.Role == RoleMainStandby)
	return d.server.responds() && wrongRole
}

// madeMainStandby reports whether a reform has made this member the main standby, although its
// server was started for a primary cluster. The result is false once this has been recorded. The
// cause must be a delayed server start by one of this cluster's managers, because an external tool
// would have stopped all servers first.
func (d storageArbiter) madeMainStandby() bool {
	r := &d.c.Reign
	startedAsPrimary := !d.isStandbyCluster() && !r.Main && (d.storageMemory.Begun || r.Promoted)
	return d.runsInWrongRole() && startedAsPrimary && d.lock.recordedAsMine() && d.leaseSure()
}

// recordMadeMainStandby ends the term and records that its leader was a main standby, so that all
// servers may be restarted.
func (d storageArbiter) recordMadeMainStandby() {
	if !d.store.ready() {
		return
	}
	k, r := d.keys(), d.c.Reign
	r.Main, r.Released = true, true
	d.store.commit(ActRelease, dcs.Txn{If: d.lock.unchanged(), Then: []dcs.Op{{Key: k.reign(), Value: encode(r)}, {Key: k.grant(), Delete: true}}})
}

// followsByOther reports whether an external tool has configured this storage for a standby
// cluster. Starting a server in primary cluster mode would undo that configuration. The standby
// mark on the storage is ignored if the last leader was this cluster's own main standby, because
// the mark remains until the first server starts in primary cluster mode.
func (d storageArbiter) followsByOther() bool {
	return !d.isStandbyCluster() && !d.c.Reign.Main && d.in.View.Obs.Storage.follows()
}

func (a *Attachment) follows() bool { return a != nil && a.Follows }

// wouldBeFirst reports whether this server would be the first in its cluster to start while the
// partner cluster may have taken over writes (F7). On shared storage, the managers cannot tell
// which cluster was promoted last, so they raise an alarm but do not stop servers that are already
// running.
func (d storageArbiter) wouldBeFirst() bool {
	return d.remote.watchesPartner() && !d.c.promoting() && !d.othersRun()
}

// othersRun reports whether another member reports that its servers are running. A status from
// before that manager's restart does not count.
func (d storageArbiter) othersRun() bool {
	return d.c.has(func(m *Member) bool {
		return m.Name != d.in.Self.Name && m.Alive() && m.StatusRev >= m.SessionRev && m.Status.Running
	})
}

// considerTurn handles a request to start or stop following another cluster. It executes the steps
// that the leader performs while its server is still running.
func (d storageArbiter) considerTurn() {
	q, progress := &d.c.Request, d.handover.trackRoleChange()
	src := &d.c.Following.Source
	if q.Kind == RequestFollow {
		src = cmp.Or(q.Source, src)
	}
	d.remote.seek(src.Addresses)
	late := progress.expired()
	switch {
	case (q.Kind == RequestFollow) == d.isStandbyCluster():
		d.store.answer(AnswerRefused, "there is nothing to change")
	case q.Agreed:
		d.endLateTurn(progress.since.Add(3 * d.set.SwitchoverLimit))
	default:
		why, final := d.againstTurn(q, progress, src)
		switch {
		case why == "":
			d.agree(q)
		case final || late:
			d.store.answer(AnswerRefused, why)
		}
	}
}

// againstTurn returns why a request cannot proceed, and whether that is permanent.
func (d storageArbiter) againstTurn(q *Request, progress requestProgress, src *Source) (why string, final bool) {
	o, s := &d.in.View.Obs, &d.remote.source
	if len(src.Addresses) == 0 {
		return "no source cluster was specified", true
	}
	if name := d.c.cannotFollow(); name != "" && q.Kind == RequestFollow {
		return cannotHalt(name), true
	}
	switch {
	case !progress.bothObserved():
		return notObserved(src.Cluster), false
	case s.Alien:
		return "the servers of " + src.Cluster + " hold a different database", true
	case s.Best.Writable && q.Kind == RequestFollow:
		return fmt.Sprintf("%s at %s accepts writes: this storage must first be copied from that cluster", src.Cluster, s.Best.Address), true
	case q.Force:
		return "", false
	case s.Best.Writable:
		return sourceAcceptsWrites(src.Cluster, s.Best.Address), true
	case q.Kind == RequestPromote:
		return d.remote.lacks(q), false
	case s.Far.Address == "":
		return "no server of " + src.Cluster + " answers", false
	case s.Far.LSN.Behind(o.LSN) > maxHandOverLag:
		return fmt.Sprintf("%s is %s behind", src.Cluster, s.Far.LSN.Behind(o.LSN)), false
	}
	return "", false
}

// cannotFollow returns a member that prevents a cluster on shared storage from becoming a standby
// cluster, or "" if there is none. Such a member's manager is either not running or unable to start
// the server in standby cluster mode.
func (c *Cluster) cannotFollow() MemberID {
	return c.nameOf(func(m *Member) bool { return (m.Known || m.Alive()) && !(m.Alive() && m.Status.CanFollow) })
}

// agree records that all servers must stop.
func (d storageArbiter) agree(q *Request) {
	if !d.store.ready() {
		return
	}
	next, key := *q, d.keys().request()
	next.Agreed = true
	d.store.commit(ActAnswer, dcs.Txn{
		If:   []dcs.Cond{{Key: key, Modified: d.c.RequestRev}, {Key: d.keys().following(), Modified: d.c.FollowingRev}, d.session.unchanged()},
		Then: []dcs.Op{{Key: key, Value: encode(next)}},
	})
}

// dutyTurning decides what a member does while its server is stopped for a switch between primary
// and standby cluster mode.
func (d storageArbiter) dutyTurning() {
	lead := d.c.DMS.Holder(LockReformer)
	switch {
	case lead == nil || d.gone(lead):
		d.store.answer(AnswerFailed, "the leader was lost before all servers were stopped")
	case !d.chosen():
		if d.place() != nil {
			d.deregister()
		}
	case d.unhalted() == "":
		d.turn()
	default:
		d.endLateTurn(d.since.Add(3 * d.set.SwitchoverLimit))
	}
}

// endLateTurn fails the request if any server does not stop in time. All servers are then restarted
// in their previous mode.
func (d storageArbiter) endLateTurn(late Instant) {
	name := d.unhalted()
	if name == "" {
		if d.reached(late) {
			d.store.answer(AnswerFailed, "the database did not continue without the other members, so it cannot be shut down cleanly")
		}
		return
	}
	m := d.c.Member(name)
	if lost := d.c.Request.Kind == RequestFollow && (m == nil || !m.Alive()); lost || d.reached(late) {
		d.store.answer(AnswerFailed, fmt.Sprintf("%s has not confirmed that its servers are stopped", name))
	}
}

// turn switches the cluster between primary and standby mode. The same transaction removes the last
// member from the list.
func (d storageArbiter) turn() {
	q := &d.c.Request
	o := &d.in.View.Obs
	k := d.keys()
	r := d.c.Reign
	follow := q.Kind == RequestFollow
	if follow && !o.Clean {
		d.store.answer(AnswerFailed, "the leader's server did not shut down cleanly, so the end of its WAL is unknown; repeat the request")
		return
	}
	l := d.lists()
	l.remove(d.place())
	txn := dcs.Txn{If: append(d.lock.unchanged(), dcs.Cond{Key: k.following(), Modified: d.c.FollowingRev})}
	if r.Holder == d.in.Self.Name && !r.Released {
		r.Released = true
		r.End = o.LSN
		r.Exact = o.Clean
		txn.Then = append(txn.Then, dcs.Op{Key: k.reign(), Value: encode(r)})
	}
	if d.c.GrantRev != 0 {
		txn.Then = append(txn.Then, dcs.Op{Key: k.grant(), Delete: true})
	}
	if !follow { // a promotion request is answered later, once the cluster has a leader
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

// followBarrier stops managers of older releases from starting servers on the storage of a standby
// cluster. Those managers would start the servers in primary cluster mode.
const followBarrier = "this cluster on shared storage follows another one, which this release cannot"

// nameCause records why the next term begins, if the cluster is a standby cluster or is being
// promoted.
func (d storageArbiter) nameCause(next *Reign) {
	q := &d.c.Request
	switch {
	case d.isStandbyCluster():
		next.Cause = "main standby"
	case d.c.promoting():
		next.Cause = causeClusterPromoted
		next.Actor = q.By
		next.Why = cmp.Or(q.Why, next.Why)
		if q.Force || q.UpTo == 0 {
			next.Loss = Loss{Kind: LossUnknown}
		}
	}
}

// againstFounding returns why this new cluster cannot follow another. The storage must already hold
// a copy of the source's database, because the managers do not create one.
func (d storageArbiter) againstFounding() string {
	switch {
	case !d.in.Self.CanFollow || !d.in.View.Obs.Storage.Dual:
		return "this member's engine cannot start its server in standby cluster mode, or the server is not configured for that mode"
	case d.in.View.Obs.SystemID != d.remote.source.Far.SystemID:
		return "the storage holds a different database than " + d.in.Self.Source.Cluster
	case len(d.c.DMS.Instances) > 0, len(d.c.DSS.Instances) > 0:
		return "another member has already registered on the storage"
	}
	return ""
}

// found adds the conditions and data specific to shared storage to txn, which initializes a new
// cluster as a standby cluster.
func (d storageArbiter) found(txn *dcs.Txn) {
	k := d.keys()
	txn.If = append(txn.If, dcs.Cond{Key: k.Resource(ResourceDSS), Modified: d.c.DSSRev}, dcs.Cond{Key: k.Resource(ResourceDMS), Modified: d.c.DMSRev})
	txn.Then[1].Value = encode(Following{Source: *d.in.Self.Source, By: string(d.in.Self.Name), Wall: d.in.View.Wall, Barrier: followBarrier})
}

// noMainSwitchover is the reason for rejecting a switchover of the main standby on shared storage.
const noMainSwitchover = "the main standby of a cluster on shared storage changes only when it is lost"
