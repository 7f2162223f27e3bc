// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/internal/lineage"
	"github.com/gausskit/gausskit/internal/message/cause"
)

// This file makes a cluster follow another, on request or when it is created, and promotes it again.

// prepareFollow validates a request to follow another cluster, and prepares to stop the server.
func (d grantArbiter) prepareFollow(q *Request, progress requestProgress) {
	s := &d.remote.source
	if q.Kind != RequestFollow || q.Source == nil {
		d.store.answer(AnswerRefused, "this is not a standby cluster")
		return
	}
	if !d.in.Self.CanSeek {
		d.store.answer(AnswerRefused, "the engine cannot follow another cluster")
		return
	}
	if len(q.Source.Addresses) == 0 { // there is no source to check
		d.handover.prepare(q)
		return
	}
	if !progress.sourceQueried() {
		s.AskAt = min(s.AskAt, d.now)
	}
	d.remote.seek(q.Source.Addresses)
	if !progress.sourceQueried() {
		return
	}
	why, o := "", &d.in.View.Obs
	switch {
	case s.Alien:
		d.store.answer(AnswerRefused, "the servers of "+q.Source.Cluster+" hold a different database")
		return
	case q.Replace && s.Far.Address == "":
		why = "no server of " + q.Source.Cluster + " answers or accepts the login; with TLS, tls.ca needs its authority; with openGauss, its members need this cluster in replication.otherCluster"
	case q.Replace && !s.Best.Writable:
		why = q.Source.Cluster + " has no primary to copy"
	case q.Force, q.Replace:
	case s.Far.Address == "":
		why = "no server of " + q.Source.Cluster + " answers"
	case s.Best.Writable:
		d.store.refuseForWrites(fmt.Sprintf("%s at %s accepts writes already, so any WAL of this cluster that it lacks would be lost; use force to accept that",
			q.Source.Cluster, s.Best.Address))
		return
	case s.Far.LSN.Behind(o.LSN) > maxHandOverLag:
		why = fmt.Sprintf("%s is %s behind", q.Source.Cluster, s.Far.LSN.Behind(o.LSN))
	}
	if why != "" {
		progress.refuseIfExpired(why)
		return
	}
	d.handover.prepare(q)
}

// becomesStandbyCluster reports whether the server is being stopped so that this cluster can follow
// another.
func (s *handoverState) becomesStandbyCluster(rd *round) bool {
	q := &rd.c.Request
	prepared := s.requestID == q.ID && s.prepared
	return rd.state == StateDemoting && rd.c.requested(RequestFollow) && q.Source != nil && prepared
}

// becomeStandbyCluster releases the grant and makes this cluster a standby cluster in one
// transaction, so no member is elected in between. It is called after a clean shutdown, so the end
// of the WAL is known. The other cluster must reach that position before it is promoted.
func (d grantArbiter) becomeStandbyCluster(r Reign) {
	k, q := d.keys(), &d.c.Request
	r.To = d.in.Self.Name // this member has all WAL
	txn := d.lock.releaseTxn(r, dcs.Cond{Key: k.rules(), Modified: d.c.RulesRev}, dcs.Cond{Key: k.following(), Modified: d.c.FollowingRev})
	txn.Then = append(txn.Then, dcs.Op{Key: k.following(), Value: encode(Following{
		Source: *q.Source, End: r.End, Timeline: d.in.View.Obs.Timeline, KeepWrites: q.KeepWrites, By: q.By, Why: q.Why, Wall: d.in.View.Wall,
	})})
	d.c.end(k, &txn, dcs.Cond{Key: k.request(), Modified: d.c.RequestRev}, Answer{ID: q.ID, Code: AnswerDone, Term: r.Term, Primary: r.Holder, End: r.End})
	if id := d.c.Identity; q.Replace && d.remote.source.Told.SystemID != "" && d.remote.source.Told.SystemID != id.SystemID {
		txn.If = append(txn.If, dcs.Cond{Key: k.identity(), Modified: d.c.IdentityRev})
		txn.Then = append(txn.Then, dcs.Op{Key: k.identity(), Value: encode(Identity{
			SystemID: d.remote.source.Told.SystemID, By: d.in.Self.Name, Timeline: d.remote.source.Told.Timeline, GivenUp: id.SystemID,
		})})
	}
	// The synchronous rules are no longer needed: this cluster acknowledges no more writes, and all
	// earlier writes lie before the recorded end of the WAL.
	if d.c.RulesRev != 0 {
		txn.Then = append(txn.Then, dcs.Op{Key: k.rules(), Delete: true})
	}
	d.store.commit(ActRelease, txn)
}

