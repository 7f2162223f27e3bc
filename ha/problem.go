// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

// This file maintains Machine.Problem, the text that tells operators why a member makes
// no progress. The latest problem replaces the previous one. It is cleared by a successful engine
// action, or by the step that reported it.

// noElection is the prefix of the problem text when an election cannot proceed.
const noElection = "no election: "

// The values of Machine.ProblemCode. A code determines which event clears the problem.
const (
	problemOther    = "other"
	problemElection = "election" // an election cannot proceed
	problemVeto     = "veto"     // the hook has vetoed this member's promotion
	problemUpstream = "upstream" // an action that sets the server's upstream has failed
)

// setProblem replaces the problem. An empty text clears it.
func (rd *round) setProblem(text string) { rd.setCodedProblem(problemOther, text) }

func (rd *round) setCodedProblem(code, text string) {
	if text == "" {
		code = ""
	}
	rd.problem, rd.problemCode = text, code
}

// clearProblemOf clears the problem if it has the given code.
func (rd *round) clearProblemOf(code string) {
	if rd.problemCode == code {
		rd.clearProblem()
	}
}

func (rd *round) clearProblem() { rd.setProblem("") }

// reportFailure sets the problem text from a failed action.
func (rd *round) reportFailure(o *Outcome) {
	code := problemOther
	if oneOf(o.Kind, ActStart, ActFollow, ActRejoin, ActDetach) {
		code = problemUpstream
	}
	rd.setCodedProblem(code, o.Kind.String()+": "+o.Detail)
}

// clearLateSuccess clears the problem left by a failed action if the server is nevertheless
// streaming from the intended upstream. No further action is needed then, so nothing else would
// clear the problem.
func (rd *round) clearLateSuccess() {
	if o := &rd.in.View.Obs; o.Answers && o.Streaming {
		rd.clearProblemOf(problemUpstream)
	}
}
