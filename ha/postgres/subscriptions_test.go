// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package postgres_test

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// newPublisher starts a server outside the cluster, with wal_level = logical.
func newPublisher(ctx context.Context, t *testing.T) *member {
	t.Helper()
	m := newCopy(t, tempDir(t), "publisher")
	m.cfg.Parameters["wal_level"] = "logical"
	m.replaceEngine()
	m.start(ctx, t)
	return m
}

// subscribe creates a subscription, and waits until its tables are synchronized.
func (m *member) subscribe(ctx context.Context, t *testing.T, publisher *member, name, rest string) {
	t.Helper()
	m.exec(ctx, t, fmt.Sprintf("CREATE SUBSCRIPTION %s CONNECTION $$%s$$ %s", name, publisher.engine.ConnString("postgres"), rest))
	eventually(ctx, t, func() bool {
		return m.ask(ctx, t, "SELECT bool_and(srsubstate = 'r')::text FROM pg_subscription_rel") == "true"
	})
}

// awaitConfirmed waits until a publisher's subscribers have confirmed all of its commits.
func (m *member) awaitConfirmed(ctx context.Context, t *testing.T) {
	t.Helper()
	end := m.ask(ctx, t, "SELECT pg_current_wal_flush_lsn()::text")
	eventually(ctx, t, func() bool {
		return m.ask(ctx, t, "SELECT bool_and(confirmed_flush_lsn >= '"+end+"')::text FROM pg_replication_slots WHERE slot_type = 'logical'") == "true"
	})
}

// Rows arrive from a publisher while the primary's WAL senders are stalled, and then the primary fails.
// With the default setting there must be an alarm. With the statement from its remedy no row is lost,
// including those of a table that is being copied.
func TestFailoverOfASubscriber(t *testing.T) {
	const fix = `ALTER SUBSCRIPTION "My feed" SET (synchronous_commit = on)`
	const named = `"My feed" in database postgres`
	for name, fixed := range map[string]bool{"default": false, "fixed": true} {
		t.Run(name, func(t *testing.T) {
			// The election must not begin before the rows have arrived.
			c := newQuorumCluster(t, func(cfg *ha.Config) { cfg.Settings.TTL, cfg.Settings.SuspectAfter = 16*time.Second, 8*time.Second })
			ctx, publisher := c.ctx, newPublisher(c.ctx, t)
			const tables, count = "CREATE TABLE feed (n serial); CREATE TABLE added (n int)", "SELECT (SELECT count(*) FROM feed) || ' ' || count(*) FROM added"
			insert := func() {
				publisher.exec(ctx, t, slices.Repeat([]string{"INSERT INTO feed DEFAULT VALUES"}, 100)...)
			}
			publisher.exec(ctx, t, tables, "INSERT INTO added SELECT generate_series(1, 50)", "CREATE PUBLICATION feed FOR TABLE feed")
			c.primary.exec(ctx, t, tables)
			c.primary.subscribe(ctx, t, publisher, `"My feed"`, "PUBLICATION feed WITH (slot_name = feed)")
			c.alarm(named)
			want := "200 0"
			if fixed {
				want = "300 50"
				c.primary.exec(ctx, t, fix)
				testkit.Await(t, time.Minute, "the alarm to clear", func() bool { return !strings.Contains(strings.Join(c.status().Alarms(), "\n"), named) })
			}
			insert()
			publisher.awaitConfirmed(ctx, t)
			if fixed {
				// Hold the copy back until the WAL senders are stalled.
				publisher.exec(ctx, t, "ALTER PUBLICATION feed ADD TABLE added")
				c.primary.exec(ctx, t, "ALTER SYSTEM SET max_sync_workers_per_subscription = 0", "SELECT pg_reload_conf()", `ALTER SUBSCRIPTION "My feed" REFRESH PUBLICATION`)
			}
			testkit.Must(t, c.primary.Write(ctx, "before"))
			for _, h := range c.standbys {
				h.has(ctx, t, "before")
			}

			for pid := range strings.FieldsSeq(c.primary.ask(ctx, t, "SELECT string_agg(pid::text, ' ') FROM pg_stat_replication")) {
				n, err := strconv.Atoi(pid)
				testkit.Must(t, err)
				testkit.Must(t, syscall.Kill(n, syscall.SIGSTOP))
			}
			awaitWaiting := func(workers string) {
				eventually(ctx, t, func() bool {
					return c.primary.ask(ctx, t, "SELECT count(*)::text FROM pg_stat_activity WHERE wait_event = 'SyncRep' AND backend_type LIKE 'logical%'") == workers
				})
			}
			if fixed {
				c.primary.exec(ctx, t, "ALTER SYSTEM RESET max_sync_workers_per_subscription", "SELECT pg_reload_conf()")
				awaitWaiting("1")
				insert()
				awaitWaiting("2")
			} else {
				insert()
				publisher.awaitConfirmed(ctx, t)
			}
			testkit.Must(t, c.primary.Freeze())
			t.Cleanup(func() { testkit.Must(t, c.primary.Thaw()) })
			c.primary.cutOff()
			publisher.exec(ctx, t, "SELECT pg_terminate_backend(active_pid) FROM pg_replication_slots") // instead of wal_sender_timeout

			next := c.hosts[c.failedOver().Primary]
			insert()
			eventually(ctx, t, func() bool {
				return next.ask(ctx, t, "SELECT bool_and(srsubstate = 'r')::text FROM pg_subscription_rel") == "true"
			})
			publisher.awaitConfirmed(ctx, t)
			if got := next.ask(ctx, t, count); got != want {
				t.Errorf("the new primary has %q rows, want %q; the publisher has %q", got, want, publisher.ask(ctx, t, count))
			}
		})
	}
}

// The SET clause of a function ends before the commit, so it cannot make that commit asynchronous. SET
// LOCAL in a function's body can; docs/internals/safety.md says so.
func TestFunctionsThatSetSynchronousCommit(t *testing.T) {
	ctx, primary, _ := newPair(t)
	primary.exec(ctx, t, "CREATE FUNCTION clause() RETURNS void LANGUAGE sql SET synchronous_commit = off AS $$INSERT INTO public.rows VALUES ('clause')$$",
		"CREATE FUNCTION body() RETURNS void LANGUAGE plpgsql AS $$BEGIN SET LOCAL synchronous_commit = off; INSERT INTO public.rows VALUES ('body'); END$$")
	conn, err := primary.connect(ctx)
	testkit.Must(t, err)
	defer conn.Close(ctx)
	for function, want := range map[string]string{"clause": "on", "body": "off"} {
		var got string
		testkit.Must(t, conn.QueryRow(ctx, "SELECT current_setting('synchronous_commit') FROM "+function+"()").Scan(&got))
		if got != want {
			t.Errorf("synchronous_commit at the commit of %s() is %s, want %s", function, got, want)
		}
	}
}
