// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package postgres_test

import (
	"strconv"
	"syscall"
	"testing"
	"time"

	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// TestPrimaryKnowsHowLongStandbysAreSilent checks that the primary reports how long each standby
// has been silent. The server itself shows a standby as streaming even after it has stopped
// replying. Even with an idle primary, a standby replies once per second.
func TestPrimaryKnowsHowLongStandbysAreSilent(t *testing.T) {
	needPostgres(t)
	ctx := testContext(t)
	base := tempDir(t)
	primary, standby := newCopy(t, base, "m1"), newCopy(t, base, "m2")
	primary.start(ctx, t)
	standby.follow(ctx, t, primary)
	silent := func() (silent time.Duration, streams bool) {
		o := primary.observe(ctx, t)
		if !o.Hears {
			t.Fatalf("observation = %+v, want Hears", o)
		}
		if len(o.Receivers) != 1 || !o.Receivers[0].Streaming {
			return 0, false
		}
		return o.Receivers[0].Silent, true
	}
	for range 3 { // the standby keeps replying
		eventually(ctx, t, func() bool { s, streams := silent(); return streams && s > 0 && s < 200*time.Millisecond })
		eventually(ctx, t, func() bool { s, streams := silent(); return streams && s > 300*time.Millisecond })
	}
	receiver, err := strconv.Atoi(standby.ask(ctx, t, "SELECT pid::text FROM pg_stat_wal_receiver"))
	testkit.Must(t, err)
	testkit.Must(t, syscall.Kill(receiver, syscall.SIGSTOP))
	t.Cleanup(func() { _ = syscall.Kill(receiver, syscall.SIGCONT) }) // the receiver may already have exited
	eventually(ctx, t, func() bool { s, streams := silent(); return streams && s > 2*time.Second })
}
