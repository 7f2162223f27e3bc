// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"cmp"
	"fmt"
	"slices"
)

// explanation says why no member may be promoted, as a clause, or returns "".
func (e *Election) explanation(c *Cluster) string {
	switch {
	case markedDegraded(c.Rules):
		return e.downtimeClause() + "; a degraded primary acknowledged writes alone"
	case c.awaitsAllWAL() && slices.ContainsFunc(e.Verdicts, Verdict.lags):
		return e.downtimeClause() + "; the standbys lack commits of the last primary"
	}
	return e.downtimeClause()
}

// refusal returns the answer to a request for a new primary.
func (e *Election) refusal(requested MemberID) string {
	why := "no member may be promoted" + e.downtimeClause()
	for _, m := range e.Verdicts {
		if m.Member == requested {
			return string(m.Member) + ": " + m.Reason.Description() + e.downtimeClause()
		}
		if m.lags() {
			why = string(m.Member) + ": " + m.Reason.Description() + e.downtimeClause() + "; a forced failover accepts the loss"
		}
	}
	return why
}

// downtimeClause names a member in downtime that is not behind a lagging member, or returns "".
func (e *Election) downtimeClause() string {
	for _, m := range e.Verdicts {
		further := func(o Verdict) bool {
			return o.lags() && cmp.Or(cmp.Compare(o.Timeline, m.Timeline), cmp.Compare(o.LSN, m.LSN)) > 0
		}
		if m.Reason == ReasonDowntime && !slices.ContainsFunc(e.Verdicts, further) {
			return fmt.Sprintf("; %s is in downtime", m.Member)
		}
	}
	return ""
}

func (v Verdict) lags() bool { return oneOf(v.Reason, ReasonLag, ReasonBehindSeen) }
