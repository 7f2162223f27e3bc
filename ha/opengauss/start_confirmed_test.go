// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss_test

import (
	"errors"
	"os"
	"syscall"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss"
)

// TestPrimaryWithoutConfirmedWALDoesNotStart takes a position that a standby has replayed. The crashed
// primary starts if it has that WAL, and not if it lacks it or its WAL was reset.
func TestPrimaryWithoutConfirmedWALDoesNotStart(t *testing.T) {
	ctx, c := t.Context(), realMembers(t, 2, nil)
	c.pair(t)
	primary, standby := c[0], c[1]
	start := func(confirmed ha.LSN) error {
		return primary.engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary, Term: 1, Confirmed: confirmed})
	}
	var replayed ha.LSN
	for _, last := range []string{"SELECT 1", "SELECT pg_switch_xlog()", "CHECKPOINT"} {
		noError(t, primary.Write(ctx, last), primary.execute(ctx, last))
		written, err := primary.engine.Observe(ctx)
		noError(t, err)
		replayed = standby.awaitObservation(t, "the standby to replay the write", func(o ha.Observation) bool { return o.Applied >= written.LSN }).Applied
		noError(t, primary.engine.Stop(ctx, ha.StopKill))
		if err := start(replayed + 1<<26); !errors.Is(err, ha.ErrLostWAL) {
			t.Fatalf("after %s: Start without the confirmed WAL = %v, want ErrLostWAL", last, err)
		}
		noError(t, start(replayed))
	}

	noError(t, primary.engine.Stop(ctx, ha.StopFast))
	in := opengauss.Installation{Home: shared.home}
	if os.Geteuid() == 0 {
		info, err := os.Stat(primary.cfg.DataDir)
		noError(t, err)
		owner := info.Sys().(*syscall.Stat_t)
		in.User = &opengauss.User{UID: owner.Uid, GID: owner.Gid}
	}
	if out, err := in.Run(ctx, opengauss.Program{Name: "pg_resetxlog", Args: []string{"-f", primary.cfg.DataDir}}); err != nil || out.Exit != 0 {
		t.Fatalf("pg_resetxlog: %+v, %v; want out.Exit = 0 and no error", out, err)
	}
	if err := start(replayed); err == nil {
		t.Fatal("Start succeeded after pg_resetxlog, want a refusal")
	}
	noError(t, start(0)) // a forced failover sets no position
}
