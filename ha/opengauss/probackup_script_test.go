// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss_test

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// TestProbackupScript checks the arguments that the manual's restore script passes to the tool.
func TestProbackupScript(t *testing.T) {
	page, err := os.ReadFile("../../docs/opengauss/opengauss-backup.md")
	dir := t.TempDir()
	for name, text := range map[string]string{
		"SA/backup.control": "status = OK", "SB/backup.control": "status = OK", "SC/backup.control": "status = ERROR",
		"SB/database/tablespace_map": "16385 /old/pg_location/ts1\n16386 /mnt/ts2",
		"S9/backup.control":          "status = OK\nexternal-dirs = '/mnt/ts2'",
		"S9/database/tablespace_map": "16386 /mnt/ts2",
	} {
		path := filepath.Join(dir, "backups/orders", name)
		err = errors.Join(err, os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(text+"\n"), 0o644))
	}
	if err != nil {
		t.Fatal(err)
	}
	script, _, _ := strings.Cut(string(page)[strings.Index(string(page), "set -eu\ncatalog="):], "```")
	script = strings.NewReplacer("/mnt/backup/catalog", dir, "exec gs_probackup", "echo").Replace(script)
	const external = " --external-mapping=/none=/none --skip-external-dirs"
	for _, c := range []struct{ id, scratch, want string }{
		{"", "/spaces", "-i SB -T /old/pg_location/ts1=/new/pg_location/ts1 -T /mnt/ts2=/spaces/16386" + external},
		{"", "", "-i SB -T /old/pg_location/ts1=/new/pg_location/ts1 -T /mnt/ts2=/mnt/ts2" + external},
		{"S9", "/spaces", "-i S9 -T /mnt/ts2=/spaces/16386 --external-mapping=/mnt/ts2=/spaces/16386"},
		{"S9", "", "-i S9 -T /mnt/ts2=/mnt/ts2 --external-mapping=/mnt/ts2=/mnt/ts2"},
		{"SA", "", "-i SA"},
	} {
		cmd := exec.CommandContext(t.Context(), "/bin/sh", "-c", script, "restore.sh", c.id)
		cmd.Env = append(os.Environ(), "PGDATA=/new", "GAUSSKIT_TABLESPACE_DIR="+c.scratch)
		if out, err := cmd.CombinedOutput(); err != nil || !strings.HasSuffix(string(out), "-D /new "+c.want+"\n") {
			t.Errorf("case %+v: the script runs %s, %v", c, out, err)
		}
	}
}
