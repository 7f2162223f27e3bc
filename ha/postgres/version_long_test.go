// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package postgres_test

import (
	"fmt"
	"testing"

	"github.com/gausskit/gausskit/ha/postgres"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
)

func TestWaitEventNamesMatchTheServer(t *testing.T) {
	if release() < 17 {
		longtest.NeedsNewer(t, "pg_wait_events needs PostgreSQL 17")
	}
	ctx, m := newPrimary(t)
	for name, want := range postgres.WaitNames(release()) {
		if got := m.ask(ctx, t, "SELECT (count(*) > 0)::text FROM pg_wait_events WHERE '"+name+"' IN (type, name)"); got != fmt.Sprint(want) {
			t.Errorf("pg_wait_events has %s: %s, want %v", name, got, want)
		}
	}
}
