// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"time"

	"github.com/gausskit/gausskit/internal/host/wait"
)

// engineControl starts the server and changes its upstream, and delays retries after a failure.
type engineControl struct {
	*round
	*engineControlState

	server observer

	demotion *demotionState
	job      *Job
	startup  *startupState
	wal      *Reached
}

type engineControlState struct {
	failures         int // consecutive failed actions
	retryAt          Instant
	detached         bool // the last successful change of upstream was a detach
	startingDetached bool
	serverTouched    bool // the server may have been started or promoted under this grant
}

// ready reports whether an engine action may start now, based on a current observation.
func (ec *engineControl) ready() bool { return ec.server.fresh() && ec.reached(ec.retryAt) }

// mustNotStartServer reports whether a pause or a downtime forbids starting a stopped server. A
// server may still be started if this node stopped it to carry out a request during the pause, or if
// the previous manager process stopped it at shutdown.
func (ec *engineControl) mustNotStartServer() bool {
	suspended := (ec.c.Paused() && !ec.startup.stoppedWithManager && !ec.c.Pause.Starting) || ec.inDowntime()
	return suspended && ec.demotion.endLSN == 0 && ec.job.Step == JobSeen
}

// start starts the server.
func (ec *engineControl) start(a Action) {
	a.Kind = ActStart
	standby := a.Mode == StartStandby
	if standby {
		a.Timeline = ec.c.Reign.Timeline
	}
	a.LSN = ec.requiredAtStart(a.Mode, ec.wal)
	ec.detached, ec.serverTouched = false, true
	ec.startingDetached = standby && a.Upstream.Address == "" && a.Upstream.Member == ""
	ec.order(a)
}

// promote promotes the server.
func (ec *engineControl) promote(a Action) {
	a.Kind, ec.serverTouched = ActPromote, true
	ec.order(a)
}

// attach starts an action that gives the server an upstream: ActFollow or ActRejoin.
func (ec *engineControl) attach(kind ActionKind, a Action) {
	a.Kind = kind
	ec.detached = false
	ec.startingDetached = false
	ec.order(a)
}

// longLimit is the timeout of steps whose duration depends on the data: creating a database,
// copying one, and applying received WAL. Engines abort hung steps, and a promotion is monitored by
// its replay position, so a step that makes progress is never interrupted.
const longLimit = 30 * 24 * time.Hour

// absorb records the outcome of an action on the engine lane.
func (ec *engineControl) absorb(o *Outcome) {
	if o.Result != ResultDone {
		if !oneOf(o.Kind, ActCheckpoint, ActHook, ActFence, ActKick, ActCheck, ActDrain) {
			ec.failures++
			ec.reportFailure(o)
			ec.delay(wait.Backoff(ec.failures, ec.set.Heartbeat))
		}
		return
	}
	ec.resetBackoff()
	ec.clearProblem()
	switch o.Kind {
	case ActDetach:
		ec.detached = true
	case ActStart:
		ec.detached = ec.startingDetached
	}
}

func (ec *engineControl) resetBackoff() { ec.failures, ec.retryAt = 0, 0 }

// delay prevents engine actions for the given time.
func (ec *engineControl) delay(by time.Duration) { ec.retryAt = ec.now.Add(by) }

// beginPromotion resets serverTouched. A previous manager process may have started the promotion.
func (ec *engineControl) beginPromotion() { ec.serverTouched = ec.state == StateStarting }

// isDetached reports whether this member can receive no more WAL from the old holder, even after a
// restart of its server. This matters only for a term in quorum mode; otherwise the old holder's
// server is known to be stopped. Having no upstream is not enough: an unanswered follow action may
// still take effect, unless a later detach has succeeded.
func (ec *engineControl) isDetached() bool {
	o := &ec.in.View.Obs
	if ec.leftInCycle() || ec.feedsItself() {
		return false
	}
	hasNoUpstream := o.Upstream == "" && !o.Streaming
	if ec.c.contested() && o.Running && !hasNoUpstream {
		return false // the next primary may be this upstream, with the other side's WAL
	}
	if !needsPromises(ec.c) || ec.c.Reign.Holder == ec.in.Self.Name {
		return true
	}
	return ec.detached && o.Running && o.Role == RoleStandby && hasNoUpstream
}

// leftInCycle reports whether the server may have been left in a replication cycle (C2). This
// happens if the manager took the grant and exited before the promotion. The server is then still
// streaming, possibly from a member that now follows it.
func (ec *engineControl) leftInCycle() bool {
	r, o := &ec.c.Reign, &ec.in.View.Obs
	abandonedTerm := r.Holder == ec.in.Self.Name && r.Instance != ec.in.Self.Instance && !r.Promoted && !r.Main
	return abandonedTerm && o.Streaming && o.Upstream != "" && ec.failures < 3
}

// feedsItself reports whether the records show a replication cycle through this server. The cycle
// can persist through later terms that have no promotion, so it cannot always be detected from the
// latest reign (C2).
func (ec *engineControl) feedsItself() bool {
	o := &ec.in.View.Obs
	if !o.Answers || ec.failures >= 3 {
		return false
	}
	up := o.Upstream
	for range ec.c.Members {
		m := ec.c.Member(up)
		if m == nil || !m.Alive() || !m.Status.Running {
			return false
		}
		if up = m.Status.Upstream; up == ec.in.Self.Name {
			return true
		}
	}
	return false
}
