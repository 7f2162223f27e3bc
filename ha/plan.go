// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"

	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/internal/display"
)

// Plan describes what a request would do to the cluster in its current state. It can be printed,
// stored, and applied later, even by another process. Applying it fails with [ErrPlanStale] if the
// cluster has changed in the meantime.
type Plan struct {
	Order    Order     `json:"order"`
	Cluster  string    `json:"cluster"`
	State    string    `json:"state"` // hash of the state that the plan depends on
	Term     Term      `json:"term"`
	Primary  MemberID  `json:"primary,omitempty"`
	Target   MemberID  `json:"target,omitempty"`
	Verdicts []Verdict `json:"verdicts,omitempty"`
	Steps    []string  `json:"steps,omitempty"`
	// Candidates replaces Target if the managers will choose the next primary with information that the plan
	// lacks: a custom [Policy], or WAL positions that can still change.
	Candidates []MemberID `json:"candidates,omitempty"`
	// Refused explains why the request cannot be executed now. It is empty if the request is
	// allowed.
	Refused string `json:"refused,omitempty"`
	// Code classifies Refused. It is empty for refusals that have no code.
	Code RefusalCode `json:"code,omitempty"`
	// Ineligible is the member whose verdict is the reason in Refused, if any.
	Ineligible MemberID `json:"ineligible,omitempty"`
	// Obstacles lists everything that blocks a take-over, as typed values. Refused has the same
	// information as text.
	Obstacles []Obstacle `json:"obstacles,omitempty"`
	// Risk describes the possible cost of executing the plan, if any.
	Risk string `json:"risk,omitempty"`
	// Loss assesses the data that may be lost. It is set for a request to switch a DCF group to
	// minority mode or to promote a standby cluster.
	Loss Loss `json:"loss,omitzero"`
}

// RefusalCode identifies a mistake in a request. Codes are stable across releases, unlike the text of
// a refusal.
type RefusalCode string

// The codes of refusals.
const (
	RefusalNoMember RefusalCode = "no-member" // the request names a member that the cluster does not have
	RefusalNoReason RefusalCode = "no-reason" // the request needs Order.Reason
)

// ErrPlanStale means that the cluster has changed since the plan was created.
var ErrPlanStale = errors.New("ha: the cluster has changed since the plan was created")

// MakePlan determines what a request would do to a cluster. It is a pure function. The managers
// make the final decision: they validate the request again with current data when they execute it.
func MakePlan(name string, c *Cluster, o Order, policy Policy) Plan {
	p := Plan{Order: o, Cluster: name, State: stateHash(c), Term: c.Reign.Term, Primary: c.Grant.Holder}
	switch o.Kind {
	case OrderSwitchover:
		p.planSwitchover(c, policy)
	case OrderFailover:
		p.planFailover(c, policy)
	case OrderPause:
		p.planPause(c)
	case OrderResume:
		p.planResume(c)
	case OrderConfig:
		p.planConfig(c)
	case OrderReinit, OrderRestart:
		p.planMember(c)
	case OrderCancel:
		p.planCancel(c)
	case OrderApprove:
		p.planApprove(c, policy)
	case OrderRemove:
		p.planRemove(c)
	case OrderDowntime, OrderEndDowntime:
		p.planDowntime(c)
	case OrderTakeOver:
		p.planTakeOver(c)
	case OrderRunMode:
		p.planRunMode(c)
	case OrderGroup:
		p.planRegroup(c)
	case OrderFollowCluster:
		p.planFollow(c)
	case OrderPromoteCluster:
		p.planPromoteCluster(c)
	case OrderForget:
		p.planForget(c)
	case OrderPartner:
		p.planPartner(c)
	case OrderStop:
		p.planStop(c)
	case OrderStart:
		p.planStart(c)
	default:
		p.refuse("%v is not a valid request", o.Kind)
	}
	p.planShadowed(c)
	p.planWhileStopped(c)
	p.checkFields()
	p.planLongTransactions(c)
	needsRequestKey := o.Kind <= OrderFailover || o.Kind == OrderFollowCluster || o.Kind == OrderPromoteCluster
	if busy := c.RequestRev != 0 && !p.replacesRequest(c); busy && needsRequestKey && p.Refused == "" && o.At.IsZero() {
		p.refuse("a %s requested by %s is already in progress", c.Request.Kind, c.Request.By)
	}
	return p
}

