// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha/dcs"
)

// OrderKind is what an operator can order.
type OrderKind uint8

// The kinds of orders.
const (
	OrderSwitchover OrderKind = iota + 1
	OrderFailover
	OrderPause
	OrderResume
	OrderConfig
	OrderReinit      // of one member: throw its data away and copy it anew
	OrderRestart     // of one member's server
	OrderCancel      // cancel a scheduled switchover
	OrderApprove     // approve the automatic failover that waits for it
	OrderRemove      // forget a member that never returns
	OrderDowntime    // somebody works on a member
	OrderEndDowntime // the work is done
	OrderTakeOver    // of a cluster in shadow mode
	OrderRunMode     // of a group: minority or normal
	OrderGroup       // a node of a group joins, leaves or gets another role

	OrderFollowCluster  // make this cluster the standby cluster of another
	OrderPromoteCluster // make a standby cluster one of its own
	OrderForget         // delete all that the store has of the cluster
	OrderPartner        // put on record which cluster follows this one
)

var orderNames = [...]string{ // read-only
	"", "switchover", "failover", "pause", "resume", "config", "reinit", "restart", "cancel", "approve", "remove", "downtime", "end downtime", "take over", "run mode", "change of the group",
	"follow cluster", "promote cluster", "forget", "set partner",
}

// String gives the kind in lower case.
func (k OrderKind) String() string { return nameOf(k, orderNames[:]) }

// MarshalText gives the form of String.
func (k OrderKind) MarshalText() ([]byte, error) { return marshalName(k, orderNames[:]) }

// UnmarshalText reads the form of String.
func (k *OrderKind) UnmarshalText(text []byte) error { return unmarshalName(k, orderNames[:], text) }

// Order is an operator's order, for [Admin.Plan] and [MakePlan].
type Order struct {
	Kind     OrderKind `json:"kind"`
	To       MemberID  `json:"to,omitempty"`     // switchover, failover: the new primary; empty for the best
	Reason   string    `json:"reason,omitempty"` // why; a pause and a downtime need one
	Settings *Settings `json:"settings,omitempty"`

	// Force lets a failover ignore what [Request] says, a pause or a downtime
	// replace the one there is, a downtime stop writes, and a removal take what
	// may be needed. The plan names the risk.
	Force bool `json:"force,omitempty"`
	// At is when a switchover is carried out, not before; zero for at once. See
	// also [ScheduleGrace].
	At time.Time `json:"at,omitzero"`
	// Until is when a pause or a downtime ends by itself; zero for never.
	Until time.Time `json:"until,omitzero"`
	// Member is whose downtime, removal, reinit or restart it is.
	Member  MemberID `json:"member,omitempty"`
	Undo    int      `json:"undo,omitempty"`    // config without settings: put back what was before this change
	Primary bool     `json:"primary,omitempty"` // restart: the primary's server, too
	// Manager and Without belong to the order to take over, see [TakeOverSpec].
	Manager string        `json:"manager,omitempty"`
	Without []MemberID    `json:"without,omitempty"`
	Limit   time.Duration `json:"limit,omitempty"` // of an order to one member: how long it may take; 0 is the default
	// Mode and Stopped belong to the order of a run mode, see [RunModeSpec].
	Mode    RunMode    `json:"mode,omitempty"`
	Stopped []MemberID `json:"stopped,omitempty"`
	// Change is what becomes of a node, see [Admin.ChangeGroup].
	Change *GroupChange `json:"change,omitempty"`
	// Source belongs to the orders to follow another cluster and to have it as partner,
	// SourceStopped and UpTo to the one that ends that this cluster follows; see
	// [FollowSpec], [PartnerSpec] and [PromoteClusterSpec].
	Source        *Source `json:"source,omitempty"`
	SourceStopped bool    `json:"sourceStopped,omitempty"`
	UpTo          LSN     `json:"upTo,omitempty"`
	Hold          bool    `json:"hold,omitempty"`    // follow: nobody for now, see [FollowSpec]
	Replace       bool    `json:"replace,omitempty"` // follow: one with another database, see [FollowSpec]
	// Confirm is the cluster's name once more, for the order to forget it.
	Confirm string `json:"confirm,omitempty"`
}

