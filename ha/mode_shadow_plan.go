// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/gausskit/gausskit/ha/dcs"
)

// planTakeOver adds each manager's first step to the plan. If the take-over is not possible, it
// lists all obstacles instead.
func (p *Plan) planTakeOver(c *Cluster) {
	if !c.Shadowed() {
		p.block(ObstacleNotShadowed, "", "no manager of the cluster is in shadow mode, or the cluster has already been taken over")
		p.refuseObstacles()
		return
	}
	if p.Order.Manager == "" {
		p.block(ObstacleManager, "", "name the other HA tool that you have permanently stopped (Manager); gausskit can detect only the sessions of Patroni and CM")
	}
	if set := p.Order.Settings; set != nil && set.Validate() != nil {
		p.block(ObstacleSettings, "", "%v", set.Validate())
	}
	lead := primaryOf(c)
	if lead == nil || !leads(lead) {
		lead = nil
		p.block(ObstacleNoPrimary, "", "no server accepts writes, as far as the managers can see")
	} else {
		p.Primary, p.Target = lead.Name, lead.Name
	}
	if second := splitOf(c); second != nil {
		p.block(ObstacleSplit, second.Name, "split brain: %s and %s both accept writes", lead.Name, second.Name)
	}
	for i := range c.Members {
		m := &c.Members[i]
		switch {
		case slices.Contains(p.Order.Without, m.Name):
		case !m.Alive():
			p.block(ObstacleMissing, m.Name, "%s; name it in Without to continue anyway", refusal(m.Name, ReasonDead))
		case !m.Known || m.Status.State != StateShadow || m.ShadowRev == 0 || m.Shadow.Instance != m.Session.Instance:
			p.block(ObstacleNotReady, m.Name, "%s: its manager has not started observing yet", m.Name)
		case m == lead && m.Down(): // set while no manager was running to show the shadow mode
			p.block(ObstacleNotReady, m.Name, "%s is the primary, but is in downtime; end the downtime first", m.Name)
		case m != lead && !leads(m) && m.Status.Running && m.Status.Role == RolePrimary:
			p.block(ObstacleSplit, m.Name, "%s: its server is hung, and would accept writes as soon as it resumes", m.Name)
		case lead != nil && m.Status.SystemID != "" && m.Status.SystemID != lead.Status.SystemID:
			p.block(ObstacleForeign, m.Name, "%s", refusal(m.Name, ReasonForeign))
		}
	}
	for _, name := range p.Order.Without {
		if m := c.Member(name); m == nil || m.Alive() {
			p.block(ObstacleMissing, name, "%s is named in Without, but its manager is running, or there is no such member", name)
		}
	}
	p.refuseObstacles()
	switch {
	case p.Refused != "":
	case lead.Shadow.Storage != nil:
		p.planStorageTakeOver(c, lead)
	default:
		p.takeOverSteps(c, lead)
	}
	if p.Refused == "" {
		p.planAvailability(c, lead)
	}
}

// takeOverSteps lists each manager's first step.
func (p *Plan) takeOverSteps(c *Cluster, lead *Member) {
	p.step("%s acquires the leader lock for term 1 and keeps its running server: nothing is stopped, started or promoted", lead.Name)
	switch {
	case lead.Shadow.Alien:
		p.step("the synchronous set of %s names standbys that are not members, so it counts as asynchronous until it is replaced", lead.Name)
	case lead.Shadow.Sync.K > 0:
		p.step("the active synchronous set is recorded: %s", lead.Shadow.Sync)
	}
	for i := range c.Members {
		m := &c.Members[i]
		switch {
		case m == lead:
		case !m.Alive():
			p.step("%s: no action, because %s", m.Name, managerDownText)
		case m.Status.Data != DataPresent:
			p.step("%s: its data is copied from %s", m.Name, lead.Name)
		case !m.Status.Running && m.Status.Role == RolePrimary:
			p.step("%s: its server was a primary and becomes a standby of %s: it is started, rewound or copied", m.Name, lead.Name)
		case !m.Status.Running:
			p.step("%s: its server is started as a standby of %s", m.Name, lead.Name)
		case m.Status.Streaming && m.Shadow.Alias != "" && !m.Status.QualifiedNames:
			p.step("%s: reconnects to %s under its member name instead of %s; an openGauss server is restarted for that", m.Name, lead.Name, m.Shadow.Alias)
		case m.Status.Streaming:
			p.step("%s: reconnects to %s under its member name; its server keeps running", m.Name, lead.Name)
		default:
			p.step("%s: follows %s, and is rewound or copied if it cannot", m.Name, lead.Name)
		}
	}
	if set := p.Order.Settings; set != nil && set.Durability.K > 0 {
		p.step("once %d standbys stream under their member names, the synchronous set becomes %s", set.Durability.K, wantedSync(c, lead.Name, set.Durability.K))
	}
	if len(p.Order.Without) > 0 {
		p.Risk = fmt.Sprintf("make sure that the servers of %v do not accept writes: the managers cannot verify that", p.Order.Without)
	}
	if lead.Shadow.Sync.K > 0 && p.takesOverAsynchronous(c, lead) {
		p.risk("replication becomes asynchronous: a failover may lose writes from then on; set Durability.K to keep it synchronous")
	}
	p.addManagerRisks(c)
	if lead.Status.Tags.NeverPromote {
		p.risk("%s is tagged never to be promoted, but stays primary", lead.Name)
	}
	if n := lead.Shadow.Strangers; n > 0 {
		p.risk("%d standbys of %s have no manager and are left unchanged", n, lead.Name)
	}
}

