// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package opengauss_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/testinfra/gaussdbsim/server"
)

// deafen makes a server wait for its sessions at the next shutdown, as a real server does for a
// session that is still being established.
func (m *member) deafen(t *testing.T) {
	t.Helper()
	if !shared.simulated {
		t.Skip("needs the simulator: on a real server, the fault depends on timing")
	}
	if err := os.WriteFile(filepath.Join(m.cfg.DataDir, server.DeafSessions), nil, 0o644); err != nil {
		t.Fatal(err)
	}
}

// TestOwnSessionsDoNotBlockShutdown verifies that a clean shutdown completes even if the server
// waits for the sessions that the engine keeps open.
func TestOwnSessionsDoNotBlockShutdown(t *testing.T) {
	m := newMembers(t, 2)[0]
	ctx, cancel := context.WithTimeout(t.Context(), limit)
	defer cancel()
	err := m.engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary})
	o, oerr := m.engine.Observe(ctx)
	if err := errors.Join(err, oerr); err != nil || !o.Answers {
		t.Fatalf("Observe = %+v, %v; want a server that responds", o, err)
	}
	m.deafen(t)
	if err := m.engine.Stop(ctx, ha.StopFast); err != nil {
		t.Error(err)
	}
}

// TestSessionDoesNotBlockStandbyRestart verifies that an application's session does not block
// a required restart of a standby.
func TestSessionDoesNotBlockStandbyRestart(t *testing.T) {
	c := newMembers(t, 2)
	ctx, cancel := context.WithTimeout(t.Context(), 2*limit)
	defer cancel()
	c.pair(t)
	conn, err := c[1].connect(ctx)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close(context.WithoutCancel(ctx))
	c[1].deafen(t)
	c[1].engine.SetPatience(2 * time.Second)
	if err := c[1].engine.Rejoin(ctx, ha.RejoinSpec{Upstream: c[0].Upstream(), Copy: true}); err != nil {
		t.Error(err)
	}
}
