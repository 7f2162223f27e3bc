// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"github.com/gausskit/gausskit/internal/message/cause"
	"github.com/gausskit/gausskit/internal/message/readiness"
)

// A server shows the end of its WAL only after it has started, which takes much longer than
// Settings.ElectionWait. Until then its published position can be outdated, and proves nothing.

// awaitsStart reports whether the election waits for a member that may have acknowledged writes which
// the best candidate lacks. The wait ends after Settings.PromoteLimit, which is the timeout of a start.
func (e elector) awaitsStart(able []Candidate) bool {
	mayStillServe := needsPromises(e.c) && !holderGivesUp(e.c) // such an election must end soon; see candidacy.timedOut
	if e.force || mayStillServe || e.free >= e.set.PromoteLimit || !e.c.has(e.mayHaveMoreWAL) {
		return false
	}
	if len(able) == 0 {
		return e.c.requested(RequestFailover) // the election waits anyway, but would refuse the request
	}
	return JudgeLoss(e.lossInput(able[0].Member)).Kind != LossSafe
}

// mayHaveMoreWAL reports whether a member has yet to report a position with which it could win.
func (e elector) mayHaveMoreWAL(m *Member) bool {
	s, r := &m.Status, &e.c.Reign
	switch {
	case !m.Alive(), e.final(m), m.Down(), m.staysOut(e.c):
		return false
	case e.c.Paused() && e.c.RequestRev == 0: // only the last holder reports a position; see candidacy.pausedOut
		return false
	case s.Tags.NeverPromote, e.to != "" && e.to != m.Name:
		return false
	case m.Name == r.Holder && e.replacesHolder():
		return false
	case oneOf(s.Data, DataNone, DataBroken, DataForeign):
		return false
	case !m.statusIsCurrent(), s.State == StateStarting && s.Data == DataUnknown:
		return true // its manager has not observed the server yet
	case s.Unfit != "":
		return false
	}
	deposedEarlier := s.Role == RolePrimary && m.Name != r.Holder && r.leftBehind(m)
	failing := (!s.Running && s.ProblemCode == cause.UpstreamFailed) || m.warns(readiness.DetachBlocked)
	votes := m.mayVote(e.c) && m.keptWAL() && s.State != StateRebuilding // its probes may fail until the server has started
	return votes && s.Data == DataPresent && !deposedEarlier && !failing
}

// replacesHolder reports whether the last holder has stepped down in order to be replaced. Its server has
// then already had the time that the settings or the operator allow.
func (e elector) replacesHolder() bool {
	r := &e.c.Reign
	return r.Released && (r.Lost || r.Failed || e.c.requested(RequestFailover))
}

func (m *Member) warns(code AlarmCode) bool {
	_, raised := m.Status.Warnings.Get(code)
	return raised
}
