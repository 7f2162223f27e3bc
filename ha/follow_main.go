// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"cmp"
	"fmt"

	"github.com/gausskit/gausskit/ha/dcs"
)

// What a main standby has to get done, and the two orders that make a cluster
// follow another, and end that.

func (d sourceArbiter) enter(s State, why Trigger) {
	if s != StateMainStandby {
		d.grantArbiter.enter(s, why)
		return
	}
	m := &d.m
	m.Source = SourceMemory{AskAt: d.now}
	m.NeedsRejoin, m.Rejoined, m.Stopped = false, false, false
	m.forgetOrder()
	if d.grantMine() && d.c.GrantRev > m.GrantRev {
		m.GrantRev, m.Term = d.c.GrantRev, d.c.Grant.Term
	}
}

func (d sourceArbiter) duty() {
	switch d.m.State {
	case StateElecting:
		d.takeMain()
	case StateMainStandby:
		d.dutyMain()
	default:
		d.grantArbiter.duty()
	}
}

// dutyMain keeps the server streaming from the other cluster.
func (d sourceArbiter) dutyMain() {
	m := &d.m
	if d.c.Revision < m.GrantRev || m.GaveRev > m.GrantRev {
		return // about to be something else
	}
	d.seek(d.c.other().Addresses)
	if me := d.c.Member(d.in.Self.Name); me != nil && me.OrderRev != 0 {
		d.reply(me, AnswerRefused, "it is the main standby; switch over first")
		return
	}
	switch next := d.nextMain(); {
	case d.in.View.Closing:
		d.giveMain(next, false)
	case next != "" && d.mainLost():
		d.giveMain(next, true)
	default:
		d.considerMain(next)
	}
}

// mainLost reports whether another member has to take over, because this one's
// server does not come back, or does not answer. One that has just taken over waits for a
// while: the other one's server may be no better, and the two would do nothing else.
func (d sourceArbiter) mainLost() bool {
	return d.fresh() && !d.handsOff() && d.lasts(d.m.Since, d.set.RejoinAfter) && (d.lasts(d.m.DownSince, d.restartLimit()) || d.lasts(d.m.SilentSince, d.set.HangLimit))
}

// giveMain gives the grant back. The server goes on as it is: it accepts no
// writes, so nothing has to be stopped before.
func (d sourceArbiter) giveMain(to MemberID, lost bool) {
	if !d.storeReady() {
		return
	}
	r := d.c.Reign
	r.Released, r.To, r.Lost = true, d.heirNamed(to), lost
	d.commit(ActRelease, d.returnTxn(r))
}

// feedMain brings the server to stream from the other cluster, with the least
// that is enough.
func (d sourceArbiter) feedMain() {
	m, o, s := &d.m, &d.in.View.Obs, &d.m.Source
	if m.Rejoined {
		m.Rejoined, m.NeedsRejoin, s.StillAt = false, false, 0
	}
	if m.SessionRev == 0 || !d.engineReady() || s.LookedAt == 0 {
		return
	}
	d.noteCannotFollow()
	up := Upstream{TakeOver: d.takesOver()}
	best := d.attachTo()
	if best.Address != "" && !m.NeedsRejoin {
		up = d.sourceServer(best.Address)
	}
	switch {
	case o.Data == DataNone, o.Data == DataBroken, d.unusedDatabase(), s.StillAt != 0 && d.reached(s.StillAt.Add(d.set.RejoinAfter)):
		if best.Address != "" {
			d.order(Action{Kind: ActRejoin, Upstream: d.sourceServer(best.Address), Term: m.Term, Limit: longLimit})
		}
	case d.handsOff() && !o.Running:
	case !o.Running:
		d.order(Action{Kind: ActStart, Mode: StartStandby, Upstream: up, Limit: d.set.PromoteLimit})
	case !o.Answers:
	case o.Untaken:
		d.takeInMain(up)
	case up.Address != "" && (o.Address != up.Address || o.Upstream != ""):
		d.order(Action{Kind: ActFollow, Upstream: up, Limit: d.set.StoreLimit * 5})
	case up.Address == "" && o.Upstream != "", d.c.Following.held() && o.Address != "":
		// A member of this cluster that will follow this one, or a server that it follows no more.
		d.order(Action{Kind: ActDetach, Limit: d.set.StoreLimit * 5})
	}
}

