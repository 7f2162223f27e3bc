// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import "time"

// In quorum mode, the synchronous standbys, rather than the primary's lease, determine which member
// is primary (docs/internals/safety.md#promise-election).
//
// A standby that receives nothing from the primary reports that it suspects a failure (Suspect). An
// election starts once the suspecting standbys could block commits under every synchronous set that
// may be in effect. Each of them then detaches from the primary and publishes its final WAL
// position (Final); this is its promise. When all but K-1 members of each set have promised, the
// old primary can no longer acknowledge writes. The standby with the furthest position has every
// write that was acknowledged.

// needsPromises reports whether ending the current term requires the standbys' votes.
func needsPromises(c *Cluster) bool { return c.Reign.Quorum && !c.Reign.Released }

// suspects reports whether the member suspects that the holder of the latest term has failed. For
// the holder itself, it returns true if the holder reports that it is no longer primary.
func (m *Member) suspects(c *Cluster) bool {
	return m.Alive() && c.Reign.Term != 0 && m.Status.Suspect == c.Reign.Term
}

// holderGivesUp reports whether, in quorum mode, the grant holder's manager is running and has
// announced that it is no longer primary. No more WAL will come from it, so a member whose own
// server is down can suspect it without waiting for a timeout. This matters for a former primary
// that is waiting to rejoin, because a synchronous rule may still rely on its data.
func holderGivesUp(c *Cluster) bool {
	old := c.Member(c.Reign.Holder)
	return old != nil && old.suspects(c)
}

// canOutvote reports whether an election to replace a quorum-mode primary can succeed. Standbys
// should detach from the primary only in that case. Enough members must suspect the primary. If the
// settings require approval, an operator must also have given it, unless the primary has already
// stepped down.
func canOutvote(c *Cluster) bool {
	approved := !c.Settings.Approve || c.Approved() || c.RequestRev != 0
	return suspected(c) && (approved || holderGivesUp(c))
}

// suspected reports whether enough members suspect that a quorum-mode primary has failed. The
// number must be sufficient under every synchronous rule. If two or more members are able to
// monitor the primary, at least two must suspect it.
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
		case m.cascades(c): // a cascade standby confirms no writes, so it has no vote
			ordered = ordered || doubts(m)
		case doubts(m):
			n++
			judges++
		case m.canJudgePrimary():
			judges++
		}
	}
	if (n > 0 || ordered) && replacementRequested(c) && c.Request.Force {
		return true
	}
	if n == 0 {
		return false
	}
	return n >= min(2, judges) && rulesHold(c.Rules, c.Members, doubts)
}

// canJudgePrimary reports whether a member would notice that the primary is gone.
func (m *Member) canJudgePrimary() bool {
	s := &m.Status
	managed := m.Alive() && m.Known && !m.Down()
	streams := s.Running && s.Data == DataPresent && !s.Dry
	return managed && streams && !oneOf(s.State, StateRebuilding, StateFenced, StateStopping)
}

// replacementRequested reports whether a failover was requested that the holder cannot execute itself,
// because its manager is gone.
func replacementRequested(c *Cluster) bool {
	old := c.Member(c.Reign.Holder)
	return c.RequestRev != 0 && c.Request.Kind == RequestFailover && (old == nil || !old.Alive())
}

// vacant reports whether an election may be held.
func (d *decider) vacant() bool {
	if d.staysOut() {
		return false
	}
	if needsPromises(d.c) && d.pledged() {
		return false // E2: after a take-over, a term in quorum mode can have a list of successors
	}
	if needsPromises(d.c) {
		return canOutvote(d.c) && (d.suspect() || d.cascades())
	}
	return d.c.GrantRev == 0 && (d.c.Reign.Holder == d.in.Self.Name || oldPrimaryStopped(d.c)) && !d.pledged()
}

