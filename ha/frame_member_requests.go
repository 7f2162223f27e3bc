// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"cmp"
	"fmt"

	"github.com/gausskit/gausskit/ha/dcs"
)

// JobStep indicates how far a node has progressed with a restart or reinit of its member.
type JobStep uint8

// The steps of a [Job].
const (
	JobSeen  JobStep = iota // not started; waiting for more urgent operations
	JobBegun                // restart: the server is being stopped; reinit: the data is about to be discarded
	JobDone                 // the server was stopped, or the data copied; waiting for the server to start
)

// Job holds the in-memory state of the request that a node is executing.
type Job struct {
	ID      string  `json:"id,omitempty"`
	Since   Instant `json:"since,omitempty"`
	Step    JobStep `json:"step,omitempty"`
	As      State   `json:"as,omitempty"`      // state in which the job started
	Copying bool    `json:"copying,omitempty"` // the rejoin in progress discards the data
	// These fields apply to a restart of the primary. They record whether the preparatory checkpoint
	// is done, and when to request the checkpoint again.
	Smooth   bool    `json:"smooth,omitempty"`
	SmoothAt Instant `json:"smoothAt,omitempty"`
	Term     Term    `json:"term,omitempty"` // for a reinit, the term in which other members were verified to have the data
	// For a restart, Checked records whether the restart check has run, and the Why field explains why
	// that check or the start failed. For a reinit, the Why field explains why the data cannot be
	// replaced.
	Checked bool   `json:"checked,omitempty"`
	Why     string `json:"why,omitempty"`
}

// considerJob performs the next step of a restart or reinit request for this member.
func (d *decider) considerJob() {
	j, me := &d.m.Job, d.c.Member(d.in.Self.Name)
	if me == nil || me.OrderRev == 0 {
		if j.ID != "" {
			*j = Job{}
		}
		return
	}
	q := &me.Order
	if j.ID != q.ID {
		*j = Job{ID: q.ID, Since: d.now}
	}
	end := j.Since.Add(q.limit())
	d.at(end)
	restartNotBegun := j.Step == JobSeen && q.Kind == OrderRestart
	switch {
	case q.Instance != d.in.Self.Instance:
		d.reply(me, AnswerFailed, "the member's manager was restarted during the request")
	case d.now >= end && restartNotBegun && !q.Force && d.awaitsLowerSettings():
		d.reply(me, AnswerRefused, fmt.Sprintf("for %v it has not replayed the WAL with the primary's lower settings, so a restart would change nothing", q.limit()))
	case d.now >= end && j.Step == JobSeen:
		d.reply(me, AnswerRefused, fmt.Sprintf("the request could not start within %v: the primary was changing, or the server was busy", q.limit()))
	case d.now >= end && j.Step == JobBegun && q.Kind == OrderRestart:
		d.reply(me, AnswerFailed, fmt.Sprintf("its server did not stop within %v; it will be restarted as soon as it has stopped", q.limit()))
	case d.now >= end:
		d.reply(me, AnswerFailed, fmt.Sprintf("not completed within %v", q.limit()))
	case d.m.State == StateFenced && !d.forcesReinit(q):
		d.reply(me, AnswerRefused, ReasonForeign.String())
	case q.Kind == OrderRestart:
		d.jobRestart(me)
	case q.Kind == OrderReinit:
		d.jobReinit(me)
	default:
		d.reply(me, AnswerRefused, "this version of the manager does not support the request")
	}
}

// primaryIsSteady returns false while a change of primary is in progress. Such a change takes
// precedence over requests to a member.
func (d *decider) primaryIsSteady() bool {
	leads := d.m.State == StatePrimary && d.m.ReignRev != 0
	lead := leads || (d.leader() != nil && (d.c.Reign.Promoted || d.mayRejoinFrom(d.leader())))
	return lead && d.c.RequestRev == 0 && d.m.FreeSince == 0 && !d.in.View.Closing
}

