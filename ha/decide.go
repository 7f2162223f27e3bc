// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"time"

	"github.com/gausskit/gausskit/ha/dcs"
)

// Decide computes a node's next state and actions from its memory, its view and the outcomes of its
// actions. It is a pure function: the same input gives the same decision on any machine, in a
// simulator, or from a stored record.
//
// Decide works in four steps. First, absorb and learn update the memory (frame_learn.go). Second,
// trigger picks the most urgent condition that holds. Third, the table in transition.go gives the
// next state. Finally, duty picks the next action for that state. The arbiter implements trigger
// and duty; see arbiter.go.
//
// A program with its own loop instead of a [Node] calls Decide after every outcome, snapshot and
// observation, and at Decision.Wake. It executes the actions, and keeps Decision.Machine for the
// next call.
func Decide(in *Input) Decision {
	d := decider{in: in, now: in.Now, m: in.Machine, c: in.View.Cluster, wake: never}
	if d.c == nil {
		d.c = &noCluster
	}
	d.set = d.c.settingsOr(in.Self.Defaults)
	if in.Poked {
		d.discardObservation()
	}
	for i := range in.Outcomes {
		d.absorb(&in.Outcomes[i])
	}
	d.learn()
	d.learnRecovery()

	from := d.m.State
	row := Transition(from, d.afterRecovery(d.trigger()))
	if row.Kind == RowAllowed {
		d.enter(row.To, row.Trigger)
	}
	if d.heldByStore() {
		d.recoverStore()
	} else {
		d.duty()
	}
	if in.Self.HasWatchdog {
		d.preparePart()
	}
	d.mergeWarnings()
	d.session()
	d.scheduleObservation()
	if d.set.AskPrimary || d.in.Self.CanAskRefusal {
		d.ask()
	}
	if d.c.Reign.FailSafe != nil {
		d.askPledges()
	}
	if in.Self.HasWatchdog {
		d.guard()
	}
	var leaving Leaving
	if in.View.Leaving {
		leaving = d.leaving()
	}
	var pledge *PledgeAnswer
	if in.Pledge != nil {
		pledge = d.answerPledge(in.Pledge)
	}
	if in.Self.CanSave {
		d.noteSave()
	}
	return Decision{
		Machine: d.m, From: from, Trigger: row.Trigger, To: d.m.State, Why: row.Why,
		Actions: d.actions, Wake: d.wake, Election: d.election, Parent: d.parentChoice, Would: d.would, Leaving: leaving, Pledge: pledge,
		Save: d.m.Saved != in.Machine.Saved,
	}
}

var noCluster Cluster // read-only: what is known before the first snapshot
var noMember Member   // read-only: the record of a new member

// decider is the scratch space of one decision.
type decider struct {
	in  *Input
	now Instant
	m   Machine
	c   *Cluster
	set Settings

	actions  []Action
	wake     Instant
	election *Election
	would    *Record // in shadow mode: the simulated decision that began the current journal entry

	parentChoice *ParentChoice
}

// at schedules another call of Decide at time t. It ignores times that are not in the future,
// because they have already been handled and would cause a busy loop.
func (d *decider) at(t Instant) {
	if d.now < t && t < d.wake {
		d.wake = t
	}
}

// reached reports whether t has been reached. If not, it schedules a decision at t on the caller's
// behalf.
func (d *decider) reached(t Instant) bool {
	d.at(t)
	return d.now >= t
}

// again requests another decision immediately, because this one has enabled the next step.
func (d *decider) again() { d.wake = min(d.wake, d.now+1) }

// idle reports whether a lane can take an action.
func (d *decider) idle(l Lane) bool { return d.m.Flights[l].ID == 0 }

// inProgress reports whether an action of this kind is in progress.
func (d *decider) inProgress(k ActionKind) bool {
	f := &d.m.Flights[k.Lane()]
	return f.ID != 0 && f.Kind == k
}

