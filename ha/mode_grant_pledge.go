// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"slices"
	"time"

	"github.com/gausskit/gausskit/ha/dcs"
)

// Fail-safe mode (Settings.FailSafe, docs/internals/lease-proof.md#pledges): in lease mode, a primary that cannot
// renew its lease keeps running as long as every electable member pledges not to become primary.
//
// E1: the primary measures a pledge's duration from the moment that it sent the request. It needs a
// pledge from every member that may be on the list of successors, and from every member that it
// knows.
//
// E2: until its pledge expires, a member reports no final position, takes no grant and makes no
// server writable, even after its manager restarts.
//
// E3: only a primary whose promotion is recorded changes the list, and only listed members take the
// grant.

// FailSafe is recorded while a primary may keep running without its lease.
type FailSafe struct {
	// Successors are the only members that may acquire the leader lock.
	Successors []Successor `json:"successors"`
	// For is the maximum duration of a successor's pledge. A restarted manager, which has forgotten
	// its pledges, waits this long.
	For Duration `json:"for"`
}

// Successor is a member that may acquire the leader lock.
type Successor struct {
	Member MemberID `json:"member"`
	// Claim identifies the member's data directory. It distinguishes the manager that gave a pledge
	// from any other manager that uses the same member name.
	Claim string `json:"claim"`
}

// barrier is a deliberately invalid value that is written into a term record in fail-safe mode.
// Managers too old to support that mode then fail to parse the record. Otherwise, they would elect
// a new primary while the old one is still running without its lease.
const barrier = "none: this record is for releases that know the setting failSafe"

// PledgeRequest asks a member not to become primary for a while.
type PledgeRequest struct {
	Cluster string   `json:"cluster"`
	Member  MemberID `json:"member"`            // the member that is asked
	Claim   string   `json:"claim"`             // identifies that member's data directory
	Address string   `json:"address,omitempty"` // address of that member's manager; see [MemberStatus].Peer

	Holder   MemberID `json:"holder"` // the requesting primary
	Instance string   `json:"instance"`
	Term     Term     `json:"term"`
	For      Duration `json:"for"`
}

// PledgeAnswer is a member's response to a [PledgeRequest].
type PledgeAnswer struct {
	Pledged bool   `json:"pledged"`
	Why     string `json:"why,omitempty"` // reason for a refusal
}

// Pledge is a pledge that a primary has received.
//
// Deprecated: This part of a [Machine] is opaque, and exported only so that a [Record] can be stored.
type Pledge struct {
	Successor
	Asked Instant       `json:"asked"` // when the pledge was requested; its validity period starts at this time
	For   time.Duration `json:"for"`
}

// PledgeMemory is a manager's state for fail-safe mode.
//
// Deprecated: This part of a [Machine] is opaque, and exported only so that a [Record] can be stored.
type PledgeMemory struct {
	// Until is when this member's own pledge expires.
	Until Instant `json:"until,omitempty"`

	// These fields are used on the primary. Got holds the pledges received, and is never modified in
	// place. Ends is the time after which the primary no longer has enough valid pledges.
	Got      []Pledge      `json:"got,omitempty"`
	Ends     Instant       `json:"ends,omitempty"`
	AskedFor time.Duration `json:"askedFor,omitempty"` // duration of the pledges being requested
	// Unleased is true if the leader lock expired with the lease, so only pledges keep the primary
	// running.
	Unleased bool    `json:"unleased,omitempty"`
	AskAt    Instant `json:"askAt,omitempty"` // earliest time for the next request
	Why      string  `json:"why,omitempty"`   // why a member has not pledged

	// Asked holds the requested changes to the list of successors. Each change is written only if the
	// term record still has revision AskedOn. Any one of them may already be in the store, or may
	// still be applied later.
	Asked     []FailSafe   `json:"asked,omitempty"`
	AskedOn   dcs.Revision `json:"askedOn,omitempty"`
	AskedNone bool         `json:"askedNone,omitempty"` // one of the changes in Asked removes the list
}