// attachTo is the server of the other cluster to follow; no address for none.
func (d sourceArbiter) attachTo() Peer {
	if d.c.Following.held() {
		return Peer{}
	}
	return d.m.Source.Best
}

// sourceServer is a server of the other cluster as an upstream.
func (d sourceArbiter) sourceServer(address string) Upstream {
	return Upstream{Address: address, As: d.in.Self.Cluster + "/" + string(d.in.Self.Name), TakeOver: d.takesOver()}
}

// noteCannotFollow follows since when this data cannot follow the source's primary, which is
// there: nothing comes from it. Where that is certain no time has to pass.
func (d sourceArbiter) noteCannotFollow() {
	o, s := &d.in.View.Obs, &d.m.Source
	switch {
	case !d.attachTo().Writable || o.Data != DataPresent:
		s.StillAt = 0
	case d.m.NeedsRejoin:
		s.StillAt = Instant(-d.set.RejoinAfter) - 1
	case !o.Running:
		s.StillAt = 0
	case o.Recovering, o.Streaming && (o.LSN != s.StillLSN || o.LSN >= s.Best.LSN) && !otherHistory(o, s):
		s.StillLSN, s.StillAt = o.LSN, 0
	case s.StillAt == 0:
		s.StillAt = d.now
	}
}

// otherHistory reports whether this server has more WAL than the source's primary, of an
// older timeline. It streams none of that one's, though a look may find a receiver that
// is about to be turned away.
func otherHistory(o *Observation, s *SourceMemory) bool {
	return o.LSN > s.Best.LSN && o.Timeline < s.Best.Timeline && o.LSN == s.StillLSN
}

// considerMain carries out what is asked of a standby cluster. Until that can be done
// the server is kept streaming.
func (d sourceArbiter) considerMain(next MemberID) {
	m, q := &d.m, &d.c.Request
	if d.c.RequestRev == 0 {
		m.HandID = ""
		d.feedMain()
		return
	}
	if m.HandID != q.ID {
		m.HandID, m.HandSince, m.Source.AskAt, m.ObserveAt = q.ID, d.now, d.now, d.now
	}
	switch q.Kind {
	case RequestPromote:
		d.considerPromote(q, next)
	case RequestSwitchover, RequestFailover:
		if q.To != "" {
			next = q.To
		}
		t := d.c.Member(next)
		switch {
		case next == d.in.Self.Name:
			d.answer(AnswerRefused, "it is the main standby already")
		case (fitness{purpose: toRelieveMain, force: q.Force}).judge(d.c, t) != ReasonEligible:
			d.answer(AnswerRefused, "no other member can be the main standby now")
		default:
			d.giveMain(next, false)
		}
	default:
		d.answer(AnswerRefused, "this is a standby cluster already")
	}
}

// considerPromote judges an order to make a cluster of its own of this one: on a
// look at the source, and at the own WAL, that were begun after the order.
func (d sourceArbiter) considerPromote(q *Request, next MemberID) {
	m, o, s := &d.m, &d.in.View.Obs, &d.m.Source
	late, looked := d.reached(m.HandSince.Add(d.set.SwitchoverLimit)), s.LookedAt >= m.HandSince
	if q.Force && !looked { // force does without, and without need it does not
		looked = d.reached(m.HandSince.Add(3 * d.set.StoreLimit))
	}
	why := ""
	switch {
	case !looked || !d.fresh() || d.in.View.ObsBegan < m.HandSince:
		if late {
			d.answer(AnswerRefused, fmt.Sprintf("its server, or all those of %s, do not answer", d.c.Following.Cluster))
		}
		d.feedMain()
		return
	case o.Data != DataPresent || !o.Running || !o.Answers || o.Recovering:
		why = "the server of " + string(d.in.Self.Name) + " does not answer"
	case !(o.Untaken && d.in.Self.CanTake) && !d.myself().couldLead(d.c):
		if next == "" || !d.c.Member(next).couldLead(d.c) {
			d.answer(AnswerRefused, cmp.Or(d.in.Self.problem(o), "no member with complete data may be promoted"))
			return
		}
		d.giveMain(next, false) // it carries the order out
		return
	case q.Force:
	case s.Best.Writable:
		d.refuseForWrites(fmt.Sprintf("%s at %s accepts writes: stop that cluster, or let it follow this one", d.c.Following.Cluster, s.Best.Address))
		return
	default:
		why = d.lacks(q)
	}
	switch {
	case why == "" && o.Untaken:
		d.takeInNow()
		return
	case why == "" && (d.allHave(o.LSN) || d.now >= m.HandSince.Add(4*d.set.ElectionWait)):
		d.promoteCluster(q)
		return
	case why == "":
		d.at(m.HandSince.Add(4 * d.set.ElectionWait))
	case late:
		d.answer(AnswerRefused, why)
	}
	d.feedMain()
}

