// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"slices"
	"time"

	"github.com/gausskit/gausskit/ha/dcs"
)

// Shadow is the state that a manager in shadow mode keeps between decisions. Each decision creates a
// new value.
//
// Deprecated: This part of a [Machine] is opaque, and exported only so that a [Record] can be stored.
type Shadow struct {
	Machine Machine `json:"machine"` // state of the simulated active manager

	Record ShadowRecord `json:"record"` // the record to publish
	Since  Instant      `json:"since,omitempty"`
	Told   bool         `json:"told,omitempty"` // the current intended action is in the journal

	Primary  MemberID     `json:"primary,omitempty"`  // the member that was last seen accepting writes
	Timeline uint32       `json:"timeline,omitempty"` // the timeline of that member
	Due      Would        `json:"due,omitzero"`       // promotion that would have started since the primary was last seen
	DueAt    Instant      `json:"dueAt,omitempty"`
	DueRev   dcs.Revision `json:"dueRev,omitempty"` // revision of the primary's status when the promotion became due

	Split   MemberID `json:"split,omitempty"` // a second member that accepts writes
	SplitAt Instant  `json:"splitAt,omitempty"`

	Order   string  `json:"order,omitempty"` // ID of the take-over request that was seen
	OrderAt Instant `json:"orderAt,omitempty"`

	Led      uint32 `json:"led,omitempty"` // timeline on which this member's server is primary
	LedStart LSN    `json:"ledStart,omitempty"`
}

func (d shadowArbiter) trigger() Trigger {
	switch {
	case d.session.revoked:
		return TriggerClosed
	case d.in.View.Closing:
		return TriggerClosing
	case d.in.View.Cluster != nil && !shadowed(d.in.Self, d.in.View.Cluster):
		return TriggerTakeOver
	}
	return TriggerSteady
}

// duty determines what this node would do, without doing any of it.
func (d shadowArbiter) duty() {
	if d.in.View.Closing {
		switch {
		case d.session.revoked:
		case d.session.lease == 0:
			d.session.abandon()
		case (d.idle(LaneRenew) && d.now >= d.session.renewalDue) || (d.idle(LaneRenew) && d.idle(LaneStore)):
			d.order(Action{Kind: ActRevoke, Lease: d.session.lease, Limit: d.set.StoreLimit})
		}
		return
	}
	if d.in.View.Cluster == nil || !d.in.View.ObsKnown || d.session.revision == 0 || !d.session.recordsLoaded {
		return
	}
	s := d.memory()
	d.takeOver.setJournal(&s)
	if d.sharesStorage() {
		d.pretendSharing(&s)
	} else {
		d.pretend(&s)
	}
	d.reportDependencies(&s.Record)
	d.compare(&s)
	d.witness(&s)
}

// witness observes the server again after a take-over request and publishes the result, because the
// previous HA tool may have made another server writable just before it was stopped.
func (d shadowArbiter) witness(s *Shadow) {
	if d.c.TakeOverRev == 0 {
		s.Order = ""
		return
	}
	if id := d.c.TakeOver.ID; s.Order != id {
		s.Order, s.OrderAt = id, d.now
	}
	switch {
	case s.Record.Saw == s.Order:
	case d.in.View.ObsBegan < s.OrderAt:
		d.server.observeBy(d.now)
	default:
		o := &d.in.View.Obs
		// An unresponsive server may be a frozen primary, unless its data directory shows that it is a
		// standby.
		s.Record.Saw, s.Record.Writes = s.Order, o.Writable || (o.Running && !o.Answers && o.Role != RoleStandby)
		s.Record.OtherManager = o.OtherManager
	}
}

// memory returns a copy of the node's Shadow state. After a restart, it returns a new state that
// contains the journal from before the restart.
func (d shadowArbiter) memory() Shadow {
	if d.takeOver.journal != nil {
		return *d.takeOver.journal
	}
	s := Shadow{Since: d.now}
	if me := d.c.Member(d.in.Self.Name); me != nil {
		s.Record.Entries = slices.Clone(me.Shadow.Entries)
		for i := range s.Record.Entries {
			if e := &s.Record.Entries[i]; e.End == 0 && (e.Kind == ShadowWould || e.Kind == ShadowSplit) {
				e.End = max(d.in.View.Wall, e.Wall) // the real end was not observed
			}
		}
	}
	return s
}

