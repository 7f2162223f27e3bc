// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package hosts

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
	"github.com/gausskit/gausskit/test/fixture"
	"github.com/gausskit/gausskit/test/testbed"
)

const logicalPage = "operate/logical-replication.md"

func (l *lab) logicalSQL(begin string) string {
	return strings.TrimSuffix(l.block(logicalPage, begin), ";\n")
}

func (l *lab) serverOf(h *host) *pgx.ConnConfig { return l.connConfig(h.Address()) }

func (l *lab) execOnce(server *pgx.ConnConfig, sql string) {
	l.Helper()
	l.InSession(server, func(conn *pgx.Conn) error {
		_, err := conn.Exec(l.Context(), sql)
		l.Must(err)
		return nil
	})
}

// awaitTrue waits until an SQL condition holds.
func (l *lab) awaitTrue(server *pgx.ConnConfig, condition string) {
	l.Helper()
	l.InSession(server, func(conn *pgx.Conn) error {
		var holds bool
		if err := conn.QueryRow(l.Context(), "SELECT "+condition).Scan(&holds); err != nil || !holds {
			testbed.Wait(l.Context(), time.Second)
			return errors.Join(fmt.Errorf("not true on %s: %s", server.Host, condition), err)
		}
		return nil
	})
}

// startSubscriber starts a PostgreSQL server on the application's host.
func (l *lab) startSubscriber() *pgx.ConnConfig {
	e, err := postgres.New(postgres.Config{Member: "subscriber", DataDir: l.Path("subscriber"), Port: 5440})
	l.Must(err)
	l.AddLog(e.LogFile())
	l.Cleanup(func() { l.Must(errors.Join(e.Stop(context.Background(), ha.StopKill), e.Close())) })
	l.Must(e.Init(l.Context()))
	l.Must(e.Start(l.Context(), ha.StartSpec{Mode: ha.StartPrimary}))
	cfg, err := pgx.ParseConfig(e.ConnString("postgres"))
	l.Must(err)
	return cfg
}

// compareSubscriber checks that the subscriber receives all rows of the primary, and no others.
func (l *lab) compareSubscriber(subscriber *pgx.ConnConfig, after string) {
	l.Helper()
	l.verify(after)
	before := l.rows(l.conn)
	l.awaitTrue(subscriber, fmt.Sprintf("max(n) > %d FROM %s", slices.Max(before), table))
	received := l.rows(subscriber)
	without := func(rows, others []int64) []int64 {
		others = slices.Sorted(slices.Values(others))
		return slices.DeleteFunc(slices.Clone(rows), func(n int64) bool { _, found := slices.BinarySearch(others, n); return found })
	}
	if missed, ahead := without(before, received), without(received, l.rows(l.conn)); len(missed)+len(ahead) > 0 {
		l.Fatalf("%s: the subscriber lacks the rows %v, and the primary lacks the subscriber's rows %v", after, missed, ahead)
	}
	l.Note("%s: the subscriber has %d rows; none is missing, and the primary has all of them", after, len(received))
}

// failWithUnreplicatedRow makes the primary fail after a commit that no standby has received, and
// that only the subscriber could have received.
func (l *lab) failWithUnreplicatedRow(primary *host) {
	for _, h := range l.Others(primary) {
		h.Unplug(l.T)
	}
	l.execOnce(l.serverOf(primary), "SET synchronous_commit = local; INSERT INTO "+table+" VALUES (-1)")
	l.awaitTrue(l.serverOf(primary), "array_agg(application_name) = '{reports}' FROM pg_stat_replication") // the standbys have timed out
	l.PowerOff(primary)
	for _, h := range l.Others(primary) {
		h.Plug(l.T)
	}
	if slices.Contains(l.rows(l.conn), -1) {
		l.Fatal("the row reached a standby, so this failover proves nothing")
	}
}

