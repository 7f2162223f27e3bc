// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import "time"

// In quorum mode, the synchronous standbys, rather than the primary's lease, determine which member
// is primary (docs/internals/quorum-proof.md#promise-election).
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
	n := 0
	judges := 0
	ordered := false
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

// failureDetector decides whether this standby suspects that a primary in quorum mode has failed.
type failureDetector struct {
	*round
	*failureDetectorState

	server observer

	publisher *publisherState
	rejoin    *rejoinerState
	stream    *walStreamState
}

type failureDetectorState struct {
	heardAt            Instant // last sign of life from the WAL stream
	streamWatched      bool    // see Observation.Watched
	pingedTerm         Term
	nextPingAt         Instant
	answeredAt         Instant // when the latest answered ping was sent
	answeredTerm       Term
	portClosedAt       Instant
	rejectedEverywhere bool // the local server rejects this member's login too
	loginAccepted      bool
	electionTerm       Term // the term that this member has tried to end
}

// suspects reports whether this member suspects that the primary of the latest term has failed.
func (fd *failureDetector) suspects() bool {
	r, o := &fd.c.Reign, &fd.in.View.Obs
	if !needsPromises(fd.c) {
		return false
	}
	if r.Holder == fd.in.Self.Name {
		return (fd.state == StateStandby || fd.state == StateElecting) && fd.server.fresh() && !fd.server.mayWrite()
	}
	if fd.state != StateElecting && fd.cascades() && (fd.staysOut() || !replacementRequested(fd.c)) {
		return false // a cascade standby receives WAL from its parent, not from the holder
	}
	switch fd.state {
	case StateElecting:
		return fd.electionTerm == r.Term // this member has detached, or is about to
	case StateStandby:
		if fd.server.obsolete() && fd.publisher.published.Suspect == r.Term {
			return true // keep the suspicion until the next observation; withdrawing it briefly would abort an election
		}
		// A former primary keeps its server stopped until it can rejoin, so only an operator can make it vote.
		overruled := replacementRequested(fd.c) && fd.c.Request.Force
		silent := !o.Answers && (o.Running || !(holderGivesUp(fd.c) || overruled))
		if !fd.server.fresh() || o.Data != DataPresent || o.Writable || silent {
			return false // this member's observation says nothing about the holder
		}
	case StateRebuilding:
		if !fd.server.fresh() || o.Data != DataPresent {
			return false
		}
		if fd.rejoin.hold.Held && fd.holderServes() {
			return false // the member is not streaming because it refuses to
		}
	default:
		return false
	}
	old := fd.c.Member(r.Holder)
	switch {
	case holderGivesUp(fd.c), replacementRequested(fd.c):
		return true
	case !r.Promoted:
		return old == nil || !old.Alive() // no WAL was expected from the holder's server yet
	}
	last, limit := fd.lastSeen(), patience(old, r, &fd.set)+fd.switchoverGrace(old)
	if limit == fd.set.SuspectAfter && fd.serverGone() {
		limit /= 2 // half the time is enough for a running manager to announce a restart
	} else if fd.awaitsFirstStream() {
		limit += fd.set.TTL // its login may be queued behind those of all clients
	}
	limit += fd.failoverLimit().delay
	return (fd.engineNotifies() || fd.reached(last.Add(limit))) && fd.in.View.ObsBegan.Sub(last) >= limit
}

// awaitsFirstStream reports whether this member has yet to connect to a new primary that its manager
// reports as healthy.
func (fd *failureDetector) awaitsFirstStream() bool {
	at, connected := fd.in.View.Obs.Timeline, fd.stream.upstreamAliveAt >= fd.since
	return at != 0 && at < fd.c.Reign.Timeline && !connected && fd.holderServes()
}

// serverGone reports whether the holder's host has refused a connection since the stream ended, and
// the holder's manager has not reported that its server is down.
func (fd *failureDetector) serverGone() bool {
	refused := fd.pingedTerm == fd.c.Reign.Term && fd.portClosedAt > fd.lastSeen()
	return refused && !fd.in.View.Obs.Streaming && fd.holderServes()
}

// engineNotifies reports whether the engine notifies the manager both when WAL streaming ends and
// when the upstream has been silent for too long. If so, no polling is needed.
func (fd *failureDetector) engineNotifies() bool {
	a := fd.in.View.Obs.Alarm
	return fd.streamWatched && a > 0 && a <= fd.set.SuspectAfter && !fd.set.AskPrimary
}

