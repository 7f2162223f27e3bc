// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"math"
	"time"
)

// observer schedules observations of the server, and reports what the latest one proves.
type observer struct {
	*round
	*observerState

	session *sessionState
}

type observerState struct {
	validFrom   Instant // observations that began earlier are obsolete
	dueAt       Instant
	downSince   Instant
	silentSince Instant
	exitedAt    Instant // when a primary's server exited unexpectedly; cleared when its standbys stream again
}

// observeNow requests an observation immediately.
func (ob *observer) observeNow() { ob.dueAt = ob.now }

// observeBy requests an observation at t, unless one is due earlier.
func (ob *observer) observeBy(t Instant) { ob.dueAt = min(ob.dueAt, t) }

// discardObservation marks all earlier observations as obsolete, because the server may have
// changed, and requests a new one.
func (ob *observer) discardObservation() {
	ob.validFrom = ob.now
	ob.observeNow()
}

// schedule schedules the next observation. One process may run thousands of idle nodes, whose main cost
// is waking up, so an observation is moved slightly to coincide with a lease renewal.
func (ob *observer) schedule(every time.Duration) {
	due := min(ob.dueAt, ob.in.View.ObsBegan.Add(every))
	if ob.in.View.ObsKnown && ob.dueAt == 0 {
		due = ob.in.View.ObsBegan.Add(every)
	}
	renew, near := &ob.flights[LaneRenew], every/2+1
	renewed := renew.ID != 0 && renew.Kind == ActRenew && renew.Begun == ob.now && due.Sub(ob.now) < near
	if idles := every == ob.set.Heartbeat; ob.now < due && !(idles && renewed) {
		next := ob.session.renewalDue
		renewsSoon := renew.ID == 0 && ob.session.lease != 0 && due < next && next.Sub(due) < near
		if idles && renewsSoon {
			due = next
		}
		ob.wakeAt(due)
		return
	}
	ob.dueAt = math.MaxInt64
	ob.order(Action{Kind: ActObserve, Limit: ob.set.StoreLimit})
}

// fresh reports whether the observation began after this node's last action on the server had
// finished.
func (ob *observer) fresh() bool {
	return ob.in.View.ObsKnown && ob.in.View.ObsBegan >= ob.validFrom && ob.idle(LaneEngine) && ob.idle(LaneStop)
}

// obsolete reports whether the observation is obsolete and no action on the server is in
// progress.
func (ob *observer) obsolete() bool {
	return ob.in.View.ObsKnown && ob.in.View.ObsBegan < ob.validFrom && ob.idle(LaneEngine) && ob.idle(LaneStop)
}

// learn tracks how long the server has been down or unresponsive. A server that
// cannot be observed counts as unresponsive.
func (ob *observer) learn() {
	if !ob.in.View.ObsKnown && ob.in.View.ObsBegan >= ob.validFrom && ob.silentSince == 0 {
		ob.silentSince = ob.in.View.ObsBegan
	}
	if ob.c.Paused() {
		ob.downSince, ob.silentSince = 0, 0
	}
	if !ob.fresh() {
		return
	}
	o := &ob.in.View.Obs
	silent := o.Closed || (o.Running && !o.Answers && !ob.recovering())
	ob.downSince = ob.observedSince(ob.downSince, (!o.Running || ob.recovering()) && !ob.c.Paused())
	ob.silentSince = ob.observedSince(ob.silentSince, silent && !ob.c.Paused())
}

// restartTimers gives a new primary's server its full time to respond.
func (ob *observer) restartTimers() { ob.downSince, ob.silentSince = 0, 0 }

// forgetSilence discards the measurement of how long the server has been unresponsive.
func (ob *observer) forgetSilence() { ob.silentSince = 0 }

// recovering reports whether the server rejects connections because it is in crash recovery. That
// does not count as unresponsive.
func (ob *observer) recovering() bool {
	o := &ob.in.View.Obs
	return o.Running && !o.Answers && o.Recovering
}

// hasGivenUpData reports whether the data is this cluster's former database. A cluster gives up its
// database when an operator tells it to follow a cluster that has a different database.
func (ob *observer) hasGivenUpData() bool {
	id, o := &ob.c.Identity, &ob.in.View.Obs
	replaced := id.GivenUp != "" && id.SystemID != id.GivenUp
	return replaced && o.SystemID == id.GivenUp && o.Data == DataPresent && !o.Writable
}

// otherDatabase reports whether the data is certainly not the cluster's database.
func (ob *observer) otherDatabase() bool {
	o := &ob.in.View.Obs
	if !ob.fresh() {
		return false
	}
	if o.Data == DataForeign {
		return true
	}
	id := ob.c.Identity.SystemID
	return id != "" && o.SystemID != "" && o.SystemID != id
}

// writable reports whether the server accepts writes now.
func (ob *observer) writable() bool { return ob.fresh() && ob.in.View.Obs.Writable }

// mayWrite reports whether the server accepts writes, or would as soon as it resumes. An
// unresponsive server with a primary's data directory might merely be frozen.
func (ob *observer) mayWrite() bool {
	o := &ob.in.View.Obs
	frozenPrimary := o.Running && !o.Answers && o.Role == RolePrimary
	return ob.fresh() && (o.Writable || frozenPrimary)
}

// lacksData reports whether the data directory is empty or unusable.
func (ob *observer) lacksData() bool {
	return ob.fresh() && oneOf(ob.in.View.Obs.Data, DataNone, DataBroken)
}

// noteExit tracks a restart of the primary's server. The standbys track it in notePrimaryBack.
func (ob *observer) noteExit() {
	o := &ob.in.View.Obs
	switch {
	case ob.state != StatePrimary:
		ob.exitedAt = 0
	case !ob.fresh():
	case !o.Running && ob.exitedAt == 0:
		ob.exitedAt = ob.in.View.ObsBegan
	case o.Writable && enoughStream(o):
		ob.exitedAt = 0
	}
}

// enoughStream reports whether enough standbys are streaming to confirm writes.
func enoughStream(o *Observation) bool {
	n := 0
	for i := range o.Receivers {
		if r := &o.Receivers[i]; r.Streaming && o.Sync.Has(r.Member) {
			n++
		}
	}
	return n >= o.Sync.K
}

// responds reports whether the server is running and answered the queries of this observation.
func (o *Observation) responds() bool { return o.Running && o.Answers }

// responds reports whether a fresh observation shows that this member's server responds.
func (ob *observer) responds() bool { return ob.fresh() && ob.in.View.Obs.responds() }
