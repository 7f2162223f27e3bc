// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"slices"
	"time"

	"github.com/gausskit/gausskit/ha/dcs"
)

// Fail-safe mode (Settings.FailSafe, docs/safety.md#pledges): in lease mode a primary that
// cannot renew its lease goes on as long as every member that could be elected pledges not
// to become primary.
//
// E1: the primary counts a pledge from the moment it asked, and needs that of each member
// that may be on the list of successors, and of each that it knows. E2: who has pledged
// says no final position, takes no grant and makes no server writable before the pledge
// is over, also as a new run of its manager. E3: only a primary whose promotion is on
// record changes the list, and who is not on it takes no grant.

// FailSafe is on record while a primary may go on without its lease.
type FailSafe struct {
	// Successors are the only members that may take the grant.
	Successors []Successor `json:"successors"`
	// For is the longest time for which one of them may have pledged: a manager that has
	// just started, and has forgotten it, waits for so long.
	For Duration `json:"for"`
}

// Successor is a member that may take the grant.
type Successor struct {
	Member MemberID `json:"member"`
	// Claim names its data directory: another manager under the same name has pledged
	// nothing.
	Claim string `json:"claim"`
}

// barrier stands in the record of a reign with successors. Managers that know nothing of
// them would elect beside a primary that lives on pledges; they cannot read the record.
const barrier = "none: this record is for releases that know the setting failSafe"

// PledgeRequest asks a member not to become primary for a while.
type PledgeRequest struct {
	Cluster string   `json:"cluster"`
	Member  MemberID `json:"member"`            // who is asked
	Claim   string   `json:"claim"`             // and with which data directory
	Address string   `json:"address,omitempty"` // where its manager is asked, see [MemberStatus].Peer

	Holder   MemberID `json:"holder"` // who asks
	Instance string   `json:"instance"`
	Term     Term     `json:"term"`
	For      Duration `json:"for"`
}

// PledgeAnswer is what the member says.
type PledgeAnswer struct {
	Pledged bool   `json:"pledged"`
	Why     string `json:"why,omitempty"` // not
}

// Pledge is a pledge that a primary has got.
type Pledge struct {
	Successor
	Asked Instant       `json:"asked"` // it holds from then on
	For   time.Duration `json:"for"`
}

// PledgeMemory is what a node remembers of pledges.
type PledgeMemory struct {
	// Until is when the pledge is over that this member has given.
	Until Instant `json:"until,omitempty"`

	// As the primary: the pledges that it has, never changed in place, and until when all
	// held that it needed.
	Got      []Pledge      `json:"got,omitempty"`
	Ends     Instant       `json:"ends,omitempty"`
	AskedFor time.Duration `json:"askedFor,omitempty"` // how long those under way are to hold
	// Unleased: its grant has ended with its lease, and nothing but pledges lets it go on.
	Unleased bool    `json:"unleased,omitempty"`
	AskAt    Instant `json:"askAt,omitempty"` // no further question before
	Why      string  `json:"why,omitempty"`   // somebody has not pledged

	// Asked are changes of the list that stand on the record of the reign at AskedOn, so
	// that any one of them may be on record now, or still come.
	Asked     []FailSafe   `json:"asked,omitempty"`
	AskedOn   dcs.Revision `json:"askedOn,omitempty"`
	AskedNone bool         `json:"askedNone,omitempty"` // one of them was to have no list
}

// listed reports whether a member may take the grant (E3), but for an order by force, whose
// plan says that the last primary may not have stopped.
func (c *Cluster) listed(name MemberID, claim string) bool {
	f := c.Reign.FailSafe
	return f == nil || slices.Contains(f.Successors, Successor{name, claim})
}

// successors are all members of the cluster, for the list. They are nil when the mode is off,
// or cannot be had because of a member, and then why.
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
			continue // it has just come, and is no candidate before it has said who it is
		case m.Status.Peer == "" && len(c.Members) > 1:
			return nil, "the manager of " + string(m.Name) + " cannot be asked by the others"
		case s.Claim == "":
			return nil, "nobody knows which data directory " + string(m.Name) + " has"
		}
		all = append(all, s)
	}
	return all, ""
}

// claimOf names the data directory of a member. That of one whose manager does not run is
// on the list.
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

// successors is the list as this primary wants it.
func (d *decider) successors() *FailSafe {
	all, _ := d.c.successors()
	if all == nil {
		return nil
	}
	return &FailSafe{For: Duration(d.m.LeaseTTL), Successors: all}
}

// listChanges reports whether the record has another list than it should. It stays as it is
// while this primary has nothing else to go by.
func (d *decider) listChanges() bool {
	return (d.set.FailSafe || d.c.Reign.FailSafe != nil) && !d.livesOnPledges() && !d.successors().equal(d.c.Reign.FailSafe)
}

func (f *FailSafe) equal(o *FailSafe) bool {
	if f == nil || o == nil {
		return f == o
	}
	return f.For == o.For && slices.Equal(f.Successors, o.Successors)
}

