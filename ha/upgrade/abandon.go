// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package upgrade

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/plan"
)

// Abandon returns the plan that takes the cluster back to the old major version after the commit. It is
// for a primary that was lost for good before any standby received the new version. The standbys still
// have the old database, and elect a primary among themselves. Anything that only the lost primary has
// is given up; the plan's notes say what that can be.
func (c Client) Abandon(ctx context.Context) (plan.Plan, error) {
	s, err := c.records().load(ctx)
	if err != nil {
		return plan.Plan{}, err
	}
	if why := abandonObstacle(s.Record, s.cluster); why != "" {
		return plan.Plan{}, refuse("%s", why)
	}
	r := s.Record
	risk := "No standby has the new version. If one was restored from a snapshot or replaced since the upgrade, all writes to that version are lost. " +
		"Otherwise, only writes that did not wait for a standby are lost, " +
		"such as those of a subscription that has synchronous_commit = off, or whose worker has restarted."
	alone := mayCommitAlone(s.cluster)
	if alone {
		risk = fmt.Sprintf("Commits do not always wait for a standby, so all writes that %s accepted on the new version are lost.", r.Primary)
	}
	if unseen := unseenStandbys(r, s.cluster); len(unseen) > 0 {
		names := make([]string, len(unseen))
		for i, m := range unseen {
			names[i] = string(m.Name)
		}
		risk = fmt.Sprintf("The data of %s cannot be seen, and may have the new version. All writes to the new version are lost, even if a standby has confirmed them. "+
			"If too few standbys remain for an election, run gausskit failover --force with one of them.", strings.Join(names, ", "))
	}
	if alone {
		risk += " Commits from before the upgrade that the standbys had not received are lost too."
	}
	return plan.Plan{
		Name: fmt.Sprintf("return of %s from PostgreSQL %d to %d", c.Cluster, r.To, r.From),
		Notes: []string{
			risk,
			fmt.Sprintf("If %s can still come back, wait for it instead: the upgrade then continues.", r.Primary),
			fmt.Sprintf("If %s returns later, it keeps its data and stays out of the cluster until you run gausskit reinit %[1]s --force.", r.Primary),
		},
		Steps: []plan.Step{
			newStep("revert", "the old database becomes the cluster's database again",
				func(ctx context.Context, _ func(plan.Advance)) error { return c.revert(ctx, r) }),
			newStep("fail over", "the standbys elect a primary", func(ctx context.Context, say func(plan.Advance)) error {
				report := progress(say)
				return c.records().await(ctx, func(s state) (bool, error) {
					report("waiting for a primary; gausskit status shows what prevents an election")
					return writable(s.cluster), nil
				})
			}),
		},
	}, nil
}

func (c Client) revert(ctx context.Context, r Record) error {
	return c.records().await(ctx, func(s state) (bool, error) {
		switch why := abandonObstacle(s.Record, s.cluster); {
		case !s.Began.Equal(r.Began):
			return false, refuse("the store no longer has the record of this upgrade")
		case s.Phase == Undone: // an earlier attempt has succeeded
			return true, nil
		case why != "":
			return false, refuse("%s", why)
		}
		s.Problem = fmt.Sprintf("%s gave up the new version, because %s was lost after the commit", c.Actor, r.Primary)
		_, err := c.records().advance(ctx, s, Undone, ha.KeysOf(c.Cluster).RevertConversion(s.cluster))
		return true, err
	})
}

// abandonObstacle returns why a committed upgrade must not be abandoned, or "".
func abandonObstacle(r Record, c *ha.Cluster) string {
	hasOld := func(m ha.Member) bool {
		return m.Alive() && m.Status.SystemID == c.Identity.GivenUp && m.Status.Data != ha.DataBroken
	}
	// With synchronous replication, the phase after Committed proves that a standby had the new version.
	unreplicated := r.Phase == Committed || (r.Phase == Analyzed && c.Settings.Durability.K == 0)
	switch {
	case !r.Phase.Active():
		return "no major upgrade is in progress"
	case r.Phase.Undoable():
		return "the upgrade is not committed yet; undo it without --force"
	case alive(c, r.Primary):
		return fmt.Sprintf("the manager of %s is running, so the upgrade continues", r.Primary)
	case !unreplicated || c.Reign.Holder != r.Primary || c.Identity.Upgraded == 0:
		return fmt.Sprintf("the standbys have received PostgreSQL %d, and the old database lacks the writes since then", r.To)
	}
	for i := range c.Members {
		m := &c.Members[i]
		converting := m.Alive() && m.Status.SystemID == "" && m.Status.Data != ha.DataNone
		if m.Name != r.Primary && (converting || m.Status.SystemID == c.Identity.SystemID) {
			return fmt.Sprintf("%s may have the new database with acknowledged writes; bring that member back, or let it finish", m.Name)
		}
	}
	if !slices.ContainsFunc(c.Members, hasOld) {
		return "no running member has the old database"
	}
	for _, m := range unseenStandbys(r, c) {
		if !m.Down() {
			return fmt.Sprintf("%[1]s may have received the new version and confirmed writes to it; start that member with its data. "+
				`If its data is lost for good, accept the loss of those writes with "gausskit downtime %[1]s"`, m.Name)
		}
	}
	return ""
}

// unseenStandbys lists the standbys that do not show the old database now. A stored status proves
// nothing, because a standby converts and confirms writes without the store.
func unseenStandbys(r Record, c *ha.Cluster) (unseen []*ha.Member) {
	for i := range c.Members {
		m := &c.Members[i]
		showsOld := m.Alive() && m.Status.Instance == m.Session.Instance && m.Status.SystemID == c.Identity.GivenUp
		if m.Name != r.Primary && !showsOld {
			unseen = append(unseen, m)
		}
	}
	return unseen
}
