// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package main

import (
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha/postgres"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
)

func needPostgres(t *testing.T) {
	t.Helper()
	if _, err := postgres.FindBinaries(t.Context()); err != nil {
		longtest.Missing(t, "PostgreSQL: %v", err)
	}
}

// walkProcess is like walkJSON but runs a separate process, and checks that it leaves nothing
// behind.
func walkProcess(t *testing.T, args ...string) ([]event, result) {
	t.Helper()
	p := startProgram(t, append(args, "-json")...)
	out, err := io.ReadAll(p.out)
	if err != nil {
		t.Error(err)
	}
	code := p.end().ExitCode()
	checkNothingLeft(t, p.dir)
	return walked(t, code, string(out), p.errs.String())
}

func TestWalkthroughOnPostgreSQL(t *testing.T) {
	needPostgres(t)
	for _, mode := range []string{modeQuorum, modeLease} {
		t.Run(mode, func(t *testing.T) {
			t.Parallel()
			events, r := walkProcess(t, "-engine=postgres", "-ttl=2s", "-mode="+mode)
			checkWalk(t, events, r)
			if r.Engine != enginePostgres || r.Mode != mode || r.Lost != 0 {
				t.Errorf("result: %+v; want PostgreSQL in the requested mode, and no lost row", r)
			}
			logSteps(t, r)
		})
	}
}

func logSteps(t *testing.T, r result) {
	t.Helper()
	for _, s := range r.Steps {
		t.Logf("%-44s %6.3f s, %d acknowledged", s.Event, s.GapSeconds, s.Acknowledged)
	}
}

// TestWalkOpenGauss runs on the simulated gaussdb, or on the installation in GAUSSHOME.
func TestWalkOpenGauss(t *testing.T) {
	t.Parallel()
	events, r := walkProcess(t, "-engine=opengauss", "-ttl=2s")
	checkWalk(t, events, r)
	if r.Engine != engineOpenGauss || r.Mode != modeQuorum || r.Lost != 0 {
		t.Errorf("result: %+v; want openGauss in quorum mode, and no lost row", r)
	}
	says := slices.ContainsFunc(events, func(e event) bool { return e.What == kindNote && strings.Contains(e.Text, "GAUSSHOME") })
	if !says {
		t.Error("it does not say which gaussdb it is")
	}
	logSteps(t, r)
}