// pollInterval returns how often a standby must check that its upstream is alive, if such checks are
// needed.
func (fd *failureDetector) pollInterval() (time.Duration, bool) {
	followsQuorumPrimary := fd.state == StateStandby && needsPromises(fd.c) && fd.c.Reign.Promoted && fd.c.Reign.Holder != fd.in.Self.Name
	if !followsQuorumPrimary || fd.cascades() {
		return 0, false
	}
	if fd.engineNotifies() {
		return 0, false
	}
	if fd.streamWatched && !fd.set.AskPrimary {
		// The engine reports a closed stream, so poll only to detect a silent upstream. The next
		// poll is due when SuspectAfter would expire.
		return max(fd.heardAt.Add(fd.set.SuspectAfter).Sub(fd.in.View.ObsBegan), 20*time.Millisecond), true
	}
	if fd.now.Sub(fd.lastSeen()) > fd.set.SuspectAfter/2 {
		return max(fd.set.SuspectAfter/20, 20*time.Millisecond), true
	}
	return fd.set.SuspectAfter / 5, true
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
func (fd *failureDetector) lastSeen() Instant {
	switch {
	case fd.answeredTerm != fd.c.Reign.Term, !fd.set.AskPrimary && !fd.holderServes():
		return fd.heardAt
	case fd.rejectedEverywhere && !fd.set.AskPrimary, fd.rejectedForTimeline():
		return max(fd.heardAt, fd.answeredAt)
	}
	return max(fd.heardAt, min(fd.answeredAt, fd.heardAt.Add(fd.set.HangLimit)))
}

// rejectedForTimeline reports whether the holder's server accepts this member's login, and the
// member has still not reached its timeline. The server is then not silent; the member must rejoin.
func (fd *failureDetector) rejectedForTimeline() bool {
	o := &fd.in.View.Obs
	answers := fd.answeredTerm == fd.c.Reign.Term && fd.loginAccepted
	return answers && fd.state == StateStandby && o.Timeline != 0 && o.Timeline < fd.c.Reign.Timeline
}

// refusedAt returns when the holder's server last rejected this member's login, or 0.
func (fd *failureDetector) refusedAt() Instant {
	if fd.set.AskPrimary || fd.loginAccepted || fd.answeredTerm != fd.c.Reign.Term {
		return 0
	}
	return fd.answeredAt
}

// mayBeRefused reports whether it is worth checking if the holder's server rejects this member.
func (fd *failureDetector) mayBeRefused() bool {
	o := &fd.in.View.Obs
	cannotConnect := fd.server.fresh() && o.Answers && !o.Streaming && o.Upstream == fd.c.Reign.Holder
	stillOpen := fd.rejectedEverywhere || fd.rejectedForTimeline() || fd.now < fd.heardAt.Add(fd.set.HangLimit)
	return fd.in.Self.CanAskRefusal && cannotConnect && stillOpen && fd.holderServes()
}

// ping pings the holder's server after half of SuspectAfter has passed in silence. No pings are sent
// while WAL arrives.
func (fd *failureDetector) ping() {
	if (fd.set.AskPrimary && !fd.in.Self.CanAsk) || !fd.idle(LaneAsk) {
		return
	}
	if _, ok := fd.pollInterval(); !ok || (!fd.set.AskPrimary && !fd.mayBeRefused()) {
		return
	}
	holder := fd.c.Member(fd.c.Reign.Holder)
	if holder == nil || !holder.Known || holder.Status.Address == "" {
		return
	}
	due := max(fd.heardAt.Add(fd.set.SuspectAfter/2), fd.nextPingAt)
	if !fd.reached(due) {
		return
	}
	fd.pingedTerm, fd.nextPingAt = fd.c.Reign.Term, fd.now.Add(max(fd.set.SuspectAfter/5, 50*time.Millisecond))
	fd.order(Action{Kind: ActAsk, Term: fd.c.Reign.Term, Upstream: fd.upstreamOf(holder), Limit: fd.set.StoreLimit, Refusal: !fd.set.AskPrimary})
}

// recallElection restores electionTerm from the status that an earlier run published.
func (fd *failureDetector) recallElection() {
	if me := fd.c.Member(fd.in.Self.Name); fd.electionTerm == 0 && me != nil && (me.Status.Suspect == fd.c.Reign.Term || me.Status.Final == fd.c.Reign.Term+1) {
		fd.electionTerm = fd.c.Reign.Term // this manager detached the standby before it was restarted
	}
}

// switchoverGrace returns how much longer the holder may be silent while it stops its server for a
// switchover. WAL streaming ends some time before the server process exits, and the holder cannot
// release the grant until the process has exited.
func (fd *failureDetector) switchoverGrace(old *Member) time.Duration {
	requested := fd.c.RequestRev != 0 && fd.c.Request.Kind == RequestSwitchover
	stopping := old != nil && old.Alive() && old.Status.State == StateDemoting
	if !requested || !stopping {
		return 0
	}
	return 3 * fd.set.SuspectAfter
}

// noteStarted gives a newly started standby time to connect. Messages missed while the standby was
// down do not indicate that the primary has failed.
//
// An engine may also restart the server to follow another upstream. Only the duration of that action is
// excused, so a standby that follows a dead primary again and again still comes to suspect it. That also applies to
// an action that has failed, because the server may go on starting after a timeout.
func (fd *failureDetector) noteStarted(o *Outcome) {
	if fd.state != StateStandby || !fd.holderServes() {
		return
	}
	switch {
	case o.Kind == ActStart && o.Result == ResultDone:
		fd.heardAt = fd.now
	case o.Kind == ActStart, o.Kind == ActFollow:
		fd.heardAt = min(fd.heardAt.Add(o.Ended.Sub(o.Began)), fd.now)
	}
}

// learn records the last sign of life from the upstream.
//
// If the engine watches the stream, it reports a disconnect immediately, so the stream can be
// assumed alive until then even if it was not observed recently. The exception is a receiver that
// timed out on a silent upstream. In that case either the engine reports how long the upstream was
// silent, or SuspectAfter has already elapsed.
func (fd *failureDetector) learn() {
	o := &fd.in.View.Obs
	if !needsPromises(fd.c) || !fd.server.fresh() {
		return
	}
	if o.Streaming && o.Upstream == fd.c.Reign.Holder {
		if receiverTimeoutTooLong(o, fd.set.SuspectAfter) {
			fd.heardAt = max(fd.heardAt, fd.in.View.ObsBegan) // an idle primary is pinged so rarely that silence does not indicate a failure
		}
		silent := o.Silent
		if o.Alarm == 1 && !fd.set.AskPrimary { // the engine knows only that the receiver has not timed out yet
			silent = fd.set.SuspectAfter - fd.set.SuspectAfter/5
		}
		fd.heardAt, fd.streamWatched = max(fd.heardAt, fd.in.View.ObsBegan.Add(-silent)), o.Watched
		return
	}
	replays := o.Recovering || (fd.awaitsFirstStream() && o.Applied.Behind(o.LSN) > MiB)
	starts := o.Running && !o.Answers && !fd.streamWatched
	if (replays || starts) && fd.state == StateStandby && fd.holderServes() {
		fd.heardAt = max(fd.heardAt, fd.in.View.ObsBegan) // the standby connects only after it has read its own WAL
	}
	if fd.streamWatched && (o.Silent > 0 || fd.in.View.ObsBegan < fd.heardAt.Add(fd.set.SuspectAfter)) {
		fd.heardAt = max(fd.heardAt, fd.in.View.ObsBegan.Add(-max(o.Silent, fd.set.SuspectAfter/5)))
	}
	fd.streamWatched = false
}

// restartTimer gives a new standby the full timeout to connect.
func (fd *failureDetector) restartTimer() { fd.heardAt = fd.now }

// excuseSilence counts the primary as heard at t, because no WAL was expected until then.
func (fd *failureDetector) excuseSilence(t Instant) { fd.heardAt = t }

// joinElection makes the suspicion of the current term permanent while the election lasts.
func (fd *failureDetector) joinElection() { fd.electionTerm = fd.c.Reign.Term }

// absorbPing records the server's response to a ping. The response proves only that the server was
// alive when the ping was sent.
func (fd *failureDetector) absorbPing(o *Outcome) {
	fd.portClosedAt = 0
	if o.PortClosed {
		fd.portClosedAt = o.Began
	}
	if o.Result != ResultDone {
		return
	}
	if fd.answeredTerm != fd.pingedTerm {
		fd.answeredAt, fd.answeredTerm = 0, fd.pingedTerm
	}
	if o.Admitted && fd.rejectedEverywhere {
		fd.heardAt = max(fd.heardAt, o.Began) // the primary accepts logins again; the receiver could not have connected earlier
	}
	fd.answeredAt = max(fd.answeredAt, o.Began)
	fd.rejectedEverywhere = o.Shared
	fd.loginAccepted = o.Admitted
}
