// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package hosts

import (
	"os"
	"path/filepath"
	"testing"
)

// TestChangeTrackingIsRecycled checks that every member deletes the files in pg_cbm that no incremental backup needs.
func TestChangeTrackingIsRecycled(t *testing.T) {
	probackupHome(t)
	n := newNewcomer(t, "omm")
	if n == nil {
		return
	}
	n.writeFiles(" --engine opengauss --timing careful")
	n.enter(n.Hosts[0], "install -d -o omm /mnt/backup")
	n.addKeys(n.example("opengauss/opengauss-backup.md", "backupRepository"))
	n.addKeys("backupRepository: {verify: off}")
	n.Boot(n.Hosts...)
	primary := n.awaitFullRedundancy()
	n.awaitBackups(1)

	checkpoint := func() { // a server tracks the changes up to its last checkpoint
		for _, h := range append([]*host{primary}, n.Others(primary)...) {
			n.enter(h, "gausskit sql CHECKPOINT")
		}
	}

	// A server starts a new file after 128 MiB, or on request.
	n.query("CREATE TABLE steps AS SELECT 1 AS n")
	var closed []string
	for _, h := range n.Hosts {
		n.Until("a closed file in pg_cbm of "+h.Name, func() bool {
			checkpoint()
			n.enter(h, "gausskit sql 'SELECT pg_cbm_rotate_file(pg_cbm_tracked_location())'")
			files, _ := filepath.Glob(h.Data + "/pg_cbm/pg_xlog_*.cbm")
			if len(files) > 1 {
				closed = append(closed, files[0])
			}
			return len(files) > 1
		})
	}
	n.query("INSERT INTO steps VALUES (2)")
	n.enter(primary, "gausskit backup")
	for _, file := range closed {
		n.Until("the removal of "+file, func() bool {
			n.query("INSERT INTO steps VALUES (3)")
			checkpoint()
			_, err := os.Stat(file)
			return os.IsNotExist(err)
		})
	}
	n.enter(primary, "gausskit backup")
	if backups := n.awaitBackups(3).Backups; backups[len(backups)-1].Full {
		t.Errorf("the backups are %+v, want an incremental one after the removal", backups)
	}
}
