// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package upgrade

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/engine/gausscatalog"
	"github.com/gausskit/gausskit/plan"
)

// This file plans the upgrades of openGauss that change the system catalogs. The members and the databases
// know how far they are, so every step can be repeated. The record only decides between commit and undo.

const commitAdvice = "Test the applications. Then run gausskit upgrade --commit, or gausskit upgrade --undo to return to the previous release."

// survey has the state of each member.
type survey map[ha.MemberID]gausscatalog.State

// floor returns the newest catalog version whose formats may have been written.
func (v survey) floor(primary ha.MemberID) int {
	floor := v[primary].Working
	for _, s := range v {
		floor = max(floor, s.Pin.Working)
	}
	return floor
}

func (v survey) any(is func(gausscatalog.State) bool) bool {
	for _, s := range v {
		if is(s) {
			return true
		}
	}
	return false
}

// target returns the newest installed release, which must be the same on all members.
func (v survey) target(members []ha.MemberID, floor int) (target gausscatalog.Release, err error) {
	for i, m := range members {
		s := v[m]
		newest := slices.MaxFunc(s.Installed, func(a, b gausscatalog.Release) int { return a.Catalog - b.Catalog })
		if i == 0 {
			target = newest
		}
		switch last := s.Installed[len(s.Installed)-1]; {
		case s.Working == 0:
			return target, refuse("the server of %s does not answer", m)
		case len(s.Installed) > 1 && last.Catalog == 0:
			return target, refuse("%s: the programs in server.upgradePrograms do not report their catalog version", m)
		case last.Catalog != 0 && last.Catalog < floor:
			return target, refuse("%s has %s installed, which cannot read a database of catalog version %d; "+
				"correct server.programs and server.upgradePrograms, or restore a backup of that release", m, last.Build, floor)
		case newest.Catalog != target.Catalog:
			return target, refuse("%s has %s installed, but %s has %s; set server.upgradePrograms on all members, and restart their managers",
				members[0], target.Build, m, newest.Build)
		case (last.Catalog > floor || len(s.Installed) > 1) && productOf(last.Build) != productOf(s.Running):
			return target, refuse("%s runs %s, and cannot be upgraded to another edition, %s", m, s.Running, last.Build)
		}
	}
	return target, nil
}

// releaseWith names the release from which an upgrade begins. If the store has lost the record, it may no longer be running.
func releaseWith(catalog int, s gausscatalog.State) string {
	if i := slices.IndexFunc(s.Installed, func(r gausscatalog.Release) bool { return r.Catalog == catalog }); i >= 0 {
		return s.Installed[i].Build
	}
	if s.Pin != (gausscatalog.Pin{}) && s.Running == s.Next.Build {
		return "an earlier release"
	}
	return s.Running
}

func productOf(build string) string {
	product, _, _ := strings.Cut(build, " ")
	return product
}

// planCatalogs returns a plan without a name if the catalogs stay as they are.
func (c Client) planCatalogs(ctx context.Context, s state) (p plan.Plan, err error) {
	primary := s.cluster.Grant.Holder
	if s.cluster.Member(primary).Status.ServerProduct == postgreSQL {
		return p, nil
	}
	members, _ := participants(s.cluster)
	v, err := c.records().request(ctx, members, "", gausscatalog.Request{Action: gausscatalog.Inspect})
	if err != nil || v == nil {
		return p, err
	}
	floor := v.floor(primary)
	if s.catalogs.Phase == Committed {
		floor = max(floor, s.catalogs.To)
	}
	target, err := v.target(members, floor)
	if err != nil || target.Catalog == 0 {
		return p, err
	}
	u := &catalogUpgrade{Client: c, record: s.catalogs}
	if !u.record.Phase.Active() {
		u.record = catalogRecord{
			Record: Record{
				From:        floor,
				To:          target.Catalog,
				FromRelease: releaseWith(floor, v[primary]),
				ToRelease:   target.Build,
				By:          c.Actor,
				Why:         c.Reason,
				Began:       time.Now(),
			},
			Converted: v.any(func(s gausscatalog.State) bool { return s.Pin.Programs > floor }), // the store has lost the record
		}
	}
	r := &u.record
	halfCommitted := r.From < floor
	switch {
	case r.To != target.Catalog || (halfCommitted && r.To != floor):
		return p, refuse("an earlier upgrade is unfinished; finish it before you install %s", target.Build)
	case r.Phase == Committed || halfCommitted:
		return u.commitPlan(s.cluster, false)
	case r.Phase == Uncommitted && !v.any(u.lacksTrial):
		return plan.Plan{Name: fmt.Sprintf("%s runs %s, and the upgrade is not committed", c.Cluster, r.ToRelease), Notes: []string{commitAdvice}}, nil
	case r.From < gausscatalog.Oldest && r.From != r.To:
		return p, refuse("the catalogs of releases before 5.0 cannot be upgraded; dump the database into a new cluster")
	case r.From < gausscatalog.Oldest:
		return p, nil
	}
	if v, err = c.records().request(ctx, members, "", gausscatalog.Request{Action: gausscatalog.Check, Span: u.span()}); err != nil {
		return p, err
	}
	unfinished := r.Phase.Active() || v.any(func(s gausscatalog.State) bool { return s.Pin.Upgrading || s.Working < floor })
	if r.From == r.To && len(v[primary].Outdated) == 0 && !unfinished {
		return p, nil
	}
	return u.forwardPlan(s.cluster, v)
}

