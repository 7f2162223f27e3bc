// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"fmt"
	"time"

	"github.com/gausskit/gausskit/internal/message/cause"
)

// stopper stops the server, more forcefully with each attempt.
type stopper struct {
	*round
	*stopperState

	server observer
	lock   leaderLock

	session  *sessionState
	demotion *demotionState
	remote   *remoteClusterState
	handover *handoverState
	job      *Job
}

type stopperState struct {
	mode    StopMode
	retryAt Instant
	stopped bool
}

// stop starts another attempt to stop the server, more forceful than the last, unless the current
// attempt may still succeed in time. A clean stop before a handover gets more time while the lease
// allows it.
func (sp *stopper) stop(orderly bool) {
	f := &sp.flights[LaneStop]
	limit := sp.timeout()
	shuttingDown := sp.in.View.Closing && sp.demotion.failure == FailureNone
	planned := orderly || sp.handover.becomesStandbyCluster(sp.round) || sp.remote.source.Superseded || shuttingDown
	if planned && sp.mode == StopFast {
		limit = sp.set.SwitchoverLimit
	}
	if sp.c.Pause.Stopped && sp.mode == StopFast && sp.demotion.failure == FailureNone {
		limit = clusterStopLimit
		if sp.set.Arbitration.mayHangInStop(sp.c, sp.in.Self.Name) {
			limit = sp.set.SwitchoverLimit
		}
	}
	if sp.set.Arbitration.stopsSlowly(sp.c) && sp.mode == StopFast {
		limit = max(limit, sp.set.PromoteLimit)
	}
	switch {
	case f.ID == 0 && sp.now < sp.retryAt:
		sp.wakeAt(sp.retryAt)
		return
	case f.ID == 0:
	case f.Begun < sp.since && f.Limit > limit: // the running stop belongs to a restart, and has a longer timeout
	case sp.state == StateDemoting && f.Limit > sp.timeout() && (sp.lock.overdue() || !sp.lock.held()):
		sp.mode = StopImmediate // stopping before the lease expires (R1) matters more than a clean shutdown
		limit = sp.timeout()
	case sp.delaysStart(f) && sp.reached(f.Begun.Add(sp.set.PromoteLimit)):
		sp.mode = StopImmediate
	case sp.now >= f.Begun.Add(2*f.Limit):
		sp.mode = min(sp.mode+1, StopKill) // the previous stop never returned
	default:
		sp.wakeAt(f.Begun.Add(2 * f.Limit))
		return
	}
	sp.order(Action{Kind: ActStop, Stop: sp.mode, Limit: limit})
	sp.wakeAt(sp.now.Add(2 * limit))
}

// delaysStart reports whether a shutdown with the cluster is still in progress although the cluster should run again. Where the
// database elects its primary, the other members may be waiting for this one.
func (sp *stopper) delaysStart(f *Flight) bool {
	return sp.outlastsClusterStop(f) && sp.set.Arbitration.databaseElects()
}

func (sp *stopper) outlastsClusterStop(f *Flight) bool {
	return f.Limit == clusterStopLimit && sp.mode == StopFast && !sp.c.Pause.Stopped
}

// endOverdueShutdown limits a standby's shutdown with the cluster once the cluster should run again, because commits
// may be waiting for that standby.
func (sp *stopper) endOverdueShutdown() {
	f := &sp.flights[LaneStop]
	if f.ID != 0 && sp.outlastsClusterStop(f) && sp.reached(f.Begun.Add(sp.set.PromoteLimit)) {
		sp.order(Action{Kind: ActStop, Stop: StopImmediate, Limit: sp.timeout()})
	}
}

// timeout returns the timeout of a stop. Settings that changed after the lease was created cannot
// extend the timeout beyond what that lease allows (R1).
func (sp *stopper) timeout() time.Duration {
	if sp.set.Arbitration.databaseElects() {
		return sp.set.HangLimit // no lease protects the writes, so the stop has no lease deadline
	}
	if sp.session.margin == 0 {
		return sp.set.StopLimit
	}
	return min(sp.set.StopLimit, sp.session.margin/2)
}

// stopStandby requests that the server be stopped. A server that is too hung to accept connections
// responds only to the most forceful signal.
func (sp *stopper) stopStandby() {
	if sp.stopped {
		sp.reset()
	}
	if sp.in.View.Obs.Closed {
		sp.mode = StopKill
	}
	sp.stop(false)
}

// stopForRestart stops the server cleanly, and retries if the stop fails.
func (sp *stopper) stopForRestart(q *MemberOrder) {
	sp.mode = StopFast
	switch end := sp.job.Since.Add(q.limit()); {
	case sp.flights[LaneStop].ID != 0:
	case sp.now < sp.retryAt:
		sp.wakeAt(sp.retryAt)
	default:
		sp.order(Action{Kind: ActStop, Stop: StopFast, Limit: end.Sub(sp.now)})
	}
	if o := &sp.in.View.Obs; sp.in.View.ObsBegan >= sp.flights[LaneStop].Begun && o.Running && !o.Answers {
		sp.setProblem(cause.Checkpointing, fmt.Sprintf("its server is writing a checkpoint before the restart that %s requested", q.By))
	}
}

// absorb records the outcome of a stop. After a failure, the next attempt is more forceful.
func (sp *stopper) absorb(o *Outcome, forRestart bool) {
	if o.Result == ResultDone {
		sp.stopped = true
		return
	}
	if sp.mode == StopKill || forRestart { // there is no more forceful mode, or a requested restart must stop cleanly
		sp.retryAt = sp.now.Add(sp.set.Heartbeat / 10)
	}
	sp.mode = min(sp.mode+1, StopKill)
	sp.reportFailure(o)
}

// setStopped records a stop that happened outside a decision.
func (m *Machine) setStopped(stopped bool) { m.Stopped = stopped }

// forgetStop records that the server may be running again, so an earlier stop no longer counts.
func (sp *stopper) forgetStop() { sp.stopped = false }

// reset resets the shutdown state, so that the next stop starts without delay and uses the
// least forceful mode.
func (sp *stopper) reset() {
	sp.stopped = false
	sp.mode = StopFast
	sp.retryAt = 0
}

// skipCheckpoint makes the next stop an immediate one.
func (sp *stopper) skipCheckpoint() { sp.mode = StopImmediate }

// stopObserved reports whether this node has stopped its server, and a fresh observation confirms it.
func (sp *stopper) stopObserved() bool {
	return sp.stopped && sp.server.fresh() && !sp.in.View.Obs.Running
}
