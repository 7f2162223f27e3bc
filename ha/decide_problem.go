// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"cmp"
	"time"

	"github.com/gausskit/gausskit/internal/message/cause"
)

// This file maintains Machine.Problem, the text that tells operators why a member makes
// no progress. The latest problem replaces the previous one. It is cleared by a successful engine
// action, or by the step that reported it. Its code determines which step that is.

// noElection is the prefix of the problem text when an election cannot proceed.
const noElection = "no election: "

// setProblem replaces the problem. An empty text clears it.
func (rd *round) setProblem(code, text string) {
	if text == "" {
		code = ""
	}
	rd.problem, rd.problemCode = text, code
}

// clearProblemOf clears the problem if its code is of the given kind.
func (rd *round) clearProblemOf(kind string) {
	if cause.Kind(rd.problemCode) == kind {
		rd.clearProblem()
	}
}

func (rd *round) clearProblem() { rd.setProblem("", "") }

// reportFailure sets the problem text from a failed action.
func (rd *round) reportFailure(o *Outcome) {
	code := cause.ActionFailed
	if oneOf(o.Kind, ActStart, ActFollow, ActRejoin, ActDetach) {
		code = cause.UpstreamFailed
	} else if o.Kind == ActStop {
		code = cause.StopFailed
	}
	rd.setProblem(code, o.Kind.String()+": "+o.Detail)
}

// clearLateSuccess clears the problem left by a failed action if the server is nevertheless
// streaming from the intended upstream. No further action is needed then, so nothing else would
// clear the problem.
func (rd *round) clearLateSuccess() {
	if o := &rd.in.View.Obs; o.Answers && o.Streaming {
		rd.clearProblemOf(cause.UpstreamFailed)
	}
}

// failureShown is how long a failed action or a veto stays in the status of a server that works.
const failureShown = 15 * time.Second

// expireProblem clears a problem that describes a past event. Otherwise it would last until the next
// successful action, and a healthy member may need none for months.
func (d *decider) expireProblem() {
	o := &d.in.View.Obs
	works := (d.state == StatePrimary && o.Writable) || (d.state == StateStandby && o.Streaming)
	retries := !d.idle(LaneEngine) || !d.idle(LaneStop) || d.now < d.engine.retryAt
	past := oneOf(d.problemCode, cause.ActionFailed, cause.UpstreamFailed, cause.StopFailed, cause.Hook, cause.Checkpointing)
	d.warnings.noteRecovered(past && works && !retries)
	since := d.warnings.RecoveredSince
	stopped := d.stopper.stopped || (d.server.fresh() && !o.Running)
	if (d.problemCode == cause.StopFailed && stopped) || (since != 0 && d.reached(since.Add(failureShown))) {
		d.clearProblem()
	}
}

// earlierAttempt follows the failure of a rejoin while the next one makes progress.
const earlierAttempt = " (in an earlier attempt; the next one is in progress)"

// retriesRejoin reports whether the problem is the failure of an earlier attempt than the rejoin in progress, which has got further.
func (d *decider) retriesRejoin() bool {
	v := &d.in.View
	gotFurther := v.Work != (Work{}) || v.Obs.Copy.Done > 0
	return gotFurther && d.problemCode == cause.UpstreamFailed && d.inProgress(ActRejoin)
}

// problemCode returns the code of the problem that [Hold.problem] describes.
func (h Hold) problemCode() string { return cmp.Or(waitCodes[h], cause.Election) }

var waitCodes = map[Hold]string{ // read-only
	HoldOldPrimary:  cause.OldPrimaryWrites,
	HoldSeen:        cause.TooFewPositions,
	HoldNoCandidate: cause.NoCandidate,
	HoldApproval:    cause.NeedsApproval,
	HoldOutdated:    cause.OutdatedStore,
}

// problemCode returns the code of Problem.
func (o *Observation) problemCode() string {
	if o.ProblemCode == "" && o.Unresponsive {
		return cause.Unresponsive
	}
	return cmp.Or(o.ProblemCode, cause.Other)
}

// addProblem sets the member's problem, unless it already has one. A collation mismatch can last
// for months, so it yields to any other problem.
func (s *MemberStatus) addProblem(code, text string) {
	if (s.Problem == "" || s.ProblemCode == cause.Collation) && text != "" {
		s.Problem, s.ProblemCode = text, code
	}
}
