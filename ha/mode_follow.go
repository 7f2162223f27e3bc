// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/gausskit/gausskit/internal/compare"
	"github.com/gausskit/gausskit/internal/message/cause"
)

// Standby clusters. While this cluster follows another, the holder of the grant (the leader lock) is
// the main standby and may not accept writes. No failure causes a promotion. An election therefore
// needs no final positions and no proof that the last holder is stopped. If there are two main
// standbys, the only effect is that two servers briefly stream from the other cluster, which costs
// bandwidth.

func (d sourceArbiter) trigger() Trigger {
	o := &d.in.View.Obs
	switch d.state {
	case StateStarting:
		switch {
		case shadowed(d.in.Self, d.in.View.Cluster):
			return TriggerShadow
		case d.data.foreign():
			return TriggerForeign
		case d.server.mayWrite(), d.startup.unobservedTooLong():
			return TriggerWritable
		case d.in.View.Closing:
			return TriggerClosing
		case !d.in.View.ObsKnown || !d.server.fresh() || !d.session.recordsLoaded:
		case d.data.replaceable(), o.Data == DataBroken, o.Data == DataNone, d.job.reinitDue():
			return TriggerDiverged
		case o.Data == DataPresent && o.SystemID != "":
			return TriggerReady
		}
		return TriggerSteady
	case StateStandby:
		return d.besideMain()
	case StateRebuilding:
		leavesState := d.rejoin.done || d.in.View.Closing || d.data.foreign() || d.server.mayWrite()
		if leavesState || !d.mainDue() {
			return d.inRebuilding()
		}
		return TriggerGrantFree
	case StateElecting:
		switch {
		case d.server.otherDatabase() && !d.server.hasGivenUpData():
			return TriggerForeign
		case d.server.mayWrite():
			return TriggerWritable
		case d.mainMine():
			return TriggerMain
		case d.in.View.Closing:
			return TriggerClosing
		case !d.inProgress(ActAcquire) && !d.mainDue():
			return TriggerGrantElsewhere
		}
		return TriggerSteady
	case StatePromoting, StatePrimary:
		if d.c.Revision >= d.lock.revision { // this is now a standby cluster, so the grant no longer allows writes
			return TriggerGrantLost
		}
	}
	return d.grantArbiter.trigger()
}

// mainMine reports whether this member holds the grant, as far as it knows.
func (d sourceArbiter) mainMine() bool {
	return (d.lock.recordedAsMine() || d.lock.revision != 0) && d.lock.held()
}

// besideMain returns the trigger for a standby.
func (d sourceArbiter) besideMain() Trigger {
	switch {
	case d.data.foreign():
		return TriggerForeign
	case d.server.mayWrite():
		return TriggerWritable
	case d.lock.recordedAsMine() && d.lock.held():
		return TriggerMain
	case d.in.View.Closing:
		return TriggerClosing
	case d.mainDue():
		return TriggerGrantFree
	case d.data.replaceable() || d.server.lacksData():
		return TriggerDiverged
	case !d.engine.mustNotStartServer() && d.cannotFollowMain(), d.server.fresh() && d.job.reinitDue():
		return TriggerDiverged
	}
	return TriggerSteady
}

// inMain returns the trigger for a main standby. It also handles the moment after the Following
// record is deleted, when the grant becomes the right to be primary.
func (d grantArbiter) inMain() Trigger {
	switch {
	case d.data.foreign():
		return TriggerForeign
	case d.server.mayWrite():
		return TriggerWritable
	case !d.lock.held():
		return TriggerGrantLost
	case !d.isStandbyCluster() && d.lock.recordedAsMine():
		return TriggerGrantMine
	}
	return TriggerSteady
}

// runsAsMainStandby reports whether the member is the main standby, and its manager and server are running.
func (m *Member) runsAsMainStandby() bool {
	return m.Alive() && m.Status.State == StateMainStandby && m.Status.Data == DataPresent && m.Status.Running
}

// mainUpstream returns a standby's upstream, which is normally the main standby. The exception is a
// member that may hold the only copy of WAL that the main standby lacks.
func (d grantArbiter) mainUpstream() Upstream {
	if d.rejoin.needed || !d.mayAttach() {
		return Upstream{}
	}
	return d.upstreamOf(d.lock.leader())
}

