// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"slices"

	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/internal/capacity"
	"github.com/gausskit/gausskit/ha/internal/chart"
	"github.com/gausskit/gausskit/ha/internal/display"
	"github.com/gausskit/gausskit/ha/internal/planner"
)

// This file summarizes the records for package planner, and copies its results.

// draft runs one of the planner's functions, and returns the planner's form of the result.
func (p *Plan) draft(c *Cluster, plan func(*planner.Plan, *planner.Cluster)) *planner.Plan {
	d := &planner.Plan{Order: p.Order.forPlan(c), Primary: string(p.Primary)}
	plan(d, c.forPlan(p.Cluster))
	p.Primary, p.Target, p.Steps, p.Refused, p.Risk = MemberID(d.Primary), MemberID(d.Target), d.Steps, d.Refused, d.Risk
	p.Obstacles = convert(d.Obstacles, func(o planner.Obstacle) Obstacle { return Obstacle{ObstacleKind(o.Kind), MemberID(o.Member), o.Why} })
	switch {
	case d.NoMember:
		p.Code = RefusalNoMember
	case d.NoReason:
		p.Code = RefusalNoReason
	}
	return d
}

func (o *Order) forPlan(c *Cluster) planner.Order {
	out := planner.Order{
		Member: string(o.Member), To: string(o.To), Reason: o.Reason, Manager: o.Manager, Confirm: o.Confirm,
		Force: o.Force, Primary: o.Primary, Hold: o.Hold, Replace: o.Replace, SourceStopped: o.SourceStopped,
		Until: o.Until, Limit: o.Limit, Without: display.Strings(o.Without), Stopped: display.Strings(o.Stopped),
		Reinit: o.Kind == OrderReinit, EndsDowntime: o.Kind == OrderEndDowntime, ToNormal: o.Mode == RunNormal,
	}
	if o.Mode > RunMinority {
		out.UnknownMode = o.Mode.String()
	}
	if s := o.Source; s != nil {
		out.Source = &planner.Other{Cluster: s.Cluster, Addresses: s.Addresses, Invalid: s.Validate(), HasValidName: ValidateClusterName(s.Cluster) == nil, Own: c.ownAddress(s)}
	}
	if o.Change != nil {
		out.Change = o.Change.forPlan()
	}
	return out
}

func (c *Cluster) forPlan(name string) *planner.Cluster {
	r, p, set, primary := &c.Reign, &c.Pause, c.Settings.WithDefaults(), c.Member(c.Grant.Holder)
	out := &planner.Cluster{
		Name: name, SystemID: c.Identity.SystemID, Restored: latestBackups(c).Restored.LSN != 0, Locked: c.GrantRev != 0, Primary: string(c.Grant.Holder),
		Writable: primary != nil && primary.Alive() && primary.Status.Writable, Recovering: c.recovering(), HasFailovers: c.FailoversRev != 0,
		Term: uint64(r.Term), Holder: string(r.Holder), Promoted: r.Promoted, Released: r.Released,
		AtFailoverLimit: c.failoverLimit(c.Settings, c.lastFailoverWall()).reached,
		OutlastsLease:   needsPromises(c) || (r.FailSafe != nil && !r.Released),
		Arbitration:     set.Arbitration.String(), DatabaseElects: set.Arbitration.databaseElects(), HasGroup: set.Arbitration.hasGroup(), SharesData: set.Arbitration.sharesData(),
		K: set.Durability.K, SwitchoverLimit: set.SwitchoverLimit, RestartLimit: max(set.RestartLimit, DefaultRestartLimit),
		RestartTimeout: DefaultRestartOrder, MaxLimit: MaxLimit, Paused: c.Paused(),
		MayCommitAlone: set.Arbitration.managersElect() && (asynchronous(c.Rules) || set.Durability.K == 0 || set.Durability.Degrade != 0),
		Pause:          planner.Pause{By: p.By, Reason: p.Reason, Upgrade: p.Upgrade, Stopped: p.Stopped, Starting: p.Starting, Kept: p.Kept, OutlastsStop: keepsPause(c)},
		Request:        c.Request.forPlan(c.RequestRev), Scheduled: c.Scheduled.forPlan(c.ScheduledRev),
		CannotFollow: string(c.cannotFollow()), Outside: display.Strings(c.Regroup.Outside),
	}
	if s := sourceReport(c); s != nil {
		out.Source = &planner.Source{Cluster: s.Cluster, Addresses: s.Addresses, Main: string(s.Main), Rival: s.Rival.Address}
	}
	if c.PartnerRev != 0 {
		out.Partner = &planner.Other{Cluster: c.Partner.Cluster}
	}
	if m := &c.Minority; c.MinorityRev != 0 {
		out.Minority = &planner.Minority{
			Survivor: string(m.Survivor), Step: m.Step.String(), By: m.By, Holds: m.Step == MinorityHold, Alone: m.alone(), Done: m.Step == MinorityDone,
			Founding: m.Founding, Votes: m.Votes, Stopped: display.Strings(m.Stopped), Rebuilt: display.Strings(m.Rebuilt),
		}
	}
	if g := &c.Regroup; g.ID != "" {
		out.Changing = &planner.Changing{Change: *g.Change.forPlan(), By: g.By}
	}
	for i := range c.Members {
		out.Members = append(out.Members, c.Members[i].forPlan(c))
	}
	return out
}