// addManagerRisks names the servers on which another HA tool was seen. The records can be older than the tool's exit,
// so the managers look again, and refuse if it remains.
func (p *Plan) addManagerRisks(c *Cluster) {
	for i := range c.Members {
		if m := &c.Members[i]; m.Alive() && m.Shadow.OtherManager != "" {
			p.risk("%s was connected to the server of %s at the last check; the take-over is refused while it is", m.Shadow.OtherManager, m.Name)
		}
	}
}

// stillManaged returns the refusal of a take-over while another HA tool is connected to a member's server.
func stillManaged(member MemberID, tool string) string {
	return tool + " is still connected to the server of " + string(member) + "; stop it on every host, and repeat the request"
}

// takesOverAsynchronous reports whether replication will be asynchronous after the take-over. If
// the settings come from the configuration of the primary's manager, they are not in the store and
// must be inferred from the action that this manager plans.
func (p *Plan) takesOverAsynchronous(c *Cluster, lead *Member) bool {
	switch w := &lead.Shadow.Would; {
	case p.Order.Settings != nil:
		return p.Order.Settings.Durability.K == 0
	case c.SettingsRev != 0:
		return c.Settings.Durability.K == 0
	default:
		return w.Kind == WouldSync && w.Set == SyncSet{}.String()
	}
}

// takeOverTxn returns the transaction that submits the take-over request. It commits only if the
// previous request is unchanged.
func (p *Plan) takeOverTxn(k Keys, c *Cluster, by Issue, guard []dcs.Cond) dcs.Txn {
	guard = append(guard, dcs.Cond{Key: k.takeOver(), Modified: c.TakeOverRev}, dcs.Cond{Key: k.identity(), Modified: c.IdentityRev})
	return dcs.Txn{If: guard, Then: []dcs.Op{{Key: k.takeOver(), Value: encode(TakeOver{
		ID: by.ID, Primary: p.Target, Manager: p.Order.Manager, Without: p.Order.Without, Settings: p.Order.Settings,
		By: by.Actor, Why: p.Order.Reason, Wall: by.Wall,
	})}}}
}

// planShadowed rejects requests that make no sense while another HA tool is in charge.
func (p *Plan) planShadowed(c *Cluster) {
	switch p.Order.Kind {
	case OrderTakeOver, OrderConfig, OrderRemove, OrderForget, OrderEndDowntime:
		return
	}
	if p.Refused == "" && c.Shadowed() {
		p.Refused = "the cluster is in shadow mode: its managers only observe, and another HA tool is in control"
	}
}

// TakeOverSpec holds the parameters for taking over a cluster in shadow mode.
type TakeOverSpec struct {
	// Manager names the HA tool that was permanently stopped or paused. By setting it, the operator
	// confirms that the tool will not act again. It is required, because the managers can detect
	// only the sessions of Patroni and CM. The name is stored in the record.
	Manager string
	// Without lists members that the take-over may skip because their managers are not running. By
	// listing a member, the operator confirms that its server accepts no writes.
	Without []MemberID
	// Settings are the cluster's settings after the take-over. If nil, the settings from SetConfig
	// are used, if there are any. Otherwise the primary's manager uses the settings from its own
	// configuration.
	Settings *Settings
	Reason   string // stored in the record
	// Force accepts that the loss of one host would stop writes afterwards: because the store needs that host, or
	// because commits would wait for a standby that they can do without now. The plan describes the risk.
	Force bool
}

// Order returns the take-over request, for use with [Admin.Plan].
func (s TakeOverSpec) Order() Order {
	return Order{Kind: OrderTakeOver, Manager: s.Manager, Without: s.Without, Settings: s.Settings, Reason: s.Reason, Force: s.Force}
}

