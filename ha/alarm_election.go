// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"cmp"
	"fmt"
	"slices"
)

// advice returns the fix for an election in which no member may be promoted, or "". A fix that loses nothing comes first.
func (e *Election) advice(c *Cluster) string {
	switch {
	case markedDegraded(c.Rules):
		return e.downtimeAdvice() +
			`; a degraded primary acknowledged writes alone, so start that member, or accept their loss with "gausskit failover --force MEMBER"`
	case c.awaitsAllWAL() && slices.ContainsFunc(e.Verdicts, Verdict.lags):
		return e.downtimeAdvice() + `; start the last primary. To give up the commits that the standbys lack, run "gausskit failover", and add --force if they are more than maxLag behind`
	}
	return e.downtimeAdvice()
}

// refusal returns the answer to a request for a new primary.
func (e *Election) refusal(requested MemberID) string {
	why := "no member may be promoted" + e.downtimeAdvice()
	for _, m := range e.Verdicts {
		if m.Member == requested {
			return string(m.Member) + ": " + m.Reason.Description() + e.downtimeAdvice()
		}
		if m.lags() {
			why = string(m.Member) + ": " + m.Reason.Description() + e.downtimeAdvice() + "; a forced failover accepts the loss"
		}
	}
	return why
}

// downtimeAdvice names a member in downtime that is not behind a lagging member, or returns "".
func (e *Election) downtimeAdvice() string {
	for _, m := range e.Verdicts {
		further := func(o Verdict) bool {
			return o.lags() && cmp.Or(cmp.Compare(o.Timeline, m.Timeline), cmp.Compare(o.LSN, m.LSN)) > 0
		}
		if m.Reason == ReasonDowntime && !slices.ContainsFunc(e.Verdicts, further) {
			return fmt.Sprintf(`; %[1]s is in downtime, so first try "gausskit downtime %[1]s --end"`, m.Member)
		}
	}
	return ""
}

func (v Verdict) lags() bool { return oneOf(v.Reason, ReasonLag, ReasonBehindSeen) }
