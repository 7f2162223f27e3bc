// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package postgres_test

import (
	"context"
	"os/exec"
	"path/filepath"
	"strconv"
	"syscall"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// TestStopDoesNotWaitForAClientThatHangs covers a subscriber that has stopped reading. Without a
// timeout, its WAL sender would wait forever. The standby receives all WAL, and the client's slot
// keeps its position.
func TestStopDoesNotWaitForAClientThatHangs(t *testing.T) {
	needPostgres(t)
	ctx := testContext(t)
	base := tempDir(t)
	primary, standby := newCopy(t, base, "m1"), newCopy(t, base, "m2")
	primary.cfg.Parameters["wal_level"] = "logical"
	primary.cfg.Parameters["wal_sender_timeout"] = "0"
	primary.replaceEngine()
	primary.start(ctx, t)
	standby.follow(ctx, t, primary)
	primary.ask(ctx, t, "SELECT slot_name::text FROM pg_create_logical_replication_slot('changes', 'test_decoding')")
	bin, err := postgres.FindBinaries(ctx)
	testkit.Must(t, err)
	reader := exec.CommandContext(ctx, filepath.Join(bin.Dir, "pg_recvlogical"), "-d", primary.engine.ConnString("postgres"), "-S", "changes", "--start", "-f", "-")
	reader.Env = []string{"LC_ALL=C"}
	testkit.Must(t, reader.Start())
	defer func() {
		_ = reader.Process.Kill()
		_ = reader.Wait() // killed
	}()
	eventually(ctx, t, func() bool {
		return primary.ask(ctx, t, "SELECT count(*)::text FROM pg_replication_slots WHERE slot_name = 'changes' AND active") == "1"
	})
	testkit.Must(t, reader.Process.Signal(syscall.SIGSTOP))
	conn, err := primary.connect(ctx)
	testkit.Must(t, err)
	// Write more data than the buffers between the sender and its client can hold.
	testkit.Must(t, run(ctx, conn, "INSERT INTO rows SELECT repeat('x', 1000) || i FROM generate_series(1, 20000) i; INSERT INTO rows VALUES ('last')"))
	testkit.Must(t, conn.Close(ctx))
	testkit.Must(t, primary.engine.Stop(ctx, ha.StopFast))
	if o := primary.observe(ctx, t); !o.Clean {
		t.Errorf("after the stop: %+v", o)
	}
	eventually(ctx, t, func() bool {
		has, err := standby.Has(ctx, "last")
		return err == nil && has
	})
	primary.start(ctx, t)
	if got := primary.ask(ctx, t, "SELECT count(*)::text FROM pg_logical_slot_peek_changes('changes', NULL, NULL) WHERE data LIKE '%last%'"); got != strconv.Itoa(1) {
		t.Errorf("the slot still has %s times the last change", got)
	}
}

// TestStopDoesNotWaitForAStandbyThatHangs covers a hung standby. If the sender timeout is disabled,
// as subscribers often require, the standby's sender would wait forever. The other standby receives
// all WAL.
func TestStopDoesNotWaitForAStandbyThatHangs(t *testing.T) {
	needPostgres(t)
	ctx := testContext(t)
	base := tempDir(t)
	primary, standby, frozen := newCopy(t, base, "m1"), newCopy(t, base, "m2"), newCopy(t, base, "m3")
	primary.cfg.Parameters["wal_sender_timeout"] = "0"
	primary.replaceEngine()
	primary.start(ctx, t)
	standby.follow(ctx, t, primary)
	frozen.follow(ctx, t, primary)
	testkit.Must(t, frozen.Freeze())
	defer func() { testkit.Must(t, frozen.Thaw()) }()
	testkit.Must(t, primary.Write(ctx, "last"))
	short, cancel := context.WithTimeout(ctx, 25*time.Second) // less than ha.DefaultSwitchoverLimit
	defer cancel()
	testkit.Must(t, primary.engine.Stop(short, ha.StopFast))
	if o := primary.observe(ctx, t); !o.Clean {
		t.Errorf("after the stop: %+v", o)
	}
	standby.has(ctx, t, "last")
}