// jobRestart stops the server. The normal duties of the node's current state then start the server
// again.
func (d *decider) jobRestart(me *Member) {
	m, o, q := &d.m, &d.in.View.Obs, &me.Order
	switch {
	case m.State == StateLeading, m.State == StateMinority:
		d.reply(me, AnswerRefused, ReasonIsPrimary.String())
	case m.State != StateStandby && m.State != StatePrimary:
	case m.Job.Step != JobSeen && m.Job.As != m.State && m.Job.Why != "":
		d.reply(me, AnswerFailed, fmt.Sprintf("its server did not restart, and the member's state is now %s: %s", m.State, m.Job.Why))
	case m.Job.Step != JobSeen && m.Job.As != m.State:
		d.reply(me, AnswerFailed, fmt.Sprintf("the member's state is now %s", m.State))
	case m.Job.Step == JobBegun && !m.Stopped:
		d.stopForRestart(q)
	case m.Job.Step == JobBegun:
		m.Job.Step = JobDone
	case m.Job.Step == JobDone:
		if d.serverResponds() && (m.State == StateStandby || o.Writable) && d.restartPublished() {
			d.reply(me, AnswerDone, "")
		}
	case m.State == StatePrimary && !q.Primary:
		d.reply(me, AnswerRefused, ReasonIsPrimary.String())
	case !q.Force && d.fresh() && d.awaitsLowerSettings():
	case d.serverResponds() && !q.Force && !o.PendingRestart:
		d.reply(me, AnswerRefused, "no changed setting requires a restart")
	case !d.engineReady() || !o.Running || !d.primaryIsSteady():
	case d.needsCheckpoint(q):
		d.checkpoint(q)
	case d.in.Self.CanCheck && !m.Job.Checked:
		d.order(Action{Kind: ActCheck, Limit: d.set.HangLimit})
	case m.Job.Why != "":
		d.reply(me, AnswerRefused, m.Job.Why)
	default:
		m.Job.Step, m.Job.As = JobBegun, m.State
		m.forgetStop()
		m.StopAt = 0
		d.stopForRestart(q)
	}
}

// jobReinit starts a reinit by getting the member out of the synchronous set. Once the job reaches
// JobBegun, the member's published status asks for that removal. See reinitDue for the remaining
// steps.
func (d *decider) jobReinit(me *Member) {
	m, o := &d.m, &d.in.View.Obs
	switch {
	case m.State == StatePrimary, m.State == StateLeading, m.State == StateMinority:
		d.reply(me, AnswerRefused, ReasonIsPrimary.String())
	case m.Job.Step == JobDone && m.State == StateStandby:
		if d.fresh() && o.Streaming {
			d.finishReinit(me)
		}
	case m.Job.Why != "":
		d.reply(me, AnswerFailed, m.Job.Why)
	case d.reinitTermEnded(me):
		d.reply(me, AnswerFailed, "a new term began before its data was deleted; repeat the request")
	case m.Job.Step != JobSeen || !d.primaryIsSteady():
	case !me.Order.Force && !spared(d.c, me.Name):
		d.reply(me, AnswerRefused, "no other standby has all acknowledged writes, so this is the only copy besides the primary's")
	default:
		m.Job.Step, m.Job.Term = JobBegun, d.c.Reign.Term
	}
}

// reinitTermEnded reports whether a reinit's safety check is out of date. The check found that
// other members have this member's data. It is out of date if the term ended before the data was
// discarded, because one of those other members may have failed.
func (d *decider) reinitTermEnded(me *Member) bool {
	termEnded := d.m.Job.Step == JobBegun && d.m.Job.Term != d.c.Reign.Term
	return termEnded && !me.Order.Force && d.set.Arbitration == ArbitrationGrant && d.in.View.Obs.Data == DataPresent
}

// discardsData reports whether this member's data is about to be discarded. If so, no synchronous
// rule may rely on this member.
func (d *decider) discardsData() bool {
	me := d.c.Member(d.in.Self.Name)
	return d.jobBegun(me) && me.Order.Kind == OrderReinit && !d.reinitTermEnded(me)
}

// jobBegun reports whether this node has begun the request that is stored for its member. The
// argument me may be nil.
func (d *decider) jobBegun(me *Member) bool {
	return d.m.Job.Step == JobBegun && me != nil && me.OrderRev != 0 && me.Order.ID == d.m.Job.ID
}