// giveUpDatabase makes the source's present database that of this standby cluster. All members then copy it.
func (d sourceArbiter) giveUpDatabase(q *Request, progress requestProgress) {
	best := d.remote.source.Best
	switch {
	case !progress.sourceQueried() || !best.Writable || best.SystemID == "":
		progress.refuseIfExpired(q.Source.Cluster + " has no primary to copy")
		return
	case best.SystemID == d.c.Identity.SystemID:
		d.store.answer(AnswerDone, "")
		return
	case !d.store.ready():
		return
	}
	k := d.keys()
	txn := dcs.Txn{
		If: []dcs.Cond{{Key: k.identity(), Modified: d.c.IdentityRev}, {Key: k.following(), Modified: d.c.FollowingRev}, d.session.unchanged()},
		Then: []dcs.Op{
			{Key: k.identity(), Value: encode(Identity{SystemID: best.SystemID, By: d.in.Self.Name, Timeline: best.Timeline, GivenUp: d.c.Identity.SystemID})},
			{Key: k.following(), Value: encode(Following{Source: *q.Source, By: q.By, Why: q.Why, Wall: d.in.View.Wall})},
		},
	}
	d.c.end(k, &txn, dcs.Cond{Key: k.request(), Modified: d.c.RequestRev}, d.store.newAnswer(q.ID, AnswerDone, ""))
	d.store.commit(ActAnswer, txn)
}

// createStandbyCluster makes a cluster without a database a standby cluster of the configured
// source. It records the source's database identity; the data is copied once there is a main
// standby.
func (d *decider) createStandbyCluster() {
	if !d.in.Self.CanSeek || d.recovery.hasPromotedData() {
		return
	}
	s, src := &d.remote.source, d.in.Self.Source
	d.remote.seek(src.Addresses)
	if s.Far.Address == "" || !d.store.ready() {
		if s.LookedAt != 0 {
			d.setProblem(cause.SourceSilent, "no server of "+src.Cluster+" answers; this cluster is configured to follow it")
		}
		return
	}
	k := d.keys()
	txn := dcs.Txn{
		If: []dcs.Cond{{Key: k.identity(), Modified: d.c.IdentityRev}, {Key: k.following(), Modified: d.c.FollowingRev}, {Key: k.reign()}, d.session.unchanged()},
		Then: []dcs.Op{
			{Key: k.identity(), Value: encode(Identity{SystemID: s.Far.SystemID, By: d.in.Self.Name, Timeline: s.Far.Timeline})},
			{Key: k.following(), Value: encode(Following{Source: *src, By: string(d.in.Self.Name), Wall: d.in.View.Wall})},
		},
	}
	if d.c.SettingsRev == 0 {
		txn.If = append(txn.If, dcs.Cond{Key: k.settings()})
		txn.Then = append(txn.Then, dcs.Op{Key: k.settings(), Value: encode(d.in.Self.Defaults)})
	}
	if why := d.addStandbyClusterRecords(&txn); why != "" {
		d.setProblem(cause.CannotFollow, why)
		return
	}
	d.clearProblem()
	d.store.commit(ActIdentify, txn)
}

// considerPromote validates a request to promote this cluster. It uses observations of the source
// and of the local WAL that began after the request.
func (d sourceArbiter) considerPromote(q *Request, progress requestProgress, next MemberID) {
	o, s := &d.in.View.Obs, &d.remote.source
	late, standbysDue := progress.expired(), progress.since.Add(4*d.set.ElectionWait)
	why := ""
	switch {
	case !progress.bothObserved():
		progress.refuseIfExpired(notObserved(d.c.Following.Cluster))
		d.feedMain()
		return
	case o.Data != DataPresent || !o.Running || !o.Answers || o.Recovering:
		why = "the server of " + string(d.in.Self.Name) + " does not answer"
	case !(o.Untaken && d.in.Self.CanTake) && !d.myself().couldLead(d.c):
		if next == "" || !d.c.Member(next).couldLead(d.c) {
			d.store.answer(AnswerRefused, cmp.Or(d.in.Self.problem(o), "no member with complete data may be promoted"))
			return
		}
		d.giveMain(next, false) // the next main standby will execute the request
		return
	case q.Force:
	case s.Best.Writable:
		d.store.refuseForWrites(sourceAcceptsWrites(d.c.Following.Cluster, s.Best.Address))
		return
	default:
		why = d.remote.lacks(q)
	}
	switch {
	case why == "" && o.Untaken:
		d.takeOverNow()
		return
	case why == "" && (d.allHave(o.LSN) || d.now >= standbysDue):
		d.promoteCluster(q)
		return
	case why == "":
		d.wakeAt(standbysDue)
	case late:
		d.store.answer(AnswerRefused, why)
	}
	d.feedMain()
}

