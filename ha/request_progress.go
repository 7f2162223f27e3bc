// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import "fmt"

// This file tracks the progress of the operator's current request: when this node first saw it,
// when it times out, and whether the hook has vetoed it. All modes track their requests here.

// requestTask is a node's role in executing a request.
type requestTask uint8

const (
	taskHandOver    requestTask = iota // the primary prepares to stop
	taskCheckSource                    // the leader queries the other cluster before it changes roles
	taskBeElected                      // the database moves its leadership to the target
)

// requestVetoed is the value of Machine.HandSince after a veto. Machine.Problem then holds the
// hook's reason.
const requestVetoed Instant = -1

// requestProgress is the state of the current request in one decision.
type requestProgress struct {
	d     *decider
	since Instant // when this node first saw the request
}

// trackRequest returns the progress of the current request. If the request is new, it discards what
// was prepared for the previous one.
func (d *decider) trackRequest(task requestTask) requestProgress {
	m, id := &d.m, d.c.Request.ID
	if task == taskBeElected {
		if g := &m.Group; g.AskedID != id {
			g.AskedID, g.AskedAt, g.Asked, g.NoWhy = id, d.now, false, ""
			m.Hooked, m.HandSince = HookNone, 0
		}
		return requestProgress{d, m.Group.AskedAt}
	}
	if m.HandID != id {
		if task == taskHandOver {
			m.forgetRequest()
		} else {
			m.Source.AskAt = d.now
			d.observeNow()
		}
		m.HandID, m.HandSince = id, d.now
	}
	return requestProgress{d, m.HandSince}
}

// endRequest records that no request is pending.
func (m *Machine) endRequest() { m.HandID = "" }

// forgetRequest is like endRequest, but also resets the state of a switchover that was being
// prepared.
func (m *Machine) forgetRequest() {
	m.HandID, m.HandTo, m.HandSince, m.HandReady, m.Hooked = "", "", 0, false, HookNone
}

// markPrepared records that a handover is prepared, so the server can be stopped.
func (m *Machine) markPrepared() { m.HandReady = true }

// handTo records which member should receive the leader lock when this member releases it.
func (m *Machine) handTo(target MemberID) { m.HandTo = target }

// vetoRequest records that the hook has rejected the request.
func (d *decider) vetoRequest(why string) {
	d.m.HandTo, d.m.Hooked, d.m.HandSince = "", HookNone, requestVetoed
	d.setProblem(why)
}

// requestIsVetoed reports whether the hook has rejected the request.
func (m *Machine) requestIsVetoed() bool { return m.HandSince <= requestVetoed }

// refuseVetoed rejects a vetoed request with the hook's reason.
func (p requestProgress) refuseVetoed() { p.d.answer(AnswerRefused, p.d.m.Problem) }

// deadline returns when the request times out.
func (p requestProgress) deadline() Instant { return p.since.Add(p.d.set.SwitchoverLimit) }

// expired reports whether the request has timed out. If not, it schedules a decision for the
// deadline.
func (p requestProgress) expired() bool { return p.d.reached(p.deadline()) }

// refuseIfExpired refuses the request if it has timed out, and otherwise lets it wait.
func (p requestProgress) refuseIfExpired(why string) {
	if p.expired() {
		p.d.answer(AnswerRefused, why)
	}
}

// sourceQueried reports whether the other cluster was queried after the request arrived.
func (p requestProgress) sourceQueried() bool { return p.d.m.Source.LookedAt >= p.since }

// bothObserved reports whether the other cluster and this member's server were observed after the
// request arrived. A forced request waits briefly for the other cluster, then proceeds without it.
func (p requestProgress) bothObserved() bool {
	d := p.d
	queried := p.sourceQueried() || (d.c.Request.Force && d.reached(p.since.Add(3*d.set.StoreLimit)))
	return queried && d.fresh() && d.in.View.ObsBegan >= p.since
}

// notObserved returns the message for a request that is rejected because the other cluster or the
// local server could not be queried in time.
func notObserved(cluster string) string {
	return "this member's server does not respond, or no server of " + cluster + " responds"
}

// sourceAcceptsWrites returns the message for a promotion that is rejected because the source
// cluster is still writable.
func sourceAcceptsWrites(cluster, address string) string {
	return fmt.Sprintf("%s at %s accepts writes: stop that cluster, or make it follow this one", cluster, address)
}
