// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package postgres_test

import (
	"context"
	"errors"
	"os"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// rejoinPhases runs a rejoin with a new engine, and returns the phases that it has logged.
func (m *member) rejoinPhases(ctx context.Context, t *testing.T, spec ha.RejoinSpec) string {
	t.Helper()
	core, logs := observer.New(zap.InfoLevel)
	m.cfg.Logger = zap.New(core)
	m.replaceEngine()
	testkit.Must(t, m.engine.Rejoin(ctx, spec))
	lines := logs.FilterFieldKey("phases").All()
	if len(lines) != 1 {
		t.Fatalf("the log has %d lines with phases, want 1", len(lines))
	}
	phases, _ := lines[0].ContextMap()["phases"].(string)
	return regexp.MustCompile(` [0-9.m]+s`).ReplaceAllString(phases, "")
}

func TestCrashedPrimaryThatHasNotDivergedStartsOnce(t *testing.T) {
	ctx, old, next := newPair(t)
	testkit.Must(t, old.Write(ctx, "shared"))
	next.has(ctx, t, "shared")
	old.exec(ctx, t, "SELECT pg_logical_emit_message(true, 'spans segments', repeat('x', 1500000))")
	// The background writer would add a record at any time.
	testkit.Must(t, syscall.Kill(old.backgroundWriter(ctx, t), syscall.SIGSTOP))
	testkit.Must(t, old.Write(ctx, "last"))
	next.has(ctx, t, "last")
	testkit.Must(t, old.engine.Stop(ctx, ha.StopKill))
	testkit.Must(t, next.engine.Promote(ctx, ha.PromoteSpec{Term: 2}))
	testkit.Must(t, next.Write(ctx, "new"))

	if got, want := old.rejoinPhases(ctx, t, ha.RejoinSpec{Upstream: next.Upstream(), NoCopy: true}), "inspection, comparison, start"; got != want {
		t.Errorf("the phases are %q, want %q", got, want)
	}
	old.has(ctx, t, "new")
	old.has(ctx, t, "last")
	log, err := os.ReadFile(old.engine.LogFile())
	if testkit.Must(t, err); strings.Count(string(log), "entering standby mode") != 1 {
		t.Errorf("want one start as a standby:\n%s", log)
	}
}

func (m *member) backgroundWriter(ctx context.Context, t *testing.T) int {
	t.Helper()
	pid, err := strconv.Atoi(m.ask(ctx, t, "SELECT pid::text FROM pg_stat_activity WHERE backend_type = 'background writer'"))
	testkit.Must(t, err)
	return pid
}

// reviewAfter approves saved WAL once it has received from the channel.
type reviewAfter struct {
	ha.WALReviewer
	checked <-chan struct{}
}

func (r reviewAfter) Review(ctx context.Context, _ ha.SavedWAL) error {
	select {
	case <-r.checked:
		return nil
	case <-ctx.Done():
		return errors.New("the upstream was not checked before the review")
	}
}

func TestUpstreamIsCheckedDuringRecovery(t *testing.T) {
	ctx := testContext(t)
	old, next := divergedBy(ctx, t, 2)
	checked, verdict := make(chan struct{}, 4), errors.New("the check has failed")
	spec := ha.RejoinSpec{
		Upstream: next.Upstream(), NoCopy: true, Reviewer: reviewAfter{checked: checked},
		Evidence: failingUpstream{fail: func() error { checked <- struct{}{}; return verdict }},
	}
	if err := old.engine.Rejoin(ctx, spec); !errors.Is(err, verdict) {
		t.Fatalf("Rejoin = %v, want the failure of the check", err)
	}
	old.has(ctx, t, "lost0")

	verdict = nil
	const want = "inspection, recovery, comparison, saving WAL, source check, upstream checkpoint, shutdown, pg_rewind, WAL check, start"
	if got := old.rejoinPhases(ctx, t, spec); got != want {
		t.Errorf("the phases are %q, want %q", got, want)
	}
	if s := old.onlySavedWAL(ctx, t); s.Commits != 2 || len(checked) != 0 {
		t.Errorf("saved %v commits and repeated %d checks, want 2 and 0", s.Commits, len(checked))
	}
	old.streams(ctx, t)
}

func TestRejoinWaitsLongerForSlowLogins(t *testing.T) {
	ctx, primary, standby := newPair(t)
	pid, err := primary.pid()
	testkit.Must(t, err)
	spec := ha.RejoinSpec{Upstream: primary.Upstream(), NoCopy: true}
	rejoin := func() error { // the postmaster accepts the connection after three seconds
		testkit.Must(t, syscall.Kill(pid, syscall.SIGSTOP))
		defer time.AfterFunc(3*time.Second, func() { _ = syscall.Kill(pid, syscall.SIGCONT) }).Stop()
		return standby.engine.Rejoin(ctx, spec)
	}
	for range 3 {
		if err = rejoin(); err == nil {
			break
		}
	}
	if err != nil {
		t.Errorf("the third attempt = %v, want success", err)
	}
}