// absentee returns why a member cannot take part, or "". A member that missed a step would replay WAL with the wrong programs.
func absentee(c *ha.Cluster) string {
	if _, absent := participants(c); len(absent) > 0 {
		return fmt.Sprintf("%s is down or in downtime, but every member must take part", absent[0])
	}
	return ""
}

func (u *catalogUpgrade) forwardPlan(c *ha.Cluster, v survey) (p plan.Plan, err error) {
	r, primary := u.record, v[c.Grant.Holder]
	switch {
	case absentee(c) != "":
		return p, refuse("%s", absentee(c))
	case majorObstacle(c) != "":
		return p, refuse("%s", majorObstacle(c))
	case v.any(func(s gausscatalog.State) bool { return s.Scripts != primary.Scripts }):
		return p, refuse("the members have different upgrade scripts; copy the same %s to all of them", gausscatalog.Archive)
	}
	p.Notes = primary.Notes
	if len(primary.Outdated) > 0 {
		p.Notes = append(p.Notes,
			fmt.Sprintf("The catalogs of %s are older than the running release, and are repaired. That cannot be undone.", strings.Join(primary.Outdated, ", ")))
	}
	if r.From == r.To {
		p.Name = fmt.Sprintf("repair of the catalogs of %s for %s", u.Cluster, r.ToRelease)
		p.Steps = []plan.Step{u.step("repair",
			"servers with an older catalog version than the others restart, and the primary runs any scripts that an earlier upgrade omitted", u.repair)}
		return p, nil
	}
	restarts, err := u.describeRestarts(c)
	p.Name = fmt.Sprintf("upgrade of %s from %s to %s", u.Cluster, r.FromRelease, r.ToRelease)
	p.Steps = []plan.Step{
		u.step("prepare", "the primary runs the catalog scripts that the new programs need", u.prepare),
		u.step("restart", "the servers get the new programs, and keep the old storage formats"+restarts,
			func(ctx context.Context) error { return u.roll(ctx, u.trialPin()) }),
		u.step("convert", "the primary runs the remaining catalog scripts in every database", u.convert),
	}
	p.Notes = append(p.Notes, "The upgrade can be undone until you commit it. Postpone schema changes until then.")
	if v.any(u.lacksOld) {
		p.Notes = append(p.Notes, "The previous programs are not installed on all members. An undo needs them in server.upgradePrograms.")
	}
	return p, err
}

func (u *catalogUpgrade) lacksTrial(s gausscatalog.State) bool { return s.Pin != u.trialPin() }

// recorded returns the latest upgrade and the members' states. The record alone can be outdated after a recovery of the store.
func (c Client) recorded(ctx context.Context) (*catalogUpgrade, *ha.Cluster, survey, error) {
	s, err := c.records().load(ctx)
	if err != nil {
		return nil, nil, nil, err
	}
	members, _ := participants(s.cluster)
	v, err := c.records().request(ctx, members, "", gausscatalog.Request{Action: gausscatalog.Inspect})
	if err == nil && !s.catalogs.Phase.Active() && v.any(func(s gausscatalog.State) bool { return s.Pin.Upgrading }) {
		err = refuse("the store has lost the record of an unfinished upgrade, which must be repeated first")
	}
	return &catalogUpgrade{Client: c, record: s.catalogs}, s.cluster, v, err
}

func (u *catalogUpgrade) lacksOld(s gausscatalog.State) bool {
	return !slices.ContainsFunc(s.Installed, func(r gausscatalog.Release) bool { return r.Catalog == u.record.From })
}

