// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import "strings"

// demotion remembers why a primary steps down, and where its WAL ends.
type demotion struct {
	*round
	*demotionState

	server   *observerState
	watchdog *watchdogKeeperState
}

type demotionState struct {
	failure    Failure
	reason     string
	endLSN     LSN
	endExact   bool
	serverLost bool
}

// begin records why the term ends.
func (dm *demotion) begin(why Trigger, watchdogMissing bool) {
	dm.failure = dm.failureOf(why)
	dm.endLSN = 0
	dm.endExact = false
	dm.serverLost = why == TriggerServerLost
	dm.reason = ""
	if dm.serverLost && dm.server.downSince != 0 {
		dm.reason = dm.problem
	}
	if why == TriggerUnfit && dm.in.Self.Monitors {
		dm.reason = dm.in.View.Health.Lost
		if watchdogMissing {
			dm.reason = strings.TrimSuffix("the required watchdog is not armed: "+dm.watchdog.lastError, ": ")
		}
	}
}

// failureOf returns the failure to record when the given trigger ends the grant holder's term.
func (dm *demotion) failureOf(why Trigger) Failure {
	switch {
	case why == TriggerPromotionFailed:
		return FailurePromotion
	case why == TriggerDeadline:
		return FailureLease
	case why == TriggerServerLost && dm.server.silentSince != 0:
		return FailureHang
	case why == TriggerServerLost:
		return FailureCrash
	}
	return FailureNone
}

// noteEnd records where the WAL of the stopped server ends.
func (dm *demotion) noteEnd(o *Observation) {
	if dm.endLSN == 0 {
		dm.endLSN, dm.endExact = o.LSN, o.Clean
	}
}

func (dm *demotion) forgetEnd() { dm.endLSN = 0 }

func (dm *demotion) forgetFailure() { dm.failure = FailureNone }
