// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package opengauss_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/network/sqlstate"
)

// TestServerAtItsMemoryLimitResponds fills the server's memory from one session, and observes it with an engine that
// knows the server and with a new one.
func TestServerAtItsMemoryLimitResponds(t *testing.T) {
	c := realMembers(t, 2, map[string]string{
		"max_process_memory": "3GB", "shared_buffers": "32MB", "cstore_buffers": "16MB", "max_connections": "30", "enable_memory_limit": "on",
	})
	m, ctx := c[0], t.Context()
	c.pair(t)
	set := ha.SyncSet{K: 1, Members: []ha.MemberID{"m-2"}}
	noError(t, m.engine.SetSync(ctx, set))
	m.awaitObservation(t, "a healthy primary", func(o ha.Observation) bool { return o.Usage.Known && !raises("memory-full")(o) })
	if rows, err := m.queryIn(ctx, "postgres", "SHOW enable_memory_limit"); err != nil || rows[0][0] != "on" {
		t.Fatalf("enable_memory_limit = %v, %v; want on", rows, err)
	}
	greedy, err := m.connect(ctx)
	noError(t, err)
	defer greedy.Close(context.WithoutCancel(ctx))
	for n, size := 0, 8<<20; size >= 1<<10; n++ {
		_, err := greedy.PgConn().Exec(ctx, fmt.Sprintf("PREPARE p%d AS SELECT '%s'", n, strings.Repeat("x", size))).ReadAll()
		if sqlstate.Is(err, "YY006") {
			size /= 2
		} else {
			noError(t, err)
		}
	}
	for _, e := range []ha.Engine{m.engine, m.newEngine()} {
		began, failed, all := time.Now(), 0, 0
		await(t, "the alarm, and ten seconds of observations", func() bool {
			o, err := e.Observe(ctx)
			if err != nil || !o.Answers || !o.Writable || o.Closed || !o.Sync.Equal(set) {
				t.Fatalf("Observe = %+v, %v; want a primary that responds", o, err)
			}
			all++
			if o.Repeated {
				failed++
			}
			return time.Since(began) > 10*time.Second && raises("memory-full")(o)
		})
		t.Logf("a query failed in %d of %d observations", failed, all)
	}
	noError(t, greedy.Close(ctx))
	m.awaitObservation(t, "the end of the alarm", func(o ha.Observation) bool { return !o.Repeated && !raises("memory-full")(o) })
	_, err = m.queryIn(ctx, "postgres", "SELECT sessid, sum(totalsize) FROM gs_session_memory_detail GROUP BY 1 ORDER BY 2 DESC LIMIT 5")
	noError(t, err) // the alarm's advice
}

// TestFailedQueryLeavesThePrimaryAlive removes a view that the engine queries.
func TestFailedQueryLeavesThePrimaryAlive(t *testing.T) {
	m, ctx := realMembers(t, 2, map[string]string{"allow_system_table_mods": "on"})[0], t.Context()
	set := ha.SyncSet{K: 1, Members: []ha.MemberID{"m-2"}}
	noError(t, m.engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary, Sync: set}))
	before := m.awaitObservation(t, "a primary", func(o ha.Observation) bool { return o.Writable })
	m.executeAsInitialUser(t, "SET synchronous_commit = local", "UPDATE pg_class SET relname = 'renamed' WHERE relname = 'pg_stat_replication'")
	for name, e := range map[string]ha.Engine{"the same engine": m.engine, "a new engine": m.newEngine()} {
		o, err := e.Observe(ctx)
		same := o.Role == before.Role && o.Timeline == before.Timeline && o.LSN >= before.LSN && o.Sync.Equal(set)
		if err != nil || !o.Answers || !o.Writable || !o.Repeated || !same || !strings.Contains(o.Problem, "pg_stat_replication") {
			t.Errorf("%s: Observe = %+v, %v; want the same primary, and the failed query as a problem", name, o, err)
		}
	}
}
