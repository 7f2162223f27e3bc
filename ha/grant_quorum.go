// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import "time"

// Quorum mode: who is primary is decided by the synchronous standbys, not by
// the primary's lease (docs/safety.md#promise-election).
//
// A standby that hears nothing from the holder's server says so (Suspect).
// When as many do as could outvote every synchronous set that may be in
// force, they turn away from the old holder for good (detach), fix the end of
// their WAL and promise it (Final). With promises of all but K-1 members of
// each set the old holder can acknowledge nothing any more, and whatever it
// has acknowledged is in the furthest promised WAL.

// needsPromises reports whether the reign is one that only promises can end.
func needsPromises(c *Cluster) bool { return c.Reign.Quorum && !c.Reign.Released }

// suspects reports whether the member doubts the holder of the newest reign,
// or is that holder and says itself that it is primary no more.
func (m *Member) suspects(c *Cluster) bool {
	return m.Alive() && c.Reign.Term != 0 && m.Status.Suspect == c.Reign.Term
}

// holderGivesUp reports whether the holder of a quorum reign lives and says that it is
// primary no more. Then there is nothing to hear from it, and a member whose server is
// down need not wait for that: it is a former primary that is to be rejoined, and a rule
// may still count on what it has.
func holderGivesUp(c *Cluster) bool {
	old := c.Member(c.Reign.Holder)
	return old != nil && old.suspects(c)
}

// canOutvote reports whether an election against the holder of a quorum reign
// can succeed, so that turning away from it makes sense: it is doubted enough,
// and an operator approves where that is needed. A holder that says itself
// that it is primary no more loses nothing by it.
func canOutvote(c *Cluster) bool {
	return suspected(c) && (!c.Settings.Approve || c.Approved() || c.RequestRev != 0 || holderGivesUp(c))
}

// suspected reports whether the members that doubt the holder of a quorum reign
// are enough for every rule, and at least two where two could judge.
func suspected(c *Cluster) bool {
	if !needsPromises(c) {
		return false
	}
	doubts := func(m *Member) bool { return m.suspects(c) }
	n, judges, ordered := 0, 0, false
	for i := range c.Members {
		m := &c.Members[i]
		switch {
		case m.Name == c.Reign.Holder:
			if doubts(m) {
				return true
			}
		case m.cascades(c): // it confirms nothing, so it can outvote nobody
			ordered = ordered || doubts(m)
		case doubts(m):
			n++
			judges++
		case m.Alive() && m.Known && !m.Down() && !m.Status.Dry && m.Status.Running && m.Status.State != StateRebuilding && m.Status.Data == DataPresent && m.Status.State != StateFenced && m.Status.State != StateStopping:
			judges++
		}
	}
	if (n > 0 || ordered) && orderedAway(c) && c.Request.Force {
		return true
	}
	if n == 0 {
		return false
	}
	return n >= min(2, judges) && rulesHold(c.Rules, c.Members, doubts)
}

// orderedAway reports whether a failover was ordered that the holder cannot
// carry out itself, because its node is gone.
func orderedAway(c *Cluster) bool {
	old := c.Member(c.Reign.Holder)
	return c.RequestRev != 0 && c.Request.Kind == RequestFailover && (old == nil || !old.Alive())
}

// vacant reports whether an election may be held.
func (d *decider) vacant() bool {
	if d.staysOut() {
		return false
	}
	if needsPromises(d.c) {
		return canOutvote(d.c) && (d.suspect() || d.cascades())
	}
	return d.c.GrantRev == 0 && (d.c.Reign.Holder == d.in.Self.Name || oldPrimaryStopped(d.c)) && !d.pledged()
}

// suspect reports whether this member doubts the holder of the newest reign.
func (d *decider) suspect() bool {
	r, o := &d.c.Reign, &d.in.View.Obs
	if !needsPromises(d.c) {
		return false
	}
	if r.Holder == d.in.Self.Name {
		return (d.m.State == StateStandby || d.m.State == StateElecting) && d.fresh() && !d.mayWrite()
	}
	if d.m.State != StateElecting && d.cascades() && (d.staysOut() || !orderedAway(d.c)) {
		return false // it hears its parent, not the holder
	}
	switch d.m.State {
	case StateElecting:
		return d.m.Doubt == r.Term // it has turned away, or is about to
	case StateStandby:
		if d.looksAgain() && d.m.Published.Suspect == r.Term {
			return true // it stands by that until it knows better: who takes it back for a moment ends an election
		}
		if !d.fresh() || o.Data != DataPresent || o.Writable || !o.Answers && (o.Running || !holderGivesUp(d.c)) {
			return false // what it hears says nothing
		}
	case StateRebuilding:
		if !d.fresh() || o.Data != DataPresent {
			return false
		}
	default:
		return false
	}
	old := d.c.Member(r.Holder)
	switch {
	case holderGivesUp(d.c), orderedAway(d.c):
		return true
	case !r.Promoted:
		return old == nil || !old.Alive() // nobody was to hear from its server yet
	}
	last, limit := d.lastSeen(), patience(old, r, &d.set)
	return (d.alarmed() || d.reached(last.Add(limit))) && d.in.View.ObsBegan.Sub(last) >= limit
}

