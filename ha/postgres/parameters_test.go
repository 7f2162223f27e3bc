// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package postgres_test

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs/memory"
	"github.com/gausskit/gausskit/ha/postgres"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
	"github.com/gausskit/gausskit/internal/testinfra/rowtest"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// with returns the member's parameters after applying the given overrides. An empty value removes a
// parameter.
func (m *member) with(others map[string]string) map[string]string {
	all := maps.Clone(m.cfg.Parameters)
	maps.Copy(all, others)
	maps.DeleteFunc(all, func(_, v string) bool { return v == "" })
	return all
}

// writes writes one row after the other in one session, until it is stopped.
func (m *member) writes(ctx context.Context, t testing.TB) *rowtest.Group {
	t.Helper()
	conn, err := m.connect(ctx)
	testkit.Must(t, err)
	w := rowtest.NewGroup(ctx)
	t.Cleanup(func() {
		w.Stop()
		_ = conn.Close(context.WithoutCancel(ctx)) // the server may have stopped
	})
	insert := func(ctx context.Context, n int64) error {
		_, err := conn.Exec(context.WithoutCancel(ctx), "INSERT INTO rows VALUES ($1)", w.Key(n)) // Stop must not interrupt it
		return err
	}
	testkit.Must(t, w.Write(ctx, insert))
	w.GoTo("", 0, time.Second, insert)
	return w
}

// TestParametersChangeUnderWrites verifies that one session keeps writing while the server's
// parameters change. Invalid parameters are rejected and change nothing.
func TestParametersChangeUnderWrites(t *testing.T) {
	longtest.Timed(t)
	ctx, m := newPrimary(t)
	set := ha.SyncSet{}
	testkit.Must(t, m.engine.SetSync(ctx, set))
	pid, err := m.pid()
	testkit.Must(t, err)
	w := m.writes(ctx, t)
	file := filepath.Join(m.cfg.DataDir, "gausskit.conf")

	waiting, err := m.engine.SetParameters(ctx, m.with(map[string]string{"work_mem": "7MB", "autovacuum": ""}))
	if err != nil || len(waiting) != 0 {
		t.Errorf("waiting %q, %v; want len(waiting) = 0 and no error", waiting, err)
	}
	if work, vacuum := m.ask(ctx, t, "SHOW work_mem"), m.ask(ctx, t, "SHOW autovacuum"); work != "7MB" || vacuum != "on" {
		t.Errorf("in force: work_mem %s, autovacuum %s", work, vacuum)
	}
	waiting, err = m.engine.SetParameters(ctx, m.with(map[string]string{"work_mem": "7MB", "shared_buffers": "17MB", "max_connections": "30"}))
	if want := []string{"max_connections", "shared_buffers"}; err != nil || !slices.Equal(waiting, want) {
		t.Errorf("waiting %q, want %q: %v", waiting, want, err)
	}
	o := m.observe(ctx, t)
	if !o.PendingRestart || o.Capacity.Connections != 20 || o.Configured.Connections != 30 || o.Configured.Locks != o.Capacity.Locks {
		t.Errorf("observed %+v; want a pending restart from 20 to 30 connections only", o)
	}

	before, err := os.ReadFile(file)
	testkit.Must(t, err)
	for want, bad := range map[string]map[string]string{
		`unrecognized configuration parameter "work_men"`:     {"work_men": "7MB"},
		`invalid value for parameter "work_mem": "seven"`:     {"work_mem": "seven"},
		"primary_conninfo is managed by the engine":           {"primary_conninfo": "host=elsewhere"},
		"must be less than":                                   {"max_connections": "3"},
		"(40)":                                                {"max_connections": "30", "superuser_reserved_connections": "40"},
		`"Work Mem" is not a valid lower-case parameter name`: {"Work Mem": "7MB"},
	} {
		if _, err := m.engine.SetParameters(ctx, m.with(bad)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v: %v, want %q", bad, err, want)
		}
	}
	after, err := os.ReadFile(file)
	testkit.Must(t, err)
	if string(after) != string(before) {
		t.Errorf("a change that was refused changed the file:\n%s", after)
	}

	w.Stop()
	gap := w.Gap()
	if now, err := m.pid(); err != nil || now != pid || w.Err() != nil || w.Len() < 2 || gap > 3*time.Second {
		t.Errorf("server %d, was %d: %v; %d writes, longest pause %v, %v", now, pid, err, w.Len(), gap, w.Err())
	}
	// A restart applies the remaining parameters. All parameters must survive when the engine next
	// rewrites the file.
	m.restart(ctx, t)
	testkit.Must(t, m.engine.SetSync(ctx, set))
	if got := m.ask(ctx, t, "SELECT current_setting('max_connections') || ' ' || current_setting('work_mem')"); got != "30 7MB" {
		t.Errorf("after the restart: %s; want \"30 7MB\"", got)
	}
	if o := m.observe(ctx, t); o.PendingRestart || o.Configured != (ha.Capacity{}) {
		t.Errorf("after the restart: %+v", o)
	}
}

