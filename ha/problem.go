// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import "strings"

// This file is the only writer of Machine.Problem, the text that tells operators why a member makes
// no progress. The latest problem replaces the previous one. It is cleared by a successful engine
// action, or by the step that reported it.

// noElection is the prefix of the problem text when an election cannot proceed.
const noElection = "no election: "

// setProblem replaces the problem. An empty text clears it.
func (d *decider) setProblem(text string) { d.m.Problem = text }

func (d *decider) clearProblem() { d.setProblem("") }

// reportFailure sets the problem text from a failed action.
func (d *decider) reportFailure(o *Outcome) { d.setProblem(o.Kind.String() + ": " + o.Detail) }

// failPromotion abandons the promotion in progress, and reports why.
func (d *decider) failPromotion(why string) {
	d.m.PromoFail = true
	d.setProblem(why)
}

// clearElectionProblem clears the problem if it is about an election. A successful engine action
// normally clears the problem, but no such action runs if the former primary wins the election.
func (d *decider) clearElectionProblem() {
	if strings.HasPrefix(d.m.Problem, noElection) {
		d.clearProblem()
	}
}

// clearVeto forgets that the hook vetoed this member's promotion. If the member's reported problem
// is that veto, the problem is cleared too.
func (d *decider) clearVeto() {
	if d.m.Problem == d.m.Veto {
		d.clearProblem()
	}
	d.m.Veto, d.m.Vetoes = "", 0
}

// clearLateSuccess clears the problem left by a failed action if the server is nevertheless
// streaming from the intended upstream. No further action is needed then, so nothing else would
// clear the problem.
func (d *decider) clearLateSuccess() {
	if o := &d.in.View.Obs; !o.Answers || !o.Streaming {
		return
	}
	for _, kind := range []ActionKind{ActStart, ActFollow, ActRejoin, ActDetach} {
		if rest, ok := strings.CutPrefix(d.m.Problem, kind.String()); ok && strings.HasPrefix(rest, ": ") {
			d.clearProblem()
		}
	}
}