// listed reports whether a member may take the grant (E3). A forced request overrides this, and its
// plan warns that the last primary may still be running.
func (c *Cluster) listed(name MemberID, claim string) bool {
	f := c.Reign.FailSafe
	return f == nil || slices.Contains(f.Successors, Successor{name, claim})
}

// successors returns all members of the cluster as the list of successors. It returns nil if
// fail-safe mode is off, or nil and the reason if a member prevents the use of that mode.
func (c *Cluster) successors() (all []Successor, why string) {
	if set := &c.Settings; !set.FailSafe || set.Durability.Quorum || c.FollowingRev != 0 {
		return nil, ""
	}
	all = make([]Successor, 0, len(c.Members))
	for i := range c.Members {
		m := &c.Members[i]
		s := Successor{m.Name, c.claimOf(m)}
		switch {
		case !m.Known && c.Reign.FailSafe != nil && m.Name != c.Reign.Holder:
			continue // a new member is not a candidate until it has published its status
		case m.Status.Peer == "" && len(c.Members) > 1:
			return nil, "the manager of " + string(m.Name) + " cannot be contacted by the other members"
		case s.Claim == "":
			return nil, "the data directory of " + string(m.Name) + " is unknown"
		}
		all = append(all, s)
	}
	return all, ""
}

// claimOf returns a member's data directory identifier. If its manager is not running, the value
// comes from the list of successors.
func (c *Cluster) claimOf(m *Member) string {
	if f := c.Reign.FailSafe; !m.Alive() && f != nil {
		for _, s := range f.Successors {
			if s.Member == m.Name {
				return s.Claim
			}
		}
	}
	return m.Session.Claim
}

// pledgeKeeper requests pledges on a primary, and gives them on the other members.
type pledgeKeeper struct {
	*round
	*PledgeMemory

	server  observer
	session session
	lock    leaderLock
}

// successors returns the list that this primary wants to store.
func (pk *pledgeKeeper) successors() *FailSafe {
	all, _ := pk.c.successors()
	if all == nil {
		return nil
	}
	return &FailSafe{For: Duration(pk.session.ttl), Successors: all}
}

// listChanges reports whether the stored list needs an update. The list is frozen while this
// primary depends on pledges.
func (pk *pledgeKeeper) listChanges() bool {
	return (pk.set.FailSafe || pk.c.Reign.FailSafe != nil) && !pk.runsOnPledges() && !pk.successors().equal(pk.c.Reign.FailSafe)
}

func (f *FailSafe) equal(o *FailSafe) bool {
	if f == nil || o == nil {
		return f == o
	}
	return f.For == o.For && slices.Equal(f.Successors, o.Successors)
}

// putList adds the list of successors to a term record that is about to be written. The primary
// must assume that this list may be in effect until it reads a newer record.
func (pk *pledgeKeeper) putList(r *Reign) {
	if !pk.listChanges() {
		return
	}
	r.name(pk.successors())
	pk.Ends = 0 // Ends applied to the old list; the lease, which lasts longer, still protects the primary
	if pk.AskedOn != pk.c.ReignRev {
		pk.Asked = nil
		pk.AskedNone = false
		pk.AskedOn = pk.c.ReignRev
	}
	if r.FailSafe == nil {
		pk.AskedNone = true
		return
	}
	pk.Asked = append(slices.Clip(pk.Asked), *r.FailSafe)
}

// name sets the list of members that may take the grant after this term. If f is nil, any member
// may.
func (r *Reign) name(f *FailSafe) {
	r.FailSafe, r.Barrier = f, ""
	if f != nil {
		r.Barrier = barrier
	}
}

// mayRunOnPledges reports whether the records allow this primary to run without its lease.
func (pk *pledgeKeeper) mayRunOnPledges() bool {
	ending := pk.AskedNone && pk.AskedOn == pk.c.ReignRev // a write that ends fail-safe mode may still take effect
	leasePrimary := pk.state == StatePrimary && !pk.lock.quorumMode
	return leasePrimary && pk.c.Reign.FailSafe != nil && pk.lock.ownTerm() && !ending
}