// cannotFollowMain reports whether this member's data cannot follow the main standby.
func (d sourceArbiter) cannotFollowMain() bool {
	o, lead := &d.in.View.Obs, d.lock.leader()
	switch {
	case !d.server.fresh() || !d.data.mayRejoinFrom(lead):
		return false
	case d.rejoin.needed:
		return true
	case !o.Running || !o.Answers || d.stream.interruptedSince == 0:
		return false
	}
	if s := &lead.Status; o.LSN > s.LSN && o.Timeline >= s.Timeline && s.LSN < s.Source.LSN {
		return false // this member is ahead of a main standby that is still catching up
	}
	return d.reached(d.stream.notStreamingSince().Add(d.set.RejoinAfter))
}

// learn records when the role of main standby became vacant and available to this member.
func (d sourceArbiter) learn() {
	d.startup.noteUnobserved(d.judgesServer())
	s, next := &d.remote.source, d.c.Reign.Term+1
	switch d.state {
	case StateStandby, StateElecting, StateRebuilding:
		if !d.mainFree() {
			s.FreeSince = 0
		} else if s.FreeSince == 0 || s.FreeTerm != next {
			s.FreeSince, s.FreeTerm = d.now, next
		}
	}
}

// mainFree reports whether there is no main standby, and this member could take that role.
func (d sourceArbiter) mainFree() bool {
	ready := d.session.revision != 0 && d.session.recordsLoaded && !d.in.View.Closing && d.in.View.ObsKnown
	suitable := d.in.Self.CanSeek && (!d.server.otherDatabase() || d.server.hasGivenUpData())
	free := d.c.GrantRev == 0 || d.ownFormerGrant()
	return ready && suitable && free && !d.c.Pause.Stopped
}

// mainDue reports whether it is this member's turn to become the main standby. The best candidate
// may proceed immediately, and each further candidate waits StoreLimit longer than the one before
// it.
func (d sourceArbiter) mainDue() bool {
	s := &d.remote.source
	r := &d.c.Reign
	me := d.in.Self.Name
	if !d.mainFree() || d.c.awaitsMembers() {
		return false
	}
	if d.ownFormerGrant() {
		return true
	}
	rank := slices.Index(mainOrder(d.c), me)
	if rank < 0 || (d.c.holdsRoles() && r.Holder != me && !d.changeRequested()) {
		return false
	}
	return d.reached(s.FreeSince.Add(time.Duration(rank) * d.set.StoreLimit))
}

// mainOrder lists the candidates for main standby, best first: the requested member, then the one
// with the most WAL, because the others must wait for the main standby to catch up.
func mainOrder(c *Cluster) []MemberID {
	r, to := &c.Reign, c.Reign.To
	if c.Pause.Starting {
		to = cmp.Or(to, r.Holder)
	}
	if c.RequestRev != 0 && c.Request.Kind <= RequestFailover && c.Request.To != "" {
		to = c.Request.To
	}
	var able []*Member
	for i := range c.Members {
		if m := &c.Members[i]; (fitness{purpose: toBeMain}).judge(c, m) == ReasonEligible {
			able = append(able, m)
		}
	}
	slices.SortFunc(able, func(a, b *Member) int {
		s, t := &a.Status, &b.Status
		return cmp.Or(
			-compare.Bools(a.Name == to, b.Name == to),
			-compare.Bools(a.hasCompleteData(), b.hasCompleteData()),
			compare.Bools(r.Lost && a.Name == r.Holder, r.Lost && b.Name == r.Holder),
			-compare.Bools(a.couldLead(c), b.couldLead(c)),
			-a.position().compare(b.position()),
			-cmp.Compare(s.Tags.Priority, t.Tags.Priority),
			strings.Compare(string(a.Name), string(b.Name)),
		)
	})
	return convert(able, func(m *Member) MemberID { return m.Name })
}

// hasCompleteData reports whether a member has a complete database that is not being rebuilt.
func (m *Member) hasCompleteData() bool {
	return m.Status.Data == DataPresent && m.Status.State != StateRebuilding
}

// nextMain returns a member with a complete database that could replace the main standby.
func (d sourceArbiter) nextMain() MemberID {
	for _, name := range mainOrder(d.c) {
		if m := d.c.Member(name); name != d.in.Self.Name && m.hasCompleteData() && m.Status.Running {
			return name
		}
	}
	return ""
}

// seek queries the other cluster's servers if the next query is due.
func (rc *remoteCluster) seek(addresses []string) {
	if !rc.idle(LaneAsk) {
		return
	}
	if !rc.reached(rc.source.AskAt) {
		return
	}
	s := &rc.links
	if slices.ContainsFunc(s.Found, func(a string) bool { return slices.Contains(addresses, a) }) {
		s.Found = slices.DeleteFunc(slices.Clone(s.Found), func(a string) bool { return slices.Contains(addresses, a) })
	}
	s.Asked = append(slices.Clip(addresses), s.Found...)
	// Allow extra time, because a distant site may be slow to respond and this query blocks no other
	// action.
	rc.order(Action{Kind: ActSeek, Seek: s.Asked, Limit: rc.set.StoreLimit + time.Second})
}

