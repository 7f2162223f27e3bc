// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package postgres_test

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// TestSlowLogin simulates a busy machine, on which opening a session takes longer than a manager
// waits for a response. Observations still succeed once the session is open.
func TestSlowLogin(t *testing.T) {
	needPostgres(t)
	ctx := testContext(t)
	m := newCopy(t, tempDir(t), "m1")
	m.cfg.Parameters["post_auth_delay"] = "1"
	m.replaceEngine()
	m.start(ctx, t)
	m.replaceEngine() // a new engine has no session yet
	look := func() ha.Observation {
		once, cancel := context.WithTimeout(ctx, 300*time.Millisecond)
		defer cancel()
		o, err := m.engine.Observe(once)
		testkit.Must(t, err)
		return o
	}
	if o := look(); o.Answers {
		t.Errorf("observation while logins are delayed = %+v, want no response", o)
	}
	eventually(ctx, t, func() bool { return look().Answers })

	// A slow query does not close the session either. The engine may briefly have other sessions
	// for background work.
	sessions := func() []string {
		return strings.Fields(m.ask(ctx, t, "SELECT coalesce(string_agg(pid::text, ' '), '') FROM pg_stat_activity WHERE application_name = 'gausskit:manager'"))
	}
	before := sessions()
	send := func(to syscall.Signal) {
		for _, text := range before {
			pid, err := strconv.Atoi(text)
			testkit.Must(t, err)
			if err := syscall.Kill(pid, to); !errors.Is(err, syscall.ESRCH) {
				testkit.Must(t, err)
			}
		}
	}
	send(syscall.SIGSTOP)
	o := look()
	send(syscall.SIGCONT)
	if o.Answers {
		t.Errorf("the server's processes stood still, and have answered: %+v", o)
	}
	eventually(ctx, t, func() bool { return look().Answers })
	if after := sessions(); !slices.ContainsFunc(after, func(pid string) bool { return slices.Contains(before, pid) }) {
		t.Errorf("the sessions were those of processes %v, and are %v", before, after)
	}
}