// needed invokes the callback with the name and data directory of every member whose pledge this
// primary needs. These are the members that are or may be on the list of successors, and those that
// joined after the list was written.
func (pk *pledgeKeeper) needed(each func(Successor) bool) {
	list := pk.c.Reign.FailSafe.Successors
	for _, s := range list {
		if s.Member != pk.in.Self.Name && !each(s) {
			return
		}
	}
	if pk.AskedOn == pk.c.ReignRev {
		for i := range pk.Asked {
			for _, s := range pk.Asked[i].Successors {
				if s.Member != pk.in.Self.Name && !slices.Contains(list, s) && !each(s) {
					return
				}
			}
		}
	}
	for i := range pk.c.Members {
		x := &pk.c.Members[i]
		if s := (Successor{x.Name, pk.c.claimOf(x)}); x.Name != pk.in.Self.Name && !slices.Contains(list, s) && !each(s) {
			return
		}
	}
}

// validity returns how long a pledge is valid. The result never exceeds the lease's TTL, because
// the safety margin is sized for that TTL. It also never exceeds the time that a restarted manager
// waits for its earlier pledges to expire.
func (pk *pledgeKeeper) validity() time.Duration {
	span := min(time.Duration(pk.c.Reign.FailSafe.For), pk.session.ttl)
	if pk.AskedOn == pk.c.ReignRev {
		for i := range pk.Asked {
			span = min(span, time.Duration(pk.Asked[i].For))
		}
	}
	return span
}

// learn computes the time until which this primary holds all pledges that it needs. A member
// that joins later does not shorten that time: only the primary changes the list of successors, and
// it makes no changes while it depends on pledges.
func (pk *pledgeKeeper) learn() {
	if pk.state != StatePrimary || pk.lock.quorumMode {
		return
	}
	if pk.now >= pk.renewalLate() && pk.mayRunOnPledges() {
		span := pk.validity()
		ends := pk.now.Add(span)
		pk.needed(func(s Successor) bool {
			var bound Instant
			for _, p := range pk.Got {
				if p.Successor == s {
					bound = max(bound, p.Asked.Add(min(p.For, span)))
				}
			}
			ends = min(ends, bound)
			return bound != 0
		})
		pk.Ends = max(pk.Ends, ends)
	}
	gone := pk.session.lease == 0 || (pk.c.Revision >= pk.lock.revision && pk.c.GrantRev == 0)
	// If the lease was revoked early, the watchdog may be set to fire only after the pledges expire
	// (W1).
	fedBeyond := pk.in.Self.HasWatchdog && pk.Ends < pk.session.leaseEnds()
	if gone && !fedBeyond && pk.now < pk.Ends.Add(-pk.session.margin) {
		pk.Unleased = true
	}
}

// renewalLate returns the time at which the lease renewal is overdue and pledges should be
// requested. If there is no lease to renew, it returns the current time.
func (pk *pledgeKeeper) renewalLate() Instant {
	if pk.Unleased || pk.session.lease == 0 {
		return pk.now
	}
	return pk.session.renewedAt.Add(pk.session.heartbeat() + pk.session.renewLimit()/4)
}

// runsOnPledges reports whether this primary, or its watchdog, depends on pledges instead of the
// lease.
func (pk *pledgeKeeper) runsOnPledges() bool {
	return pk.state == StatePrimary && (pk.Unleased || pk.Ends > pk.session.leaseEnds())
}

// request requests pledges repeatedly while the renewal of the lease is overdue.
func (pk *pledgeKeeper) request() {
	if !pk.mayRunOnPledges() || pk.in.View.Closing || !pk.idle(LaneAsk) {
		return
	}
	if !pk.reached(max(pk.AskAt, pk.renewalLate())) {
		return
	}
	span, r := Duration(pk.validity()), &pk.c.Reign
	var ask []PledgeRequest
	pk.needed(func(s Successor) bool {
		to := PledgeRequest{Cluster: pk.in.Self.Cluster, Member: s.Member, Claim: s.Claim, Holder: r.Holder, Instance: r.Instance, Term: r.Term, For: span}
		if x := pk.c.Member(s.Member); x != nil {
			to.Address = x.Status.Peer
		}
		ask = append(ask, to)
		return true
	})
	if len(ask) > 0 {
		pk.AskedFor = time.Duration(span)
		pk.order(Action{Kind: ActPledge, Term: r.Term, Ask: ask, Limit: pk.session.renewLimit()})
	}
}

