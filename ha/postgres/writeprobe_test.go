// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package postgres_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// look runs a probe's check once, as a node does.
func look(t testing.TB, p ha.Probe, limit time.Duration) (ha.ProbeVerdict, string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), limit)
	defer cancel()
	return p.Check(ctx)
}

func wantVerdict(t testing.TB, p ha.Probe, limit time.Duration, want ha.ProbeVerdict, part string) {
	t.Helper()
	if v, detail := look(t, p, limit); v != want || !strings.Contains(detail, part) {
		t.Errorf("the probe says %v, %q; want %v and %q", v, detail, want, part)
	}
}

// TestWriteProbe checks the probe in each state of a server.
func TestWriteProbe(t *testing.T) {
	needPostgres(t)
	ctx := testContext(t)
	base := tempDir(t)
	m, s := newCopy(t, base, "m1"), newCopy(t, base, "m2")
	usual := postgres.WriteProbeConfig{Slow: limit} // a busy machine must not count as slow
	p := m.engine.WriteProbe(usual)
	if p.Name != "write" || p.Limit <= 0 || p.Uses != 0 {
		t.Errorf("WriteProbe = %+v, want the name \"write\", a positive Limit and Uses 0", p)
	}
	wantVerdict(t, p, limit, ha.ProbeUnknown, "is not running")
	m.start(ctx, t)
	least := ha.LSN(1 << 40) // take the minimum, because the server also writes WAL of its own
	for range 5 {
		before := m.observe(ctx, t).LSN
		wantVerdict(t, p, limit, ha.ProbeHealthy, "commit")
		least = min(least, m.observe(ctx, t).LSN-before)
	}
	if least == 0 || least > 512 {
		t.Errorf("a check writes %d bytes of log", least)
	}

	// Without a standby to confirm, clients wait but the probe does not.
	testkit.Must(t, m.engine.SetSync(ctx, ha.SyncSet{K: 1, Members: []ha.MemberID{"m2"}}))
	soon, cancel := context.WithTimeout(ctx, 300*time.Millisecond)
	defer cancel()
	if err := m.Write(soon, "waits"); err == nil {
		t.Error("a write was acknowledged without its standby")
	}
	wantVerdict(t, p, limit, ha.ProbeHealthy, "commit")

	s.follow(ctx, t, m)
	wantVerdict(t, s.engine.WriteProbe(usual), limit, ha.ProbeHealthy, "temporary file in")
	wantVerdict(t, m.engine.WriteProbe(postgres.WriteProbeConfig{Slow: time.Nanosecond}), limit, ha.ProbeSuspect, "commit")
	if got := m.ask(ctx, t, fmt.Sprintf(sessionsOf, "gausskit:probe")); got != "2" {
		t.Errorf("%s sessions of two probes", got)
	}

	testkit.Must(t, m.engine.Stop(ctx, ha.StopFast))
	wantVerdict(t, p, limit, ha.ProbeUnknown, "is not running")
	m.start(ctx, t)
	wantVerdict(t, p, limit, ha.ProbeHealthy, "commit")
}

// TestWriteProbeOfAFrozenServer verifies that the probe reports dead in time, uses one connection
// however often it runs, and reports healthy as soon as the server resumes.
func TestWriteProbeOfAFrozenServer(t *testing.T) {
	longtest.Timed(t)
	ctx, m := newPrimary(t)
	p := m.engine.WriteProbe(postgres.WriteProbeConfig{Slow: limit})
	wantVerdict(t, p, limit, ha.ProbeHealthy, "commit")
	testkit.Must(t, m.Freeze())
	for range 3 {
		began := time.Now()
		wantVerdict(t, p, 200*time.Millisecond, ha.ProbeDead, "no answer for")
		if took := time.Since(began); took > 2*time.Second {
			t.Fatalf("the check took %v", took)
		}
	}
	testkit.Must(t, m.Thaw())
	wantVerdict(t, p, limit, ha.ProbeHealthy, "commit")
	wantVerdict(t, p, limit, ha.ProbeHealthy, "commit")
	if got := m.ask(ctx, t, fmt.Sprintf(sessionsOf, "gausskit:probe")); got != "1" {
		t.Errorf("%s sessions of the probe", got)
	}
	// The server is frozen again and stays frozen until the engine is closed.
	testkit.Must(t, m.Freeze())
	wantVerdict(t, p, 200*time.Millisecond, ha.ProbeDead, "no answer for")
	testkit.Must(t, m.engine.Close())
	wantVerdict(t, p, limit, ha.ProbeUnknown, "closed")
	testkit.Must(t, m.Thaw())
	m.replaceEngine()
}

// TestWriteProbeOfAFullDisk imitates a full disk with an unwritable directory. The server keeps
// answering queries.
func TestWriteProbeOfAFullDisk(t *testing.T) {
	ctx, m := newPrimary(t)
	p := m.engine.WriteProbe(postgres.WriteProbeConfig{Slow: limit})
	wantVerdict(t, p, limit, ha.ProbeHealthy, "commit")
	temporary := filepath.Join(m.cfg.DataDir, "base", "pgsql_tmp")
	testkit.Must(t, os.Chmod(temporary, 0o500))
	wantVerdict(t, p, limit, ha.ProbeDead, "temporary file")
	if o := m.observe(ctx, t); !o.Answers || !o.Writable {
		t.Errorf("the server shall answer: %+v", o)
	}
	testkit.Must(t, os.Chmod(temporary, 0o700))
	wantVerdict(t, p, limit, ha.ProbeHealthy, "commit")
}