// forPlan returns nil if the request's record, which has the given revision, does not exist.
func (q *Request) forPlan(rev dcs.Revision) *planner.Request {
	if rev == 0 {
		return nil
	}
	return &planner.Request{Kind: q.Kind.String(), By: q.By, To: string(q.To), NotBefore: q.NotBefore}
}

func (m *Member) forPlan(c *Cluster) planner.Member {
	s, g, sh, behind := &m.Status, &m.Status.Group, &m.Shadow, m.Status.LSN.Behind(lastKnown(c))
	primary, standbys := c.capacities()
	out := planner.Member{
		Name: string(m.Name), SystemID: s.SystemID, Known: m.Known, Alive: m.Alive(), OrderIsCurrent: m.given(),
		Down: m.Down(), DowntimeBy: m.Downtime.By, DowntimeReason: m.Downtime.Reason,
		State: chart.State(s.State), Running: s.Running, Streaming: s.Streaming, IsPrimary: s.Role == RolePrimary, NeverPromote: s.Tags.NeverPromote,
		CanHalt: s.CanHalt, CanFollow: s.CanFollow, Halted: s.Halted == c.Pause.stopID(),
		HasData: s.Data == DataPresent, Damaged: s.DataCheck.State == DataCheckFailed, Outvoted: s.DataCheck.Outvoted, HoldsRejoin: s.holdsRejoin(),
		PendingRestart: s.PendingRestart, HasNewLimits: s.Configured.known(), RestartObstacle: capacity.BeforeRestart(capacityOf(m.Name, s), primary, standbys),
		CouldLead: m.couldLead(c), MayConfirm: syncMembers{c: c, me: c.Grant.Holder}.has(m), InRules: namedInRules(c.Rules, m.Name),
		Counted: counted(c.Rules, m.Name), OthersConfirm: confirmed(c, m.Name), Spared: spared(c, m.Name), AwaitsCopy: !mayRun(c, m.Name, ""),
		Group: planner.GroupStatus{
			Node: g.Node, Leader: g.Leader, Weight: g.Weight, Total: g.Total, Alone: g.Alone, Role: planner.GroupRole(g.Role),
			Majority: g.Majority, Index: g.Index, Saw: g.Saw, Behind: behind, Lags: behind > maxHandOverLag,
		},
		Shadow: planner.Shadow{
			Observes: m.Known && s.State == StateShadow && m.ShadowRev != 0 && sh.Instance == m.Session.Instance, Leads: leads(m),
			Alien: sh.Alien, QualifiedNames: s.QualifiedNames, Alias: string(sh.Alias), OtherManager: sh.OtherManager, Strangers: sh.Strangers,
		},
	}
	_, out.FilesMissing = s.Warnings.Get(AlarmFilesMissing)
	if m.OrderRev != 0 {
		out.Order = &planner.Request{Kind: m.Order.Kind.String(), By: m.Order.By}
	}
	if g.Fencer >= FenceStorage {
		out.Group.Fencer = g.Fencer.String()
	}
	if sh.Sync.K > 0 {
		out.Shadow.Sync = sh.Sync.String()
	}
	if kept, lost := rulesWithout(c, m.Name); len(lost) > 0 {
		kept = slices.DeleteFunc(slices.Clone(kept), func(r SyncRule) bool { return r.K == 0 })
		out.Weakens = &planner.Weakening{Primary: string(lost[0]), Remaining: len(kept)}
	}
	return out
}
