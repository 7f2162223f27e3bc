// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/version"
)

// statisticsEngine reports a version, and statistics that differ in every observation.
type statisticsEngine struct {
	*engine
	observations atomic.Int64
}

func (e *statisticsEngine) Observe(ctx context.Context) (ha.Observation, error) {
	o, err := e.engine.Observe(ctx)
	n := int(e.observations.Add(1))
	o.ServerProduct, o.ServerVersion = "PostgreSQL", "18.1"
	o.Usage.Connections, o.Backlog.ArchiveFiles, o.Copy.Total = n, n, ha.Bytes(n)
	return o, err
}

func TestStatisticsArePublishedSparingly(t *testing.T) {
	inLab(t, func(l *lab) {
		l.healthy(2, func(c *ha.Config) { c.Engine = &statisticsEngine{engine: l.engines[c.Name]} })
		l.pass(time.Minute)
		before := l.status()
		l.pass(time.Minute)
		after := l.status()
		if writes := after.Revision - before.Revision; writes > 2*21 {
			t.Errorf("two members wrote %d times in a minute; want at most one write each in 3 s", writes)
		}
		for i, m := range after.Members {
			s, was := m.Status, before.Members[i].Status
			if s.ServerProduct != "PostgreSQL" || s.ServerVersion != "18.1" || s.ManagerVersion != version.String() {
				t.Errorf("status of %s = %+v, want the versions of its server and manager", m.Name, s)
			}
			if s.Usage == was.Usage || s.Backlog == was.Backlog || s.Copy == was.Copy {
				t.Errorf("the statistics of %s are a minute old: %+v", m.Name, s)
			}
		}
	})
}