// mostLinked limits how many discovered servers of another cluster are queried.
const mostLinked = 8

// followLinks finds the other cluster's primary through the upstreams that its standbys report. The
// recorded addresses may lack that primary if the other cluster has added a server or changed an
// address. A server discovered this way counts only if it is a primary and is not this cluster's own
// primary. The other cluster may know this cluster's primary under a different address, so the two
// primaries are distinguished by timeline, which is unique to each promotion. The second result
// lists the addresses to query in addition to the recorded ones.
func (rc *remoteCluster) followLinks(peers []Peer, systemID string) (known []Peer, next []string) {
	s := &rc.links
	linked := func(p Peer) bool { return slices.Contains(s.Found, p.Address) }
	alien := func(p Peer) bool { return systemID != "" && p.SystemID != systemID }
	own := func(p Peer) bool {
		mayBeOwn := rc.watchesPartner() || (rc.preparesToFollow() && p.SystemID == rc.in.View.Obs.SystemID)
		return mayBeOwn && (p.Timeline == rc.in.View.Obs.Timeline || p.Timeline == rc.c.Reign.Timeline)
	}
	known = slices.DeleteFunc(slices.Clone(peers), func(p Peer) bool { return linked(p) && (!p.Writable || alien(p) || own(p)) })
	also := func(address string) {
		named := slices.Contains(s.Asked, address) && !slices.Contains(s.Found, address)
		isNew := address != "" && !named && !slices.Contains(next, address)
		if isNew && len(next) < mostLinked && rc.c.ownAddress(&Source{Addresses: []string{address}}) == "" {
			next = append(next, address)
		}
	}
	if !slices.ContainsFunc(known, func(p Peer) bool { return p.Writable && !linked(p) }) {
		for _, p := range known {
			if linked(p) {
				also(p.Address)
			}
		}
		for _, p := range peers {
			if !alien(p) {
				also(p.Upstream)
			}
		}
	}
	return known, next
}

// absorbSeek records the result of querying the other cluster.
func (rc *remoteCluster) absorbSeek(o *Outcome) {
	s, obs := &rc.source, &rc.in.View.Obs
	every := rc.set.Heartbeat
	beside := rc.watchesPartner()
	if o.Result != ResultDone && !beside { // a failure to query says nothing about the other cluster
		s.AskAt = rc.now.Add(every / 4)
		return
	}
	id := rc.c.Identity.SystemID
	if q := &rc.c.Request; rc.c.RequestRev != 0 && q.Kind == RequestFollow && q.Replace {
		id = "" // accept any database
	}
	peers, next := rc.followLinks(o.Peers, id)
	more := len(next) > len(rc.links.Found)
	rc.links.Found = next
	if more { // query the newly discovered servers before using the result
		s.AskAt = rc.now
		return
	}
	stay := rc.sourcePrimaryIsSlow(peers)
	s.Best, s.Far, s.Alien = choosePeer(peers, id, obs)
	if !s.Best.Writable && !beside {
		every /= 4 // poll faster, so that the other cluster's next primary does not have to wait
	}
	s.LookedAt, s.AskAt = o.Began, rc.now.Add(every)
	if s.Best.Writable {
		s.Told = s.Best
		if rc.state == StateMainStandby {
			rc.noteAnswer(o.Began)
		} else {
			s.Awaited, s.Safe = sourceMark{}, sourceMark{}
		}
	} else if stay {
		s.Best = Peer{Address: s.Told.Address}
	}
	switch {
	case s.Best.Writable, beside && s.Far.Address != "", stay && rc.streamsFrom(s.Told.Address):
		s.LostSince, s.LostWall = 0, 0
	case s.LostSince == 0:
		s.LostSince, s.LostWall = max(o.Began, 1), rc.in.View.Wall
	}
}

