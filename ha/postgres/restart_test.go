// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package postgres_test

import (
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs/memory"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// TestRequestedRestartWaitsForTheCheckpoint covers the case in which a standby's shutdown
// checkpoint takes many times StopLimit, because its checkpointer is suspended. The server is still
// stopped cleanly, as the next start confirms.
func TestRequestedRestartWaitsForTheCheckpoint(t *testing.T) {
	needPostgres(t)
	ctx := testContext(t)
	base, store := tempDir(t), memory.New()
	members := map[ha.MemberID]*member{}
	for _, name := range []ha.MemberID{"m1", "m2"} {
		members[name] = newCopy(t, base, name)
		members[name].manage(ctx, t, store, ha.Durability{})
	}
	admin := ha.NewAdmin(store, "c1", "test")
	var standby *member
	eventually(ctx, t, func() bool {
		s, err := admin.Status(ctx)
		testkit.Must(t, err)
		for i := range s.Members {
			if m := &s.Members[i]; s.Writable && m.Name != s.Primary && m.Status.Streaming {
				standby = members[m.Name]
			}
		}
		return standby != nil
	})
	checkpointer := standby.background(ctx, t, "checkpointer")
	testkit.Must(t, syscall.Kill(checkpointer, syscall.SIGSTOP))
	goesOn := time.AfterFunc(4*time.Second, func() { _ = syscall.Kill(checkpointer, syscall.SIGCONT) })
	t.Cleanup(func() {
		if goesOn.Stop() {
			_ = syscall.Kill(checkpointer, syscall.SIGCONT)
		}
	})
	began := time.Now()
	if _, err := admin.Restart(ctx, standby.cfg.Member, true, false); err != nil {
		t.Fatal(err)
	}
	if took := time.Since(began); took < 3*time.Second {
		t.Errorf("restarted after %v, before the checkpoint was written", took)
	}
	log, err := os.ReadFile(standby.engine.LogFile())
	testkit.Must(t, err)
	if text := string(log); strings.Contains(text, "immediate shutdown") || !strings.Contains(text, "was shut down in recovery") {
		t.Errorf("the server was not stopped in order:\n%s", text)
	}
}
