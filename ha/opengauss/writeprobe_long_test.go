// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package opengauss_test

import (
	"context"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
)

func wantVerdict(t testing.TB, p ha.Probe, within time.Duration, want ha.ProbeVerdict, part string) {
	t.Helper()
	longtest.Timed(t)
	ctx, cancel := context.WithTimeout(t.Context(), within)
	defer cancel()
	began := time.Now()
	if v, detail := p.Check(ctx); v != want || !strings.Contains(detail, part) {
		t.Errorf("the probe says %v, %q; want %v and %q", v, detail, want, part)
	}
	if took := time.Since(began); took > within+2*time.Second {
		t.Fatalf("the check took %v", took)
	}
}

// TestWriteProbe runs the probe in each state of a server's lifecycle.
func TestWriteProbe(t *testing.T) {
	c := newMembers(t, 2)
	m, s := c[0], c[1]
	ctx := t.Context()
	p := m.engine.WriteProbe(opengauss.WriteProbeConfig{Slow: limit})
	if p.Name != "write" || p.Limit <= 0 || p.Uses != 0 {
		t.Errorf("WriteProbe = %+v, want the name \"write\", a positive Limit and Uses 0", p)
	}
	wantVerdict(t, p, limit, ha.ProbeUnknown, "is not running")
	if err := m.engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary}); err != nil {
		t.Fatal(err)
	}
	before, err := m.engine.Observe(ctx)
	if err != nil {
		t.Fatal(err)
	}
	wantVerdict(t, p, limit, ha.ProbeHealthy, "log and temporary file in")
	if after, err := m.engine.Observe(ctx); err != nil || after.LSN <= before.LSN {
		t.Errorf("the log grew from %v to %v, %v", before.LSN, after.LSN, err)
	}

	// Without a standby to confirm commits, clients block, but the probe does not.
	if err := m.engine.SetSync(ctx, ha.SyncSet{K: 1, Members: []ha.MemberID{"m-2"}}); err != nil {
		t.Fatal(err)
	}
	short, cancel := context.WithTimeout(ctx, 300*time.Millisecond)
	defer cancel()
	if err := m.Write(short, "waits"); err == nil {
		t.Error("a write was acknowledged without its standby")
	}
	wantVerdict(t, p, limit, ha.ProbeHealthy, "log and temporary file in")

	if err := s.engine.Start(ctx, ha.StartSpec{Mode: ha.StartStandby, Upstream: m.Upstream()}); err != nil {
		t.Fatal(err)
	}
	wantVerdict(t, s.engine.WriteProbe(opengauss.WriteProbeConfig{Slow: limit}), limit, ha.ProbeHealthy, "temporary file in")
	wantVerdict(t, m.engine.WriteProbe(opengauss.WriteProbeConfig{Slow: time.Nanosecond}), limit, ha.ProbeSuspect, "log")
	if n := m.sessions(t, "gausskit:probe"); n != 2 {
		t.Errorf("%d sessions of two probes", n)
	}

	if err := m.engine.Stop(ctx, ha.StopFast); err != nil {
		t.Fatal(err)
	}
	wantVerdict(t, p, limit, ha.ProbeUnknown, "is not running")
	if err := m.engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary}); err != nil {
		t.Fatal(err)
	}
	wantVerdict(t, p, limit, ha.ProbeHealthy, "log")
}

// TestWriteProbeOfAFrozenServer verifies that the probe fails within its timeout, uses only one
// connection however often it runs, and succeeds as soon as the server resumes.
func TestWriteProbeOfAFrozenServer(t *testing.T) {
	m := newMembers(t, 1)[0]
	if err := m.engine.Start(t.Context(), ha.StartSpec{Mode: ha.StartPrimary}); err != nil {
		t.Fatal(err)
	}
	e := m.newEngine()
	p := e.WriteProbe(opengauss.WriteProbeConfig{Slow: limit})
	wantVerdict(t, p, limit, ha.ProbeHealthy, "log")
	if err := m.Freeze(); err != nil {
		t.Fatal(err)
	}
	for range 3 {
		wantVerdict(t, p, 200*time.Millisecond, ha.ProbeDead, "no answer for")
	}
	if err := m.Thaw(); err != nil {
		t.Fatal(err)
	}
	wantVerdict(t, p, limit, ha.ProbeHealthy, "log")
	wantVerdict(t, p, limit, ha.ProbeHealthy, "log")
	if n := m.sessions(t, "gausskit:probe"); n != 1 {
		t.Errorf("%d sessions of the probe", n)
	}
	// Freeze the server again, and close the engine while it is still frozen.
	if err := m.Freeze(); err != nil {
		t.Fatal(err)
	}
	wantVerdict(t, p, 200*time.Millisecond, ha.ProbeDead, "no answer for")
	if err := e.Close(); err != nil {
		t.Fatal(err)
	}
	wantVerdict(t, p, limit, ha.ProbeUnknown, "closed")
	if err := m.Thaw(); err != nil {
		t.Fatal(err)
	}
}

// TestWriteProbeOfAFullDisk simulates a full file system with a directory in which no file can be
// created. The server answers read-only queries throughout.
func TestWriteProbeOfAFullDisk(t *testing.T) {
	m := newMembers(t, 1)[0]
	if err := m.engine.Start(t.Context(), ha.StartSpec{Mode: ha.StartPrimary}); err != nil {
		t.Fatal(err)
	}
	p := m.engine.WriteProbe(opengauss.WriteProbeConfig{Slow: limit})
	wantVerdict(t, p, limit, ha.ProbeHealthy, "log")
	temporary := m.path("base/pgsql_tmp")
	if err := os.Chmod(temporary, 0o500); err != nil {
		t.Fatal(err)
	}
	wantVerdict(t, p, limit, ha.ProbeDead, "temporary file")
	if o, err := m.engine.Observe(t.Context()); err != nil || !o.Answers || !o.Writable {
		t.Errorf("the server shall answer: %+v, %v", o, err)
	}
	if err := os.Chmod(temporary, 0o700); err != nil {
		t.Fatal(err)
	}
	wantVerdict(t, p, limit, ha.ProbeHealthy, "log")
}
