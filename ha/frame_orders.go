// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"cmp"
	"fmt"

	"github.com/gausskit/gausskit/ha/dcs"
)

// JobStep is how far a node is with an order to its member.
type JobStep uint8

// The steps.
const (
	JobSeen  JobStep = iota // not begun: it waits until nothing more urgent is under way
	JobBegun                // restart: the server is being stopped; reinit: the data is to be thrown away
	JobDone                 // the server has been stopped, or the data copied; it has to come up
)

// Job is a node's memory of the order that it carries out.
type Job struct {
	ID      string  `json:"id,omitempty"`
	Since   Instant `json:"since,omitempty"`
	Step    JobStep `json:"step,omitempty"`
	As      State   `json:"as,omitempty"`      // state in which it was begun
	Copying bool    `json:"copying,omitempty"` // the rejoin under way throws the data away
	// Of a restart of the primary: whether it has written a checkpoint before, and when
	// it is asked for it again.
	Smooth   bool    `json:"smooth,omitempty"`
	SmoothAt Instant `json:"smoothAt,omitempty"`
	Term     Term    `json:"term,omitempty"` // reinit: in which others were found to have the data
	// Of a restart: whether it was found out if the server would start again, and why it
	// would not, or has not. Of a reinit, Why says why the data cannot be replaced.
	Checked bool   `json:"checked,omitempty"`
	Why     string `json:"why,omitempty"`
}

// considerJob carries on with an order to this member.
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
	switch {
	case q.Instance != d.in.Self.Instance:
		d.reply(me, AnswerFailed, "the member's manager was restarted meanwhile")
	case d.now >= end && j.Step == JobSeen && q.Kind == OrderRestart && !q.Force && d.arriving():
		d.reply(me, AnswerRefused, fmt.Sprintf("for %v it has not replayed the WAL with the primary's lower settings, so a restart would change nothing", q.limit()))
	case d.now >= end && j.Step == JobSeen:
		d.reply(me, AnswerRefused, fmt.Sprintf("it could not begin within %v: the primary was changing, or the server was busy", q.limit()))
	case d.now >= end && j.Step == JobBegun && q.Kind == OrderRestart:
		d.reply(me, AnswerFailed, fmt.Sprintf("its server did not stop within %v; it is started again as soon as it has stopped", q.limit()))
	case d.now >= end:
		d.reply(me, AnswerFailed, fmt.Sprintf("not done within %v", q.limit()))
	case d.m.State == StateFenced && !d.forcesReinit(q):
		d.reply(me, AnswerRefused, ReasonForeign.String())
	case q.Kind == OrderRestart:
		d.jobRestart(me)
	case q.Kind == OrderReinit:
		d.jobReinit(me)
	default:
		d.reply(me, AnswerRefused, "this version of the manager does not know the order")
	}
}

// primaryIsSteady reports whether nobody changes the primary now: that goes first.
func (d *decider) primaryIsSteady() bool {
	lead := d.m.State == StatePrimary && d.m.ReignRev != 0 || d.leader() != nil && (d.c.Reign.Promoted || d.mayRejoinFrom(d.leader()))
	return lead && d.c.RequestRev == 0 && d.m.FreeSince == 0 && !d.in.View.Closing
}

// jobRestart stops the server; that it is started again is the state's duty.
func (d *decider) jobRestart(me *Member) {
	m, o, q := &d.m, &d.in.View.Obs, &me.Order
	switch {
	case m.State == StateLeading, m.State == StateMinority:
		d.reply(me, AnswerRefused, ReasonIsPrimary.String())
	case m.State != StateStandby && m.State != StatePrimary:
	case m.Job.Step != JobSeen && m.Job.As != m.State && m.Job.Why != "":
		d.reply(me, AnswerFailed, fmt.Sprintf("its server did not start again, and the member is %s now: %s", m.State, m.Job.Why))
	case m.Job.Step != JobSeen && m.Job.As != m.State:
		d.reply(me, AnswerFailed, fmt.Sprintf("the member is %s now", m.State))
	case m.Job.Step == JobBegun && !m.Stopped:
		d.stopForRestart(q)
	case m.Job.Step == JobBegun:
		m.Job.Step = JobDone
	case m.Job.Step == JobDone:
		if d.fresh() && o.Running && o.Answers && (m.State == StateStandby || o.Writable) && d.toldRestart() {
			d.reply(me, AnswerDone, "")
		}
	case m.State == StatePrimary && !q.Primary:
		d.reply(me, AnswerRefused, ReasonIsPrimary.String())
	case !q.Force && d.fresh() && d.arriving():
	case d.fresh() && o.Running && o.Answers && !q.Force && !o.PendingRestart:
		d.reply(me, AnswerRefused, "no changed setting waits for a restart")
	case !d.engineReady() || !o.Running || !d.primaryIsSteady():
	case d.needsCheckpoint(q):
		d.checkpoint(q)
	case d.in.Self.CanCheck && !m.Job.Checked:
		d.order(Action{Kind: ActCheck, Limit: d.set.HangLimit})
	case m.Job.Why != "":
		d.reply(me, AnswerRefused, m.Job.Why)
	default:
		m.Job.Step, m.Job.As = JobBegun, m.State
		m.Stopped, m.StopAt = false, 0
		d.stopForRestart(q)
	}
}