// lacks describes the WAL that the source is known to have and this server lacks, or returns "".
// Positions are compared only on the same timeline. After a failover in the source, its WAL may end
// earlier and still contain changes that never arrived here. WAL that a source server has on an
// older timeline was given up when this cluster failed over.
func (rc *remoteCluster) lacks(q *Request) string {
	o, far := &rc.in.View.Obs, &rc.source.Far
	need := max(q.UpTo, rc.c.Following.needs(o.Timeline))
	switch {
	case far.Timeline > o.Timeline:
		return fmt.Sprintf("%s is on timeline %d, but this cluster's WAL is on timeline %d; this cluster must first follow the primary there",
			far.Address, far.Timeline, o.Timeline)
	case o.LSN < need:
		return fmt.Sprintf("the WAL ends at %s but must reach %s", o.LSN, need)
	case far.Timeline == o.Timeline && far.LSN > o.LSN:
		return fmt.Sprintf("%s has WAL up to %s, but this cluster's WAL ends at %s", far.Address, far.LSN, o.LSN)
	case rc.c.Following.forked(q.UpTo, o.Timeline):
		return fmt.Sprintf("the WAL of %s ended at %s, before this cluster's own at %s, so the two have diverged; follow its primary first, or use force to discard its writes", rc.c.Following.Cluster, q.UpTo, need)
	case q.UpTo != 0 && need.Behind(o.LSN) > logPage:
		return fmt.Sprintf("this cluster's WAL continues past %s, where the WAL of %s ended, so the two have diverged", need, rc.c.Following.Cluster)
	}
	return ""
}

// logPage is how far a standby's WAL may appear to extend beyond its upstream's end.
const logPage = 8 * KiB

// holders returns the members that take part in elections and have the WAL up to lsn, as reported
// by this member's server.
func (d sourceArbiter) holders(lsn LSN) []MemberID {
	return d.c.namesOf(func(m *Member) bool {
		flushed := slices.ContainsFunc(d.in.View.Obs.Receivers, func(r Receiver) bool { return r.Member == m.Name && r.Flushed >= lsn })
		return flushed && m.Name != d.in.Self.Name && !m.Status.Tags.Cascade
	})
}

// allHave reports whether all running, streaming members have all WAL.
func (d sourceArbiter) allHave(lsn LSN) bool {
	streams := func(m *Member) bool {
		return m.Name != d.in.Self.Name && m.Alive() && m.Status.Streaming && !m.Status.Tags.Cascade
	}
	return len(d.holders(lsn)) >= d.c.count(streams)
}

// causeClusterPromoted is the cause of the term that promoteCluster begins.
const causeClusterPromoted = "cluster promoted"

// promoteCluster stops following the other cluster and begins the term in which this member is
// promoted. Both happen in one transaction, so there is no moment when the record of the source
// cluster is gone and the grant is free. This member's WAL was written by the other cluster, so no
// synchronous rule covers it. The new rule therefore lists the members that have the same WAL.
func (d sourceArbiter) promoteCluster(q *Request) {
	if !d.store.ready() || !d.idle(LaneEngine) || d.session.revision == 0 || d.now >= d.session.deadline() {
		return
	}
	k := d.keys()
	s := d.in.Self
	o := &d.in.View.Obs
	need := max(q.UpTo, d.c.Following.needs(o.Timeline))
	next := d.nextMainReign(causeClusterPromoted)
	next.Timeline = o.Timeline
	next.Adopted = true
	next.Last = o.LSN
	next.Actor, next.Why = q.By, q.Why
	next.Behind = o.LSN.Behind(max(need, d.remote.source.Told.LSN, d.remote.source.Far.LSN))
	lost := d.c.Following.gaveUp(o.Timeline) || d.c.Following.forked(q.UpTo, o.Timeline)
	next.Loss = (Loss{Kind: LossUnknown, Bytes: next.Behind})
	if q.UpTo != 0 && next.Behind == 0 && !lost {
		next.Loss = Loss{Kind: LossSafe}
	}
	id := d.c.Identity
	id.Timeline = max(id.Timeline, o.Timeline, d.remote.source.Told.Timeline, d.c.Following.Rival.Timeline) + lineage.ClusterGap(s.Cluster)
	rule := SyncRule{Primary: s.Name, Members: d.holders(o.LSN)}
	if len(rule.Members) == 0 && need != 0 {
		rule.Members = []MemberID{s.Name} // only this member has all the WAL, so elections must wait for it
	}
	rule.K = len(rule.Members)
	txn := d.takeTxn(next, dcs.Cond{Key: k.identity(), Modified: d.c.IdentityRev}, dcs.Cond{Key: k.request(), Modified: d.c.RequestRev})
	txn.Then = append(txn.Then,
		dcs.Op{Key: k.following(), Delete: true},
		dcs.Op{Key: k.identity(), Value: encode(id)},
		dcs.Op{Key: k.rules(), Value: encode([]SyncRule{rule})})
	if f := &d.c.Following; !f.held() {
		txn.Then = append(txn.Then, dcs.Op{Key: k.partner(), Value: encode(Partner{Source: f.Source, By: q.By, Why: q.Why, Wall: d.in.View.Wall})})
	}
	d.take(next, txn, false)
}