// pretendRounds limits the number of consecutive simulated decisions. Several may be needed,
// because each simulated action can lead to another.
const pretendRounds = 6

// pretend runs the normal decision logic on simulated cluster records, to determine what an active
// manager would do.
func (d shadowArbiter) pretend(s *Shadow) {
	obs, rec := translated(&d.in.View.Obs, d.c)
	c := overlay(d.c, d.set)
	self := *d.in.Self
	self.Shadow = false
	self.HasHook = false
	self.HasWatchdog = false
	self.NeedsWatchdog = false
	self.CanInit = false
	self.CanAsk = false
	self.CanAskRefusal = false
	self.CanQualify = false
	in := Input{Now: d.now, Self: &self, View: d.in.View, Policy: d.in.Policy, Poked: d.in.Poked}
	in.View.Cluster, in.View.Closing = c, false

	w := s.Machine
	standIn(&w, d.session.sessionState, &obs, c, self.Name, d.now)
	end := ending{s.Record.Released, s.Record.End, s.Record.Exact, s.Record.Lost}
	if c.Reign.Holder != self.Name || obs.Writable {
		end = ending{}
	}
	would, because := Would{}, Record{}
	for range pretendRounds {
		in.Machine, in.View.Obs = w, obs
		if w.State == StateElecting && w.Detached && needsPromises(c) {
			in.View.Obs.Upstream = ""
			in.View.Obs.Address = ""
			in.View.Obs.Streaming = false
		}
		step := Decide(&in)
		w = step.Machine
		if x := wouldOf(&in, &step); x.Kind > would.Kind {
			would, because = x, Record{Input: in, Decision: step}
		}
		again := step.From != step.To
		for i := range step.Actions {
			d.suppose(&w, &step.Actions[i], &obs, c, &end)
			again = again || supposed(&step.Actions[i], &obs)
		}
		w.Flights = [numLanes]Flight{}
		w.EngineAt = 0
		w.StoreAt = 0
		w.Wrote = 0
		in.Poked = false
		if step.Wake != never {
			d.wakeAt(max(step.Wake, d.now.Add(10*time.Millisecond)))
		}
		if !again {
			break
		}
	}
	s.Machine = w
	if would.Kind == WouldPromote && s.Record.Would.Kind != WouldPromote && d.dueElsewhere(would.Term).Kind != WouldNothing {
		would = Would{} // the other member would already have been promoted instead of this one
	}
	if obs.Writable && s.Led != obs.Timeline {
		s.Led, s.LedStart = obs.Timeline, obs.LSN
	}
	rec.Instance = self.Instance
	rec.As = w.State
	rec.Entries = s.Record.Entries
	rec.Suspect, rec.Final = w.Published.Suspect, w.Published.Final
	rec.Released = end.term
	rec.End = end.lsn
	rec.Exact = end.exact
	rec.Lost = end.lost
	if obs.Writable {
		rec.Start = s.LedStart
	}
	rec.Would = s.Record.Would
	rec.Since = s.Record.Since
	rec.Saw = s.Record.Saw
	rec.Writes = s.Record.Writes
	rec.OtherManager = d.in.View.Obs.OtherManager
	s.Record = rec
	d.reportIntent(s, would, &because)
}

// ending holds what the primary's manager would have recorded at the end of its term.
type ending struct {
	term  Term
	lsn   LSN
	exact bool
	lost  bool
}

// supposed reports whether the simulation should treat an action as completed. It does so if the
// action has no observable effect, or if the server is already in the resulting state.
func supposed(a *Action, o *Observation) bool {
	switch a.Kind {
	case ActPublish, ActDetach, ActRelease:
		return true
	}
	return a.Kind == ActStop && !o.Running
}

// suppose updates the simulated state as if the action had been executed.
func (d shadowArbiter) suppose(w *Machine, a *Action, o *Observation, c *Cluster, end *ending) {
	switch {
	case a.Kind == ActObserve:
		d.server.observeBy(d.now)
	case a.Kind == ActPublish:
		w.Published, w.PublishedAt = w.Publishing, d.now
		if w.Published.Final == 0 {
			w.Promised = 0
		}
	case a.Kind == ActDetach:
		w.Detached = true
	case a.Kind == ActStop && !o.Running:
		w.setStopped(true)
	case a.Kind == ActRelease:
		w.GaveBack, w.GaveRev = true, c.GrantRev
		*end = ending{c.Reign.Term, w.EndLSN, w.EndExact, w.Lost}
	}
}