// TakeOver makes the managers in shadow mode (Config.Shadow) take over the cluster in one step, and
// returns when the take-over is complete. The running primary stays primary: its manager begins term
// 1, which activates all managers. No running server is stopped or restarted; each standby
// reconnects under its member name. [Admin.Plan] previews each manager's first step.
//
// A rejection is a [*RefusedError] that lists all Obstacles, and changes nothing. If ctx is done
// before the managers answer, the request is withdrawn. If the withdrawal fails because the store
// is unreachable, the request may still be executed within [TakeOverLimit].
func (a *Admin) TakeOver(ctx context.Context, spec TakeOverSpec) (Answer, error) {
	return a.do(ctx, spec.Order())
}

// ShadowReport is what managers in shadow mode have seen.
type ShadowReport struct {
	Primary MemberID `json:"primary,omitempty"` // member that accepts writes under the current HA tool
	// Sync is the synchronous set that the other HA tool has configured, by member name.
	Sync SyncSet `json:"sync,omitzero"`
	// Split names a second member that accepts writes, if there is one.
	Split MemberID `json:"split,omitempty"`
	// Would lists the action, if any, that each manager would take if it were not in shadow mode.
	Would []Would `json:"would,omitempty"`
	// Entries are the merged journals of all managers, oldest first. Each change of primary appears
	// once. The entry comes from the manager that would have acted or, if there is none, from the new
	// primary's manager.
	Entries []ShadowEntry `json:"entries,omitempty"`
}

// shadowReport merges the reports of the shadow managers. It returns nil if there are none.
func shadowReport(c *Cluster) *ShadowReport {
	if !c.has(func(m *Member) bool { return m.ShadowRev != 0 }) {
		return nil
	}
	out := &ShadowReport{}
	if c.Shadowed() {
		if p := primaryOf(c); p != nil && leads(p) {
			out.Primary, out.Sync = p.Name, p.Shadow.Sync
		}
		if two := splitOf(c); two != nil {
			out.Split = two.Name
		}
	}
	var entries []ShadowEntry
	for i := range c.Members {
		m := &c.Members[i]
		if c.Shadowed() && m.Alive() && m.Shadow.Would.Kind != WouldNothing {
			out.Would = append(out.Would, m.Shadow.Would)
		}
		for _, e := range m.Shadow.Entries {
			if at := slices.IndexFunc(entries, e.sameEvent); at < 0 {
				entries = append(entries, e)
			} else if e.witness() > entries[at].witness() {
				entries = slices.Replace(entries, at, at+1, e)
			}
		}
	}
	slices.SortStableFunc(entries, func(a, b ShadowEntry) int { return cmp.Compare(a.Wall, b.Wall) })
	out.Entries = entries
	return out
}

// sameEvent reports whether two managers' entries describe the same change.
func (e ShadowEntry) sameEvent(o ShadowEntry) bool {
	sameChange := e.Kind != ShadowWould && e.Kind == o.Kind && e.To == o.To && e.Timeline == o.Timeline
	return sameChange && e.By != o.By && wallWithin(e.Wall, o.Wall, sameEventWithin)
}

// sameEventWithin is the maximum time between two managers' reports of one change, including clock
// skew.
const sameEventWithin = 10 * time.Second

// witness ranks a journal entry by how directly its manager was involved in the change of primary.
func (e ShadowEntry) witness() int {
	switch {
	case e.Would.Kind != WouldNothing && e.By == e.Would.Member:
		return 3
	case e.Would.Kind != WouldNothing:
		return 2
	case e.By == e.To:
		return 1
	}
	return 0
}

// withdrawLimit is the timeout for withdrawing a request after the caller's context is done.
const withdrawLimit = 3 * time.Second

// withdraw cancels a take-over request that has not been executed. The take-over transaction
// commits only if the request still exists, so either the withdrawal or the take-over succeeds,
// never both.
func (a *Admin) withdraw(ctx context.Context, id string, why error) (Answer, error) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), withdrawLimit)
	defer cancel()
	c, err := a.load(ctx)
	if err != nil {
		return Answer{}, errors.Join(why, err)
	}
	if x := c.answerTo(id); x != nil && x.Code == AnswerDone {
		return *x, nil // the request was answered before it could be withdrawn
	}
	if c.TakeOver.ID == id && c.Reign.Term == 0 {
		key := a.keys.takeOver()
		_, err = a.store.Commit(ctx, dcs.Txn{If: []dcs.Cond{{Key: key, Modified: c.TakeOverRev}, {Key: a.keys.reign()}}, Then: []dcs.Op{{Key: key, Delete: true}}})
		if err != nil {
			return Answer{}, errors.Join(why, err)
		}
	}
	return Answer{}, &RefusedError{Order: OrderTakeOver, Why: "no response in time, so the request was withdrawn; nothing was changed"}
}