// lacks says what the source has and this server has not, as far as can be seen;
// "" for nothing. Positions are compared on one timeline only: a source that failed
// over may have a shorter one, and rows in it that never came here; and what a server
// there has on an older timeline was given up here, when this cluster failed over.
func (d sourceArbiter) lacks(q *Request) string {
	o, far := &d.in.View.Obs, &d.m.Source.Far
	need := max(q.UpTo, d.c.Following.needs(o.Timeline))
	switch {
	case far.Timeline > o.Timeline:
		return fmt.Sprintf("%s is on timeline %d, and the WAL here on %d: this cluster has to follow the primary there first", far.Address, far.Timeline, o.Timeline)
	case o.LSN < need:
		return fmt.Sprintf("the WAL ends at %s and has to reach %s", o.LSN, need)
	case far.Timeline == o.Timeline && far.LSN > o.LSN:
		return fmt.Sprintf("%s has WAL up to %s, and here it ends at %s", far.Address, far.LSN, o.LSN)
	case d.c.Following.forked(q.UpTo, o.Timeline):
		return fmt.Sprintf("the WAL of %s ended at %s, before this cluster's own at %s: it has diverged; follow its primary first, or give its rows up by force", d.c.Following.Cluster, q.UpTo, need)
	case q.UpTo != 0 && need.Behind(o.LSN) > logPage:
		return fmt.Sprintf("the WAL here goes on after %s, where that of %s ended: it has diverged", need, d.c.Following.Cluster)
	}
	return ""
}

// logPage is how far a standby's WAL may seem to go on after its upstream's end.
const logPage = 8 * KiB

// holders are the members that have the WAL up to a position by this server's
// own account, and may count for an election.
func (d sourceArbiter) holders(lsn LSN) []MemberID {
	var names []MemberID
	for i := range d.c.Members {
		m := &d.c.Members[i]
		for _, r := range d.in.View.Obs.Receivers {
			if r.Member == m.Name && m.Name != d.in.Self.Name && r.Flushed >= lsn && !m.Status.Tags.Cascade {
				names = append(names, m.Name)
				break
			}
		}
	}
	return names
}

// allHave reports whether all members that live and stream have all WAL.
func (d sourceArbiter) allHave(lsn LSN) bool {
	n := 0
	for i := range d.c.Members {
		if m := &d.c.Members[i]; m.Name != d.in.Self.Name && m.Alive() && m.Status.Streaming && !m.Status.Tags.Cascade {
			n++
		}
	}
	return len(d.holders(lsn)) >= n
}

// clusterGap is how many timelines a promoted cluster leaves to the one that it
// followed, which may go on: two that begin the same one could not be told apart.
// It is another for each cluster, 16 to 31.
func clusterGap(cluster string) uint32 {
	sum := uint32(0)
	for i := range len(cluster) {
		sum = sum*31 + uint32(cluster[i])
	}
	return 16 + sum%16
}

// causeClusterPromoted is why the term began that promoteCluster begins.
const causeClusterPromoted = "cluster promoted"

