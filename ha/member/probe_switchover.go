// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"context"
	"slices"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/internal/host/wait"
)

// probeSwitchover requests a switchover from a primary whose test writes keep failing, if the database chooses its
// primary. With streaming replication, the node steps down by itself.
type probeSwitchover struct {
	config     func() *Config
	node       localNode
	probes     func() []ha.ProbeStatus
	switchover func(context.Context) error
	log        *zap.Logger
}

func (m *Member) newProbeSwitchover(cfg *Config, store dcs.Store) probeSwitchover {
	return probeSwitchover{config: m.Config, node: m.node, probes: m.node.Probes, log: m.log.Logger, switchover: func(ctx context.Context) error {
		_, err := ha.NewAdmin(store, cfg.Cluster, "the write probe of "+string(cfg.Name)).Switchover(ctx, "")
		return err
	}}
}

func (p probeSwitchover) run(ctx context.Context) {
	const interval, patience, timeout = time.Second, 10 * time.Second, time.Minute
	if p.config().Settings.Arbitration == ha.ArbitrationGrant {
		return
	}
	healthy, logged := time.Now(), ""
	for wait.For(ctx, interval) {
		if !p.isFailing() {
			healthy, logged = time.Now(), ""
		}
		if time.Since(healthy) < patience {
			continue
		}
		request, cancel := context.WithTimeout(ctx, timeout)
		err := p.switchover(request)
		cancel()
		healthy = time.Now()
		switch {
		case err == nil:
			p.log.Warn("switched over, because test writes kept failing")
		case ctx.Err() == nil && err.Error() != logged:
			logged = err.Error()
			p.log.Warn("test writes keep failing, but no switchover is possible", zap.Error(err))
		}
	}
}

// isFailing reports whether this member is a primary that should hand over if that lasts.
func (p probeSwitchover) isFailing() bool {
	cluster, known := p.node.Cluster()
	if !known || cluster.Pause != nil || p.config().Server.WriteProbe != ProbeHandsOver {
		return false
	}
	dead := slices.ContainsFunc(p.probes(), func(s ha.ProbeStatus) bool { return s.Verdict == ha.ProbeDead })
	return dead && p.node.Status().State == ha.StateLeading
}