// order starts an action. Its lane must be idle, and its kind must be allowed in the current state.
// The tests check the kind on every simulated decision.
func (d *decider) order(a Action) {
	d.m.Seq++
	a.ID = d.m.Seq
	switch {
	case a.Kind == ActFollow, a.Kind == ActRejoin, a.Kind == ActStart:
		if a.Kind == ActRejoin && d.givenUp() {
			a.GivenUp = d.c.Identity.GivenUp
		}
		a.SetAside = a.Kind == ActRejoin && d.otherDatabase() && d.replacesForeign()
		if a.Kind == ActStart && a.Mode == StartStandby {
			a.Timeline = d.c.Reign.Timeline
		}
		d.m.Detached, d.m.Bare = false, a.Kind == ActStart && a.Mode == StartStandby && a.Upstream.Address == "" && a.Upstream.Member == ""
	case a.Kind == ActSetSync:
		d.m.SyncDoubt = true // until it is done
	}
	if a.Kind == ActFollow {
		d.noteFollowBegun()
	}
	d.m.Touched = d.m.Touched || a.Kind == ActPromote || a.Kind == ActStart
	d.m.Flights[a.Kind.Lane()] = Flight{ID: a.ID, Kind: a.Kind, Begun: d.now, Limit: a.Limit}
	if d.actions == nil {
		d.actions = make([]Action, 0, 2) // a typical decision has ActRenew and ActObserve
	}
	d.actions = append(d.actions, a)
}

// holding reports whether this node holds the grant, as far as it knows: it took the grant, and no
// newer snapshot contradicts that.
func (d *decider) holding() bool {
	return d.m.GrantRev != 0 && (d.c.Revision < d.m.GrantRev || d.c.GrantRev == d.m.GrantRev || d.lapsed())
}

// grantMine reports whether the store's records show that this manager process holds the grant (the
// leader lock). It ignores records written before this manager released the grant.
func (d *decider) grantMine() bool {
	return d.c.GrantRev > d.m.GaveRev && d.c.Grant.Holder == d.in.Self.Name && d.c.Grant.Instance == d.in.Self.Instance
}

// leader returns the member that holds the grant, unless that is this member. A holder whose lease
// has expired still counts in quorum mode, or while this member has pledged not to replace it.
func (d *decider) leader() *Member {
	if r := &d.c.Reign; d.c.GrantRev == 0 && d.holderOutlastsLease() && r.Holder != d.in.Self.Name {
		return d.c.Member(r.Holder)
	}
	if d.c.GrantRev == 0 || d.c.Grant.Holder == d.in.Self.Name {
		return nil
	}
	return d.c.Member(d.c.Grant.Holder)
}

// holderOutlastsLease reports whether the member that last held the grant may still be primary
// after its lease has expired.
func (d *decider) holderOutlastsLease() bool {
	return needsPromises(d.c) || (d.now < d.m.Pledge.Until && d.pledged())
}

// fresh reports whether the observation began after this node's last action on the server had
// finished.
func (d *decider) fresh() bool {
	return d.in.View.ObsKnown && d.in.View.ObsBegan >= d.m.ObsAfter && d.idle(LaneEngine) && d.idle(LaneStop)
}

// observationObsolete reports whether the observation is obsolete and no action on the server is in
// progress.
func (d *decider) observationObsolete() bool {
	return d.in.View.ObsKnown && d.in.View.ObsBegan < d.m.ObsAfter && d.idle(LaneEngine) && d.idle(LaneStop)
}

