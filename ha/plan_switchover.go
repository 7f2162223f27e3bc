// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"cmp"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/internal/compare"
)

// waits reports whether the obstacle is temporary, so that waiting may resolve it.
func (r Reason) waits() bool {
	return oneOf(r, ReasonLag, ReasonNotStreaming, ReasonDead, ReasonNoData, ReasonLeaving, ReasonNotRunning, ReasonNotJoined, ReasonChecking)
}

// transienceRank ranks a reason by how soon it is likely to go away. When no member is eligible,
// the reason with the highest rank is reported.
func (r Reason) transienceRank() int {
	switch {
	case r == ReasonNotThere:
		return 0
	case !r.waits():
		return 1
	case r == ReasonDead:
		return 2
	}
	return 3
}

// switchTarget returns the target of a request as the primary sees it, and the reason if the target
// is not eligible.
func switchTarget(c *Cluster, o *Observation, q Request, policy Policy) (MemberID, Reason) {
	if q.To != "" {
		return q.To, judgeTarget(c, o, q, q.To)
	}
	if policy == nil {
		policy = DefaultPolicy
	}
	var able []Candidate
	worst := ReasonNotThere
	for i := range c.Members {
		m := &c.Members[i]
		switch r := judgeTarget(c, o, q, m.Name); {
		case r == ReasonEligible:
			able = append(able, m.candidate(c))
		case m.Name != c.Grant.Holder && r.transienceRank() > worst.transienceRank():
			worst = r
		}
	}
	if len(able) == 0 {
		return "", worst
	}
	if liked := func(x Candidate) bool { return x.Preferred && !x.Cascade }; q.Kind == RequestSwitchover && slices.ContainsFunc(able, liked) {
		able = slices.DeleteFunc(able, func(x Candidate) bool { return !liked(x) }) // the target receives the remaining WAL anyway
	}
	c.setReplayDelays(able)
	readiness := func(x Candidate) [4]any { return [4]any{x.ReplayDelay, x.LogicalSlots, x.LacksParameters, x.Weak} }
	if q.Kind == RequestSwitchover && slices.ContainsFunc(able, func(x Candidate) bool { return readiness(x) != readiness(able[0]) }) {
		for i := range able {
			able[i].LSN = o.LSN // for the same reason, a slightly newer report must not outweigh a backlog or a missing slot
		}
	}
	best := slices.MinFunc(able, func(a, b Candidate) int {
		return cmp.Or(compare.Bools(a.Cascade, b.Cascade), policy(a, b), strings.Compare(string(a.Member), string(b.Member)))
	})
	return best.Member, ReasonEligible
}

// judgeTarget checks whether a member can take over from a running primary. The member must be fit
// for promotion and have the necessary WAL.
func judgeTarget(c *Cluster, o *Observation, q Request, name MemberID) Reason {
	if name == c.Grant.Holder {
		return ReasonIsPrimary
	}
	m := c.Member(name)
	ask := fitness{force: q.Force, named: q.To == name && q.Kind == RequestFailover}
	if reason := ask.judge(c, m); reason != ReasonEligible || q.Kind == RequestFailover {
		return reason
	}
	return keepsUpWith(o, name, maxHandOverLag)
}

// keepsUpWith checks whether a member streams from a server within the allowed lag.
func keepsUpWith(o *Observation, name MemberID, allowed Bytes) Reason {
	for i := range o.Receivers {
		if r := &o.Receivers[i]; r.Member == name && r.Streaming {
			if r.Flushed.Behind(o.LSN) > allowed {
				return ReasonLag
			}
			return ReasonEligible
		}
	}
	return ReasonNotStreaming
}