// suspect reports whether this member suspects that the primary of the latest term has failed.
func (d *decider) suspect() bool {
	r, o := &d.c.Reign, &d.in.View.Obs
	if !needsPromises(d.c) {
		return false
	}
	if r.Holder == d.in.Self.Name {
		return (d.m.State == StateStandby || d.m.State == StateElecting) && d.fresh() && !d.mayWrite()
	}
	if d.m.State != StateElecting && d.cascades() && (d.staysOut() || !replacementRequested(d.c)) {
		return false // a cascade standby receives WAL from its parent, not from the holder
	}
	switch d.m.State {
	case StateElecting:
		return d.m.Doubt == r.Term // this member has detached, or is about to
	case StateStandby:
		if d.observationObsolete() && d.m.Published.Suspect == r.Term {
			return true // keep the suspicion until the next observation; withdrawing it briefly would abort an election
		}
		silent := !o.Answers && (o.Running || !holderGivesUp(d.c))
		if !d.fresh() || o.Data != DataPresent || o.Writable || silent {
			return false // this member's observation says nothing about the holder
		}
	case StateRebuilding:
		if !d.fresh() || o.Data != DataPresent {
			return false
		}
		if d.m.Hold.Held && d.holderServes() {
			return false // the member is not streaming because it refuses to
		}
	default:
		return false
	}
	old := d.c.Member(r.Holder)
	switch {
	case holderGivesUp(d.c), replacementRequested(d.c):
		return true
	case !r.Promoted:
		return old == nil || !old.Alive() // no WAL was expected from the holder's server yet
	}
	last, limit := d.lastSeen(), patience(old, r, &d.set)+d.switchoverGrace(old)
	if limit == d.set.SuspectAfter && d.serverGone() {
		limit /= 2 // half the time is enough for a running manager to announce a restart
	}
	return (d.alarmed() || d.reached(last.Add(limit))) && d.in.View.ObsBegan.Sub(last) >= limit
}

// serverGone reports whether the holder's host has refused a connection since the stream ended, and
// the holder's manager has not reported that its server is down.
func (d *decider) serverGone() bool {
	refused := d.m.Asked == d.c.Reign.Term && d.m.PortClosed > d.lastSeen()
	return refused && !d.in.View.Obs.Streaming && d.holderServes()
}

// alarmed reports whether the engine notifies the manager both when WAL streaming ends and when the
// upstream has been silent for too long. If so, no polling is needed.
func (d *decider) alarmed() bool {
	a := d.in.View.Obs.Alarm
	return d.m.Watched && a > 0 && a <= d.set.SuspectAfter && !d.set.AskPrimary
}

// watchful returns how often a standby must check that its upstream is alive, if such checks are
// needed.
func (d *decider) watchful() (time.Duration, bool) {
	followsQuorumPrimary := d.m.State == StateStandby && needsPromises(d.c) && d.c.Reign.Promoted && d.c.Reign.Holder != d.in.Self.Name
	if !followsQuorumPrimary || d.cascades() {
		return 0, false
	}
	if d.alarmed() {
		return 0, false
	}
	if d.m.Watched && !d.set.AskPrimary {
		// The engine reports a closed stream, so poll only to detect a silent upstream. The next
		// poll is due when SuspectAfter would expire.
		return max(d.m.Heard.Add(d.set.SuspectAfter).Sub(d.in.View.ObsBegan), 20*time.Millisecond), true
	}
	if d.now.Sub(d.lastSeen()) > d.set.SuspectAfter/2 {
		return max(d.set.SuspectAfter/20, 20*time.Millisecond), true
	}
	return d.set.SuspectAfter / 5, true
}

// electionFailed reports whether an election to replace a quorum-mode primary has timed out. The
// timeout exists because the primary may be healthy and need its standbys to reconnect. If the
// primary has stepped down, the election continues until it succeeds.
func (d grantArbiter) electionFailed() bool {
	if !needsPromises(d.c) || d.m.FreeSince == 0 || holderGivesUp(d.c) {
		return false
	}
	return d.reached(d.m.FreeSince.Add(d.set.ElectionWait + 8*d.set.StoreLimit))
}