// replacesRequest reports whether the plan is a forced failover that replaces a pending request, which may
// wait for members that never return. While a member holds the leader lock, only a failover that has not
// begun its term is replaced.
func (p *Plan) replacesRequest(c *Cluster) bool {
	forced := p.Order.Kind == OrderFailover && p.Order.Force
	pending := c.RequestRev != 0 && c.Request.Kind == RequestFailover && c.Request.Term == c.Reign.Term
	stranded := c.GrantRev == 0 && (c.requested(RequestFailover) || c.requested(RequestSwitchover))
	return (pending || stranded) && c.elects() && forced
}

func (p *Plan) refuse(format string, args ...any) { p.Refused = fmt.Sprintf(format, args...) }

// refuseMember refuses the request because of the member that it names, or would choose.
func (p *Plan) refuseMember(name MemberID, r Reason) {
	p.Refused, p.Ineligible = refusal(name, r), name
	if name != "" && r == ReasonNotThere {
		p.Code = RefusalNoMember
	}
}

// refuseMissing refuses a request whose Order.Member is empty or unknown.
func (p *Plan) refuseMissing() {
	if p.Order.Member == "" {
		p.Refused = "the request specifies no member"
		return
	}
	p.Refused, p.Code = refusal(p.Order.Member, ReasonNotThere), RefusalNoMember
}

func (p *Plan) step(format string, args ...any) {
	p.Steps = append(p.Steps, fmt.Sprintf(format, args...))
}

func (p *Plan) risk(format string, args ...any) {
	p.Risk = joinRisk(p.Risk, fmt.Sprintf(format, args...))
}

func joinRisk(a, b string) string {
	if a == "" {
		return b
	}
	return a + "; " + b
}

func (p *Plan) planSwitchover(c *Cluster, policy Policy) {
	if c.Settings.Arbitration.databaseElects() {
		p.planLead(c)
		return
	}
	if c.FollowingRev != 0 {
		p.planMain(c)
		return
	}
	if c.GrantRev == 0 {
		p.Refused = "there is no primary to switch over from; request a failover"
		return
	}
	q := Request{Kind: RequestSwitchover, To: p.Order.To, Force: p.Order.Force}
	view := observedByStatus(c)
	p.judgeAll(c, &view, q)
	target, reason := switchTarget(c, &view, q, policy)
	p.Target = target
	switch {
	case reason == ReasonEligible:
		p.choose(target)
	case !p.Order.At.IsZero() && (reason.waits() || reason == ReasonDowntime):
		p.Steps = []string{"not possible now; it will be checked again at the scheduled time: " + refusal(target, reason)}
	case reason.waits() && reason != ReasonDead: // a dead target is refused at once
		// The primary waits for a standby that is being copied or is catching up.
		p.Steps = []string{fmt.Sprintf("%s waits up to %v for this condition to clear: %s",
			c.Grant.Holder, c.Settings.WithDefaults().SwitchoverLimit, refusal(target, reason))}
	default:
		p.refuseMember(target, reason)
		return
	}
	if !p.Order.At.IsZero() {
		p.planSchedule(c)
		p.Target = p.Order.To // without a named target, choose at the scheduled time
	} else if c.hidesPolicy(policy) {
		p.leaveOpen()
	}
	p.planSuccessors(c)
	p.switchoverSteps(c.Grant.Holder, p.successor(), c.Reign.Term+1)
}

