// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package monitor

import (
	"cmp"
	"slices"
	"time"

	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/ha/topology/recovery"
)

// forecast caches the problems of a predicted failover.
type forecast struct {
	problems []topology.Problem
	expires  time.Time
}

// withForecast adds the problems that a failover would have. The caller must hold c.mu.
func (c *cluster) withForecast(problems []topology.Problem) []topology.Problem {
	// Ranking the replicas of a very large cluster is slow, so it gets a bounded share of the time.
	const share = 20
	now := time.Now()
	changing := c.running != nil && c.running.Plan.Request.Operation.ChangesPrimary()
	if changing {
		c.forecast = forecast{}
	} else if !now.Before(c.forecast.expires) {
		input := c.input(now)
		c.forecast.problems = append(input.Forecast(), c.overruled(&input)...)
		c.forecast.expires = now.Add(share * time.Since(now))
	}
	problems = append(problems, c.forecast.problems...)
	slices.SortStableFunc(problems, func(a, b topology.Problem) int { return b.Severity.Rank() - a.Severity.Rank() })
	return problems
}

// overruled returns a problem if recovery is enabled for this very cluster, but another tool seems to
// manage it. That tool may be gone, and have left only its files. The caller must hold c.mu.
func (c *cluster) overruled(input *recovery.Cluster) []topology.Problem {
	enabled := *cmp.Or(c.rec.Recover, &c.settings.Recover)
	if manager := input.Snapshot.Manager; !enabled || manager == "" || manager == topology.Gausskit {
		return nil
	}
	return []topology.Problem{{
		Code: topology.FailoverBlocked, Severity: topology.Warning, Member: input.State.Primary,
		Evidence: "Recovery is enabled, but a failover would be refused: " + input.Rehearse().Refusal + ".",
		Advice:   "If that manager is in use, turn the monitor's recovery off for this cluster.",
	}}
}

// maxLoss returns the cluster's loss limit.
func (c *cluster) maxLoss() recovery.LossLimit {
	own, common := c.settings.MaxLoss, c.m.cfg.Recovery.MaxLoss
	return recovery.LossLimit{
		Transactions: cmp.Or(own.Transactions, common.Transactions), Bytes: cmp.Or(own.Bytes, common.Bytes), Time: cmp.Or(own.Time, common.Time),
	}
}
