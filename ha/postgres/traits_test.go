// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package postgres_test

import (
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

func TestStandbyThatWouldNotArchiveIsReported(t *testing.T) {
	ctx, primary, standby := newPair(t)
	primary.exec(ctx, t, "ALTER SYSTEM SET archive_mode = on", "ALTER SYSTEM SET archive_command = 'test -n m1/%f'")
	testkit.Must(t, primary.engine.Stop(ctx, ha.StopFast))
	primary.start(ctx, t)
	expect := func(text string) {
		t.Helper()
		eventually(ctx, t, func() bool {
			w, raised := standby.observe(ctx, t).Warnings.Get("archiving-differs")
			return raised == (text != "") && strings.Contains(w.Text, text)
		})
	}
	expect("on for m1, but off for m2")

	standby.exec(ctx, t, "ALTER SYSTEM SET archive_mode = on")
	testkit.Must(t, standby.engine.Stop(ctx, ha.StopFast))
	standby.follow(ctx, t, primary)
	expect("archive_command is empty or does nothing for m2")

	// A reload changes the result, although the WAL receiver stays the same.
	standby.exec(ctx, t, "ALTER SYSTEM SET archive_command = 'test -n m2/%f'", "SELECT pg_reload_conf()")
	primary.exec(ctx, t, "ALTER SYSTEM SET restore_command = 'test -z %f'", "SELECT pg_reload_conf()")
	expect("restore_command is set for m1, but not for m2")
	primary.exec(ctx, t, "ALTER SYSTEM RESET restore_command", "SELECT pg_reload_conf()")
	expect("")
}
