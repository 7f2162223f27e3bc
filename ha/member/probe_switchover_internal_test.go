// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/host/wait"
)

// roleNode is a localNode with a state in a known cluster.
type roleNode struct {
	fakeNode
	state ha.State
	pause *ha.Pause
}

func (n *roleNode) Status() ha.LocalStatus            { return ha.LocalStatus{State: n.state} }
func (n *roleNode) Cluster() (ha.ClusterStatus, bool) { return ha.ClusterStatus{Pause: n.pause}, true }

func TestProbeSwitchover(t *testing.T) {
	for name, c := range map[string]struct {
		node   *roleNode
		action WriteProbe
		fails  time.Duration
		want   int32
	}{
		"lasting failure": {&roleNode{state: ha.StateLeading}, ProbeHandsOver, 15 * time.Second, 1},
		"short failure":   {&roleNode{state: ha.StateLeading}, ProbeHandsOver, 8 * time.Second, 0},
		"tell":            {&roleNode{state: ha.StateLeading}, ProbeTells, time.Minute, 0},
		"standby":         {&roleNode{state: ha.StateStandby}, ProbeHandsOver, time.Minute, 0},
		"pause":           {&roleNode{state: ha.StateLeading, pause: &ha.Pause{}}, ProbeHandsOver, time.Minute, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			var requests atomic.Int32
			cfg := &Config{Settings: ha.Settings{Arbitration: ha.ArbitrationDCF}, Server: Server{WriteProbe: c.action}}
			recovers := time.Now().Add(c.fails)
			probes := func() []ha.ProbeStatus {
				if time.Now().Before(recovers) {
					return []ha.ProbeStatus{{Verdict: ha.ProbeDead}}
				}
				return []ha.ProbeStatus{{Verdict: ha.ProbeHealthy}}
			}
			runPart(t, probeSwitchover{config: fixedConfig(cfg), node: c.node, probes: probes, log: zap.NewNop(), switchover: func(context.Context) error {
				requests.Add(1)
				return nil
			}})
			if wait.For(t.Context(), 2*time.Minute); requests.Load() != c.want {
				t.Errorf("%s: %d switchovers were requested, want %d", name, requests.Load(), c.want)
			}
		})
	}
}