// wouldOf returns the most important action of a decision.
func wouldOf(in *Input, d *Decision) Would {
	out := Would{Member: in.Self.Name}
	see := func(k WouldKind, fill func()) {
		if k > out.Kind {
			out = Would{Kind: k, Member: in.Self.Name}
			if fill != nil {
				fill()
			}
		}
	}
	for i := range d.Actions {
		a := &d.Actions[i]
		switch a.Kind {
		case ActSyncRules, ActSetSync:
			see(WouldSync, func() {
				set := in.View.Cluster.settingsOr(in.Self.Defaults)
				out.Set = wantedSync(in.View.Cluster, in.Self.Name, set.Durability.K).String()
			})
		case ActFollow:
			see(WouldFollow, func() { out.To = a.Upstream.Member })
		case ActStart:
			see(WouldStart, nil)
		case ActRejoin:
			see(WouldRejoin, func() { out.To = a.Upstream.Member })
		case ActStop:
			if in.View.Obs.Running {
				see(WouldStop, nil)
			}
		case ActAcquire:
			see(WouldPromote, func() { out.Cause, out.Term = takingCause(a), d.Machine.Taking })
		}
	}
	if e := d.Election; e != nil && d.To == StateElecting && e.Hold.problem() != "" {
		see(WouldWait, func() { out.Hold = e.Hold })
	}
	if out.Kind == WouldNothing {
		return Would{}
	}
	return out
}

// publish writes this node's ShadowRecord to the store if it has changed.
func (d shadowArbiter) publish() {
	me := d.c.Member(d.in.Self.Name)
	if d.takeOver.journal == nil || d.in.View.Closing || !d.store.ready() || d.session.revision == 0 {
		return
	}
	rec, rev := &d.takeOver.journal.Record, dcs.Revision(0)
	if me != nil {
		if rev = me.ShadowRev; rev != 0 && rec.same(&me.Shadow) {
			return
		}
	}
	key := d.keys().shadow(d.in.Self.Name)
	d.store.commit(ActShadow, dcs.Txn{
		If:   []dcs.Cond{d.session.unchanged(), {Key: key, Modified: rev}},
		Then: []dcs.Op{{Key: key, Value: encode(rec)}},
	})
}

// status reports the upstream by its member name, not by the name that the other HA tool gave it.
func (d shadowArbiter) status(st *MemberStatus) {
	if d.in.View.ObsKnown {
		ours, _ := translated(&d.in.View.Obs, d.c)
		st.Upstream = ours.Upstream
	}
	if d.sharesStorage() {
		d.addStorageStatus(st)
	}
}

// standIn updates the simulated Machine to match reality. In shadow mode the Machine's actions are
// not executed, so its state is derived from observations instead.
func standIn(w *Machine, s *sessionState, o *Observation, c *Cluster, me MemberID, now Instant) {
	mine := c.Reign.Holder == me
	switch {
	case mine && o.Writable && (w.State != StatePrimary || w.Term != c.Reign.Term):
		*w = Machine{State: StatePrimary, Since: now, Promoted: true, Published: w.Published}
	case !mine && !o.Writable && (w.State == StatePrimary || w.State == StatePromoting),
		w.State == StateDemoting && o.Running && o.Answers && !o.Writable,
		w.State == StateRebuilding && o.Streaming:
		*w = Machine{State: StateStandby, Since: now, DrySince: now, Heard: now, Published: w.Published}
	}
	if w.State == StateStandby && o.Streaming {
		w.Detached = false
	}
	if w.State == StatePrimary {
		w.GrantRev = c.GrantRev
		w.Term = c.Reign.Term
		w.ReignRev = 1
		w.Confirmed = true
		w.ConfirmAt = now
		w.SyncDoubt, w.Quorum = false, c.Reign.Quorum
	}
	w.Lease = s.lease
	w.LeaseTTL = s.ttl
	w.LeaseMargin = s.margin
	w.LeaseSent = s.renewedAt
	w.RenewAt = never / 2
	w.SessionRev = s.revision
	w.Loaded = true
	w.NeedLoad = false
	w.Wrote = 0
	w.StoreAt = 0
	w.EngineAt = 0
	w.ObsAfter = 0
	w.TakeAt = 0
	w.Fails = 0
	w.Flights = [numLanes]Flight{}
	w.PublishedRev = max(1, statusRev(c, me))
}