// mayAttach reports whether this member may receive WAL from the holder. Receiving is forbidden
// while the member's stored status may contain a promise to stay detached. It is also forbidden
// while the cached records predate the withdrawal of that promise.
//
// This also applies outside quorum mode, because the cluster may return to that mode while other
// members still count the promise.
func (d *decider) mayAttach() bool {
	return d.m.PublishedRev != 0 && d.c.Revision >= d.m.PublishedRev && d.m.Promised <= d.c.Reign.Term && d.keepsUpstream()
}

// reliesOnStandbys reports whether this node's server may accept writes even if its lease has
// expired. This is safe in quorum mode: the server acknowledges only writes that its standbys
// confirm, and the term record shows that replacing it requires their votes.
func (d *decider) reliesOnStandbys() bool {
	return d.m.Quorum && (d.m.State == StatePrimary || d.m.State == StateDemoting)
}

// lapsed reports whether the grant has expired with its lease and no other member has started a new
// term. It applies to a holder that relies on its standbys or on pledges.
func (d *decider) lapsed() bool {
	needsNoLease := (d.reliesOnStandbys() && d.c.Reign.Quorum) || d.m.Pledge.Unleased
	return needsNoLease && d.c.GrantRev == 0 && d.myReign()
}

// resume reacquires a grant that expired with its lease, and starts a new term. The server is not
// affected.
func (d grantArbiter) resume() {
	if d.m.Loaded {
		d.acquire("resumed", 0)
	}
}

// quorumNext reports whether this node's next term can begin in quorum mode. That requires knowing
// the server's active synchronous set. If the server is a primary, or last ran as one, the set is
// known only if the previous term was also in quorum mode.
func (d grantArbiter) quorumNext() bool {
	r := &d.c.Reign
	if d.m.Quorum && d.lapsed() {
		return true
	}
	return d.set.Durability.Quorum && (d.in.View.Obs.Role != RolePrimary || (r.Quorum && r.Holder == d.in.Self.Name))
}

// recorded reports whether the standbys have all acknowledged writes. Three conditions must hold:
// the active synchronous set requires confirmations, that set is recorded in the store, and no rule
// marks any of this primary's WAL as asynchronous.
func (d *decider) recorded() bool {
	o, me := &d.in.View.Obs, d.in.Self.Name
	if o.Unconfirmed {
		return false
	}
	return !d.m.SyncDoubt && o.Sync.K > 0 && hasRule(d.c.Rules, ruleOf(me, o.Sync)) && !hasRule(d.c.Rules, SyncRule{Primary: me})
}

// byQuorum reports whether the settings select quorum mode and standbys confirm writes.
func (d grantArbiter) byQuorum() bool { return d.set.Durability.Quorum && d.copies() > 0 }

// reignKept reports whether the term record, which keepReign maintains, is complete enough for the
// primary to proceed with its other work.
func (d grantArbiter) reignKept() bool {
	return !d.lapsed() && (d.m.ReignRev != 0 || (d.m.Quorum && !d.byQuorum()))
}