// putList puts the list into a record of the reign that is about to be written. Until a
// newer record is seen, it may be the one that counts.
func (d *decider) putList(r *Reign) {
	if !d.listChanges() {
		return
	}
	m := &d.m.Pledge
	r.name(d.successors())
	m.Ends = 0 // worked out for the list as it was; the lease holds, and lasts longer
	if m.AskedOn != d.c.ReignRev {
		m.Asked, m.AskedNone, m.AskedOn = nil, false, d.c.ReignRev
	}
	if r.FailSafe == nil {
		m.AskedNone = true
		return
	}
	m.Asked = append(slices.Clip(m.Asked), *r.FailSafe)
}

// name says who may take the grant after this reign; nil is anybody.
func (r *Reign) name(f *FailSafe) {
	if r.FailSafe, r.Barrier = f, ""; f != nil {
		r.Barrier = barrier
	}
}

// myReign reports whether the record is that of this node's own term, and the term goes on.
func (d *decider) myReign() bool {
	r := &d.c.Reign
	return r.Term == d.m.Term && r.Holder == d.in.Self.Name && r.Instance == d.in.Self.Instance && !r.Released
}

// mayLiveOnPledges reports whether the records let this primary go on without its lease.
func (d *decider) mayLiveOnPledges() bool {
	m := &d.m.Pledge
	return d.m.State == StatePrimary && !d.m.Quorum && d.c.Reign.FailSafe != nil && d.myReign() && !(m.AskedNone && m.AskedOn == d.c.ReignRev)
}

// needed are those whose pledges this primary needs, by name, with the data directory that
// each is known to have: who is, or may be, on the list, and who else has come since.
func (d *decider) needed(each func(Successor) bool) {
	m, list := &d.m.Pledge, d.c.Reign.FailSafe.Successors
	for _, s := range list {
		if s.Member != d.in.Self.Name && !each(s) {
			return
		}
	}
	if m.AskedOn == d.c.ReignRev {
		for i := range m.Asked {
			for _, s := range m.Asked[i].Successors {
				if s.Member != d.in.Self.Name && !slices.Contains(list, s) && !each(s) {
					return
				}
			}
		}
	}
	for i := range d.c.Members {
		x := &d.c.Members[i]
		if s := (Successor{x.Name, d.c.claimOf(x)}); x.Name != d.in.Self.Name && !slices.Contains(list, s) && !each(s) {
			return
		}
	}
}

// pledgeSpan is for how long a pledge counts: no longer than a lease, which the margin is
// made for, and than a manager that has forgotten it waits.
func (d *decider) pledgeSpan() time.Duration {
	m := &d.m.Pledge
	span := min(time.Duration(d.c.Reign.FailSafe.For), d.m.LeaseTTL)
	if m.AskedOn == d.c.ReignRev {
		for i := range m.Asked {
			span = min(span, time.Duration(m.Asked[i].For))
		}
	}
	return span
}

// learnPledges works out until when this primary has all pledges that it needs. What it has
// got holds, whoever comes later: only it changes the list, and not while it goes by pledges.
func (d *decider) learnPledges() {
	m := &d.m.Pledge
	if d.m.State != StatePrimary || d.m.Quorum {
		return
	}
	if d.now >= d.renewalLate() && d.mayLiveOnPledges() {
		span := d.pledgeSpan()
		ends := d.now.Add(span)
		d.needed(func(s Successor) bool {
			var bound Instant
			for _, p := range m.Got {
				if p.Successor == s {
					bound = max(bound, p.Asked.Add(min(p.For, span)))
				}
			}
			ends = min(ends, bound)
			return bound != 0
		})
		m.Ends = max(m.Ends, ends)
	}
	gone := d.m.Lease == 0 || d.c.Revision >= d.m.GrantRev && d.c.GrantRev == 0
	// A lease that was ended before its time may have fed the watchdog beyond the pledges (W1).
	fedBeyond := d.in.Self.HasWatchdog && m.Ends < d.m.leaseEnds()
	if gone && !fedBeyond && d.now < m.Ends.Add(-d.m.LeaseMargin) {
		m.Unleased = true
	}
}

// renewalLate is when a renewal is overdue, so that pledges are asked for: at once when there
// is no lease to renew.
func (d *decider) renewalLate() Instant {
	if d.m.Pledge.Unleased || d.m.Lease == 0 {
		return d.now
	}
	return d.m.LeaseSent.Add(d.heartbeat() + d.renewLimit()/4)
}

// leaseEnds is when the lease ends at the earliest, and with it the right to accept writes.
func (m *Machine) leaseEnds() Instant { return m.LeaseSent.Add(m.LeaseTTL) }

// rightEnds is when that right ends, by the lease or by pledges.
func (m *Machine) rightEnds() Instant {
	if m.Pledge.Unleased {
		return m.Pledge.Ends
	}
	return max(m.leaseEnds(), m.Pledge.Ends)
}

