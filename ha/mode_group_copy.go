// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gausskit/gausskit/internal/message/cause"
	"github.com/gausskit/gausskit/internal/message/frozen"
)

// This file replaces a member's complete database with a copy while the group is in normal mode
// (docs/internals/dcf-proof.md#copying-a-follower-that-has-data-g8). Discarding the data is risky: the
// member may hold one of only two copies of a write, from a leader whose election is not yet
// recorded in the store. The member therefore polls the others twice, and each answers with an
// observation that began after the poll. During the first poll its server is still running, and a
// majority must exist without this member. The server is then stopped, and a majority must follow
// the recorded leader in one term. From then on that majority has every acknowledged write, so the
// copy loses nothing.

// question returns the poll that all members must answer now. The poll comes from a leader that is
// not recorded yet, from a membership change, or from the first member that needs a copy. Only one
// member proceeds at a time.
func question(c *Cluster) string {
	if q := cmp.Or(leaderPoll(c), c.Regroup.question()); q != "" {
		return q
	}
	first := ""
	for i := range c.Members {
		m := &c.Members[i]
		held := m.Status.Group.Held
		switch {
		case !m.Alive() || m.Status.Instance != m.Session.Instance:
		case strings.HasPrefix(held, frozen.PollAfterStop) && !m.Status.Running:
			return held
		case strings.HasPrefix(held, frozen.PollBeforeCopy) && first == "":
			first = held
		}
	}
	return first
}

// notePoll requests a fresh observation of the server when a member starts a new poll. This member
// answers the poll by publishing that observation in its status.
func (d groupArbiter) notePoll() {
	m := d.groupMemory
	if q := question(d.c); q != m.Saw {
		m.Saw, m.SawAt = q, d.now
		d.server.observeBy(d.now)
	}
}

// spareable reports whether the group can do without this member. It can if other members that form
// a majority have answered the poll by confirming that they follow the leader, all in the same term.
func (d groupArbiter) spareable(question string) bool {
	if r := &d.c.Minority; d.c.MinorityRev != 0 && r.Step < MinorityDone {
		return r.alone() // no write is acknowledged without the survivor, which is the source of the copy
	}
	lead := d.lock.leader()
	if lead == nil || !lead.Alive() || !lead.Status.Writable || lead.Status.Group.Role != GroupLeader {
		return false
	}
	g, sum := &lead.Status.Group, 0
	for i := range d.c.Members {
		m := &d.c.Members[i]
		if r := &d.c.Regroup; r.ID != "" && r.Change.Member == m.Name {
			continue // the other members must form a majority whether or not this vote counts
		}
		if m.Name != d.in.Self.Name && m.vouches(question, g.Node, g.Term) {
			sum += m.Status.Group.Weight
		}
	}
	return g.Saw == question && sum >= g.quorum()
}

// receivesNoWAL reports whether this member's server is in contact with its leader but has received no WAL
// and applied no entry for RejoinAfter. Only a new copy of the data can fix that.
func (d groupArbiter) receivesNoWAL() bool {
	m, o := d.groupMemory, &d.in.View.Obs
	if d.state == StateRebuilding {
		return m.Starved || d.isRefused()
	}
	g := o.Group
	hasOtherLeader := g != nil && g.Majority && g.Leader != 0 && g.Leader != g.Node
	if !o.Answers || o.Recovering || !hasOtherLeader || d.stream.interruptedSince == 0 {
		return false
	}
	return d.reached(max(d.stream.interruptedSince, d.stream.busyAt, m.AppliedAt).Add(d.set.RejoinAfter)) &&
		d.c.Regroup.question() == "" && !d.engine.mustNotStartServer() && d.job.primaryIsSteady()
}

// counted reports whether the group relies on this member's WAL to regain a majority and leave
// minority mode. A request to replace this member's data, even a forced one, waits until that
// majority has formed.
func (d groupArbiter) counted() bool {
	r := &d.c.Minority
	return d.c.MinorityRev != 0 && r.Step == MinorityReturn && slices.Contains(r.Rebuilt, d.in.Self.Name)
}

// needsCopy reports whether a complete database must be replaced by a copy, because an operator has
// requested it or the server receives no WAL.
func (d groupArbiter) needsCopy() bool {
	return ((d.job.reinitDue() && !d.counted()) || d.receivesNoWAL()) && d.reached(d.groupMemory.CopyAt)
}

// replaceDue reports whether this member may proceed to replace its data with a copy. It may if the
// first poll showed that the other members form a majority, or if no poll is needed.
func (d groupArbiter) replaceDue() bool {
	asked, unasked := d.groupMemory.Ask, d.state == StateRebuilding || d.forcedReinit()
	if unasked {
		return d.needsCopy()
	}
	return asked != "" && d.needsCopy() && d.spareable(asked)
}

// askForCopy polls the other members before this member's data is replaced by a copy. It withdraws
// the poll when the copy is no longer needed.
func (d groupArbiter) askForCopy() {
	m := d.groupMemory
	switch {
	case !d.needsCopy():
		m.Ask = ""
		return
	case d.state == StateRebuilding, d.forcedReinit():
		return
	case m.Ask == "":
		m.Ask = fmt.Sprintf("%s%s %d", frozen.PollBeforeCopy, d.in.Self.Instance, d.lastAction)
	}
	if !d.spareable(m.Ask) {
		d.giveWay()
	}
}