// switchoverSteps describes how the leader lock passes to the next primary, which begins the given term.
func (p *Plan) switchoverSteps(primary, target MemberID, term Term) {
	p.step("%s writes a checkpoint while writes continue", primary)
	p.step("%s shuts its server down, and writes stop", primary)
	p.step("%s releases the leader lock and records the end of its WAL", primary)
	p.step("%s acquires the leader lock for term %d once it has all WAL, and is promoted; writes resume", target, term)
	p.step("%s and the other members follow %s", primary, target)
}

func (p *Plan) planFailover(c *Cluster, policy Policy) {
	if c.Settings.Arbitration.sharesData() {
		p.planStorageFailover(c)
		return
	}
	if c.Settings.Arbitration.hasGroup() {
		p.Refused = noFailover
		return
	}
	if c.FollowingRev != 0 {
		p.planMain(c)
		return
	}
	q := Request{Kind: RequestFailover, To: p.Order.To, Force: p.Order.Force}
	view := observedByStatus(c)
	p.judgeAll(c, &view, q)
	target, reason := switchTarget(c, &view, q, policy)
	p.Target = target
	if reason != ReasonEligible {
		p.refuseMember(target, reason)
		return
	}
	if furthest := c.furthestAfterLostWAL(); furthest != "" && !q.Force && !c.recovering() {
		p.refuse("too many members have lost WAL to show that a failover loses no writes. %s has the most WAL, and only force promotes it", furthest)
		return
	}
	obstacle := c.failoverObstacle()
	if obstacle != "" && !q.Force {
		p.refuse("%s; only force promotes %s now", obstacle, target)
		return
	}
	election := p.planElection(c, policy)
	if p.Refused != "" {
		return
	}
	target = p.Target
	p.choose(target)
	if m := c.Member(target); m != nil {
		p.failoverRisks(c, m, obstacle)
	}
	p.planElectionRisks(c, &election)
	p.planRecovery(c)
	if c.hidesPolicy(policy) {
		p.leaveOpen()
	}
	p.leaveToElection(c, &election)
	p.planSuccessors(c)
	if c.GrantRev != 0 {
		p.step("%s stops its server immediately if its manager is running; otherwise its lease must expire first", c.Grant.Holder)
	}
	p.step("%s acquires the leader lock for term %d and is promoted", p.successor(), c.nextTerm(q.Force))
	p.step("the other members follow it; those that have diverged are rewound or copied")
}

// failoverRisks adds what a failover to m can lose. The obstacle says why an election cannot show that no
// writes are lost, if so.
func (p *Plan) failoverRisks(c *Cluster, m *Member, obstacle string) {
	at := shared(&c.Reign, m)
	lost := at.Behind(max(lastKnown(c), c.confirmed(), confirmedEnd(c.Rules).lsn))
	if m.Status.Tags.Cascade && p.Order.Force {
		p.risk("%s is a cascade standby, which never confirms writes: it may lack writes that other members have", m.Name)
	}
	if asynchronous(c.Rules) || (p.Order.Force && lost > 0) {
		p.risk("acknowledged writes after %s may be lost, at least %s of WAL", at, lost)
	} else if obstacle != "" {
		p.risk("acknowledged writes may be lost: %s", obstacle)
	}
	if obstacle != "" && c.Reign.Quorum && !c.Reign.Released {
		p.risk("make sure that the server of %s is stopped: if it is only cut off with its standbys, both primaries acknowledge writes", c.Reign.Holder)
	}
	if !c.listed(m.Name, m.Session.Claim) {
		p.risk("%s has not named %s as a successor, and may still be accepting writes: make sure that its server is not running", c.Reign.Holder, m.Name)
	}
}

func (p *Plan) planSuccessors(c *Cluster) {
	for _, name := range p.successors() {
		p.planSuccessor(c, name)
	}
}

