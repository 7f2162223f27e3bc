// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package main

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha/postgres"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
	"github.com/gausskit/gausskit/test/testbed"
)

// needPostgres skips the test if PostgreSQL is unavailable. Otherwise it creates a directory for
// all temporary files.
func needPostgres(t *testing.T) (dir string) {
	t.Helper()
	if _, err := postgres.FindBinaries(t.Context()); err != nil {
		longtest.Missing(t, "PostgreSQL: %v", err)
	}
	return needProcesses(t)
}

// needProcesses is like needPostgres, for tests whose servers can be simulated.
func needProcesses(t *testing.T) (dir string) {
	t.Helper()
	dir, err := os.MkdirTemp("", "gkfb") // short, because it holds Unix sockets
	if err != nil {
		t.Fatal(err)
	}
	if err := os.Chmod(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	t.Setenv("TMPDIR", dir)
	t.Cleanup(func() {
		left, err := filepath.Glob(filepath.Join(dir, "*"))
		if err != nil || len(left) > 0 {
			t.Errorf("left behind: %v, %v", left, err)
		}
		if err := testbed.RemoveAll(dir); err != nil {
			t.Error(err)
		}
	})
	return dir
}

// TestMeasure measures, in each mode, one fault that causes a takeover and one that does not.
func TestMeasure(t *testing.T) {
	needPostgres(t)
	r := runJSON(t, "-n=1", "-ttl=2s", "-hold=1s", "-faults=kill-server,kill-node")
	if len(r.Results) != 4 {
		t.Fatalf("%d results, want 4: %+v", len(r.Results), r.Results)
	}
	for _, c := range r.Results {
		taken := c.Taken // quorum mode fails over if the server does not restart within SuspectAfter
		switch {
		case c.Fault == killNode.String():
			taken = 1
		case c.Mode == "lease":
			taken = 0
		}
		if c.N != 1 || len(c.Gaps) != 1 || c.Median != c.Gaps[0] || c.Median < 0.05 || c.Taken != taken || c.Lost != 0 || c.Two != 0 {
			t.Errorf("result %+v; want one round with one gap, no lost row and no second writer", c)
		}
	}
}

// TestMeasureOpenGauss runs on the simulated gaussdb, or on the installation in GAUSSHOME.
func TestMeasureOpenGauss(t *testing.T) {
	needProcesses(t)
	r := runJSON(t, "-engine=opengauss", "-n=1", "-ttl=2s", "-hold=1s", "-modes=quorum", "-faults=kill-node,switchover")
	if len(r.Results) != 2 || r.Engine != "opengauss" || r.Home != os.Getenv("GAUSSHOME") {
		t.Fatalf("report %+v; want two results of openGauss in GAUSSHOME", r)
	}
	for _, c := range r.Results {
		if c.N != 1 || c.Taken != 1 || c.Lost != 0 || c.Two != 0 {
			t.Errorf("result %+v; want one failover, no lost row and no second writer", c)
		}
	}
}

// firstLine is a writer that cancels a context when the first line is written.
type firstLine struct{ cancel context.CancelFunc }

func (f firstLine) Write(p []byte) (int, error) {
	f.cancel()
	return len(p), nil
}

func TestInterruptLeavesNothing(t *testing.T) {
	needPostgres(t)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var out bytes.Buffer
	if code := run(ctx, []string{"-modes=lease"}, &out, firstLine{cancel}); code != exitInterrupted {
		t.Errorf("exit status %d, want %d\n%s", code, exitInterrupted, out.String())
	}
	if !strings.Contains(out.String(), "interrupted") {
		t.Errorf("output does not say that it is not all:\n%s", out.String())
	}
}

func TestPatroni(t *testing.T) {
	if os.Getenv("GAUSSKIT_TORTURE") == "" {
		t.Skip("Patroni's failovers are slow; set GAUSSKIT_TORTURE to run them")
	}
	if _, err := patroniVersion(t.Context()); err != nil {
		t.Skipf("needs Patroni: %v", err)
	}
	needPostgres(t)
	r := runJSON(t, "-n=1", "-hold=1s", "-modes=patroni-fast", "-faults=kill-server,switchover")
	if len(r.Results) != 2 || r.Results[0].Median < 0.05 || r.Results[1].Taken != 1 {
		t.Errorf("results %+v; want two, each with a failover", r.Results)
	}
}
