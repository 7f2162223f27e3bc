// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"math"
	"time"
)

// This file schedules observations of the server. It is the only writer of Machine.ObserveAt.

// observeNow requests an observation immediately.
func (d *decider) observeNow() { d.m.ObserveAt = d.now }

// observeBy requests an observation at t, unless one is due earlier.
func (d *decider) observeBy(t Instant) { d.m.ObserveAt = min(d.m.ObserveAt, t) }

// discardObservation marks all earlier observations as obsolete, because the server may have
// changed, and requests a new one.
func (d *decider) discardObservation() {
	d.m.ObsAfter = d.now
	d.observeNow()
}

// scheduleObservation schedules the next observation. One process may run thousands of idle nodes, whose main cost
// is waking up, so an observation is moved slightly to coincide with a lease renewal.
func (d *decider) scheduleObservation() {
	if d.m.State == StateStopped || !d.idle(LaneObserve) {
		return
	}
	every := d.observationInterval()
	due := min(d.m.ObserveAt, d.in.View.ObsBegan.Add(every))
	if d.in.View.ObsKnown && d.m.ObserveAt == 0 {
		due = d.in.View.ObsBegan.Add(every)
	}
	renew, near := &d.m.Flights[LaneRenew], every/2+1
	renewed := renew.ID != 0 && renew.Kind == ActRenew && renew.Begun == d.now && due.Sub(d.now) < near
	if idles := every == d.set.Heartbeat; d.now < due && !(idles && renewed) {
		next := d.m.RenewAt
		renewsSoon := renew.ID == 0 && d.m.Lease != 0 && due < next && next.Sub(due) < near
		if idles && renewsSoon {
			due = next
		}
		d.at(due)
		return
	}
	d.m.ObserveAt = math.MaxInt64
	d.order(Action{Kind: ActObserve, Limit: d.set.StoreLimit})
}

// observationInterval returns the observation interval: one heartbeat, or less while a change must be
// detected sooner.
func (d *decider) observationInterval() time.Duration {
	const soon, usual = 20 * time.Millisecond, 200 * time.Millisecond
	m, r, every := &d.m, &d.c.Reign, d.observeInterval(d.set.Heartbeat)
	if w, ok := d.watchful(); ok {
		every = min(every, w)
	}
	if g := d.set.Durability.Degrade; g != 0 && m.State == StatePrimary {
		every = min(every, max(g/10, usual)) // poll often enough to notice promptly when too few standbys keep up
	}
	if d.needsReplies() {
		every = min(every, d.replyInterval())
	}
	// Observe a switchover target more often, because writes are blocked until it has received the
	// remaining WAL.
	isTarget := m.State == StateElecting && m.FreeSince != 0 && r.Released && r.To == d.in.Self.Name
	awaitsWAL := isTarget && d.in.View.Obs.LSN < r.End && d.now < m.FreeSince.Add(d.set.ElectionWait)
	switch {
	case awaitsWAL, m.State == StatePrimary && m.Adopted != 0:
		return min(every, soon)
	case !d.inTransition():
		return every
	}
	// The processes of a killed server usually disappear within milliseconds, and only then can the
	// server be started again. Poll quickly at first, then back off.
	since := max(m.DownSince, m.SilentSince)
	serves := d.set.Arbitration == ArbitrationGrant && (m.State == StatePrimary || m.State == StateStandby)
	if since == 0 || !serves || !d.idle(LaneEngine) { // an engine action is followed by an observation anyway
		return min(every, usual)
	}
	return min(every, max(d.now.Sub(since)/4, soon), usual)
}

// inTransition reports whether the server is changing state and should be observed more often.
func (d *decider) inTransition() bool {
	o := &d.in.View.Obs
	switch d.m.State {
	case StateStarting:
		return d.m.BlindSince != 0
	case StateElecting, StatePromoting:
		return true
	case StateStandby:
		return (d.leader() != nil && !o.Streaming) || d.owesIndex()
	case StateMinority, StateHeld, StateJoining:
		return true
	case StateMainStandby:
		return (!o.Streaming && d.source().attachTo().Address != "") || d.m.HandID != ""
	case StatePrimary:
		changesSync := d.m.SyncLSN != 0 || len(d.c.Rules) > 1
		return !o.responds() || d.m.HandID != "" || changesSync
	}
	return false
}
