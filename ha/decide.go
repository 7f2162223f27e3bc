// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"time"

	"github.com/gausskit/gausskit/ha/dcs"
)

// Decide is the heart of a node: from what the node remembers, what it sees
// and what became of its actions it decides the next state and what to do. It
// is a pure function. The same input gives the same decision, on any machine,
// in a simulator, or from a stored record.
//
// The parts, in the order in which they are called: absorb and learn (what has happened
// becomes memory, frame_learn.go), trigger (the highest-priority condition that holds),
// the table in transition.go, and duty (what the state has to get done). Trigger and duty
// are the arbiter's: arbiter.go says which there are. A program that brings its own
// loop instead of a [Node] calls Decide after every outcome, every new
// snapshot, every observation, and at Decision.Wake; carries out the actions;
// and keeps Decision.Machine for the next call.
func Decide(in *Input) Decision {
	d := decider{in: in, now: in.Now, m: in.Machine, c: in.View.Cluster, wake: never}
	if d.c == nil {
		d.c = &noCluster
	}
	d.set = d.c.settingsOr(in.Self.Defaults)
	if in.Poked {
		d.m.ObserveAt, d.m.ObsAfter = d.now, d.now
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
	d.look()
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
var noMember Member   // read-only: what was known of a new member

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
	would    *Record // of a shadow: the pretended decision that began what it would do

	parentChoice *ParentChoice
}

// at asks to be called again at t. What was due before now has been looked at
// already: asking for it again would spin.
func (d *decider) at(t Instant) {
	if d.now < t && t < d.wake {
		d.wake = t
	}
}

// reached reports whether a moment has come. A decision holds until the next moment
// that it has asked about, and then the node decides again: who asks need not see to it.
func (d *decider) reached(t Instant) bool {
	d.at(t)
	return d.now >= t
}

// again asks to be called at once: this decision made the next one possible.
func (d *decider) again() { d.wake = min(d.wake, d.now+1) }

// idle reports whether a lane can take an action.
func (d *decider) idle(l Lane) bool { return d.m.Flights[l].ID == 0 }

// flying reports whether an action of this kind is under way.
func (d *decider) flying(k ActionKind) bool {
	f := &d.m.Flights[k.Lane()]
	return f.ID != 0 && f.Kind == k
}

// order starts an action. Its lane must be idle and its kind a duty of the
// state; Decide's tests check the second on every simulated decision.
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
		d.m.Back = 0
	}
	d.m.Touched = d.m.Touched || a.Kind == ActPromote || a.Kind == ActStart
	d.m.Flights[a.Kind.Lane()] = Flight{ID: a.ID, Kind: a.Kind, Begun: d.now, Limit: a.Limit}
	if d.actions == nil {
		d.actions = make([]Action, 0, 2) // mostly: renew and observe
	}
	d.actions = append(d.actions, a)
}

// holding reports whether this node holds the grant as far as it can know:
// it took it, and no newer snapshot shows another.
func (d *decider) holding() bool {
	return d.m.GrantRev != 0 && (d.c.Revision < d.m.GrantRev || d.c.GrantRev == d.m.GrantRev || d.lapsed())
}

// grantMine reports whether the records show this run of the node as holder.
// Records that are older than its own giving back do not.
func (d *decider) grantMine() bool {
	return d.c.GrantRev > d.m.GaveRev && d.c.Grant.Holder == d.in.Self.Name && d.c.Grant.Instance == d.in.Self.Instance
}

// leader is the member that holds the grant, if it is another one. The holder
// of a quorum reign leads on when its lease has run out, and so does one that this
// member has pledged to.
func (d *decider) leader() *Member {
	if r := &d.c.Reign; d.c.GrantRev == 0 && (needsPromises(d.c) || d.now < d.m.Pledge.Until && d.pledged()) && r.Holder != d.in.Self.Name {
		return d.c.Member(r.Holder)
	}
	if d.c.GrantRev == 0 || d.c.Grant.Holder == d.in.Self.Name {
		return nil
	}
	return d.c.Member(d.c.Grant.Holder)
}

// fresh reports whether the observation was begun after everything that this
// node did to the server had ended.
func (d *decider) fresh() bool {
	return d.in.View.ObsKnown && d.in.View.ObsBegan >= d.m.ObsAfter && d.idle(LaneEngine) && d.idle(LaneStop)
}

// looksAgain reports whether nothing has been done to the server, and something has happened there
// since the last look.
func (d *decider) looksAgain() bool {
	return d.in.View.ObsKnown && d.in.View.ObsBegan < d.m.ObsAfter && d.idle(LaneEngine) && d.idle(LaneStop)
}

