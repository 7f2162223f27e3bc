// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import "time"

// jobStatus reports what the current restart or reinit is doing to the server.
type jobStatus struct {
	*round

	stopper *stopperState
	job     *Job
}

// reinitTermEnded reports whether a reinit's safety check is out of date. The check found that
// other members have this member's data. It is out of date if the term ended before the data was
// discarded, because one of those other members may have failed.
func (js *jobStatus) reinitTermEnded(me *Member) bool {
	termEnded := js.job.Step == JobBegun && js.job.Term != js.c.Reign.Term
	return termEnded && !me.Order.Force && js.set.Arbitration.managersElect() && js.in.View.Obs.Data == DataPresent
}

// discardsData reports whether this member's data is about to be discarded. If so, no synchronous
// rule may rely on this member.
func (js *jobStatus) discardsData() bool {
	me := js.c.Member(js.in.Self.Name)
	return js.begun(me) && me.Order.Kind == OrderReinit && !js.reinitTermEnded(me)
}

// begun reports whether this node has begun the request that is stored for its member. The
// argument me may be nil.
func (js *jobStatus) begun(me *Member) bool {
	return js.job.Step == JobBegun && me != nil && me.OrderRev != 0 && me.Order.ID == js.job.ID
}

// restarting reports whether the server is down for a requested restart.
func (js *jobStatus) restarting() bool {
	return js.job.Step != JobSeen && js.job.As == js.state && (js.state == StateStandby || js.state == StatePrimary)
}

// A requested restart is not urgent. The server takes as long as it needs for its shutdown
// checkpoint, because interrupting it would turn the restart into a crash recovery. Only the
// request's own timeout or a more urgent event ends the wait. The more urgent events are an
// expiring lease, the appearance of another primary, and the node's shutdown.

// stoppingForRestart reports whether the server is stopping for a requested restart that has not timed out.
func (js *jobStatus) stoppingForRestart() bool {
	me := js.c.Member(js.in.Self.Name)
	if !js.restarting() || js.stopper.stopped || !js.begun(me) {
		return false
	}
	return js.now < js.job.Since.Add(me.Order.limit())
}

// forcesReinit reports whether a request may replace data that is not the cluster's.
func (js *jobStatus) forcesReinit(q *MemberOrder) bool {
	forced := q.Kind == OrderReinit && q.Force
	return forced && js.in.Self.CanSetAside && js.set.Arbitration.managersElect() && !js.in.View.Obs.Running
}

// replacesForeign reports whether a forced reinit is replacing data that does not belong to the
// cluster.
func (js *jobStatus) replacesForeign() bool {
	return js.discardsData() && js.forcesReinit(&js.c.Member(js.in.Self.Name).Order)
}

// restartLimit returns how long the server may be down. For a requested restart, the limit is never
// shorter than its default value.
func (js *jobStatus) restartLimit() time.Duration {
	if js.restarting() {
		return max(js.set.RestartLimit, DefaultRestartLimit)
	}
	return max(js.set.RestartLimit, 0) // AtOnce means no wait
}
