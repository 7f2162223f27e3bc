// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package upgrade

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/gausskit/gausskit/internal/message/cause"
	"github.com/gausskit/gausskit/plan"
)

// Status returns the cluster's latest upgrade that changes the system catalogs.
func (c Client) Status(ctx context.Context) (Record, error) {
	s, err := c.records().load(ctx)
	if s.catalogs.Phase != "" {
		return s.catalogs.Record, err
	}
	if err == nil && s.Phase == Analyzed {
		if _, failed := dataChecks(s.cluster); failed != nil {
			s.Problem = failed.Error()
		}
	}
	// A store that was restored from before the commit undoes its record, and the members then restore the commit.
	if err == nil && s.Phase == Undone && s.cluster.Identity.GivenUp != "" && s.cluster.Identity.Upgraded > s.Began.UnixNano() {
		s.Phase, s.Problem = Done, ""
	}
	return s.Record, err
}

// Major checks on every running member that the cluster can be upgraded to a major version of
// PostgreSQL, and returns the plan. The cluster keeps serving, and nothing is changed. If that upgrade
// is already in progress, the plan follows it. If it is complete, the plan has no steps.
func (c Client) Major(ctx context.Context, to int) (plan.Plan, error) {
	s, err := c.records().load(ctx)
	switch {
	case err != nil:
		return plan.Plan{}, err
	case to <= 0:
		return plan.Plan{}, refuse("%d is not a major version", to)
	case s.Phase.Active() && s.To == to:
		return c.majorPlan(s.Record), nil
	case s.Phase.Active():
		return plan.Plan{}, inProgress(s.Record)
	case majorObstacle(s.cluster) != "":
		return plan.Plan{}, refuse("%s", majorObstacle(s.cluster))
	}
	r := Record{To: to, Primary: s.cluster.Grant.Holder, By: c.Actor, Why: c.Reason, Began: time.Now()}
	members, absent := participants(s.cluster)
	answers, err := c.records().ask(ctx, members, 0)
	if err != nil {
		return plan.Plan{}, err
	}
	running, err := parseVersion(answers[0].Running)
	if err != nil {
		return plan.Plan{}, err
	}
	r.From = running.numbers[0]
	if r.From == to {
		return plan.Plan{Name: fmt.Sprintf("%s already runs %s", c.Cluster, answers[0].Running)}, nil
	}
	if answers, err = c.records().ask(ctx, members, to); err != nil {
		return plan.Plan{}, err
	}
	if err := compareMembers(&r, s.cluster, answers); err != nil {
		return plan.Plan{}, err
	}
	for _, q := range answers {
		r.Notes = append(r.Notes, q.Notes...)
	}
	for _, m := range absent {
		r.Notes = append(r.Notes,
			fmt.Sprintf("%s is down or in downtime, and was not checked. When it returns, it needs PostgreSQL %d, and replaces its data with a full copy.", m, to))
	}
	if mayCommitAlone(s.cluster) {
		r.Notes = append(r.Notes, "Risk: "+cause.UnreplicatedCommits+".")
	}
	slices.Sort(r.Notes)
	r.Notes = slices.Compact(r.Notes)
	p := c.majorPlan(r)
	if long := s.cluster.Member(r.Primary).Status.Usage.LongTransactions; long != "" {
		p.Notes = append(p.Notes, "These long transactions are rolled back unless they finish first: "+long+".")
	}
	return p, nil
}

func inProgress(r Record) error {
	return refuse("an upgrade to PostgreSQL %d, started by %s, is in progress", r.To, r.By)
}