// reinitDue reports whether the data may be discarded now. Unless the request is forced, two
// conditions must hold. First, the member's withdrawal must be in the store, so that no new
// synchronous rule includes the member (see commitRules). Second, no existing rule may rely on this
// member, or on another member whose data is being replaced. If this member has voted in an
// election (a promise), the vote is withdrawn before the data is copied; see mayAttach.
func (d *decider) reinitDue() bool {
	if !d.discardsData() || !d.primaryIsSteady() {
		return false
	}
	me := d.c.Member(d.in.Self.Name)
	return me.Order.Force || (me.Known && me.Status.Reinit && vouched(d.c, me.Name))
}

// forcedReinit reports whether the operator has accepted the risk of losing other members before
// the copy has finished.
func (d groupArbiter) forcedReinit() bool {
	me := d.c.Member(d.in.Self.Name)
	return d.m.Job.Copying && me != nil && me.Order.Force
}

// restarting reports whether the server is down for a requested restart.
func (d *decider) restarting() bool {
	return d.m.Job.Step != JobSeen && d.m.Job.As == d.m.State && (d.m.State == StateStandby || d.m.State == StatePrimary)
}

// reply records the answer to the request that was addressed to this member.
func (d *decider) reply(me *Member, code AnswerCode, why string) {
	d.finishRequest(dcs.Cond{Key: d.keys().order(me.Name), Modified: me.OrderRev}, d.verdict(me.Order.ID, code, why))
}

// A requested restart is not urgent. The server takes as long as it needs for its shutdown
// checkpoint, because interrupting it would turn the restart into a crash recovery. Only the
// request's own timeout or a more urgent event ends the wait. The more urgent events are an
// expiring lease, the appearance of another primary, and the node's shutdown.

// stoppingForRestart reports whether the server is stopping for a requested restart that has not timed out.
func (d *decider) stoppingForRestart() bool {
	me := d.c.Member(d.in.Self.Name)
	if !d.restarting() || d.m.Stopped || !d.jobBegun(me) {
		return false
	}
	return d.now < d.m.Job.Since.Add(me.Order.limit())
}

// stopForRestart stops the server cleanly, and retries if the stop fails.
func (d *decider) stopForRestart(q *MemberOrder) {
	m := &d.m
	m.StopMode = StopFast
	switch end := m.Job.Since.Add(q.limit()); {
	case m.Flights[LaneStop].ID != 0:
	case d.now < m.StopAt:
		d.at(m.StopAt)
	default:
		d.order(Action{Kind: ActStop, Stop: StopFast, Limit: end.Sub(d.now)})
	}
	if o := &d.in.View.Obs; d.in.View.ObsBegan >= m.Flights[LaneStop].Begun && o.Running && !o.Answers {
		d.setProblem(fmt.Sprintf("its server is writing a checkpoint before the restart that %s requested", q.By))
	}
}

// checkpoint makes a primary write a checkpoint while it still accepts writes. This shortens the
// subsequent shutdown, during which writes are blocked. If the action times out, the server
// continues the checkpoint. The pause between attempts leaves room for more urgent actions.
func (d *decider) checkpoint(q *MemberOrder) {
	if d.reached(d.m.Job.SmoothAt) {
		d.order(Action{Kind: ActCheckpoint, Limit: min(d.set.SwitchoverLimit, d.m.Job.Since.Add(q.limit()/2).Sub(d.now))})
	}
}

// absorbCheck records whether the server would start again. An inconclusive check does not block
// the restart.
func (d *decider) absorbCheck(o *Outcome) {
	if d.m.Job.Checked = true; o.Result == ResultRefused {
		d.m.Job.Why = o.Detail
	}
}

// needsCheckpoint reports whether the primary still has to write a checkpoint before its restart.
func (d *decider) needsCheckpoint(q *MemberOrder) bool {
	j := &d.m.Job
	return d.m.State == StatePrimary && d.in.Self.CanCheckpoint && !j.Smooth && d.now < j.Since.Add(q.limit()/2)
}

// absorbCheckpoint records the end of a checkpoint. A failed one is not retried.
func (d *decider) absorbCheckpoint(o *Outcome) {
	d.m.markPrepared()
	if g := &d.m.Group; g.ChangeWrote && o.Result != ResultDone {
		g.ChangeUnwritten = cmp.Or(o.Detail, o.Result.String())
	}
	if j := &d.m.Job; j.ID != "" && o.Result == ResultUncertain {
		j.SmoothAt = d.now.Add(d.set.Heartbeat / 4)
	} else if j.ID != "" {
		j.Smooth = true
	}
}
