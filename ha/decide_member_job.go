// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"context"
	"errors"
	"fmt"

	"github.com/gausskit/gausskit/ha/dcs"
)

// JobStep indicates how far a manager has progressed with a restart or reinit of its member.
//
// Deprecated: This part of a [Machine] is opaque, and exported only so that a [Record] can be stored.
type JobStep uint8

// The steps of a [Job].
const (
	JobSeen  JobStep = iota // not started; waiting for more urgent operations
	JobBegun                // restart: the server is being stopped; reinit: the data is about to be discarded
	JobDone                 // the server was stopped, or the data copied; waiting for the server to start
)

// Job holds the in-memory state of the request that a manager is executing.
//
// Deprecated: This part of a [Machine] is opaque, and exported only so that a [Record] can be stored.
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
	// UpSince is when a restarted standby was first ready to stream.
	UpSince Instant `json:"upSince,omitempty"`
}

// memberJob executes a request to restart or reinitialize this member.
type memberJob struct {
	*round
	*Job

	server    observer
	store     storeWriter
	lock      leaderLock
	engine    engineControl
	publisher publisher
	stopper   stopper
	jobStatus jobStatus
	data      dataClassifier
	drain     drainer

	candidacy *candidacyState
}

// advance performs the next step of a restart or reinit request for this member.
func (jb *memberJob) advance() {
	me := jb.c.Member(jb.in.Self.Name)
	if me == nil || me.OrderRev == 0 {
		if jb.ID != "" {
			*jb.Job = Job{}
		}
		return
	}
	q := &me.Order
	if jb.ID != q.ID {
		*jb.Job = Job{ID: q.ID, Since: jb.now}
	}
	end := jb.Since.Add(q.limit())
	jb.wakeAt(end)
	restartNotBegun := jb.Step == JobSeen && q.Kind == OrderRestart
	switch {
	case q.Instance != jb.in.Self.Instance:
		jb.reply(me, AnswerFailed, "the member's manager was restarted during the request")
	case jb.now >= end && restartNotBegun && !q.Force && jb.awaitsLowerSettings():
		jb.reply(me, AnswerRefused, fmt.Sprintf("for %v it has not replayed the WAL with the primary's lower settings, so a restart would change nothing", q.limit()))
	case jb.now >= end && jb.Step == JobSeen:
		jb.reply(me, AnswerRefused, fmt.Sprintf("the request could not start within %v: the primary was changing, or the server was busy", q.limit()))
	case jb.now >= end && jb.Step == JobBegun && q.Kind == OrderRestart:
		jb.reply(me, AnswerFailed, fmt.Sprintf("its server did not stop within %v; it will be restarted as soon as it has stopped", q.limit()))
	case jb.now >= end:
		jb.reply(me, AnswerFailed, fmt.Sprintf("not completed within %v", q.limit()))
	case jb.state == StateFenced && !jb.jobStatus.forcesReinit(q):
		jb.reply(me, AnswerRefused, ReasonForeign.String())
	case q.Kind == OrderRestart:
		jb.restart(me)
	case q.Kind == OrderReinit:
		jb.reinit(me)
	default:
		jb.reply(me, AnswerRefused, "this version of the manager does not support the request")
	}
}

// primaryIsSteady returns false while a change of primary is in progress. Such a change takes
// precedence over requests to a member.
func (jb *memberJob) primaryIsSteady() bool {
	leads := jb.state == StatePrimary && jb.lock.promotionRev != 0
	lead := leads || (jb.lock.leader() != nil && (jb.c.Reign.Promoted || jb.data.mayRejoinFrom(jb.lock.leader())))
	return lead && jb.c.RequestRev == 0 && jb.candidacy.openSince == 0 && !jb.in.View.Closing
}

// restart stops the server. The normal duties of the node's current state then start the server
// again.
func (jb *memberJob) restart(me *Member) {
	o, q := &jb.in.View.Obs, &me.Order
	switch {
	case jb.state == StateLeading, jb.state == StateMinority:
		jb.reply(me, AnswerRefused, ReasonIsPrimary.String())
	case jb.state != StateStandby && jb.state != StatePrimary:
	case jb.Step != JobSeen && jb.As != jb.state && jb.Why != "":
		jb.reply(me, AnswerFailed, fmt.Sprintf("its server did not restart, and the member's state is now %s: %s", jb.state, jb.Why))
	case jb.Step != JobSeen && jb.As != jb.state:
		jb.reply(me, AnswerFailed, fmt.Sprintf("the member's state is now %s", jb.state))
	case jb.Step == JobBegun && !jb.stopper.stopped:
		jb.stopper.stopForRestart(q)
	case jb.Step == JobBegun:
		jb.Step = JobDone
	case jb.Step == JobDone:
		up := jb.server.responds() && (jb.state == StateStandby || o.Writable)
		if catchesUp := o.Recovering || (o.Streaming && me.Status.Lags); up && (jb.UpSince == 0 || catchesUp) {
			jb.UpSince = jb.now
		}
		if up && jb.publisher.showsRestart() && !jb.awaitsConfirming(me) {
			jb.reply(me, AnswerDone, "")
		}
	case jb.state == StatePrimary && !q.Primary:
		jb.reply(me, AnswerRefused, ReasonIsPrimary.String())
	case !q.Force && jb.server.fresh() && jb.awaitsLowerSettings():
	case jb.server.responds() && !q.Force && !o.PendingRestart:
		jb.reply(me, AnswerRefused, "no changed setting requires a restart")
	case jb.isLeftStopped():
		jb.Step, jb.As = JobDone, jb.state // a job that has begun may start the server
	case jb.engine.ready() && o.Running && jb.primaryIsSteady():
		jb.beginRestart(me)
	}
}