// Plan is what an order would do to the cluster as it is. It can be printed,
// stored, and applied later, also by another process; applying it fails with
// [ErrPlanStale] when the cluster has changed since.
type Plan struct {
	Order    Order     `json:"order"`
	Cluster  string    `json:"cluster"`
	State    string    `json:"state"` // hash of what the plan stands on
	Term     Term      `json:"term"`
	Primary  MemberID  `json:"primary,omitempty"`
	Target   MemberID  `json:"target,omitempty"`
	Verdicts []Verdict `json:"verdicts,omitempty"`
	Steps    []string  `json:"steps,omitempty"`
	// Refused says why the order cannot be carried out now; empty when it can.
	Refused string `json:"refused,omitempty"`
	// Obstacles are all that is in the way of a take-over, typed; Refused says
	// the same in words.
	Obstacles []Obstacle `json:"obstacles,omitempty"`
	// Risk says what carrying it out may cost; empty for nothing.
	Risk string `json:"risk,omitempty"`
	// Loss is, of an order to let one member decide alone or to promote a standby
	// cluster, the verdict on what is missing.
	Loss Loss `json:"loss,omitzero"`
}

// ErrPlanStale: the cluster has changed since the plan was made.
var ErrPlanStale = errors.New("ha: the cluster has changed since the plan was made")

// MakePlan works out what an order would do to a cluster. It is pure: the
// managers' own judgement at the time of carrying it out is what counts, and
// stands on fresher facts.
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
	default:
		p.refuse("%v is not an order", o.Kind)
	}
	p.planShadowed(c)
	p.checkFields()
	if (o.Kind <= OrderFailover || o.Kind == OrderFollowCluster || o.Kind == OrderPromoteCluster) && p.Refused == "" && c.RequestRev != 0 && o.At.IsZero() {
		p.refuse("a %s ordered by %s is already under way", c.Request.Kind, c.Request.By)
	}
	return p
}

func (p *Plan) refuse(format string, args ...any) { p.Refused = fmt.Sprintf(format, args...) }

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
	if c.Settings.Arbitration != ArbitrationGrant {
		p.planLead(c)
		return
	}
	if c.FollowingRev != 0 {
		p.planMain(c)
		return
	}
	if c.GrantRev == 0 {
		p.Refused = "there is no primary to switch over from: order a failover"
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
		p.Steps = []string{"not possible now, and checked again at that time: " + refusal(target, reason)}
	case reason.waits() && reason != ReasonDead: // a dead target is refused at once
		// A standby that is being filled or catches up: the primary waits for it.
		p.Steps = []string{fmt.Sprintf("%s waits, for at most %v, until this has passed: %s",
			c.Grant.Holder, c.Settings.WithDefaults().SwitchoverLimit, refusal(target, reason))}
	default:
		p.Refused = refusal(target, reason)
		return
	}
	if !p.Order.At.IsZero() {
		p.planSchedule(c)
		p.Target, target = p.Order.To, p.Order.To // whoever is the best then
	}
	p.planLogicalSlots(c, target)
	if target == "" {
		target = "the best standby"
	}
	p.step("%s writes a checkpoint while writes continue", c.Grant.Holder)
	p.step("%s shuts its server down, and writes stop", c.Grant.Holder)
	p.step("%s releases the grant, with the end of its WAL", c.Grant.Holder)
	p.step("%s takes the grant of term %d once it has all WAL, and is promoted; writes continue", target, c.Reign.Term+1)
	p.step("%s and the other members follow %s", c.Grant.Holder, target)
}

func (p *Plan) planFailover(c *Cluster, policy Policy) {
	if c.Settings.Arbitration != ArbitrationGrant {
		p.Refused = noFailoverWith(c.Settings.Arbitration)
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
		p.Refused = refusal(target, reason)
		return
	}
	p.choose(target)
	defer p.planRecovery(c)
	if c.GrantRev != 0 {
		p.step("%s stops its server at once if its manager is running; if not, its lease has to expire", c.Grant.Holder)
	}
	p.step("%s takes the grant of term %d and is promoted", target, c.nextTerm(q.Force))
	p.step("the other members follow it; those that have diverged are rewound or copied")
	if m := c.Member(target); m != nil && (asynchronous(c.Rules) || p.Order.Force) {
		if lost := shared(&c.Reign, m).Behind(lastKnown(c)); lost > 0 || asynchronous(c.Rules) {
			p.Risk = fmt.Sprintf("acknowledged writes after %s may be lost, at least %s of WAL", m.Status.LSN, lost)
		}
	}
	p.planLogicalSlots(c, target)
	if m := c.Member(target); m != nil && !c.listed(m.Name, m.Session.Claim) {
		p.risk("%s has not named %s as a successor, and may go on accepting writes: make sure that its server is not running", c.Reign.Holder, target)
	}
	if m := c.Member(target); m != nil && m.Status.Tags.Cascade && p.Order.Force {
		const what = "is a cascade standby, which never confirms writes: it may lack writes that other members have"
		p.Risk = strings.TrimSuffix(fmt.Sprintf("%s %s; %s", target, what, p.Risk), "; ")
	}
}