// sourcePrimaryIsSlow reports whether the primary that this main standby follows has failed to
// answer a query but still sends WAL. The main standby then keeps its upstream, because openGauss
// must restart to follow a standby, and must restart again to return to the primary.
//
// If the primary streams only to its own standbys, the main standby waits at most HangLimit, because
// the primary may be unreachable from this site. A requested promotion needs the standbys' WAL
// immediately.
func (rc *remoteCluster) sourcePrimaryIsSlow(peers []Peer) bool {
	s := &rc.source
	primary := s.Told.Address
	followed := rc.state == StateMainStandby && s.Best.Address == primary && slices.Contains(rc.links.Asked, primary)
	answered := slices.ContainsFunc(peers, func(p Peer) bool { return p.Address == primary })
	if !followed || answered || rc.c.requested(RequestPromote) {
		return false
	}
	if rc.streamsFrom(primary) {
		return true
	}
	recent := s.LostSince == 0 || rc.now.Sub(s.LostSince) < rc.set.HangLimit
	return recent && slices.ContainsFunc(peers, func(p Peer) bool { return p.Upstream == primary })
}

// streamsFrom reports whether this member's server is receiving WAL from the given address.
func (rc *remoteCluster) streamsFrom(address string) bool {
	o := &rc.in.View.Obs
	return o.Streaming && o.Address == address && o.Silent < rc.set.HangLimit
}

// choosePeer selects the server to follow: the primary, or the one on the latest timeline if there
// are several. Without a primary it selects a standby with WAL that this member lacks, so that this
// WAL is not lost and two clusters that follow each other converge. The second result, far, is the
// responding server of this database with the most WAL on the latest timeline. The third result,
// alien, is true if only servers of other databases responded.
func choosePeer(peers []Peer, systemID string, o *Observation) (best, far Peer, alien bool) {
	for _, p := range peers {
		if systemID != "" && p.SystemID != systemID {
			alien = true
			continue
		}
		if far.Address == "" || p.Timeline > far.Timeline || (p.Timeline == far.Timeline && p.LSN > far.LSN) {
			far = p
		}
		if !p.Writable && (p.Timeline < o.Timeline || p.LSN <= o.LSN) {
			continue
		}
		c := cmp.Or(-compare.Bools(best.Writable, p.Writable), cmp.Compare(p.Timeline, best.Timeline))
		winsTie := p.Address == o.Address || (best.Address != o.Address && p.LSN > best.LSN) // prefer the current upstream, then the peer with the most WAL
		if best.Address == "" || c > 0 || (c == 0 && winsTie) {
			best = p
		}
	}
	return best, far, alien && far.Address == ""
}

// followed returns the address of the server from which this member streams.
func (rc *remoteCluster) followed() string {
	s, o := &rc.source, &rc.in.View.Obs
	if o.Storage != nil && o.Streaming && s.Best.Writable { // the server finds the other cluster's primary by itself
		return s.Best.Address
	}
	return o.Address
}

// sourceStatus returns what a main standby publishes about the other cluster.
func (rc *remoteCluster) sourceStatus() SourceStatus {
	s, o := &rc.source, &rc.in.View.Obs
	followed := rc.followed()
	st := SourceStatus{Address: followed, Writable: s.Best.Writable && followed == s.Best.Address, Timeline: s.Told.Timeline, LSN: s.Told.LSN, Lost: s.LostWall}
	st.Safe = rc.safeWall()
	if o.LSN >= s.Told.LSN || s.EvenAt == 0 {
		s.EvenAt = max(s.LookedAt, 1)
	}
	if o.LSN < s.Told.LSN {
		st.LagTime = rc.now.Sub(s.EvenAt).Truncate(time.Second)
	}
	return st
}

// sourceProblem returns the problem that a main standby should report to operators, or "" if there is
// none.
func (rc *remoteCluster) sourceProblem() (code, text string) {
	s := &rc.source
	switch {
	case s.LookedAt == 0, rc.c.Following.held():
	case rc.keepsWrites() && rc.stalled():
		return cause.SourceLacksWrites, "cannot follow " + rc.c.Following.Cluster +
			", which may lack writes that this cluster acknowledged"
	case s.Alien:
		return cause.SourceDiffers, "the servers of " + rc.c.Following.Cluster + " hold a different database"
	case s.Far.Address == "":
		return cause.SourceSilent, "no server of " + rc.c.Following.Cluster + " answers"
	case s.LostSince != 0 && rc.now.Sub(s.LostSince) > rc.set.SwitchoverLimit:
		return cause.SourceHasNoPrimary, rc.c.Following.Cluster + " has no primary"
	}
	return "", ""
}

// status adds the state of replication to the status. For the main standby, it also adds the state
// of the other cluster. Members of a standby cluster do not promise a final WAL position.
func (d sourceArbiter) status(st *MemberStatus) {
	if !d.in.View.ObsKnown {
		return
	}
	d.addStopStatus(st)
	d.addReplicationStatus(st)
	if d.state == StateMainStandby {
		st.Source = d.remote.sourceStatus()
		st.addProblem(d.remote.sourceProblem())
	}
}