// giveWay lets other members that need a new copy of the data go first, by withdrawing this
// member's poll for a while. It does so if the group has no majority without this member, because
// rebuilding another member may restore that majority.
func (d groupArbiter) giveWay() {
	asks := func(x *Member) bool {
		return x.Name != d.in.Self.Name && x.Alive() && strings.HasPrefix(x.Status.Group.Held, frozen.PollBeforeCopy)
	}
	m, waiting := d.groupMemory, time.Duration(d.c.count(asks))
	if m.Saw != m.Ask || waiting == 0 {
		return
	}
	if !d.reached(m.SawAt.Add(d.set.HangLimit)) {
		return
	}
	m.Ask, m.CopyAt = "", d.now.Add((waiting+1)*d.set.HangLimit) // give each waiting member time for its poll
}

// isAside reports whether the server is stopped and a majority exists without it, so the copy may
// begin.
func (d groupArbiter) isAside() bool {
	return d.groupMemory.Mark != "" && d.stopper.stopped && !d.in.View.Obs.Running && d.spareable(d.groupMemory.Mark)
}

// setAside stops the server and polls the other members a second time, before the data is replaced.
func (d groupArbiter) setAside() {
	m := d.groupMemory
	if m.Mark == "" {
		m.Mark, m.MarkAt = fmt.Sprintf("%s%s %d", frozen.PollAfterStop, d.in.Self.Instance, d.lastAction), d.now
		d.stopper.reset()
	}
	switch {
	case !d.stopper.stopped || d.in.View.Obs.Running:
		d.stopper.forgetStop()
		d.stopper.stop(false)
	case !d.spareable(m.Mark):
		d.groupProblem(cause.AwaitsCopy, "its data must be copied again; waiting until a majority without it follows the leader")
	}
}

// giveUpAside lets the server start again if no majority has answered the poll in time. Members
// retry one after another.
func (d groupArbiter) giveUpAside() {
	m := d.groupMemory
	if m.Mark == "" || d.inProgress(ActRejoin) {
		return
	}
	if !d.reached(m.MarkAt.Add(d.set.PromoteLimit)) {
		return
	}
	turn := time.Duration(1 + d.c.count(func(x *Member) bool { return x.Name < d.in.Self.Name }))
	m.CopyAt = d.now.Add(turn * d.set.RejoinAfter)
	m.Mark = ""
	m.Starved = false
	d.decideAgain()
}

// A group that was restored from a backup continues from a term that is lower than the recorded
// term. Its leader is recorded anyway if members with a majority of the votes confirm that they
// follow this leader in this term. They must base that on observations that began after the recorded
// term was read. A majority also voted for the recorded term, so some member is in both
// majorities and once knew the later term. Servers do not forget terms, so that member's data must
// have been replaced. This preserves the guarantee of recordElected: unless data is restored, an
// older election never follows a newer one.

// earlier handles a group that was restored from older data, whose leader can have an older term
// than the one recorded in the store. If this member is such a leader, earlier returns the text of a
// poll that asks the other members to confirm its leadership; otherwise it returns "". The text
// includes the revision of the stored record, which proves that any answer was given after that
// record was written.
func (d groupArbiter) earlier() string {
	r := &d.c.Reign
	if d.state != StateStandby || !d.leads() {
		return ""
	}
	if term := d.in.View.Obs.Group.Term; r.Elected < term || (r.Holder == d.in.Self.Name && r.Elected == term) {
		return ""
	}
	return fmt.Sprintf("%s%s, %d after %d at %d", frozen.PollEarlierTerm, d.in.Self.Instance, d.in.View.Obs.Group.Term, r.Elected, d.c.ReignRev)
}

// leaderPoll returns the poll started by a leader whose term is older than the recorded term. If
// there are several such leaders, it chooses the one with the latest term. This poll takes priority,
// because all other polls need a recorded leader.
func leaderPoll(c *Cluster) string {
	best := (*Member)(nil)
	for i := range c.Members {
		m := &c.Members[i]
		asks := m.Alive() && m.Status.Instance == m.Session.Instance && m.Status.Writable && strings.HasPrefix(m.Status.Group.Held, frozen.PollEarlierTerm)
		if asks && (best == nil || m.Status.Group.Term > best.Status.Group.Term) {
			best = m
		}
	}
	if best == nil {
		return ""
	}
	return best.Status.Group.Held
}

// restored reports whether a majority has confirmed this member as the leader in its current term,
// after the group was restored from a backup.
func (d groupArbiter) restored() bool {
	m := d.groupMemory
	g := d.in.View.Obs.Group
	ask := d.earlier()
	if ask == "" || m.Saw != ask || d.in.View.ObsBegan < m.SawAt {
		return false
	}
	sum := g.weight(g.Node)
	for i := range d.c.Members {
		if o := &d.c.Members[i]; o.Name != d.in.Self.Name && o.vouches(ask, g.Node, g.Term) {
			sum += o.Status.Group.Weight
		}
	}
	return sum >= g.Quorum()
}

// vouches reports whether a member has confirmed, by an observation that began after the poll, that
// it is connected to the leader in the given term.
func (m *Member) vouches(question string, leader int, term Term) bool {
	st := &m.Status
	answered := m.statusIsCurrent() && st.Running && st.Group.Saw == question
	return answered && st.Group.Majority && st.Group.Leader == leader && st.Group.Term == term
}

// forcedReinit reports whether the operator has accepted the risk of losing other members before
// the copy has finished.
func (d groupArbiter) forcedReinit() bool {
	me := d.c.Member(d.in.Self.Name)
	return d.job.Copying && me != nil && me.Order.Force
}