// promoteCluster ends that this cluster follows another, and begins the term in
// which this member is promoted, in one transaction: there is no moment in which
// the record is gone and the grant is free. What this member has it did not
// write, and no rule vouches for it; so the rule says who has it as well.
func (d sourceArbiter) promoteCluster(q *Request) {
	if !d.storeReady() || !d.idle(LaneEngine) || d.m.SessionRev == 0 || d.now >= d.m.Deadline() {
		return
	}
	k, s, o := d.keys(), d.in.Self, &d.in.View.Obs
	need := max(q.UpTo, d.c.Following.needs(o.Timeline))
	next := d.nextMainReign(causeClusterPromoted)
	next.Timeline, next.Adopted, next.Last = o.Timeline, true, o.LSN
	next.Actor, next.Why = q.By, q.Why
	next.Behind = o.LSN.Behind(max(need, d.m.Source.Told.LSN, d.m.Source.Far.LSN))
	lost := d.c.Following.gaveUp(o.Timeline) || d.c.Following.forked(q.UpTo, o.Timeline)
	if next.Loss = (Loss{Kind: LossUnknown, Bytes: next.Behind}); q.UpTo != 0 && next.Behind == 0 && !lost {
		next.Loss = Loss{Kind: LossSafe}
	}
	id := d.c.Identity
	id.Timeline = max(id.Timeline, o.Timeline, d.m.Source.Told.Timeline, d.c.Following.Rival.Timeline) + clusterGap(s.Cluster)
	rule := SyncRule{Primary: s.Name, Members: d.holders(o.LSN)}
	if len(rule.Members) == 0 && need != 0 {
		rule.Members = []MemberID{s.Name} // nobody else has it all: without this member there is no election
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

// nextMainReign is the next term of a standby cluster. Whom an earlier one left to be
// fenced is handed down.
func (d sourceArbiter) nextMainReign(cause string) Reign {
	r, next := &d.c.Reign, d.nextReign(cause)
	next.Timeline, next.Fenced = d.in.View.Obs.Timeline, FenceStopped
	if !r.Promoted && len(r.ToFence) > 0 {
		next.Fenced, next.ToFence = r.Fenced, r.ToFence
	}
	return next
}

// takeTxn takes the grant of a standby cluster for the next term.
func (d sourceArbiter) takeTxn(next Reign, on ...dcs.Cond) dcs.Txn {
	k := d.keys()
	return d.grantTxn(next, append(on, dcs.Cond{Key: k.pause(), Modified: d.c.PauseRev}, dcs.Cond{Key: k.rules(), Modified: d.c.RulesRev},
		dcs.Cond{Key: k.following(), Modified: d.c.FollowingRev})...)
}

// takeMain makes this member the main standby when it is its turn.
func (d sourceArbiter) takeMain() {
	if !d.mainDue() || !d.storeReady() || d.now >= d.m.Deadline() {
		return
	}
	k, q := d.keys(), &d.c.Request
	next := d.nextMainReign("main standby")
	next.Main = true
	if d.c.RequestRev != 0 {
		next.Actor, next.Why = q.By, q.Why
	}
	txn := d.takeTxn(next)
	d.noteTaking()
	txn.Then = append(txn.Then, dcs.Op{Key: k.term(next.Term), Value: encode(d.termEntry(next))})
	if d.c.RequestRev != 0 && q.Kind <= RequestFailover {
		a := Answer{ID: q.ID, Code: AnswerDone, Term: next.Term, Primary: next.Holder}
		if q.To != "" && q.To != next.Holder {
			a.Code, a.Why = AnswerFailed, string(q.To)+" did not become main standby"
		}
		d.c.end(k, &txn, dcs.Cond{Key: k.request(), Modified: d.c.RequestRev}, a)
	}
	d.take(next, txn, false)
}

// prepareFollow judges an order that this cluster follow another, and prepares
// the stop of its server.
func (d grantArbiter) prepareFollow(q *Request) {
	m, s := &d.m, &d.m.Source
	if q.Kind != RequestFollow || q.Source == nil {
		d.answer(AnswerRefused, "this is no standby cluster")
		return
	}
	if !d.in.Self.CanSeek {
		d.answer(AnswerRefused, "the engine cannot follow another cluster")
		return
	}
	if len(q.Source.Addresses) == 0 { // it is to follow nobody, whatever others do
		d.prepareHandOver(q)
		return
	}
	if s.LookedAt < m.HandSince {
		s.AskAt = min(s.AskAt, d.now)
	}
	d.seek(q.Source.Addresses)
	if s.LookedAt < m.HandSince {
		return
	}
	why, o := "", &d.in.View.Obs
	switch {
	case s.Alien:
		d.answer(AnswerRefused, "the servers of "+q.Source.Cluster+" have another database")
		return
	case q.Replace && s.Far.Address == "":
		why = "no server of " + q.Source.Cluster + " answers or accepts the login; with openGauss, its members need this cluster in replication.otherCluster"
	case q.Replace && !s.Best.Writable:
		why = q.Source.Cluster + " has no primary to copy"
	case q.Force, q.Replace:
	case s.Far.Address == "":
		why = "no server of " + q.Source.Cluster + " answers"
	case s.Best.Writable:
		d.refuseForWrites(fmt.Sprintf("%s at %s accepts writes already: WAL of this cluster that it lacks would be lost; use force to accept that", q.Source.Cluster, s.Best.Address))
		return
	case s.Far.LSN.Behind(o.LSN) > handLag:
		why = fmt.Sprintf("%s is %s behind", q.Source.Cluster, s.Far.LSN.Behind(o.LSN))
	}
	late := m.HandSince.Add(d.set.SwitchoverLimit)
	switch {
	case why == "":
		d.prepareHandOver(q)
	case d.now >= late:
		d.answer(AnswerRefused, why)
	default:
		d.at(late)
	}
}

// becomesStandbyCluster reports whether the server is being stopped because this cluster is to
// follow another.
func (d *decider) becomesStandbyCluster() bool {
	q := &d.c.Request
	return d.m.State == StateDemoting && d.c.RequestRev != 0 && q.Kind == RequestFollow && q.Source != nil && d.m.HandID == q.ID && d.m.HandReady
}

// becomeStandbyCluster gives the grant back and makes this cluster the standby cluster of
// another, in one transaction: nobody is elected in between. It is called when
// the server was stopped in order, so the end of its WAL is known: the other
// cluster needs that much before it is promoted.
func (d grantArbiter) becomeStandbyCluster(r Reign) {
	k, q := d.keys(), &d.c.Request
	r.To = d.in.Self.Name // it has all WAL
	txn := d.returnTxn(r, dcs.Cond{Key: k.rules(), Modified: d.c.RulesRev}, dcs.Cond{Key: k.following(), Modified: d.c.FollowingRev})
	txn.Then = append(txn.Then, dcs.Op{Key: k.following(), Value: encode(Following{
		Source: *q.Source, End: r.End, Timeline: d.in.View.Obs.Timeline, By: q.By, Why: q.Why, Wall: d.in.View.Wall,
	})})
	d.c.end(k, &txn, dcs.Cond{Key: k.request(), Modified: d.c.RequestRev}, Answer{ID: q.ID, Code: AnswerDone, Term: r.Term, Primary: r.Holder, End: r.End})
	if id := d.c.Identity; q.Replace && d.m.Source.Told.SystemID != "" && d.m.Source.Told.SystemID != id.SystemID {
		txn.If = append(txn.If, dcs.Cond{Key: k.identity(), Modified: d.c.IdentityRev})
		txn.Then = append(txn.Then, dcs.Op{Key: k.identity(), Value: encode(Identity{
			SystemID: d.m.Source.Told.SystemID, By: d.in.Self.Name, Timeline: d.m.Source.Told.Timeline, GivenUp: id.SystemID,
		})})
	}
	if d.c.RulesRev != 0 { // nothing is acknowledged here any more, and all that was ends at End
		txn.Then = append(txn.Then, dcs.Op{Key: k.rules(), Delete: true})
	}
	d.commit(ActRelease, txn)
}

// createStandbyCluster makes a cluster without a database the standby cluster of the one
// that this node is configured with. The database is that one's; the data comes
// when there is a main standby.
func (d grantArbiter) createStandbyCluster() {
	if !d.in.Self.CanSeek || d.hasPromotedData() {
		return
	}
	s, src := &d.m.Source, d.in.Self.Source
	d.seek(src.Addresses)
	if s.Far.Address == "" || !d.storeReady() {
		if s.LookedAt != 0 {
			d.m.Problem = "no server of " + src.Cluster + " answers, and this cluster is to follow it"
		}
		return
	}
	k := d.keys()
	txn := dcs.Txn{
		If: []dcs.Cond{{Key: k.identity(), Modified: d.c.IdentityRev}, {Key: k.following(), Modified: d.c.FollowingRev}, {Key: k.reign()}, d.sessionCond()},
		Then: []dcs.Op{
			{Key: k.identity(), Value: encode(Identity{SystemID: s.Far.SystemID, By: d.in.Self.Name, Timeline: s.Far.Timeline})},
			{Key: k.following(), Value: encode(Following{Source: *src, By: string(d.in.Self.Name), Wall: d.in.View.Wall})},
		},
	}
	if d.c.SettingsRev == 0 {
		txn.If = append(txn.If, dcs.Cond{Key: k.settings()})
		txn.Then = append(txn.Then, dcs.Op{Key: k.settings(), Value: encode(d.in.Self.Defaults)})
	}
	if d.set.Arbitration == ArbitrationStorage {
		if d.m.Problem = d.storage().againstFounding(); d.m.Problem != "" {
			return
		}
		d.storage().found(&txn)
	}
	d.m.Problem = ""
	d.commit(ActIdentify, txn)
}
