// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import "time"

// failoverDelay is the delay of the first failover beyond the default limit. Later ones wait twice as long.
// A primary then outlasts the short stalls that usually cause a series of failovers.
const failoverDelay = 4 * time.Second

// failoverLimit is the effect of Settings.FailoverLimit on the next automatic failover.
type failoverLimit struct {
	recent  int // automatic failovers within the window
	reached bool
	delay   time.Duration // set if the default limit has been reached
}

// failoverLimit evaluates the limit at a wall-clock time. The settings must not have their defaults filled in.
func (c *Cluster) failoverLimit(given Settings, wall int64) (l failoverLimit) {
	if len(c.Failovers) == 0 || given.FailoverLimit < 0 {
		return l
	}
	set := given.WithDefaults()
	l.recent, _ = failoverLog(c.Failovers).recent(wall, set.FailoverWindow)
	l.reached = l.recent >= set.FailoverLimit
	if l.reached && given.FailoverLimit == 0 {
		l.delay = failoverDelay << min(l.recent-set.FailoverLimit, 1)
	}
	return l
}

// refuses reports whether the limit stops a failover with the given loss.
func (l failoverLimit) refuses(loss Loss) bool {
	return l.reached && (l.delay == 0 || loss.Kind != LossSafe)
}

func (rd *round) failoverLimit() failoverLimit {
	if rd.c.SettingsRev == 0 {
		return rd.c.failoverLimit(rd.in.Self.Defaults, rd.in.View.Wall)
	}
	return rd.c.failoverLimit(rd.c.Settings, rd.in.View.Wall)
}

// lastFailoverWall returns the time of the latest failover, or 0. Plans use it in place of a clock.
func (c *Cluster) lastFailoverWall() int64 {
	if n := len(c.Failovers); n > 0 {
		return c.Failovers[n-1].Wall
	}
	return 0
}

// electionDelay returns how long the failover limit delays this election. In quorum mode the standbys have
// waited before they suspected the primary, because it cannot commit once they have detached.
func (cd *candidacy) electionDelay() time.Duration {
	if needsPromises(cd.c) || cd.changeRequested() || cd.c.Approved() || cd.lastFailure() == FailureNone {
		return 0
	}
	return cd.failoverLimit().delay
}

// delays reports whether the promotion of the best candidate has to wait. The last holder resumes at once,
// and a failover that may lose writes is refused instead.
func (e elector) delays(best MemberID) bool {
	return e.free < e.delay && best != e.c.Reign.Holder && JudgeLoss(e.lossInput(best)).Kind == LossSafe
}