// keepReign keeps the term record consistent with the settings. The quorum flag is stored before
// this node relies on it, and this node stops relying on it before the flag is cleared.
func (d grantArbiter) keepReign() {
	m, want := &d.m, d.byQuorum()
	if m.Quorum && !d.recorded() {
		m.Quorum = false // the synchronous set was changed externally
		d.again()        // the lease deadline applies again
	}
	if m.Quorum && !want && !d.lapsed() {
		if d.now >= m.Deadline() || !d.firesInTime() {
			return // wait until the lease is valid again and the watchdog is bound to it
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
	case d.c.Reign.Promoted && d.in.View.Obs.Timeline > d.c.Reign.Timeline:
		// An openGauss server that crashes just after its promotion is promoted again when it restarts.
		// An unrecorded timeline would look like a restored store, and block the next election.
		d.recordReign(rely)
	}
}

// The code below is a second check of the primary (Settings.AskPrimary). The WAL stream can fail
// while the primary is healthy, for example if the receiver hangs or a firewall drops an idle
// connection. A standby that receives nothing therefore pings the server over a client session
// before suspecting it.
//
// Unless the host refuses the connection (see serverGone), the ping can only prevent suspicion
// (V1). It does so for at most HangLimit after the stream fell silent (V2), because a server that
// responds but sends no WAL acknowledges nothing. So neither a missing nor a false response can
// cause a failover. A false sign of life from a dead server only delays the failover.
//
// Without Settings.AskPrimary, the server is checked only after the stream has ended, and only a
// rejected login counts as a sign of life. A server that rejects its standbys because the role has
// expired, or the access rules or password were changed, is otherwise healthy. A rejection does not
// show whether the server can write. It therefore counts only while the primary's manager reports
// the server as writable and no probe disagrees.
//
// A rejection delays suspicion by at most HangLimit (V2). Commits are blocked during that time, and
// a failover may help, because the next primary has its own access rules. If this member's server
// would reject the standbys too, promoting it would not help, so it waits for an operator.

// lastSeen returns when the primary's server last showed that it was alive, either through the WAL
// stream or by answering a ping.
func (d *decider) lastSeen() Instant {
	switch {
	case d.m.SeenTerm != d.c.Reign.Term, !d.set.AskPrimary && !d.holderServes():
		return d.m.Heard
	case d.m.Shared && !d.set.AskPrimary, d.rejectedForTimeline():
		return max(d.m.Heard, d.m.Seen)
	}
	return max(d.m.Heard, min(d.m.Seen, d.m.Heard.Add(d.set.HangLimit)))
}

// rejectedForTimeline reports whether the holder's server accepts this member's login, and the
// member has still not reached its timeline. The server is then not silent; the member must rejoin.
func (d *decider) rejectedForTimeline() bool {
	o := &d.in.View.Obs
	answers := d.m.SeenTerm == d.c.Reign.Term && d.m.Admitted
	return answers && d.m.State == StateStandby && o.Timeline != 0 && o.Timeline < d.c.Reign.Timeline
}

// refusedAt returns when the holder's server last rejected this member's login, or 0.
func (d *decider) refusedAt() Instant {
	if d.set.AskPrimary || d.m.Admitted || d.m.SeenTerm != d.c.Reign.Term {
		return 0
	}
	return d.m.Seen
}

// holderServes reports whether the holder's manager is running and reports a writable server, and
// none of its probes disagrees.
func (d *decider) holderServes() bool {
	r := &d.c.Reign
	old := d.c.Member(r.Holder)
	if old == nil || !old.Alive() {
		return false
	}
	s := &old.Status
	healthy := s.Health.Lost == "" && s.Health.Unfit == ""
	return s.Instance == r.Instance && s.State == StatePrimary && s.Writable && healthy
}

// mayBeRefused reports whether it is worth checking if the holder's server rejects this member.
func (d *decider) mayBeRefused() bool {
	o := &d.in.View.Obs
	cannotConnect := d.fresh() && o.Answers && !o.Streaming && o.Upstream == d.c.Reign.Holder
	stillOpen := d.m.Shared || d.rejectedForTimeline() || d.now < d.m.Heard.Add(d.set.HangLimit)
	return d.in.Self.CanAskRefusal && cannotConnect && stillOpen && d.holderServes()
}

// ask pings the holder's server after half of SuspectAfter has passed in silence. No pings are sent
// while WAL arrives.
func (d *decider) ask() {
	if (d.set.AskPrimary && !d.in.Self.CanAsk) || !d.idle(LaneAsk) {
		return
	}
	if _, ok := d.watchful(); !ok || (!d.set.AskPrimary && !d.mayBeRefused()) {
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
