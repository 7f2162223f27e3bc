// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import "strings"

// Earlier releases stored some facts only as text. This file is the only one that may read such
// text. Its strings are those of the releases, and must not follow later changes of wording.

// formerProblemCode returns the code of a problem in a Machine that has only the text.
func formerProblemCode(m *Machine) string {
	kind, _, found := strings.Cut(m.Problem, ": ")
	switch {
	case m.Problem == m.Veto:
		return problemVeto
	case !found:
	case kind == "no election":
		return problemElection
	case oneOf(kind, "start", "follow", "rejoin", "detach"):
		return problemUpstream
	}
	return problemOther
}

// forOtherWrites returns OtherWrites. It also recognizes answers from managers of the first
// release, which report this only in the text.
func (a *Answer) forOtherWrites() bool {
	return a.OtherWrites || (a.Code == AnswerRefused && strings.Contains(a.Why, " accepts writes"))
}
