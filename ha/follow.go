// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"cmp"
	"slices"
	"strings"
	"time"
)

// Standby clusters. While this cluster follows another, the holder of the grant (the leader lock) is
// the main standby and may not accept writes. No failure causes a promotion. An election therefore
// needs no final positions and no proof that the last holder is stopped. If there are two main
// standbys, the only effect is that two servers briefly stream from the other cluster, which costs
// bandwidth.

// follows reports whether this cluster is the standby cluster of another.
func (d *decider) follows() bool { return d.c.FollowingRev != 0 }

func (d sourceArbiter) trigger() Trigger {
	o := &d.in.View.Obs
	switch d.m.State {
	case StateStarting:
		switch {
		case shadowed(d.in.Self, d.in.View.Cluster):
			return TriggerShadow
		case d.foreign():
			return TriggerForeign
		case d.mayWrite(), d.unobservedTooLong():
			return TriggerWritable
		case d.in.View.Closing:
			return TriggerClosing
		case !d.in.View.ObsKnown || !d.fresh() || !d.m.Loaded:
		case d.unusedDatabase(), o.Data == DataBroken, o.Data == DataNone, d.reinitDue():
			return TriggerDiverged
		case o.Data == DataPresent && o.SystemID != "":
			return TriggerReady
		}
		return TriggerSteady
	case StateStandby:
		return d.besideMain()
	case StateRebuilding:
		leavesState := d.m.Rejoined || d.in.View.Closing || d.foreign() || d.mayWrite()
		if leavesState || !d.mainDue() {
			return d.inRebuilding()
		}
		return TriggerGrantFree
	case StateElecting:
		switch {
		case d.otherDatabase() && !d.givenUp():
			return TriggerForeign
		case d.mayWrite():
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
		if d.c.Revision >= d.m.GrantRev { // this is now a standby cluster, so the grant no longer allows writes
			return TriggerGrantLost
		}
	}
	return d.grantArbiter.trigger()
}

// mainMine reports whether this member holds the grant, as far as it knows.
func (d sourceArbiter) mainMine() bool { return (d.grantMine() || d.m.GrantRev != 0) && d.holding() }

// besideMain returns the trigger for a standby.
func (d sourceArbiter) besideMain() Trigger {
	o := &d.in.View.Obs
	switch {
	case d.foreign():
		return TriggerForeign
	case d.mayWrite():
		return TriggerWritable
	case d.grantMine() && d.holding():
		return TriggerMain
	case d.in.View.Closing:
		return TriggerClosing
	case d.mainDue():
		return TriggerGrantFree
	case d.unusedDatabase(), d.fresh() && (o.Data == DataNone || o.Data == DataBroken), !d.mustNotStartServer() && d.cannotFollowMain(), d.fresh() && d.reinitDue():
		return TriggerDiverged
	}
	return TriggerSteady
}

// inMain returns the trigger for a main standby. It also handles the moment after the Following
// record is deleted, when the grant becomes the right to be primary.
func (d grantArbiter) inMain() Trigger {
	switch {
	case d.foreign():
		return TriggerForeign
	case d.mayWrite():
		return TriggerWritable
	case !d.holding():
		return TriggerGrantLost
	case !d.follows() && d.grantMine():
		return TriggerGrantMine
	}
	return TriggerSteady
}

// mayRejoinFrom reports whether members may be rejoined from the main standby. A complete database
// is rewound or replaced only while the main standby streams from the source's primary. Until then
// it is unknown whose WAL is authoritative.
func (d *decider) mayRejoinFrom(lead *Member) bool {
	if !d.follows() || lead == nil || !lead.runsAsMainStandby() {
		return false
	}
	if id := &d.c.Identity; id.GivenUp != "" && lead.Status.SystemID == id.GivenUp {
		return false // the member has not replaced its data yet
	}
	whole := d.in.View.Obs.Data == DataPresent && !d.unusedDatabase()
	return !whole || (lead.Status.Streaming && lead.Status.Source.Writable)
}

// runsAsMainStandby reports whether the member is the main standby, and its manager and server are running.
func (m *Member) runsAsMainStandby() bool {
	return m.Alive() && m.Status.State == StateMainStandby && m.Status.Data == DataPresent && m.Status.Running
}

// mainUpstream returns a standby's upstream, which is normally the main standby. The exception is a
// member that may hold the only copy of WAL that the main standby lacks.
func (d grantArbiter) mainUpstream() Upstream {
	if d.m.NeedsRejoin || !d.mayAttach() {
		return Upstream{}
	}
	return d.upstream(d.leader())
}

// cannotFollowMain reports whether this member's data cannot follow the main standby.
func (d sourceArbiter) cannotFollowMain() bool {
	o, lead := &d.in.View.Obs, d.leader()
	switch {
	case !d.fresh() || !d.mayRejoinFrom(lead):
		return false
	case d.m.NeedsRejoin:
		return true
	case !o.Running || !o.Answers || d.m.DrySince == 0:
		return false
	}
	if s := &lead.Status; o.LSN > s.LSN && o.Timeline >= s.Timeline && s.LSN < s.Source.LSN {
		return false // this member is ahead of a main standby that is still catching up
	}
	return d.reached(d.notStreamingSince().Add(d.set.RejoinAfter))
}

// learn records when the role of main standby became vacant and available to this member.
func (d sourceArbiter) learn() {
	d.noteUnobserved()
	s, next := &d.m.Source, d.c.Reign.Term+1
	switch d.m.State {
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
	ready := d.m.SessionRev != 0 && d.m.Loaded && !d.in.View.Closing && d.in.View.ObsKnown
	suitable := d.in.Self.CanSeek && (!d.otherDatabase() || d.givenUp())
	return ready && suitable && (d.c.GrantRev == 0 || d.ownFormerGrant())
}

// mainDue reports whether it is this member's turn to become the main standby. The best candidate
// may proceed immediately, and each further candidate waits StoreLimit longer than the one before
// it.
func (d sourceArbiter) mainDue() bool {
	s, r, me := &d.m.Source, &d.c.Reign, d.in.Self.Name
	if !d.mainFree() || d.c.awaitsMembers() {
		return false
	}
	if d.ownFormerGrant() {
		return true
	}
	rank := slices.Index(mainOrder(d.c), me)
	if rank < 0 || (d.c.Paused() && r.Holder != me && !d.ordered()) {
		return false
	}
	return d.reached(s.FreeSince.Add(time.Duration(rank) * d.set.StoreLimit))
}

// mainOrder lists the candidates for main standby, best first: the requested member, then the one
// with the most WAL, because the others must wait for the main standby to catch up.
func mainOrder(c *Cluster) []MemberID {
	r, to := &c.Reign, c.Reign.To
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
			-cmpBool(a.Name == to, b.Name == to),
			-cmpBool(a.hasCompleteData(), b.hasCompleteData()),
			cmpBool(r.Lost && a.Name == r.Holder, r.Lost && b.Name == r.Holder),
			-cmpBool(a.couldLead(c), b.couldLead(c)),
			-a.position().compare(b.position()),
			-cmp.Compare(s.Tags.Priority, t.Tags.Priority),
			strings.Compare(string(a.Name), string(b.Name)),
		)
	})
	names := make([]MemberID, len(able))
	for i, m := range able {
		names[i] = m.Name
	}
	return names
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
func (d *decider) seek(addresses []string) {
	if !d.idle(LaneAsk) {
		return
	}
	if d.now < d.m.Source.AskAt {
		d.at(d.m.Source.AskAt)
		return
	}
	s := &d.m.Links
	if slices.ContainsFunc(s.Found, func(a string) bool { return slices.Contains(addresses, a) }) {
		s.Found = slices.DeleteFunc(slices.Clone(s.Found), func(a string) bool { return slices.Contains(addresses, a) })
	}
	s.Asked = append(slices.Clip(addresses), s.Found...)
	// Allow extra time, because a distant site may be slow to respond and this query blocks no other
	// action.
	d.order(Action{Kind: ActSeek, Seek: s.Asked, Limit: d.set.StoreLimit + time.Second})
}