// notePromotion gives a standby time to connect when a long promotion has ended. The holder's
// server may have been down for most of it, and nobody was to hear from it yet: that silence is
// no reason to outvote it, or to rejoin.
func (d *decider) notePromotion() {
	m, r := &d.m, &d.c.Reign
	ended := r.Promoted && m.Awaited == r.Term
	if m.Awaited = 0; !r.Promoted {
		m.Awaited = r.Term
	}
	if !ended || m.State != StateStandby || d.set.Arbitration != ArbitrationGrant || m.DrySince == 0 {
		return
	}
	m.DrySince = max(m.DrySince, d.now.Add(-d.set.RejoinAfter/2))
	if heard := d.now.Add(-d.set.SuspectAfter / 2); m.Heard < heard && needsPromises(d.c) {
		m.Heard, m.Back, m.ObserveAt = heard, d.now, d.now // as when a primary's server is back
	}
}

// noteStarted gives a standby whose server was started just now the time to connect. The
// silence while that server was down says nothing about the primary.
func (d *decider) noteStarted(o *Outcome) {
	if o.Kind == ActStart && o.Result == ResultDone && d.m.State == StateStandby && d.holderServes() {
		d.m.Heard = d.now
	}
}

// noteHeard notes the last sign of life of the upstream.
//
// When a stream was watched its end was told at once, so there was one until a moment ago,
// although nobody has looked meanwhile. A receiver that gave up a silent upstream has ended,
// too: the engine says for how long that was silent, or it was not before SuspectAfter.
func (d *decider) noteHeard() {
	o, m := &d.in.View.Obs, &d.m
	if !needsPromises(d.c) || !d.fresh() {
		return
	}
	if o.Streaming && o.Upstream == d.c.Reign.Holder {
		if tooPatient(o, d.set.SuspectAfter) {
			m.Heard = max(m.Heard, d.in.View.ObsBegan) // an idle primary is asked too rarely to be judged
		}
		m.Heard, m.Watched = max(m.Heard, d.in.View.ObsBegan.Add(-o.Silent)), o.Watched
		return
	}
	if o.Recovering && m.State == StateStandby && d.holderServes() {
		m.Heard = max(m.Heard, d.in.View.ObsBegan) // it connects only after it has read its own WAL
	}
	if m.Watched && (o.Silent > 0 || d.in.View.ObsBegan < m.Heard.Add(d.set.SuspectAfter)) {
		m.Heard = max(m.Heard, d.in.View.ObsBegan.Add(-max(o.Silent, d.set.SuspectAfter/5)))
	}
	m.Watched = false
}

// alarmed reports whether the engine pokes when the stream ends and when it has been silent
// for long enough to doubt the upstream. Until then there is nothing to look for.
func (d *decider) alarmed() bool {
	a := d.in.View.Obs.Alarm
	return d.m.Watched && a > 0 && a <= d.set.SuspectAfter && !d.set.AskPrimary
}

// watchful is how often a standby looks whether the upstream lives.
func (d *decider) watchful() (time.Duration, bool) {
	if d.m.State != StateStandby || !needsPromises(d.c) || !d.c.Reign.Promoted || d.c.Reign.Holder == d.in.Self.Name || d.cascades() {
		return 0, false
	}
	if d.alarmed() {
		return 0, false
	}
	if d.m.Watched && !d.set.AskPrimary {
		// Only silence has to be looked for, and it is long enough then and not before.
		return max(d.m.Heard.Add(d.set.SuspectAfter).Sub(d.in.View.ObsBegan), 20*time.Millisecond), true
	}
	if d.now.Sub(d.lastSeen()) > d.set.SuspectAfter/2 {
		return max(d.set.SuspectAfter/20, 20*time.Millisecond), true
	}
	return d.set.SuspectAfter / 5, true
}

