// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import "time"

// DrainMemory is the part of a [Machine] that tracks ActDrain.
//
// Deprecated: This part of a [Machine] is opaque, and exported only so that a [Record] can be stored.
type DrainMemory struct {
	ID        string  `json:"id,omitempty"`        // the request for which the clients were drained
	Until     Instant `json:"until,omitempty"`     // when they resume, unless the change has begun
	Postponed string  `json:"postponed,omitempty"` // why the request must be refused
	// Holding is true while the announcement of ActDrain must stay in effect.
	Holding bool `json:"holding,omitempty"`
}

const (
	// drainLimit is the timeout of ActDrain, whose steps have shorter ones.
	drainLimit = 2 * MaxDrainTimeout
	// drainLasts is how long clients wait for the stop that follows ActDrain.
	drainLasts = 3 * time.Second
)

// drainer has clients hold their transactions before a requested stop of the primary's server.
type drainer struct {
	*round
	*DrainMemory

	server observer

	job *Job
}

// done reports whether the clients allow the server to be stopped for a request.
func (dr *drainer) done(id string, postpone bool) bool {
	needed := dr.in.View.HasClients || postpone
	return !dr.inProgress(ActDrain) && (!needed || (dr.ID == id && dr.now < dr.Until))
}

// begin drains the clients for a request. The engine's lane must be idle.
func (dr *drainer) begin(id string, postpone bool) {
	*dr.DrainMemory = DrainMemory{ID: id}
	dr.order(Action{Kind: ActDrain, Postpone: postpone, Limit: drainLimit})
}

// postpones reports whether a transaction has postponed a request.
func (dr *drainer) postpones(id string) bool { return dr.ID == id && dr.Postponed != "" }

// absorb records the outcome of ActDrain. No failure other than a refusal prevents the change.
func (dr *drainer) absorb(o *Outcome) {
	switch {
	case o.Result == ResultRefused:
		dr.Postponed = o.Detail
	case dr.state == StateLeading: // the database moves its leadership while this server runs
		dr.Until = dr.now.Add(dr.set.SwitchoverLimit)
	default:
		dr.Until = dr.now.Add(drainLasts)
	}
}

// settle decides whether clients must keep waiting. Once the member has left its role, they wait for the
// next primary without an announcement.
func (dr *drainer) settle() {
	forRequest, forRestart := dr.c.RequestRev != 0 && dr.c.Request.ID == dr.ID, dr.job.ID == dr.ID
	current := dr.ID != "" && (forRequest || forRestart) && oneOf(dr.state, StatePrimary, StateLeading)
	crashed := dr.inProgress(ActDrain) && !dr.in.View.Obs.Running
	switch {
	case !current, crashed:
		*dr.DrainMemory = DrainMemory{}
	case forRestart && dr.job.Step != JobSeen:
		back := dr.server.responds() && dr.in.View.Obs.Writable && dr.idle(LaneStop)
		dr.Holding = dr.Holding && !back
	default:
		dr.Holding = dr.inProgress(ActDrain) || !dr.reached(dr.Until)
	}
}

// planLongTransactions names the transactions that the stop of the primary's server would end.
func (p *Plan) planLongTransactions(c *Cluster) {
	o, primary := &p.Order, c.Member(c.Grant.Holder)
	stopsNow := oneOf(o.Kind, OrderSwitchover, OrderFollowCluster) && o.At.IsZero()
	restarts := o.Kind == OrderRestart && o.Member == c.Grant.Holder
	if primary == nil || p.Refused != "" || !(stopsNow || restarts) {
		return
	}
	switch long := primary.Status.Usage.LongTransactions; {
	case long == "":
	case o.Postpone:
		p.risk("the request is refused unless these long transactions finish first: %s", long)
	default:
		p.risk("these long transactions are rolled back unless they finish first: %s", long)
	}
}