// TestParametersPreserveTheRoleSettings verifies that a standby keeps its upstream and its receiver
// timeout.
func TestParametersPreserveTheRoleSettings(t *testing.T) {
	needPostgres(t)
	ctx := testContext(t)
	base := tempDir(t)
	primary, standby := newCopy(t, base, "m1"), newCopy(t, base, "m2")
	primary.start(ctx, t)
	up := primary.Upstream()
	up.Patience = 700 * time.Millisecond
	testkit.Must(t, standby.engine.Start(ctx, ha.StartSpec{Mode: ha.StartStandby, Upstream: up}))
	standby.streams(ctx, t)
	const duty = "SELECT concat_ws(' ', current_setting('primary_conninfo'), current_setting('primary_slot_name'), current_setting('wal_receiver_timeout'), current_setting('synchronous_standby_names'))"
	was := standby.ask(ctx, t, duty)
	if !strings.Contains(was, " 700ms ") {
		t.Errorf("the duty is %s; want the text \" 700ms \"", was)
	}
	for _, change := range []map[string]string{{"wal_receiver_timeout": "8s"}, {"work_mem": "7MB"}} {
		_, err := standby.engine.SetParameters(ctx, standby.with(change))
		testkit.Must(t, err)
		want := strings.Replace(was, "700ms", cmp.Or(change["wal_receiver_timeout"], "700ms"), 1)
		if got := standby.ask(ctx, t, duty); got != want {
			t.Errorf("%v: the duty is\n%s, want\n%s", change, got, want)
		}
	}
	testkit.Must(t, primary.Write(ctx, "after it"))
	standby.has(ctx, t, "after it")

	// A stopped server and a member without data get the parameters at their next start.
	testkit.Must(t, standby.engine.Stop(ctx, ha.StopFast))
	waiting, err := standby.engine.SetParameters(ctx, standby.with(map[string]string{"work_mem": "9MB", "shared_buffers": "17MB"}))
	if err != nil || waiting != nil {
		t.Errorf("down: %q, %v; want no parameter that waits for a restart", waiting, err)
	}
	standby.follow(ctx, t, primary)
	if got := standby.ask(ctx, t, "SELECT current_setting('work_mem') || ' ' || current_setting('shared_buffers')"); got != "9MB 17MB" {
		t.Errorf("after the start: %s; want \"9MB 17MB\"", got)
	}
	fresh := newMember(t, base, "m3")
	if _, err := fresh.engine.SetParameters(ctx, fresh.with(map[string]string{"work_mem": "9MB"})); err != nil {
		t.Error(err)
	}
	testkit.Must(t, fresh.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: primary.Upstream()}))
	if got := fresh.ask(ctx, t, "SHOW work_mem"); got != "9MB" {
		t.Errorf("after the copy: %s; want \"9MB\"", got)
	}
}

// TestParametersOfAnotherManagersServer verifies that the engine does not change the parameters of
// a server that another manager controls.
func TestParametersOfAnotherManagersServer(t *testing.T) {
	needPostgres(t)
	ctx := testContext(t)
	m := newCopy(t, tempDir(t), "m1")
	testkit.Must(t, os.Remove(filepath.Join(m.cfg.DataDir, "gausskit.conf")))
	if _, err := m.engine.SetParameters(ctx, m.cfg.Parameters); !errors.Is(err, postgres.ErrNotManaged) {
		t.Errorf("%v, want %v", err, postgres.ErrNotManaged)
	}
}

