// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres_test

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// has waits until a row has arrived.
func (m *member) has(ctx context.Context, t testing.TB, key string) {
	t.Helper()
	eventually(ctx, t, func() bool {
		found, err := m.Has(ctx, key)
		return err == nil && found
	})
}

// TestDirectoryWithOtherFiles verifies that the error names the directory and its content.
func TestDirectoryWithOtherFiles(t *testing.T) {
	needPostgres(t)
	ctx := testContext(t)
	m := newMember(t, tempDir(t), "m1")
	testkit.Must(t, os.MkdirAll(m.cfg.DataDir, 0o755))
	testkit.Must(t, os.WriteFile(filepath.Join(m.cfg.DataDir, "notes.txt"), []byte("x"), 0o600))
	want := m.cfg.DataDir + " holds no PostgreSQL database but contains notes.txt"
	if o := m.observe(ctx, t); o.Data != ha.DataForeign || !strings.Contains(o.Problem, want) {
		t.Errorf("observed: %+v; want o.Data = DataForeign and the text %q", o, want)
	}
	for name, err := range map[string]error{
		"start":  m.engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary}),
		"rejoin": m.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: ha.Upstream{Member: "m2", Address: "127.0.0.1:1"}}),
	} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s = %v, want an error with %q", name, err, want)
		}
	}
}
