// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package postgres_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// TestCheckRestart verifies that CheckRestart finds, on a running server, the problems that would
// prevent a start. Each report must give the location and match the server's own error at startup.
func TestCheckRestart(t *testing.T) {
	ctx, m := newPrimary(t)
	testkit.Must(t, m.engine.CheckRestart(ctx))
	for _, x := range []struct{ file, line, want string }{
		{"postgresql.conf", "work_mem = 'many'", "postgresql.conf, line "},
		{"postgresql.conf", "max_wal_size = '5 parsecs'", ""}, // the engine overrides this parameter
		{"postgresql.conf", "max_conections = 300", ""},       // the engine disables this line at startup
		{"postgresql.conf", "autovacuum_max_workers = -5", "autovacuum_max_workers = '-5'"},
		{"postgresql.conf", "shared_preload_libraries = 'not_there'", "not_there is not installed"},
		{"postgresql.conf", `shared_preload_libraries = 'plpgsql, "dict_int,auto_explain"'`, "dict_int,auto_explain is not installed"},
		{"pg_hba.conf", "host all all 300.0.0.1/32 trust", "pg_hba.conf, line "},
		{"postgresql.conf", "shared_preload_libraries = 'auto_explain, $libdir/pgoutput'", ""},
		{"postgresql.conf", "max_locks_per_transaction = 80 # needs a restart", ""},
	} {
		path := filepath.Join(m.cfg.DataDir, x.file)
		text, err := os.ReadFile(path)
		testkit.Must(t, err)
		m.addLine(t, x.file, x.line)
		err = m.engine.CheckRestart(ctx)
		if found := errors.Is(err, ha.ErrWouldNotStart); found != (x.want != "") || found && !strings.Contains(err.Error(), x.want) {
			t.Errorf("CheckRestart with %q = %v, want ErrWouldNotStart with %q (no such error if that is empty)", x.line, err, x.want)
		}
		testkit.Must(t, m.engine.Stop(ctx, ha.StopFast))
		if err := m.engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary}); (err != nil) != (x.want != "") {
			t.Errorf("%s: the start: %v", x.line, err)
		}
		testkit.Must(t, os.WriteFile(path, text, 0o600))
		testkit.Must(t, m.engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary}))
	}
}