// planSuccessor warns if the next primary lacks slots, parameters or rules, or would archive differently.
func (p *Plan) planSuccessor(c *Cluster, target MemberID) {
	p.planLogicalSlots(c, target)
	if m := c.Member(target); m != nil {
		if _, raised := m.Status.Warnings.Get(AlarmParametersNotApplied); raised {
			p.risk("%s has not applied all of the cluster's parameters and access rules; see the alarm %s", target, AlarmParametersNotApplied)
		}
		if w, raised := m.Status.Warnings.Get(alarmArchivingDiffers); raised {
			p.risk("%s", w.Text)
		}
	}
}

// refusal explains why target cannot take over as primary. If target is empty, it explains why no
// member can.
func refusal(target MemberID, r Reason) string {
	switch {
	case target != "" && r == ReasonIsPrimary:
		return string(target) + " is the primary"
	case target == "" && r == ReasonNotThere:
		return "there is no other member"
	case r == ReasonNotThere:
		return "there is no member " + string(target)
	case target != "":
		return string(target) + ": " + r.Description()
	}
	return "no other member can take over: " + r.Description()
}

func (p *Plan) judgeAll(c *Cluster, view *Observation, q Request) {
	last := lastKnown(c)
	for i := range c.Members {
		m := &c.Members[i]
		reason := judgeTarget(c, view, q, m.Name)
		why := m.why(reason)
		if reason == ReasonEligible && !m.keptWAL() {
			why = "it has lost WAL that it once had"
		}
		p.Verdicts = append(p.Verdicts, Verdict{
			Member: m.Name, Reason: reason, Why: why,
			Timeline: m.Status.Timeline, LSN: m.Status.LSN, Behind: shared(&c.Reign, m).Behind(last),
		})
	}
}

func (p *Plan) choose(target MemberID) {
	for i := range p.Verdicts {
		if p.Verdicts[i].Member == target {
			p.Verdicts[i].Reason = ReasonChosen
		}
	}
}

// observedByStatus estimates what the primary's server would report about its standbys, using the
// statuses that the standbys have published.
func observedByStatus(c *Cluster) Observation {
	o := Observation{LSN: lastKnown(c)}
	for i := range c.Members {
		m := &c.Members[i]
		if m.Alive() && m.Status.Streaming && (!m.Status.Tags.Cascade || m.Status.Upstream == c.Grant.Holder) {
			o.Receivers = append(o.Receivers, Receiver{Member: m.Name, Streaming: true, Flushed: m.Status.LSN})
		}
	}
	return o
}

// stateHash hashes the state that a plan depends on: the grant, the cluster-wide records, and each
// member's session, state and tags. It leaves out WAL positions, which change constantly.
func stateHash(c *Cluster) string {
	h := sha256.New()
	fmt.Fprintln(h, c.GrantRev, c.ReignRev, c.PauseRev, c.SettingsRev, c.RequestRev, c.RulesRev, c.IdentityRev, c.ScheduledRev, c.ApprovalRev)
	if c.TakeOverRev != 0 {
		fmt.Fprintln(h, c.TakeOverRev)
	}
	if c.MinorityRev != 0 {
		fmt.Fprintln(h, c.Minority.ID, c.Minority.Step, c.Minority.Stopped)
	}
	if c.RegroupRev != 0 {
		fmt.Fprintln(h, c.RegroupRev)
	}
	if c.FollowingRev != 0 {
		fmt.Fprintln(h, c.FollowingRev)
	}
	if c.PartnerRev != 0 {
		fmt.Fprintln(h, "partner", c.PartnerRev)
	}
	for i := range c.Members {
		m := &c.Members[i]
		if m.ShadowRev != 0 {
			fmt.Fprintln(h, m.Status.Writable, m.Status.Running, m.Shadow.Sync, m.Shadow.Alien, m.Shadow.Strangers)
		}
		if c.Shadowed() && m.Shadow.Store != (StoreHosts{}) {
			fmt.Fprintln(h, m.Shadow.Store.Needed, m.Shadow.Store.Fences)
		}
		fmt.Fprintln(h, m.Name, m.SessionRev, m.Status.State, m.Status.Tags, m.Status.Streaming, m.Status.Data, m.Status.PendingRestart, m.OrderRev, m.DowntimeRev)
		if m.Status.Configured.known() {
			fmt.Fprintln(h, m.Status.Configured)
		}
	}
	return hex.EncodeToString(h.Sum(nil)[:12])
}