// describeRestarts returns the end of the description of a step that restarts all servers.
func (u *catalogUpgrade) describeRestarts(c *ha.Cluster) (string, error) {
	var p plan.Plan
	members, _ := participants(c)
	if err := u.addRestarts(&p, c, members); err != nil || len(p.Steps) == 0 {
		return "", err
	}
	return ". The standbys restart one at a time; then " + p.Steps[len(p.Steps)-1].Why, nil
}

// Commit returns the plan that completes an [Uncommitted] upgrade of openGauss, which can then no longer
// be undone. The plan has no steps if the latest upgrade is complete.
func (c Client) Commit(ctx context.Context) (plan.Plan, error) {
	u, cluster, v, err := c.recorded(ctx)
	if err != nil {
		return plan.Plan{}, err
	}
	r := u.record
	decided := r.Phase == Committed || (r.Phase == Uncommitted && v.floor(cluster.Grant.Holder) == r.To)
	switch {
	case r.Phase == Done:
		return plan.Plan{Name: fmt.Sprintf("the upgrade of %s to %s is already committed", c.Cluster, r.ToRelease)}, nil
	case unsettled(cluster) != "" && (decided || r.Phase == Uncommitted):
		return plan.Plan{}, refuse("%s", unsettled(cluster))
	case decided:
	case r.Phase != Uncommitted || v.any(u.lacksTrial):
		return plan.Plan{}, refuse("no upgrade of openGauss is ready for its commit")
	case knownDamage(cluster) != nil:
		return plan.Plan{}, refuse("%v", knownDamage(cluster))
	}
	return u.commitPlan(cluster, !decided)
}

// commitPlan returns the plan for a commit that is still undecided, or for the rest of one.
func (u *catalogUpgrade) commitPlan(c *ha.Cluster, undecided bool) (p plan.Plan, err error) {
	if why := absentee(c); why != "" {
		return p, refuse("%s", why)
	}
	restarts := ""
	if u.changesSeries() {
		restarts, err = u.describeRestarts(c)
	}
	p.Name = fmt.Sprintf("commit of the upgrade of %s to %s", u.Cluster, u.record.ToRelease)
	p.Notes = []string{"After the commit, only a backup can bring the previous release back."}
	if undecided {
		p.Steps = append(p.Steps, u.step("check", "all servers must run the new programs, and all databases must have the new catalogs", u.convert))
	}
	p.Steps = append(p.Steps, u.step("commit", "the servers turn on the new storage formats and features"+restarts, u.commit))
	return p, err
}

// Revert returns the plan that undoes an upgrade of openGauss before its commit. It keeps the rows that were
// written meanwhile. The plan has no steps if the latest upgrade is already undone.
func (c Client) Revert(ctx context.Context) (p plan.Plan, err error) {
	u, cluster, v, err := c.recorded(ctx)
	if err != nil {
		return p, err
	}
	r, primary := &u.record, cluster.Grant.Holder
	switch {
	case r.Phase == "":
		return p, refuse("no upgrade of openGauss is recorded")
	case r.Phase == Committed || r.Phase == Done || v.floor(primary) > r.From:
		return p, refuse("the upgrade to %s is committed and cannot be undone; to return to the previous release, restore a backup", r.ToRelease)
	case r.Phase == Undone:
		return plan.Plan{Name: fmt.Sprintf("the upgrade of %s to %s is already undone", c.Cluster, r.ToRelease)}, nil
	case r.From == r.To:
		return p, refuse("a repair of the catalogs cannot be undone, only finished")
	case absentee(cluster) != "":
		return p, refuse("%s", absentee(cluster))
	case v.any(u.lacksOld):
		return p, refuse("the undo needs %s on all members; name its directory in server.upgradePrograms, and restart the managers", r.FromRelease)
	}
	r.Converted = r.Converted || (v[primary].Pin == u.trialPin() && v[primary].FollowsPin())
	r.Problem = c.Actor + " requested the undo"
	return plan.Plan{
		Name: fmt.Sprintf("return of %s from %s to %s", c.Cluster, r.ToRelease, r.FromRelease),
		Steps: []plan.Step{
			u.step("roll back", "the primary runs the rollback scripts of the new programs", u.unconvert),
			u.step("restart", "the servers return to the previous programs one at a time; the switchover blocks writes briefly, and empties unlogged tables",
				u.rollBack),
			u.step("finish", "the primary runs the remaining rollback scripts", u.unprepare),
		},
	}, nil
}