func (p *Plan) planConfig(c *Cluster) {
	if p.undo(c); p.Refused != "" {
		return
	}
	if p.Order.Settings == nil {
		p.Refused = "the order has no settings"
		return
	}
	if err := p.Order.Settings.Validate(); err != nil {
		p.Refused = err.Error()
		return
	}
	old, next := c.Settings.WithDefaults(), p.Order.Settings.WithDefaults()
	if old.Arbitration != next.Arbitration && c.Reign.Term != 0 {
		p.refuse("Arbitration is %s, and cannot be changed once the cluster has a database", old.Arbitration)
		return
	}
	if next.FailSafe && !old.FailSafe && len(c.Members) > 1 {
		for i := range c.Members {
			if m := &c.Members[i]; m.Status.Peer == "" {
				p.refuse("FailSafe: the manager of %s cannot be asked by the others, or is of an older release, which could not read the settings any more: update it, or give it an address", m.Name)
				return
			}
		}
	}
	p.Steps = append(p.Steps, old.differences(next)...)
	switch {
	case next.Durability.K < old.Durability.K:
		p.Risk = "writes are acknowledged with fewer copies than before"
	case next.Durability.Degrade > 0 && old.Durability.Degrade == 0:
		p.Risk = "writes are acknowledged with fewer copies while standbys are missing, in the end with none"
	}
	if next.Fencing < old.Fencing {
		p.risk("it is less certain that a former primary is fenced before another is promoted")
	}
}

// refusal says why a target, or nobody when it is empty, can take over.
func refusal(target MemberID, r Reason) string {
	switch {
	case target != "" && r == ReasonDead:
		return string(target) + ": its manager is not running"
	case target != "" && r == ReasonIsPrimary:
		return string(target) + " is the primary"
	case target != "" && r == ReasonNotThere:
		return "there is no member " + string(target)
	case target != "":
		return string(target) + ": " + r.String()
	case r == ReasonNotThere:
		return "there is no other member"
	}
	return "no other member can take over: " + r.String()
}

func (p *Plan) judgeAll(c *Cluster, view *Observation, q Request) {
	last := lastKnown(c)
	for i := range c.Members {
		m := &c.Members[i]
		p.Verdicts = append(p.Verdicts, Verdict{
			Member: m.Name, Reason: judgeTarget(c, view, q, m.Name),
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

// observedByStatus stands in for the primary's own view: what the standbys
// said of themselves.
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

// stateHash names what a plan stands on: who holds the grant, what was
// decided about the cluster, and which members live in which state with
// which tags. Positions are left out: they move all the time.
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
		fmt.Fprintln(h, m.Name, m.SessionRev, m.Status.State, m.Status.Tags, m.Status.Streaming, m.Status.Data, m.Status.PendingRestart, m.OrderRev, m.DowntimeRev)
		if m.Status.Configured.known() {
			fmt.Fprintln(h, m.Status.Configured)
		}
	}
	return hex.EncodeToString(h.Sum(nil)[:12])
}

// Issue says who applies a plan, and when. Both go into the records.
type Issue struct {
	ID    string // of the request; unique among a cluster's requests
	Actor string
	Wall  int64 // Unix nanoseconds
}

// Txn is the transaction that carries a plan into the store. It changes
// nothing unless the cluster is still at the revisions of c; the caller
// checks that c still hashes to p.State.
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
			ID: by.ID, Kind: kind, To: p.Order.To, Force: p.Order.Force, Term: c.Reign.Term,
			By: by.Actor, Why: p.Order.Reason, Wall: by.Wall,
		})}
	case OrderPause:
		op = dcs.Op{Key: k.pause(), Value: encode(Pause{Reason: p.Order.Reason, By: by.Actor, Wall: by.Wall, Until: wallOf(p.Order.Until)})}
	case OrderConfig:
		op = dcs.Op{Key: k.settings(), Value: encode(p.Order.Settings)}
		cond, note := p.changeOp(k, c, by)
		return dcs.Txn{If: append(guard, cond), Then: []dcs.Op{op, note}}
	case OrderFollowCluster, OrderPromoteCluster:
		txn := dcs.Txn{If: guard}
		p.sourceTxn(k, c, by, &txn)
		return txn
	case OrderPartner:
		var cond dcs.Cond
		cond, op = p.partnerOp(k, c, by)
		guard = append(guard, cond)
	case OrderReinit, OrderRestart:
		var cond dcs.Cond
		cond, op = p.memberOp(k, c, by)
		guard = append(guard, cond)
	}
	return dcs.Txn{If: guard, Then: []dcs.Op{op}}
}