// TestMaxConnectionsIsRaisedAndLowered raises and lowers max_connections on three members, in the
// order that the cluster's status recommends. No standby becomes unfit, no term ends, and no
// acknowledged write is lost. The reverse order is rejected.
func TestMaxConnectionsIsRaisedAndLowered(t *testing.T) {
	needPostgres(t)
	ctx := testContext(t)
	base, store := tempDir(t), memory.New()
	members := map[ha.MemberID]*member{}
	for _, name := range []ha.MemberID{"m1", "m2", "m3"} {
		members[name] = newCopy(t, base, name).withFsync()
		members[name].manageWith(ctx, t, store, ha.Settings{ // avoid elections, even on a busy machine
			TTL: 20 * time.Second, SuspectAfter: 8 * time.Second, RestartLimit: time.Minute, Durability: ha.Durability{K: 1, Quorum: true},
		})
	}
	admin := ha.NewAdmin(store, "c1", "test")
	status := func() ha.ClusterStatus {
		s, err := admin.Status(ctx)
		testkit.Must(t, err)
		return s
	}
	well := func() bool {
		s := status()
		return s.Writable && len(s.Members) == 3 && len(s.Alarms()) == 0 && s.Reign.Quorum
	}
	eventually(ctx, t, well)
	began := status()
	primary := members[began.Primary]

	// Watch every status that any member publishes.
	watch, stop := context.WithCancel(ctx)
	unfit := make(chan string, 1)
	go func() {
		defer close(unfit)
		for s := range admin.Watch(watch) {
			for _, m := range s.Members {
				if m.Status.Unfit != "" {
					select {
					case unfit <- fmt.Sprintf("%s: %s", m.Name, m.Status.Unfit):
					default:
					}
				}
			}
		}
	}()
	var written []string
	writing, enough := context.WithCancel(ctx)
	done := make(chan struct{})
	go func() { // while the primary is restarted, writes fail
		defer close(done)
		for writing.Err() == nil {
			if key := rowKey(); primary.Write(writing, key) == nil {
				written = append(written, key)
			}
		}
	}()
	for _, connections := range []string{"45", "25"} {
		for _, m := range members {
			waiting, err := m.engine.SetParameters(ctx, m.with(map[string]string{"max_connections": connections}))
			if err != nil || !slices.Equal(waiting, []string{"max_connections"}) {
				t.Fatalf("%s: waiting %q, %v; want only max_connections", m.cfg.Member, waiting, err)
			}
		}
		var order []ha.MemberID
		eventually(ctx, t, func() bool { s := status(); order = s.RestartOrder(); return len(order) == 3 })
		if rises := connections == "45"; rises != (order[2] == began.Primary) || !rises != (order[0] == began.Primary) {
			t.Fatalf("max_connections %s: order %v, the primary is %s", connections, order, began.Primary)
		}
		var refused *ha.RefusedError
		if _, err := admin.Restart(ctx, order[2], false, true); !errors.As(err, &refused) || !strings.Contains(refused.Why, "restart "+string(order[0])+" first") {
			t.Errorf("the last one first: %v", err)
		}
		for _, name := range order {
			if _, err := admin.Restart(ctx, name, false, true); err != nil {
				t.Fatalf("%s of %v: %v", name, order, err)
			}
		}
		eventually(ctx, t, well)
		for name, m := range members {
			if got := m.ask(ctx, t, "SHOW max_connections"); got != connections {
				t.Errorf("%s has %s, want %s", name, got, connections)
			}
		}
		if s := status(); len(s.RestartOrder()) != 0 || s.Term != began.Term {
			t.Errorf("at the end: order %v, term %v, was %v", s.RestartOrder(), s.Term, began.Term)
		}
	}
	stop()
	if what, ok := <-unfit; ok {
		t.Errorf("unfit meanwhile: %s", what)
	}
	enough()
	<-done
	for name, m := range members {
		m.hasAll(ctx, t, written)
		t.Logf("%s has all %d rows that were acknowledged", name, len(written))
	}
}

// hasAll waits until a member has all the given rows.
func (m *member) hasAll(ctx context.Context, t testing.TB, keys []string) {
	t.Helper()
	eventually(ctx, t, func() bool {
		conn, err := m.connect(ctx)
		testkit.Must(t, err)
		defer conn.Close(ctx)
		var found int
		testkit.Must(t, conn.QueryRow(ctx, "SELECT count(*) FROM rows WHERE key = ANY ($1)", keys).Scan(&found))
		return found == len(keys)
	})
}

// TestWrongPredictionBlocksNoChange uses TLS versions that contradict each other, which does not matter without TLS.
func TestWrongPredictionBlocksNoChange(t *testing.T) {
	ctx, m := newPrimary(t)
	next := m.with(map[string]string{"ssl_min_protocol_version": "TLSv1.3", "ssl_max_protocol_version": "TLSv1.2"})
	if _, _, err := m.engine.Review(ctx, next, m.cfg.Access, nil); err != nil {
		t.Errorf("Review without TLS: %v; want no error", err)
	}
	next["max_connections"] = "3"
	if _, _, err := m.engine.Review(ctx, next, m.cfg.Access, nil); err == nil || !strings.Contains(err.Error(), "3 reserved connections") {
		t.Errorf("Review with 3 connections = %v, want an error about the reserved connections", err)
	}
}