// jobReinit takes the member out of the synchronous set, which its status asks
// for once the step is JobBegun; see reinitDue for the rest.
func (d *decider) jobReinit(me *Member) {
	m, o := &d.m, &d.in.View.Obs
	switch {
	case m.State == StatePrimary, m.State == StateLeading, m.State == StateMinority:
		d.reply(me, AnswerRefused, ReasonIsPrimary.String())
	case m.Job.Step == JobDone && m.State == StateStandby:
		if d.fresh() && o.Streaming {
			d.reply(me, AnswerDone, "")
		}
	case m.Job.Why != "":
		d.reply(me, AnswerFailed, m.Job.Why)
	case d.outlived(me):
		d.reply(me, AnswerFailed, "a new term began before its data was deleted: give the order again")
	case m.Job.Step != JobSeen || !d.primaryIsSteady():
	case !me.Order.Force && !spared(d.c, me.Name):
		d.reply(me, AnswerRefused, "no other standby has everything that was confirmed: it is the last copy besides the primary's")
	default:
		m.Job.Step, m.Job.Term = JobBegun, d.c.Reign.Term
	}
}

// outlived reports whether the term is over in which others were found to have what
// this member is to throw away, and still has: one of them may be what was lost.
func (d *decider) outlived(me *Member) bool {
	return d.m.Job.Step == JobBegun && d.m.Job.Term != d.c.Reign.Term && !me.Order.Force &&
		d.set.Arbitration == ArbitrationGrant && d.in.View.Obs.Data == DataPresent
}

// withdraws reports whether the data of this member is about to go, so that
// nobody may count on it.
func (d *decider) withdraws() bool {
	me := d.c.Member(d.in.Self.Name)
	return d.m.Job.Step == JobBegun && me != nil && me.OrderRev != 0 && me.Order.ID == d.m.Job.ID && me.Order.Kind == OrderReinit && !d.outlived(me)
}

// reinitDue reports whether the data may be thrown away now: it is on record
// that this member takes its leave, so that no rule will count on it (see
// commitRules), and none does any more, nor on another one whose data is being
// replaced, or the operator has said that it does not matter. Whatever this member
// has promised is taken back before a copy is made, see mayAttach.
func (d *decider) reinitDue() bool {
	if !d.withdraws() || !d.primaryIsSteady() {
		return false
	}
	me := d.c.Member(d.in.Self.Name)
	return me.Order.Force || me.Known && me.Status.Reinit && vouched(d.c, me.Name)
}

// forcedReinit reports whether the operator has said that it does not matter
// should others be lost before the copy is done.
func (d groupArbiter) forcedReinit() bool {
	me := d.c.Member(d.in.Self.Name)
	return d.m.Job.Copying && me != nil && me.Order.Force
}

// restarting reports whether the server is down because somebody wanted it to
// be started anew.
func (d *decider) restarting() bool {
	return d.m.Job.Step != JobSeen && d.m.Job.As == d.m.State && (d.m.State == StateStandby || d.m.State == StatePrimary)
}

// reply ends the order to this member.
func (d *decider) reply(me *Member, code AnswerCode, why string) {
	d.endOrder(dcs.Cond{Key: d.keys().order(me.Name), Modified: me.OrderRev}, d.verdict(me.Order.ID, code, why))
}

// A restart that an operator has ordered is in no hurry. The server writes out all that
// the next start would have to read again, for as long as that takes: cut short, the
// restart would be a crash recovery. What ends it is the order's own limit, or something
// that goes first: the lease, another primary, the end of the node.

// ending reports whether the server stops for such an order, and has time left for it.
func (d *decider) ending() bool {
	me := d.c.Member(d.in.Self.Name)
	if !d.restarting() || d.m.Job.Step != JobBegun || d.m.Stopped || me == nil || me.OrderRev == 0 || me.Order.ID != d.m.Job.ID {
		return false
	}
	return d.now < d.m.Job.Since.Add(me.Order.limit())
}

// stopForRestart stops the server in order, once; a stop that has failed is tried again.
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
		m.Problem = fmt.Sprintf("its server writes a checkpoint before the restart that %s has ordered", q.By)
	}
}

// checkpoint lets a primary write a checkpoint while writes go on, so that its stop, during
// which they stand still, has less to write. The server goes on with one that has
// outlasted its limit; between two tries there is room for what is more urgent.
func (d *decider) checkpoint(q *MemberOrder) {
	if d.reached(d.m.Job.SmoothAt) {
		d.order(Action{Kind: ActCheckpoint, Limit: min(d.set.SwitchoverLimit, d.m.Job.Since.Add(q.limit()/2).Sub(d.now))})
	}
}

// absorbCheck notes whether the server would start again. Who cannot tell is no obstacle.
func (d *decider) absorbCheck(o *Outcome) {
	if d.m.Job.Checked = true; o.Result == ResultRefused {
		d.m.Job.Why = o.Detail
	}
}

// needsCheckpoint reports whether that is still to be done.
func (d *decider) needsCheckpoint(q *MemberOrder) bool {
	j := &d.m.Job
	return d.m.State == StatePrimary && d.in.Self.CanCheckpoint && !j.Smooth && d.now < j.Since.Add(q.limit()/2)
}

// absorbCheckpoint notes the end of a checkpoint: one that failed is not tried again.
func (d *decider) absorbCheckpoint(o *Outcome) {
	d.m.HandReady = true
	if g := &d.m.Group; g.ChangeWrote && o.Result != ResultDone {
		g.ChangeUnwritten = cmp.Or(o.Detail, o.Result.String())
	}
	if j := &d.m.Job; j.ID != "" && o.Result == ResultUncertain {
		j.SmoothAt = d.now.Add(d.set.Heartbeat / 4)
	} else if j.ID != "" {
		j.Smooth = true
	}
}