// electionFailed reports whether an election against the holder of a quorum
// reign has failed: the holder may be well, and needs its standbys. One that says
// itself that it is primary no more does not: then the election lasts until it
// succeeds.
func (d grantArbiter) electionFailed() bool {
	if !needsPromises(d.c) || d.m.FreeSince == 0 || holderGivesUp(d.c) {
		return false
	}
	return d.reached(d.m.FreeSince.Add(d.set.ElectionWait + 8*d.set.StoreLimit))
}

// mayAttach reports whether this member may receive WAL from the holder: not
// while its record may promise the contrary, and not on the strength of
// records that are older than the taking back of that promise.
//
// This holds in all reigns: one that is none of quorum now may be one again
// before the promise is forgotten by those who count it.
func (d *decider) mayAttach() bool {
	return d.m.PublishedRev != 0 && d.c.Revision >= d.m.PublishedRev && d.m.Promised <= d.c.Reign.Term && d.keepsUpstream()
}

// reliesOnStandbys reports whether this node's server may accept writes although its
// lease may be over: it can acknowledge only what its standbys confirm, and
// the records say that nothing but their promises ends the reign.
func (d *decider) reliesOnStandbys() bool {
	return d.m.Quorum && (d.m.State == StatePrimary || d.m.State == StateDemoting)
}

// lapsed reports whether the grant of a holder that relies on its standbys, or on pledges,
// has ended with its lease, and nobody else has begun a reign.
func (d *decider) lapsed() bool {
	return (d.reliesOnStandbys() && d.c.Reign.Quorum || d.m.Pledge.Unleased) && d.c.GrantRev == 0 && d.myReign()
}

// resume takes the grant again, with the next term, after it has lapsed. The
// server does not notice.
func (d grantArbiter) resume() {
	if d.m.Loaded {
		d.acquire("resumed", 0)
	}
}

// quorumNext reports whether the next reign of this node may be a quorum reign
// from its beginning. A server that is, or was left, a primary may have any
// synchronous set in force, unless its reign was one already.
func (d grantArbiter) quorumNext() bool {
	r := &d.c.Reign
	if d.m.Quorum && d.lapsed() {
		return true
	}
	return d.set.Durability.Quorum && (d.in.View.Obs.Role != RolePrimary || r.Quorum && r.Holder == d.in.Self.Name)
}

// recorded reports whether the synchronous set in force demands something and
// is on record, and that this WAL was written asynchronously for a while is not
// any more: then the standbys know all that was acknowledged.
func (d *decider) recorded() bool {
	o, me := &d.in.View.Obs, d.in.Self.Name
	if o.Unconfirmed {
		return false
	}
	return !d.m.SyncDoubt && o.Sync.K > 0 && hasRule(d.c.Rules, ruleOf(me, o.Sync)) && !hasRule(d.c.Rules, SyncRule{Primary: me})
}

// byQuorum reports whether the settings want the standbys to decide, and there
// are standbys that confirm.
func (d grantArbiter) byQuorum() bool { return d.set.Durability.Quorum && d.copies() > 0 }

// reignKept reports whether the reign is on record as keepReign wants it, as far as the
// rest of a primary's duty has to wait for that.
func (d grantArbiter) reignKept() bool {
	return !d.lapsed() && (d.m.ReignRev != 0 || d.m.Quorum && !d.byQuorum())
}

// keepReign keeps the record of the reign as the settings want it. The record says quorum before this node
// relies on it, and this node has ceased to rely before the record says no.
func (d grantArbiter) keepReign() {
	m, want := &d.m, d.byQuorum()
	if m.Quorum && !d.recorded() {
		m.Quorum = false // somebody else changed the set
		d.again()        // the deadline counts again
	}
	if m.Quorum && !want && !d.lapsed() {
		if d.now >= m.Deadline() || !d.firesInTime() {
			return // not before the lease holds again, and the watchdog goes by it
		}
		m.Quorum = false
		d.again()
	}
	rely := want && !m.Loose && d.recorded()
	if rely {
		d.settleRules()
		rely = d.rulesSure()
	}
	switch {
	case d.lapsed():
		d.resume()
	case m.ReignRev == 0, d.c.Reign.Quorum && !want && !m.Quorum, rely && !m.Quorum, d.listChanges(), d.c.Reign.Hush != 0 && d.now >= m.Hush && rely == m.Quorum:
		d.recordReign(rely)
	}
}

