// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package walreview

import (
	"fmt"
	"slices"
)

// Choices says what an operator can do about a held rejoin, as the predicate of a sentence. The command
// that destroys the member's commits comes last.
func Choices(member string, promotable bool) string {
	keep := "saves the rows that are needed, and"
	if promotable {
		keep = fmt.Sprintf(`keeps its data instead of the primary's with "gausskit failover --force %s", or`, member)
	}
	return fmt.Sprintf(`%s discards its data with "gausskit reinit %s"`, keep, member)
}

// AfterChoice returns the reason for a hold, given the reason that the saved WAL itself provides. chose
// reports whether an operator resolved a fork with a forced failover in the given term, which then
// overrides that reason. If the chosen member was never promoted, the next primary may be from the
// rejected side, so protected commits are held until an operator chooses again.
func AfterChoice(history []Term, term uint64, chose, protected bool, why string) string {
	if !chose {
		return why
	}
	trimmed := len(history) == 0 || history[0].Term > term
	fulfilled := slices.ContainsFunc(history, func(e Term) bool { return e.Term == term || (e.Term > term && e.LossAccepted) })
	if !protected || trimmed || fulfilled {
		return ""
	}
	return fmt.Sprintf("the member that an operator chose for term %d was never promoted, so the primary may have the rejected side of the fork", term)
}