// Issue identifies the author and time of a request. Both are stored in the records.
type Issue struct {
	ID    string // request ID, unique within the cluster
	Actor string
	Wall  int64 // Unix nanoseconds
}

// Txn returns the transaction that submits a plan to the store. The transaction takes effect only
// if the records that it depends on have not changed since c was read. The caller must check that c
// still hashes to p.State.
func (p *Plan) Txn(k Keys, c *Cluster, by Issue) dcs.Txn {
	guard := []dcs.Cond{
		{Key: k.grant(), Modified: c.GrantRev}, {Key: k.reign(), Modified: c.ReignRev},
		{Key: k.pause(), Modified: c.PauseRev}, {Key: k.settings(), Modified: c.SettingsRev},
		{Key: k.request(), Modified: c.RequestRev},
	}
	op := dcs.Op{}
	switch p.Order.Kind {
	case OrderTakeOver:
		return p.takeOverTxn(k, c, by, guard)
	case OrderStop, OrderStart:
		return p.stopTxn(k, c, by, guard)
	case OrderRunMode:
		return p.runModeTxn(k, c, by, guard)
	case OrderGroup:
		return p.regroupTxn(k, c, by, guard)
	case OrderCancel, OrderApprove, OrderRemove, OrderDowntime, OrderEndDowntime, OrderResume:
		return p.opsTxn(k, c, by, guard)
	case OrderSwitchover, OrderFailover:
		if !p.Order.At.IsZero() {
			return p.opsTxn(k, c, by, guard)
		}
		kind := RequestSwitchover
		if p.Order.Kind == OrderFailover {
			kind = RequestFailover
		}
		op = dcs.Op{Key: k.request(), Value: encode(Request{
			ID: by.ID, Kind: kind, To: p.Order.To, Force: p.Order.Force, Postpone: p.Order.Postpone, Term: c.Reign.Term,
			By: by.Actor, Why: p.Order.Reason, Wall: by.Wall,
		})}
		if p.replacesRequest(c) {
			txn := dcs.Txn{If: guard, Then: []dcs.Op{op}}
			c.answer(k, &txn, Answer{ID: c.Request.ID, Code: AnswerFailed, Why: "it was replaced by a forced failover of " + by.Actor})
			return txn
		}
	case OrderPause:
		op = dcs.Op{Key: k.pause(), Value: encode(Pause{Reason: p.Order.Reason, By: by.Actor, Wall: by.Wall, Until: display.Wall(p.Order.Until)})}
	case OrderConfig:
		op = dcs.Op{Key: k.settings(), Value: encode(p.Order.Settings)}
		cond, note := p.changeOp(k, c, by)
		return dcs.Txn{If: append(guard, cond), Then: []dcs.Op{op, note}}
	case OrderFollowCluster, OrderPromoteCluster:
		txn := dcs.Txn{If: guard, Then: p.restoreAccess(k, c)}
		p.sourceTxn(k, c, by, &txn)
		return txn
	case OrderPartner:
		cond, op := p.partnerOp(k, c, by)
		return dcs.Txn{If: append(guard, cond), Then: append(p.restoreAccess(k, c), op)}
	case OrderReinit, OrderRestart:
		var cond dcs.Cond
		cond, op = p.memberOp(k, c, by)
		guard = append(guard, cond)
	}
	return dcs.Txn{If: guard, Then: []dcs.Op{op}}
}
