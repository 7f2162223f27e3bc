// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres"
	"github.com/gausskit/gausskit/internal/backup/setaside"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
)

// backsUpWith returns the configuration of a restored member without a server, whose backup runs a program.
func backsUpWith(t *testing.T, run ...string) *Config {
	if _, err := postgres.FindBinaries(t.Context()); err != nil {
		longtest.Missing(t, "PostgreSQL: %v", err)
	}
	dir, err := os.MkdirTemp("", "backup")
	t.Cleanup(func() { os.RemoveAll(dir) })
	c := &Config{Name: "m1", Address: "127.0.0.1:1", DataDir: filepath.Join(dir, "data")}
	if c.Backup.Run = run; os.Getuid() == 0 {
		c.Server.OSUser = "nobody"
	}
	control := filepath.Join(c.DataDir, "global/pg_control")
	if err := errors.Join(err, os.Chmod(dir, 0o755), os.MkdirAll(filepath.Dir(control), 0o755), os.WriteFile(control, bytes.Repeat([]byte{1}, 8192), 0o644),
		os.Chmod(control, 0o666), os.WriteFile(filepath.Join(c.DataDir, "gausskit.restored"), []byte("20260314-101500\n"), 0o644)); err != nil {
		t.Fatal(err)
	}
	return c
}

func TestBackupCommandReadsTheRestoreID(t *testing.T) {
	for _, run := range [][]string{{"/bin/echo", "to/$(cat gausskit.restored)"}, {"/bin/sh", "-c", "echo to/`cat gausskit.restored`"}} {
		var out strings.Builder
		if err := backsUpWith(t, run...).RunBackup(t.Context(), &out); err != nil || !strings.Contains(out.String(), "to/20260314-101500") {
			t.Errorf("%q printed %q (%v), want the restore ID", run, out.String(), err)
		}
	}
}

func TestBackupFailsIfTheDatabaseIsReplaced(t *testing.T) {
	c := backsUpWith(t, "/bin/sh", "-c", "yes 20260314-101500 | head -c 8192 > $PGDATA/global/pg_control")
	if err := c.RunBackup(t.Context(), new(strings.Builder)); !errors.Is(err, ha.ErrFailed) {
		t.Errorf("RunBackup = %v, want %v", err, ha.ErrFailed)
	}
}

func TestUndoOfARestoreWarnsOfItsArchive(t *testing.T) {
	for destination, want := range map[string]bool{"/backup/20260314-101500": true, "/backup/orders": false} {
		c := backsUpWith(t, "/bin/echo", destination)
		if risk := describeSetAside(&setaside.Plan{Undoes: "1"}, c.setAsideJob().restoreIDInUse()).Risk; strings.Contains(risk, "change it back") != want {
			t.Errorf("with backups in %s, the risk is %q", destination, risk)
		}
	}
}