// enter changes the state and clears the memory that belonged to the old one.
func (d *decider) enter(s State, why Trigger) {
	m := &d.m
	m.Fails, m.EngineAt = 0, 0
	if s != StateStarting && s != StateShadow {
		m.Shadow = nil
	}
	switch s {
	case StateDemoting: // keep the other members' pledges until the server is stopped
	case StatePrimary: // the pledges that this member gave earlier are no longer needed
		m.Pledge = PledgeMemory{}
	default:
		m.Pledge = PledgeMemory{Until: m.Pledge.Until}
	}
	switch s {
	case StateStarting:
		m.FirstSeen, m.BlindSince, m.Loaded = 0, 0, false
		m.Taking, m.Adopted, m.NoteWhy = 0, 0, ""
		d.observeNow()
	case StateShadow:
		m.Taking = 0 // any pending acquisition depended on a request that is now void
	case StateStandby:
		m.GrantRev, m.Term = 0, 0
		if d.grantMine() { // the leader lock was just acquired or reacquired
			m.GrantRev, m.Term = d.c.GrantRev, d.c.Grant.Term
		}
		if me := d.c.Member(d.in.Self.Name); m.Doubt == 0 && me != nil && (me.Status.Suspect == d.c.Reign.Term || me.Status.Final == d.c.Reign.Term+1) {
			m.Doubt = d.c.Reign.Term // this manager detached the standby before it was restarted
		}
		m.NeedsRejoin, m.Quorum, m.Cascade.Unfed = false, false, 0
		d.restartUpstreamTimers()
	case StateRebuilding:
		m.Rejoined = false
	case StateStopping:
		m.Revoked = false
		m.resetStop()
	}
	d.begin(s, why)
	m.State, m.Since = s, d.now
}

// session maintains the lease and the session record in every state except the final one.
func (d *decider) session() {
	m := &d.m
	sessionEnded := m.State == StateStopped || (m.State == StateStopping && m.Revoked)
	if sessionEnded || (m.State == StateShadow && d.in.View.Closing) {
		return
	}
	if d.idle(LaneRenew) {
		switch {
		case m.Lease == 0 && m.State == StateDemoting && !m.Stopped:
			// The server may still be writable under a grant that was bound to the lost lease.
			// Neither the deadline nor the watchdog may use a new lease until the server is stopped
			// (R1, W1).
		case m.Lease == 0 && d.in.View.Closing && (m.State == StateStandby || m.State == StateStopping):
			// The manager is shutting down and does not need a new lease.
		case m.Lease == 0 && d.now >= m.RenewAt, d.leaseOutdated():
			m.AskedTTL, m.AskedMargin = d.set.TTL, d.set.Margin
			if m.State == StatePrimary && m.Pledge.Unleased {
				// Keep the previous lease's TTL and margin, because the pledges, the deadline and
				// the watchdog depend on them (E1, W1).
				m.AskedTTL, m.AskedMargin = m.LeaseTTL, m.LeaseMargin
			}
			d.order(Action{Kind: ActLease, TTL: m.AskedTTL, Limit: d.set.StoreLimit})
		case m.Lease == 0:
			d.at(m.RenewAt)
		case d.in.View.Closing && m.Stopped && m.State == StateDemoting, m.State == StateStopping && (m.Stopped || d.in.Self.KeepServer):
			d.at(m.RenewAt) // the lease is about to be revoked, so no renewal is needed
		case d.now >= m.RenewAt:
			m.RenewSent = d.now
			d.order(Action{Kind: ActRenew, Lease: m.Lease, Limit: d.renewLimit()})
		default:
			d.at(m.RenewAt)
		}
	}
	d.expire()
	d.syncRecords()
}

// leaseOutdated reports whether the lease should be replaced now because the TTL setting has
// changed. The member that holds the grant keeps its lease, because the grant is bound to it.
func (d *decider) leaseOutdated() bool {
	m := &d.m
	if m.State != StateStandby || m.Lease == 0 || m.LeaseTTL == d.set.TTL {
		return false
	}
	return m.GrantRev == 0 && !d.grantMine() && d.idle(LaneStore) && m.SessionRev != 0
}

// renewLimit returns the timeout of a renewal. It ensures that a hung renewal cannot use up the
// rest of the lease, even if the settings changed after the lease was created.
func (d *decider) renewLimit() time.Duration {
	if d.m.LeaseTTL == 0 {
		return d.set.StoreLimit
	}
	return min(d.set.StoreLimit, max((d.m.LeaseTTL-d.m.LeaseMargin-d.heartbeat())/2, time.Millisecond))
}

func (d *decider) keys() Keys { return KeysOf(d.in.Self.Cluster) }

// commit starts a transaction on the store lane.
func (d *decider) commit(k ActionKind, txn dcs.Txn) {
	d.order(Action{Kind: k, Txn: txn, Limit: d.set.StoreLimit, Note: d.noteBefore(k)})
}
