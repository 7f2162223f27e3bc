// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package alarms

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/gausskit/gausskit/ha/wal"
)

// StalledElection describes an election in which no member may be promoted.
type StalledElection struct {
	Members     []Excluded
	Requested   string // the target of an operator's request, if it has one
	Degraded    bool   // the last primary acknowledged writes alone
	PlannedStop bool   // the last primary was asynchronous, and stopped as planned
}

// Excluded is a member that may not be promoted.
type Excluded struct {
	Name, Reason     string
	Lags, InDowntime bool
	Timeline         uint32
	LSN              wal.LSN
}

// Advice returns the fix to append to the election's problem, or "". A fix that loses nothing comes first.
func (n StalledElection) Advice() string {
	switch {
	case n.Degraded:
		return n.downtime() + `; a degraded primary acknowledged writes alone, so start that member, or accept their loss with "gausskit failover --force MEMBER"`
	case n.PlannedStop && slices.ContainsFunc(n.Members, func(m Excluded) bool { return m.Lags }):
		return n.downtime() + `; start the last primary. To give up the commits that the standbys lack, run "gausskit failover", and add --force if they are more than maxLag behind`
	}
	return n.downtime()
}

// Refusal returns the answer to a request for a new primary.
func (n StalledElection) Refusal() string {
	why := "no member may be promoted" + n.downtime()
	for _, m := range n.Members {
		if m.Name == n.Requested {
			return m.Name + ": " + m.Reason + n.downtime()
		}
		if m.Lags {
			why = m.Name + ": " + m.Reason + n.downtime() + "; a forced failover accepts the loss"
		}
	}
	return why
}

// downtime names a member in downtime that is not behind a lagging member, or returns "".
func (n StalledElection) downtime() string {
	for _, m := range n.Members {
		further := func(o Excluded) bool {
			return o.Lags && cmp.Or(cmp.Compare(o.Timeline, m.Timeline), cmp.Compare(o.LSN, m.LSN)) > 0
		}
		if m.InDowntime && !slices.ContainsFunc(n.Members, further) {
			return fmt.Sprintf(`; %[1]s is in downtime, so first try "gausskit downtime %[1]s --end"`, m.Name)
		}
	}
	return ""
}