// mostLinked limits how many discovered servers of another cluster are queried.
const mostLinked = 8

// followLinks finds the other cluster's primary through the upstreams that its standbys report. The
// recorded addresses may lack that primary if the other cluster has added a server or changed an
// address. A server discovered this way counts only if it is a primary and is not this cluster's own
// primary. The other cluster may know this cluster's primary under a different address, so the two
// primaries are distinguished by timeline, which is unique to each promotion. The second result
// lists the addresses to query in addition to the recorded ones.
func (d *decider) followLinks(peers []Peer, systemID string) (known []Peer, next []string) {
	s := &d.m.Links
	linked := func(p Peer) bool { return slices.Contains(s.Found, p.Address) }
	alien := func(p Peer) bool { return systemID != "" && p.SystemID != systemID }
	own := func(p Peer) bool {
		return d.watchesPartner() && (p.Timeline == d.in.View.Obs.Timeline || p.Timeline == d.c.Reign.Timeline)
	}
	known = slices.DeleteFunc(slices.Clone(peers), func(p Peer) bool { return linked(p) && (!p.Writable || alien(p) || own(p)) })
	also := func(address string) {
		named := slices.Contains(s.Asked, address) && !slices.Contains(s.Found, address)
		isNew := address != "" && !named && !slices.Contains(next, address)
		if isNew && len(next) < mostLinked && d.c.ownAddress(&Source{Addresses: []string{address}}) == "" {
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
func (d *decider) absorbSeek(o *Outcome) {
	s, obs := &d.m.Source, &d.in.View.Obs
	every := d.set.Heartbeat
	beside := d.watchesPartner()
	if o.Result != ResultDone && !beside { // a failure to query says nothing about the other cluster
		s.AskAt = d.now.Add(every / 4)
		return
	}
	id := d.c.Identity.SystemID
	if q := &d.c.Request; d.c.RequestRev != 0 && q.Kind == RequestFollow && q.Replace {
		id = "" // accept any database
	}
	peers, next := d.followLinks(o.Peers, id)
	more := len(next) > len(d.m.Links.Found)
	if d.m.Links.Found = next; more { // query the newly discovered servers before using the result
		s.AskAt = d.now
		return
	}
	stay := d.sourcePrimaryIsSlow(peers)
	if s.Best, s.Far, s.Alien = choosePeer(peers, id, obs); !s.Best.Writable && !beside {
		every /= 4 // poll faster, so that the other cluster's next primary does not have to wait
	}
	s.LookedAt, s.AskAt = o.Began, d.now.Add(every)
	if s.Best.Writable {
		s.Told = s.Best
	} else if stay {
		s.Best = Peer{Address: s.Told.Address}
	}
	switch {
	case s.Best.Writable, beside && s.Far.Address != "":
		s.LostSince, s.LostWall = 0, 0
	case s.LostSince == 0:
		s.LostSince, s.LostWall = max(o.Began, 1), d.in.View.Wall
	}
}

// sourcePrimaryIsSlow reports whether the primary that this main standby follows has failed to
// answer a query but still sends WAL. The main standby then keeps its upstream, because openGauss
// must restart to follow a standby, and must restart again to return to the primary.
//
// If the primary streams only to its own standbys, the main standby waits at most HangLimit, because
// the primary may be unreachable from this site. A requested promotion needs the standbys' WAL
// immediately.
func (d *decider) sourcePrimaryIsSlow(peers []Peer) bool {
	s, o := &d.m.Source, &d.in.View.Obs
	primary := s.Told.Address
	followed := d.m.State == StateMainStandby && s.Best.Address == primary && slices.Contains(d.m.Links.Asked, primary)
	answered := slices.ContainsFunc(peers, func(p Peer) bool { return p.Address == primary })
	if !followed || answered || d.c.requested(RequestPromote) {
		return false
	}
	if o.Streaming && o.Address == primary && o.Silent < d.set.HangLimit {
		return true
	}
	recent := s.LostSince == 0 || d.now.Sub(s.LostSince) < d.set.HangLimit
	return recent && slices.ContainsFunc(peers, func(p Peer) bool { return p.Upstream == primary })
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
		c := cmp.Or(-cmpBool(best.Writable, p.Writable), cmp.Compare(p.Timeline, best.Timeline))
		winsTie := p.Address == o.Address || (best.Address != o.Address && p.LSN > best.LSN) // prefer the current upstream, then the peer with the most WAL
		if best.Address == "" || c > 0 || (c == 0 && winsTie) {
			best = p
		}
	}
	return best, far, alien && far.Address == ""
}

// sourceStatus returns what a main standby publishes about the other cluster.
func (d sourceArbiter) sourceStatus() SourceStatus {
	s, o := &d.m.Source, &d.in.View.Obs
	st := SourceStatus{Address: o.Address, Writable: s.Best.Writable && o.Address == s.Best.Address, Timeline: s.Told.Timeline, LSN: s.Told.LSN, Lost: s.LostWall}
	if o.LSN >= s.Told.LSN || s.EvenAt == 0 {
		s.EvenAt = max(s.LookedAt, 1)
	}
	if o.LSN < s.Told.LSN {
		st.LagTime = d.now.Sub(s.EvenAt).Truncate(time.Second)
	}
	return st
}

// problem returns the problem that a main standby should report to operators, or "" if there is
// none.
func (d sourceArbiter) problem() string {
	s := &d.m.Source
	switch {
	case s.LookedAt == 0, d.c.Following.held():
	case d.keepsWrites() && d.stalled():
		return "cannot follow " + d.c.Following.Cluster + ", which may lack writes that this cluster acknowledged; to discard them, run gausskit sdr start -m disaster_standby"
	case s.Alien:
		return "the servers of " + d.c.Following.Cluster + " hold a different database"
	case s.Far.Address == "":
		return "no server of " + d.c.Following.Cluster + " answers"
	case s.LostSince != 0 && d.now.Sub(s.LostSince) > d.set.SwitchoverLimit:
		return d.c.Following.Cluster + " has no primary"
	}
	return ""
}
