// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package monitor_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/ha/topology/recovery"
)

// failAlways makes every call with the given text fail.
func (b *bench) failAlways(text string) {
	b.intercept(func(_ context.Context, call string) error {
		if call == text {
			return errors.New("injected failure")
		}
		return nil
	})
}

func TestPromotesAnotherReplicaAfterFailedPromotion(t *testing.T) {
	inVirtualTime(t, func(b *bench) {
		b.binlog = &topology.Binlog{Enabled: true, LogsApplied: true, UsesGTID: true}
		b.start(b.store)
		b.failAlways("promote db1:1")
		b.fail("db0:1", topology.Refused)
		pass(5 * time.Second)
		b.expectTree("db2:1", "db1:1")
	})
}

func TestFailingRepairHasOneEntry(t *testing.T) {
	inVirtualTime(t, func(b *bench) {
		b.start(b.store)
		b.failAlways("follow db2:1")
		b.fail("db0:1", topology.Refused)
		pass(2 * time.Minute)
		history, err := b.client.History(b.t.Context(), "db", 0)
		b.ok(err)
		if len(history) != 2 || history[0].Plan.Request.Operation != recovery.Repair || history[0].Attempts < 5 {
			b.t.Fatalf("the history is %+v, want a failover and one repair with at least 5 attempts", history)
		}
		if blocked := b.show().Blocked; !strings.Contains(blocked, "injected failure") {
			b.t.Errorf("the repair is blocked by %q, want the error of its last attempt", blocked)
		}
		if got := history[1].LeftOut; !slices.Equal(got, []string{"db2:1"}) {
			b.t.Errorf("the failover left out %q, want db2:1", got)
		}
	})
}

func TestBlockedFailoverIsAProblemBeforehand(t *testing.T) {
	inVirtualTime(t, func(b *bench) {
		b.edit("db0:1", func(s *server) { s.required = 0 })
		b.start(b.store)
		if c := b.show(); c.Worst != topology.FailoverBlocked || c.Severity != topology.Warning {
			b.t.Errorf("an asynchronous cluster without a fence has the problems %+v, want the warning failover-blocked", c.Problems)
		}
	})
}

func TestLossLimitOfClusterOverridesCommonOne(t *testing.T) {
	for limit, primary := range map[recovery.LossLimit]string{{}: "db0:1", {Bytes: 5000}: "db1:1"} {
		inVirtualTime(t, func(b *bench) {
			b.settings.Recovery.AllowUnfenced, b.settings.Recovery.MaxLoss = true, recovery.LossLimit{Bytes: 1000, Time: time.Hour}
			b.settings.Clusters[0].MaxLoss = limit
			b.edit("db0:1", func(s *server) { s.required, s.position.LSN = 0, 3000 })
			b.start(b.store)
			b.fail("db0:1", topology.Refused)
			pass(5 * time.Second)
			if c := b.show(); c.Primary != primary {
				b.t.Errorf("with the limit %+v, the primary is %s, want %s (%s)", limit, c.Primary, primary, c.Blocked)
			}
		})
	}
}