// beginRestart takes the next step that precedes the stop, or stops the server.
func (jb *memberJob) beginRestart(me *Member) {
	switch q := &me.Order; {
	case jb.needsCheckpoint(q):
		jb.checkpoint(q)
	case jb.in.Self.CanCheck && !jb.Checked:
		jb.order(Action{Kind: ActCheck, Limit: jb.set.HangLimit})
	case jb.Why != "":
		jb.reply(me, AnswerRefused, jb.Why)
	case jb.drain.postpones(q.ID):
		jb.reply(me, AnswerRefused, jb.drain.Postponed)
	case jb.state == StatePrimary && !jb.drain.done(q.ID, q.Postpone):
		jb.drain.begin(q.ID, q.Postpone)
	default:
		jb.Step, jb.As = JobBegun, jb.state
		jb.stopper.reset()
		jb.stopper.stopForRestart(q)
	}
}

// isLeftStopped reports whether the server is stopped, and a pause or a downtime keeps it stopped.
func (jb *memberJob) isLeftStopped() bool {
	suspended := jb.engine.mustNotStartServer() || (jb.state == StatePrimary && jb.c.Paused())
	return suspended && jb.engine.ready() && !jb.in.View.Obs.Running && jb.c.RequestRev == 0
}

// awaitsConfirming reports whether a restarted standby has yet to confirm commits again. The requester may
// restart the next standby as soon as it has the answer. The wait is bounded, because the restart has succeeded.
func (jb *memberJob) awaitsConfirming(me *Member) bool {
	o := &jb.in.View.Obs
	k := jb.set.Durability.K
	primary := jb.c.Reign.Holder
	mayConfirm := syncMembers{c: jb.c, me: primary, all: true}.has(me) && o.Unfit == ""
	if k == 0 || !mayConfirm || !jb.holderServes() {
		return false
	}
	keepsUp := o.Streaming && me.Status.Streaming && !me.Status.Lags && !me.Status.Dry
	if keepsUp && (counted(jb.c.Rules, me.Name) || !syncMembersOf(jb.c, primary, k).has(me)) {
		return false
	}
	return !jb.reached(min(jb.UpSince.Add(jb.set.RejoinAfter/2), jb.Since.Add(me.Order.limit()/2)))
}

// reinit starts a reinit by getting the member out of the synchronous set. Once the job reaches
// JobBegun, the member's published status asks for that removal. See reinitDue for the remaining
// steps.
func (jb *memberJob) reinit(me *Member) {
	o := &jb.in.View.Obs
	switch {
	case jb.state == StatePrimary, jb.state == StateLeading, jb.state == StateMinority:
		jb.reply(me, AnswerRefused, ReasonIsPrimary.String())
	case jb.Step == JobDone && jb.state == StateStandby:
		if jb.server.fresh() && o.Streaming {
			jb.finishReinit(me)
		}
	case jb.Why != "":
		jb.reply(me, AnswerFailed, jb.Why)
	case jb.jobStatus.reinitTermEnded(me):
		jb.reply(me, AnswerFailed, "a new term began before its data was deleted; repeat the request")
	case jb.Step != JobSeen || !jb.primaryIsSteady():
	case !me.Order.Force && !spared(jb.c, me.Name):
		jb.reply(me, AnswerRefused, "no other standby has all acknowledged writes, so this is the only copy besides the primary's")
	default:
		jb.Step, jb.Term = JobBegun, jb.c.Reign.Term
	}
}

// reinitDue reports whether the data may be discarded now. Unless the request is forced, two
// conditions must hold. First, the member's withdrawal must be in the store, so that no new
// synchronous rule includes the member (see commitRules). Second, no existing rule may rely on this
// member, or on another member whose data is being replaced. If this member has voted in an
// election (a promise), the vote is withdrawn before the data is copied; see mayAttach.
func (jb *memberJob) reinitDue() bool {
	if !jb.jobStatus.discardsData() || !jb.primaryIsSteady() {
		return false
	}
	me := jb.c.Member(jb.in.Self.Name)
	return me.Order.Force || (me.Known && me.Status.Reinit && expendable(jb.c, me.Name))
}

