// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// archive is a WAL archive directory. It is used with the archive_command from PostgreSQL's manual,
// which refuses to overwrite files.
type archive struct{ dir string }

func newArchive(t testing.TB, base string) archive {
	t.Helper()
	a := archive{filepath.Join(base, "archive")}
	testkit.Must(t, os.Mkdir(a.dir, 0o777))
	testkit.Must(t, os.Chmod(a.dir, 0o777)) // the servers run as another user
	return a
}

// use enables archiving on a member and, optionally, restoring from the archive.
func (a archive) use(m *member, fetch bool) {
	m.t.Helper()
	m.cfg.Parameters["archive_mode"] = "on"
	m.cfg.Parameters["archive_command"] = fmt.Sprintf("test ! -e %[1]s/away && test ! -f %[1]s/%%f && cp %%p %[1]s/%%f", a.dir)
	if fetch {
		m.cfg.Parameters["restore_command"] = fmt.Sprintf("cp %s/%%f %%p", a.dir)
	}
	m.replaceEngine()
}

// waiting lists the files that a member's archiver has not archived yet.
func (m *member) waiting(t testing.TB) []string {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(m.cfg.DataDir, "pg_wal", "archive_status", "*.ready"))
	testkit.Must(t, err)
	for i := range files {
		files[i] = strings.TrimSuffix(filepath.Base(files[i]), ".ready")
	}
	return files
}