// livesOnPledges reports whether this primary, or the watchdog that it has fed, goes by
// pledges and not by its lease.
func (d *decider) livesOnPledges() bool {
	return d.m.State == StatePrimary && (d.m.Pledge.Unleased || d.m.Pledge.Ends > d.m.leaseEnds())
}

// askPledges asks for pledges when the lease was not renewed in time, and again and again
// until it is.
func (d *decider) askPledges() {
	m := &d.m.Pledge
	if !d.mayLiveOnPledges() || d.in.View.Closing || !d.idle(LaneAsk) {
		return
	}
	if !d.reached(max(m.AskAt, d.renewalLate())) {
		return
	}
	span, r := Duration(d.pledgeSpan()), &d.c.Reign
	var ask []PledgeRequest
	d.needed(func(s Successor) bool {
		to := PledgeRequest{Cluster: d.in.Self.Cluster, Member: s.Member, Claim: s.Claim, Holder: r.Holder, Instance: r.Instance, Term: r.Term, For: span}
		if x := d.c.Member(s.Member); x != nil {
			to.Address = x.Status.Peer
		}
		ask = append(ask, to)
		return true
	})
	if len(ask) > 0 {
		m.AskedFor = time.Duration(span)
		d.order(Action{Kind: ActPledge, Term: r.Term, Ask: ask, Limit: d.renewLimit()})
	}
}

// goesByPledges reports whether a primary has outlived its lease, or a member sees that it has.
func goesByPledges(now Instant, m *Machine, v *View) bool {
	if m.State == StatePrimary {
		return m.Pledge.Unleased || now >= m.leaseEnds().Add(-m.LeaseMargin) && now < m.Pledge.Ends
	}
	return v.Cluster.Reign.FailSafe != nil && now < m.Pledge.Until && (v.Cluster.GrantRev == 0 || v.StoreProblem != "")
}

// absorbPledges notes who has pledged: from the moment at which it was asked.
func (d *decider) absorbPledges(o *Outcome) {
	m := &d.m.Pledge
	got := make([]Pledge, 0, len(m.Got)+len(o.Pledged))
	for _, p := range m.Got {
		if !slices.Contains(o.Pledged, p.Successor) {
			got = append(got, p)
		}
	}
	for _, s := range o.Pledged {
		got = append(got, Pledge{Successor: s, Asked: o.Began, For: m.AskedFor})
	}
	m.Got = got
	if m.AskAt, m.Why = o.Began.Add(d.heartbeat()), ""; o.Result != ResultDone {
		m.AskAt, m.Why = d.now.Add(d.renewLimit()/4), o.Detail
	}
}

// pledged reports whether another member may rely on it that this one does not become
// primary: it has pledged, or an earlier run of its manager may have. Who was primary last
// comes back to its own.
func (d *decider) pledged() bool {
	r := &d.c.Reign
	if r.FailSafe == nil {
		return false
	}
	until := d.m.Pledge.Until
	if r.Holder != d.in.Self.Name || !r.Promoted {
		until = max(until, Instant(r.FailSafe.For))
	}
	return !d.reached(until)
}

// answerPledge answers a primary that asks for a pledge.
func (d *decider) answerPledge(q *PledgeRequest) *PledgeAnswer {
	if why := d.againstPledge(q); why != "" {
		return &PledgeAnswer{Why: why}
	}
	d.m.Pledge.Until = max(d.m.Pledge.Until, d.now.Add(time.Duration(q.For)))
	return &PledgeAnswer{Pledged: true}
}

func (d *decider) againstPledge(q *PledgeRequest) string {
	r, s := &d.c.Reign, d.in.Self
	switch {
	case q.Cluster != s.Cluster || q.Member != s.Name:
		return "this is " + string(s.Name) + " of " + s.Cluster
	case q.Claim == "" || q.Claim != s.Claim:
		return "this manager of " + string(s.Name) + " has another data directory"
	case q.For <= 0 || time.Duration(q.For) > MaxTTL, r.FailSafe != nil && q.For > r.FailSafe.For:
		return "it is asked for too long"
	case r.Term > q.Term, r.Term == q.Term && (r.Released || r.Holder != q.Holder || r.Instance != q.Instance):
		return "term " + q.Term.String() + " of " + string(q.Holder) + " has ended"
	case d.in.View.Closing, d.in.View.Leaving:
		return "its manager is ending"
	case d.c.GrantRev == 0 && d.c.RequestRev != 0 && d.c.Request.Kind != RequestFollow:
		return "an operator wants another primary"
	case d.m.GrantRev != 0, d.grantMine(), d.flying(ActAcquire):
		return "it takes the grant itself"
	case !d.in.View.ObsKnown, d.mayWrite():
		return "its server may accept writes"
	}
	switch d.m.State {
	case StateStarting, StateStandby, StateRebuilding, StateFenced:
		return ""
	}
	return "it is " + d.m.State.String()
}