// reply records the answer to the request that was addressed to this member.
func (jb *memberJob) reply(me *Member, code AnswerCode, why string) {
	jb.store.finishRequest(dcs.Cond{Key: jb.keys().order(me.Name), Modified: me.OrderRev}, jb.newAnswer(me.Order.ID, code, why))
}

// checkpoint makes a primary write a checkpoint while it still accepts writes. This shortens the
// subsequent shutdown, during which writes are blocked. If the action times out, the server
// continues the checkpoint. The pause between attempts leaves room for more urgent actions.
func (jb *memberJob) checkpoint(q *MemberOrder) {
	if jb.reached(jb.SmoothAt) {
		jb.order(Action{Kind: ActCheckpoint, Limit: min(jb.set.SwitchoverLimit, jb.Since.Add(q.limit()/2).Sub(jb.now))})
	}
}

// absorbCheck records whether the server would start again. An inconclusive check does not block
// the restart.
func (jb *memberJob) absorbCheck(o *Outcome) {
	jb.Checked = true
	if o.Result == ResultRefused {
		jb.Why = o.Detail
	}
}

// needsCheckpoint reports whether the primary still has to write a checkpoint before its restart.
func (jb *memberJob) needsCheckpoint(q *MemberOrder) bool {
	return jb.state == StatePrimary && jb.in.Self.CanCheckpoint && !jb.Smooth && jb.now < jb.Since.Add(q.limit()/2)
}

// absorbCheckpoint records the end of a checkpoint. A failed one is not retried.
func (jb *memberJob) absorbCheckpoint(o *Outcome) {
	if jb.ID != "" && o.Result == ResultUncertain {
		jb.SmoothAt = jb.now.Add(jb.set.Heartbeat / 4)
	} else if jb.ID != "" {
		jb.Smooth = true
	}
}

// awaitsLowerSettings reports whether this standby still has to replay the WAL record of the
// primary's lowered limits. Until it does, a restart would not change the standby's limits. This
// includes the time just after the primary's restart, when the standby has not reconnected yet.
func (jb *memberJob) awaitsLowerSettings() bool {
	o, lead := &jb.in.View.Obs, jb.lock.leader()
	if jb.state != StateStandby || !o.Configured.known() {
		return false
	}
	return !o.PendingRestart || (o.KeepsRoom && lead != nil && o.Configured.lacks(lead.Status.Capacity) == "")
}

// finishReinit answers a reinit once the copy has been checked.
func (jb *memberJob) finishReinit(me *Member) {
	switch check := &jb.in.View.Obs.DataCheck; check.State {
	case DataCheckPending:
	case DataCheckInconclusive, DataCheckFailed:
		jb.reply(me, AnswerFailed, "the data was copied, but "+check.Detail)
	default:
		if jb.publisher.published.DataCheck == *check { // the requester may ask for a switchover next
			jb.reply(me, AnswerDone, "")
		}
	}
}

func (jb *memberJob) absorbStart(o *Outcome) {
	if jb.jobStatus.restarting() {
		jb.Why = o.Detail
	}
}

// beginRejoin records whether the rejoin that starts now is the copy of a reinit.
func (jb *memberJob) beginRejoin() { jb.Copying = jb.reinitDue() }

// considerReinit handles a reinit while the manager is starting. The manager stays in that state for
// as long as it cannot read the data.
func (jb *memberJob) considerReinit() {
	me := jb.c.Member(jb.in.Self.Name)
	if me == nil || !me.given() || me.Order.Kind != OrderReinit || me.Order.Instance != jb.in.Self.Instance {
		return
	}
	jb.advance()
}

// absorbRejoin updates a reinit job with the outcome of a rejoin.
func (jb *memberJob) absorbRejoin(o *Outcome) {
	switch {
	case !jb.Copying:
	case o.Result == ResultDone:
		jb.Step = JobDone
	case o.Result == ResultRefused && o.Fault == FaultOther:
		jb.Why = o.Detail
	}
	jb.Copying = false
}

// DataMover is an optional ability of an [Engine]. A forced reinit needs it to replace
// data that is not the cluster's. Such data may be the only copy of another database,
// so it is never deleted.
type DataMover interface {
	// SetAside empties the data directory by moving its contents elsewhere, and logs the new
	// location. It returns [ErrCannotCopy] if that is impossible or if a server is running in the
	// directory.
	SetAside(ctx context.Context) error
}

// ErrCannotCopy means that the data cannot be replaced by a copy until an operator has fixed the
// cause. A reinit that gets this error fails instead of retrying.
var ErrCannotCopy = errors.New("cannot replace the data")

// setAside moves the existing data out of the data directory, if the rejoin action requests that.
func setAside(ctx context.Context, a Action, e Engine) error {
	if !a.SetAside {
		return nil
	}
	if m, ok := e.(DataMover); ok {
		return m.SetAside(ctx)
	}
	return errNoAbility
}