// A second view of the primary (Settings.AskPrimary). The WAL is one way on
// which a standby hears of the primary's server, and that way can break alone:
// a receiver that hangs, a firewall that forgets a quiet connection. So a
// standby that hears nothing asks the server over a session before it doubts.
//
// What it sees there can only keep it from doubting (V1), and not for longer
// than HangLimit after the WAL has fallen silent (V2): a server that answers
// and sends no WAL to anybody acknowledges nothing. So no answer, and no lie,
// moves the primary; and one that tells of a dead server that it lives
// delays what the WAL tells.
//
// Without that setting only a refusal counts, and the server is asked only when the stream has
// ended: one that turns its standbys away, because the role has expired, or somebody has
// exchanged the rules or the password, is well otherwise. A refusal does not show whether that
// server can write. So it counts while the holder's node says that it does, and no probe says
// otherwise. And it counts for HangLimit (V2), because nothing is acknowledged meanwhile: rules
// that the holder's node cannot mend are other ones on the next primary. Only a member whose own
// server would turn the others away as well has nothing to offer, and waits for an operator.

// lastSeen is the last sign of life of the holder's server, over either way.
func (d *decider) lastSeen() Instant {
	switch {
	case d.m.SeenTerm != d.c.Reign.Term, !d.set.AskPrimary && !d.holderServes():
		return d.m.Heard
	case d.m.Shared && !d.set.AskPrimary:
		return max(d.m.Heard, d.m.Seen)
	}
	return max(d.m.Heard, min(d.m.Seen, d.m.Heard.Add(d.set.HangLimit)))
}

// refusedAt is when the holder's server last turned this member away; 0 for never.
func (d *decider) refusedAt() Instant {
	if d.set.AskPrimary || d.m.SeenTerm != d.c.Reign.Term {
		return 0
	}
	return d.m.Seen
}

// holderServes reports whether the holder's node lives and says that its server accepts
// writes, and none of its probes knows better.
func (d *decider) holderServes() bool {
	r := &d.c.Reign
	old := d.c.Member(r.Holder)
	if old == nil || !old.Alive() {
		return false
	}
	s := &old.Status
	return s.Instance == r.Instance && s.State == StatePrimary && s.Writable && s.Health.Lost == "" && s.Health.Unfit == ""
}

// mayBeRefused reports whether it is worth to ask whether the holder's server turns this one away.
func (d *decider) mayBeRefused() bool {
	o := &d.in.View.Obs
	return d.in.Self.CanAskRefusal && d.fresh() && o.Answers && !o.Streaming && o.Upstream == d.c.Reign.Holder &&
		(d.m.Shared || d.now < d.m.Heard.Add(d.set.HangLimit)) && d.holderServes()
}

// ask orders the next question, when half of SuspectAfter has passed in
// silence: as long as WAL comes nobody asks.
func (d *decider) ask() {
	if d.set.AskPrimary && !d.in.Self.CanAsk || !d.idle(LaneAsk) {
		return
	}
	if _, ok := d.watchful(); !ok || !d.set.AskPrimary && !d.mayBeRefused() {
		return
	}
	holder := d.c.Member(d.c.Reign.Holder)
	if holder == nil || !holder.Known || holder.Status.Address == "" {
		return
	}
	due := max(d.m.Heard.Add(d.set.SuspectAfter/2), d.m.AskAt)
	if d.now < due {
		d.at(due)
		return
	}
	d.m.Asked, d.m.AskAt = d.c.Reign.Term, d.now.Add(max(d.set.SuspectAfter/5, 50*time.Millisecond))
	d.order(Action{Kind: ActAsk, Term: d.c.Reign.Term, Upstream: d.upstream(holder), Limit: d.set.StoreLimit, Refusal: !d.set.AskPrimary})
}

// absorbAsk notes that the server has answered. What it was at the time of the
// question is known, not what it is now.
func (d *decider) absorbAsk(o *Outcome) {
	if o.Result != ResultDone {
		return
	}
	if d.m.SeenTerm != d.m.Asked {
		d.m.Seen, d.m.SeenTerm = 0, d.m.Asked
	}
	if o.Admitted && d.m.Shared {
		d.m.Heard = max(d.m.Heard, o.Began) // the refusal is over, and only now can the receiver connect
	}
	d.m.Seen, d.m.Shared = max(d.m.Seen, o.Began), o.Shared
}
