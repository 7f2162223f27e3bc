// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package postgres_test

import (
	"context"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// disableChecksums stops the server and turns its data checksums off.
func (m *member) disableChecksums(ctx context.Context, t testing.TB) {
	t.Helper()
	testkit.Must(t, m.engine.Stop(ctx, ha.StopFast))
	if out, err := m.command(ctx, t, "pg_checksums", "--disable", "--no-sync", "-D", m.cfg.DataDir).CombinedOutput(); err != nil {
		t.Fatalf("pg_checksums: %v: %s", err, out)
	}
}

// pg_rewind copies the upstream's control file, which would turn verification on for pages that have no
// valid checksum.
func TestRewindOfMemberWithoutChecksums(t *testing.T) {
	ctx, old, heir := newPair(t)
	old.disableChecksums(ctx, t)
	old.start(ctx, t)
	old.exec(ctx, t, "CREATE TABLE untouched AS SELECT generate_series(1, 1000) n", "VACUUM FREEZE untouched", "CHECKPOINT", "INSERT INTO rows VALUES ('a')")
	heir.has(ctx, t, "a")
	eventually(ctx, t, func() bool {
		w, _ := heir.observe(ctx, t).Warnings.Get("checksums-differ")
		return strings.Contains(w.Text, "m2 has data checksums, but m1 has none")
	})
	testkit.Must(t, heir.engine.Detach(ctx))
	testkit.Must(t, old.Write(ctx, "lost"))
	testkit.Must(t, old.engine.Stop(ctx, ha.StopFast))
	testkit.Must(t, heir.engine.Promote(ctx, ha.PromoteSpec{Term: 2}))
	testkit.Must(t, heir.Write(ctx, "new"))
	testkit.Must(t, old.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: heir.Upstream()}))
	old.has(ctx, t, "new")
	if got := old.ask(ctx, t, "SELECT count(*)::text FROM untouched"); got != "1000" {
		t.Errorf("the rejoined member has %s rows, want 1000", got)
	}
}