// TestLogicalSubscriber follows docs/operate/logical-replication.md through three failovers and two switchovers.
func TestLogicalSubscriber(t *testing.T) {
	if bin, err := postgres.FindBinaries(t.Context()); err != nil || bin.Major < 17 {
		longtest.NeedsNewer(t, "standbys synchronize logical slots from PostgreSQL 17 on")
	}
	l := newLab(t)
	if l == nil {
		return
	}
	l.create("{name: app, ", "{name: app, options: [login, superuser], ")
	l.Expect(l.Hosts[0], 3, "requires wal_level = logical", "edit-config", "--yes", "-p", "sync_replication_slots=on")
	l.runBlock(logicalPage, "gausskit edit-config -p wal_level")
	l.runBlock("operate/replication.md", "gausskit edit-config -p gausskit.permanent_slots")
	subscriber := l.startSubscriber()
	l.execOnce(l.conn, l.logicalSQL("CREATE ROLE"))
	l.execOnce(subscriber, "CREATE TABLE "+table+" (n bigint PRIMARY KEY)")
	l.execOnce(subscriber, l.logicalSQL("CREATE SUBSCRIPTION"))
	l.awaitTrue(subscriber, "bool_and(srsubstate = 'r') FROM pg_subscription_rel")

	var former *host
	for _, event := range []string{"switchover", "failover with an unreplicated row", "switchover back", "failover", "failover with an unreplicated row"} {
		l.healthy(l.Hosts...)
		primary := l.awaitFullRedundancy()
		var archived string
		l.InSession(l.conn, func(conn *pgx.Conn) error {
			return conn.QueryRow(t.Context(), "SELECT end_lsn::text FROM pg_replication_slot_advance('barman', pg_current_wal_flush_lsn())").Scan(&archived)
		})
		keepsWAL := "restart_lsn = '" + archived + "' FROM pg_replication_slots WHERE slot_name = 'barman'"
		for _, h := range l.Others(primary) {
			l.awaitTrue(l.serverOf(h), "'reports' IN ("+l.logicalSQL("SELECT slot_name")+")")
			l.awaitTrue(l.serverOf(h), keepsWAL)
		}
		l.Note("both standbys of %s have the slots", primary.Name)
		switch event {
		case "switchover":
			l.Expect(primary, 0, "is the primary", "switchover", "--yes")
		case "switchover back":
			l.Expect(primary, 0, "is the primary", "switchover", former.Name, "--yes")
		case "failover":
			l.PowerOff(primary)
		default:
			l.failWithUnreplicatedRow(primary)
		}
		l.compareSubscriber(subscriber, event)
		l.awaitTrue(l.conn, keepsWAL)
		if former = primary; primary.Manager == nil {
			l.Boot(primary)
		}
	}

	l.healthy(l.Hosts...)
	l.execOnce(l.conn, "SELECT pg_create_logical_replication_slot('plain', 'pgoutput')")
	l.Expect(former, 0, "done", "edit-config", "--yes", "-p", "gausskit.permanent_slots=")
	for _, h := range l.Hosts {
		l.awaitTrue(l.serverOf(h), "count(*) = 0 FROM pg_replication_slots WHERE slot_name = 'barman'")
	}
	l.AwaitOutput(former, 0, "set up again: plain", "switchover", "--dry-run")
	l.AwaitOutput(former, 7, "plain (missing on", "status", "--check")
}

// TestLogicalSlotOfOpenGauss follows the section of docs/operate/logical-replication.md about openGauss.
func TestLogicalSlotOfOpenGauss(t *testing.T) {
	if _, err := os.Stat(filepath.Join(os.Getenv("GAUSSHOME"), "lib/postgresql/mppdb_decoding.so")); err != nil {
		t.Skip("GAUSSHOME has no server with the mppdb_decoding plugin")
	}
	fixture.OnOpenGauss(t, newLabOn, (*lab).keepLogicalSlot)
}

func (l *lab) keepLogicalSlot() {
	l.startMembers("{name: app, ", "{name: app, options: [login, superuser, replication], ")
	l.runBlock(logicalPage, "gausskit edit-config -p enable_slot_log")
	old := l.awaitFullRedundancy()
	next := l.Others(old)[0]
	for _, sql := range []string{
		"CREATE TABLE t (n int)", "SELECT pg_create_logical_replication_slot('cdc', 'mppdb_decoding')", "INSERT INTO t VALUES (4711)",
		"SET enable_slot_log = off; SELECT pg_create_logical_replication_slot('plain', 'mppdb_decoding')",
	} {
		l.execOnce(l.serverOf(old), sql)
	}
	l.AwaitOutput(old, 0, "set up again: plain", "switchover", next.Name, "--dry-run")
	l.Expect(old, 0, "is the primary", "switchover", next.Name, "--yes")
	l.awaitTrue(l.serverOf(next), "count(*) = 1 FROM pg_logical_slot_peek_changes('cdc', NULL, NULL) WHERE data LIKE '%INSERT%4711%'")
}