// majorPlan returns the plan that stores r if r has no phase yet, and then follows the members.
func (c Client) majorPlan(r Record) plan.Plan {
	phases := []Phase{Preparing, Converting, Committed, Analyzed, Done}
	past := func(s state, p Phase) bool { return slices.Index(phases, s.Phase) > slices.Index(phases, p) }
	step := func(name, why string, done func(state) bool) plan.Step {
		return newStep(name, why, func(ctx context.Context, say func(plan.Advance)) error { return c.follow(ctx, r, progress(say), done) })
	}
	p := plan.Plan{
		Name: fmt.Sprintf("upgrade of %s from PostgreSQL %d to %d", c.Cluster, r.From, r.To),
		Notes: append([]string{
			"Writes are blocked during steps 2 and 3. A crash of the server, as on a full disk, empties unlogged tables.",
			"The upgrade can be undone until step 2 ends. Once a standby has the new version, only a backup can bring the old one back.",
		}, r.Notes...),
		Steps: []plan.Step{
			step("prepare", fmt.Sprintf("%s creates an empty database of version %d and repeats its checks", r.Primary, r.To),
				func(s state) bool { return past(s, Preparing) }),
			step("convert", fmt.Sprintf("%s pauses automatic failover, stops its server and runs pg_upgrade; the standbys serve reads", r.Primary),
				func(s state) bool { return past(s, Converting) }),
			step("start", fmt.Sprintf("%s starts version %d; the standbys fetch the new catalogs, keep their table files and restart", r.Primary, r.To),
				func(s state) bool { return past(s, Committed) || takesWrites(s.cluster) }),
			step("finish", "the primary collects planner statistics, and waits until all running standbys stream and every member has checked its data",
				func(s state) bool { return s.Phase == Done }),
		},
	}
	if r.Phase != "" {
		p.Name += " (in progress)"
		return p
	}
	begin := plan.Call{What: "record the upgrade", Do: func(ctx context.Context, _ func(plan.Advance)) error { return c.begin(ctx, r) }}
	p.Steps[0].Do = slices.Insert(p.Steps[0].Do, 0, plan.Op(begin))
	return p
}

func (c Client) begin(ctx context.Context, r Record) error {
	return c.records().await(ctx, func(s state) (bool, error) {
		switch {
		case s.Began.Equal(r.Began): // an earlier attempt has succeeded
			return true, nil
		case s.Phase.Active():
			return false, inProgress(s.Record)
		case s.cluster.Grant.Holder != r.Primary:
			return false, refuse("%s is no longer the primary; plan the upgrade again", r.Primary)
		}
		s.Record = r
		_, err := c.records().advance(ctx, s, Preparing)
		return true, err
	})
}

// follow waits until done returns true for the upgrade r, or that upgrade has been undone.
func (c Client) follow(ctx context.Context, r Record, say func(string), done func(state) bool) error {
	return c.records().await(ctx, func(s state) (bool, error) {
		switch {
		case !s.Began.Equal(r.Began):
			return false, fail("the store no longer has the record of this upgrade; gausskit status shows which version the members run")
		case s.Phase == Undone && !s.cluster.Pause.Upgrade:
			return false, fail("the upgrade was undone, and the cluster stays on PostgreSQL %d: %s", s.From, s.Problem)
		case s.Phase == Undone:
			say("undoing the upgrade")
			return false, nil
		case done(s):
			return true, nil
		case s.Phase.Undoable() || s.cluster.Pause.Upgrade:
			return false, nil
		}
		pending, failed := dataChecks(s.cluster)
		why := unsettled(s.cluster)
		switch {
		case s.Phase == Analyzed && failed != nil:
			return false, fail("the cluster runs PostgreSQL %d, but %v; the upgrade is done when every running member has passed", s.To, failed)
		case why == "" && pending != "":
			why = fmt.Sprintf("%s is checking its data", pending)
		}
		say(why)
		return false, nil
	})
}

// Undo cancels a major upgrade that is not committed yet, and waits until the cluster has a writable
// primary of the old version. For openGauss, use [Client.Revert].
func (c Client) Undo(ctx context.Context) error {
	return c.records().await(ctx, func(s state) (bool, error) {
		switch {
		case s.Phase == "":
			return false, refuse("no major upgrade is in progress")
		case s.Phase == Undone:
			return !s.cluster.Pause.Upgrade && writable(s.cluster), nil
		case abandonObstacle(s.Record, s.cluster) == "":
			return false, refuse("the upgrade to PostgreSQL %d is committed and continues when %s returns; if that host is lost for good, add --force", s.To, s.Primary)
		case !s.Phase.Undoable():
			return false, refuse("the upgrade to PostgreSQL %d is committed and cannot be undone; to return to version %d, restore a backup", s.To, s.From)
		}
		s.Problem = c.Actor + " cancelled it"
		_, err := c.records().advance(ctx, s, Undone)
		return false, err
	})
}