// enter changes the state and forgets what belonged to the old one.
func (d *decider) enter(s State, why Trigger) {
	m := &d.m
	m.Fails, m.EngineAt = 0, 0
	if s != StateStarting && s != StateShadow {
		m.Shadow = nil
	}
	switch s {
	case StateDemoting: // until its server is stopped, what it has got counts
	case StatePrimary: // nobody goes by what it had given
		m.Pledge = PledgeMemory{}
	default:
		m.Pledge = PledgeMemory{Until: m.Pledge.Until}
	}
	switch s {
	case StateStarting:
		m.FirstSeen, m.BlindSince, m.Loaded = 0, 0, false
		m.Taking, m.Adopted, m.NoteWhy, m.ObserveAt = 0, 0, "", d.now
	case StateShadow:
		m.Taking = 0 // whatever was asked of the store stood on an order that is void
	case StateStandby:
		m.GrantRev, m.Term = 0, 0
		if d.grantMine() { // took it just now, or again
			m.GrantRev, m.Term = d.c.GrantRev, d.c.Grant.Term
		}
		if me := d.c.Member(d.in.Self.Name); m.Doubt == 0 && me != nil && (me.Status.Suspect == d.c.Reign.Term || me.Status.Final == d.c.Reign.Term+1) {
			m.Doubt = d.c.Reign.Term // an earlier run of this node had turned away
		}
		m.NeedsRejoin, m.DrySince, m.Heard, m.Quorum, m.Cascade.Unfed = false, d.now, d.now, false, 0
	case StateRebuilding:
		m.Rejoined = false
	case StateStopping:
		m.Revoked = false
		m.stopAnew()
	}
	d.begin(s, why)
	m.State, m.Since = s, d.now
}

// stopAnew forgets an earlier stop of the server: the next one begins gently.
func (m *Machine) stopAnew() { m.Stopped, m.StopMode, m.StopAt = false, StopFast, 0 }

// session keeps the lease and the name, in every state but the last.
func (d *decider) session() {
	m := &d.m
	if m.State == StateStopped || m.State == StateStopping && m.Revoked || m.State == StateShadow && d.in.View.Closing {
		return
	}
	if d.idle(LaneRenew) {
		// The settings ask for another time to live than the session has, and it can be moved: not
		// under a grant, which is bound to the lease, too.
		outdated := m.State == StateStandby && m.Lease != 0 && m.LeaseTTL != d.set.TTL && m.GrantRev == 0 &&
			!d.grantMine() && d.idle(LaneStore) && m.SessionRev != 0
		switch {
		case m.Lease == 0 && m.State == StateDemoting && !m.Stopped:
			// The server may still be writable, for a grant that hangs on the lease
			// that is lost: neither deadline nor watchdog go by another before it is
			// stopped (R1, W1).
		case m.Lease == 0 && d.in.View.Closing && (m.State == StateStandby || m.State == StateStopping):
			// It is of no use any more.
		case m.Lease == 0 && d.now >= m.RenewAt, outdated:
			m.AskedTTL, m.AskedMargin = d.set.TTL, d.set.Margin
			if m.State == StatePrimary && m.Pledge.Unleased {
				// Its pledges, its deadline and its watchdog go by the times that it has (E1, W1).
				m.AskedTTL, m.AskedMargin = m.LeaseTTL, m.LeaseMargin
			}
			d.order(Action{Kind: ActLease, TTL: m.AskedTTL, Limit: d.set.StoreLimit})
		case m.Lease == 0:
			d.at(m.RenewAt)
		case d.in.View.Closing && m.Stopped && m.State == StateDemoting, m.State == StateStopping && (m.Stopped || d.in.Self.KeepServer):
			d.at(m.RenewAt) // about to be revoked: it may as well run out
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

// renewLimit bounds a renewal: settings that came after the lease do not let
// one that hangs use up all the time that the lease leaves.
func (d *decider) renewLimit() time.Duration {
	if d.m.LeaseTTL == 0 {
		return d.set.StoreLimit
	}
	return min(d.set.StoreLimit, max((d.m.LeaseTTL-d.m.LeaseMargin-d.heartbeat())/2, time.Millisecond))
}

func (d *decider) keys() Keys { return KeysOf(d.in.Self.Cluster) }

// commit orders a transaction on the store lane.
func (d *decider) commit(k ActionKind, txn dcs.Txn) {
	d.order(Action{Kind: k, Txn: txn, Limit: d.set.StoreLimit, Note: d.noteBefore(k)})
}