// reliesOnPledges reports whether the primary is still running after its lease has expired. It can
// be called on the primary or on any other member.
func reliesOnPledges(now Instant, m *Machine, v *View) bool {
	if m.State == StatePrimary {
		return m.Pledge.Unleased || (now >= m.writeRight().leaseEnds.Add(-m.LeaseMargin) && now < m.Pledge.Ends)
	}
	return v.Cluster.Reign.FailSafe != nil && now < m.Pledge.Until && (v.Cluster.GrantRev == 0 || v.StoreProblem != "")
}

// absorb records the pledges received, each valid from the time of the request.
func (pk *pledgeKeeper) absorb(o *Outcome) {
	got := make([]Pledge, 0, len(pk.Got)+len(o.Pledged))
	for _, p := range pk.Got {
		if !slices.Contains(o.Pledged, p.Successor) {
			got = append(got, p)
		}
	}
	for _, s := range o.Pledged {
		got = append(got, Pledge{Successor: s, Asked: o.Began, For: pk.AskedFor})
	}
	pk.Got = got
	pk.AskAt, pk.Why = o.Began.Add(pk.session.heartbeat()), ""
	if o.Result != ResultDone {
		pk.AskAt, pk.Why = pk.now.Add(pk.session.renewLimit()/4), o.Detail
	}
}

// answer answers a primary's request for a pledge.
func (pk *pledgeKeeper) answer(q *PledgeRequest) *PledgeAnswer {
	if why := pk.refusal(q); why != "" {
		return &PledgeAnswer{Why: why}
	}
	pk.Until = max(pk.Until, pk.now.Add(time.Duration(q.For)))
	return &PledgeAnswer{Pledged: true}
}

func (pk *pledgeKeeper) refusal(q *PledgeRequest) string {
	r, s := &pk.c.Reign, pk.in.Self
	switch {
	case q.Cluster != s.Cluster || q.Member != s.Name:
		return "this is " + string(s.Name) + " of " + s.Cluster
	case q.Claim == "" || q.Claim != s.Claim:
		return "this manager of " + string(s.Name) + " has another data directory"
	case q.For <= 0 || time.Duration(q.For) > MaxTTL, r.FailSafe != nil && q.For > r.FailSafe.For:
		return "the requested period is too long"
	case r.Term > q.Term, r.Term == q.Term && (r.Released || r.Holder != q.Holder || r.Instance != q.Instance):
		return "term " + q.Term.String() + " of " + string(q.Holder) + " has ended"
	case pk.in.View.Closing, pk.in.View.Leaving:
		return "its manager is shutting down"
	case pk.c.GrantRev == 0 && pk.c.RequestRev != 0 && pk.c.Request.Kind != RequestFollow:
		return "an operator has requested another primary"
	case pk.lock.revision != 0, pk.lock.recordedAsMine(), pk.inProgress(ActAcquire):
		return "it is acquiring the leader lock itself"
	case !pk.in.View.ObsKnown, pk.server.mayWrite():
		return "its server may accept writes"
	}
	switch pk.state {
	case StateStarting, StateStandby, StateRebuilding, StateFenced:
		return ""
	}
	return "it is " + pk.state.String()
}

// enter discards the pledges that the next state does not need.
func (pk *pledgeKeeper) enter(s State) {
	switch s {
	case StateDemoting: // keep the other members' pledges until the server is stopped
	case StatePrimary: // the pledges that this member gave earlier are no longer needed
		*pk.PledgeMemory = PledgeMemory{}
	default:
		*pk.PledgeMemory = PledgeMemory{Until: pk.Until}
	}
}

// noteLeased records that the grant is bound to a lease again.
func (pk *pledgeKeeper) noteLeased() { pk.Unleased = false }
