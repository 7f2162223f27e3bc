// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package postgres_test

import (
	"context"
	"testing"

	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// TestFenceBlocksAClientThatOverridesReadOnly uses a server whose commits do not wait for standbys.
func TestFenceBlocksAClientThatOverridesReadOnly(t *testing.T) {
	l := newLab(t, "synchronous_commit = local")
	p := l.Primary
	l.discover(p)
	testkit.Must(l.t, l.driver.Fence(l.ctx(), l.member(p)))
	ctx, cancel := context.WithCancel(l.ctx())
	defer cancel()
	result := make(chan error, 1)
	go func() {
		_, err := p.Try(ctx, "SET default_transaction_read_only = off", "INSERT INTO t VALUES (1)")
		result <- err
	}()
	// The row is visible only if the commit has not waited.
	p.Await("SELECT EXISTS (SELECT FROM t) OR EXISTS (SELECT FROM pg_stat_activity WHERE wait_event = 'SyncRep')", "t")
	testkit.Must(l.t, l.driver.SetReadOnly(l.ctx(), l.member(p), false))
	if <-result == nil {
		t.Error("a commit on the fenced server was acknowledged, want it blocked and then disconnected")
	}
	l.wantSQL(p, "SHOW synchronous_commit", "local")
}
