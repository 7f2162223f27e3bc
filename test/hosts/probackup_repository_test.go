// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package hosts

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/gausskit/gausskit/test/fixture"
)

// This file has the steps of TestRestoreFromADirectory that gausskit adds to gs_probackup.

// recycleChangeTracking checks that every member deletes the files in pg_cbm that no incremental backup needs.
func (n *newcomer) recycleChangeTracking() {
	primary := n.awaitFullRedundancy()
	checkpoint := func() { // a server tracks the changes up to its last checkpoint
		for _, h := range append([]*host{primary}, n.Others(primary)...) {
			n.enter(h, "gausskit sql CHECKPOINT")
		}
	}

	// A server starts a new file after 128 MiB, or on request.
	n.query("CREATE TABLE tracked AS SELECT 1 AS n")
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
	n.query("INSERT INTO tracked VALUES (2)")
	if out := n.enter(primary, "gausskit backup"); strings.Contains(strings.ToLower(out), "warning") {
		n.Error("the output of the backup has a warning, want none")
	}
	for _, file := range closed {
		n.Until("the removal of "+file, func() bool {
			n.query("INSERT INTO tracked VALUES (3)")
			checkpoint()
			n.Signal(syscall.SIGHUP, n.Hosts...) // the members then read the repository
			_, err := os.Stat(file)
			return os.IsNotExist(err)
		})
	}
	n.enter(primary, "gausskit backup")
	if backups := n.awaitBackups(3).Backups; backups[len(backups)-1].Full {
		n.Errorf("the backups are %+v, want an incremental one after the removal", backups)
	}
}

// expireBackups checks that the backups and the WAL expire, also those of the cluster from before a restore.
func (n *newcomer) expireBackups() {
	first := n.Hosts[0]
	// All backups become older than the retention period, which then needs only the last one.
	n.enter(n.awaitFullRedundancy(), `gausskit backup --full; cd /mnt/backup/orders; touch -d 2020-01-01 wal/*/*; sed -i "s/^end-time = '..../end-time = '2020/" backups/*/*/backup.control`)
	oldest := n.enter(first, "ls /mnt/backup/orders/wal/*-*/*[0-9A-F].gz | head -n 1")
	history := n.enter(first, "ls /mnt/backup/orders/wal/*-*/*.backup.gz | head -n 1")
	n.addKeys("backupRepository: {retention: 7d, verify: off}")
	n.Signal(syscall.SIGHUP, n.Hosts...)
	n.enter(first, `timeout 120 sh -c 'until [ $(ls /mnt/backup/orders/wal | wc -l) = 1 ]; do sleep 1; done'; test ! -e `+oldest+"; test ! -e "+history)
	if a := n.awaitBackups(1); len(a.Backups) != 1 {
		n.Errorf("the backups after the expiry are %v, want only the last one", a.Backups)
	}
	n.enter(n.awaitFullRedundancy(), "gausskit backup verify")
}

// interruptBackups kills an exclusive backup of openGauss, and cuts the power of all hosts during the next one.
func (n *newcomer) interruptBackups() {
	n.healthy(n.Hosts...)
	h := n.awaitFullRedundancy()
	has := func(name string) bool {
		_, err := os.Stat(h.Data + "/" + name)
		return err == nil
	}
	begin := func() *fixture.Process {
		n.Until("the end of the backup", func() bool { return !has("backup_label") })
		p := n.Spawn(n.Command(h, "backup", "--full"), n.Path("backup.log"))
		n.Until("the copy of the files", func() bool {
			begun := has("backup_label")
			copying, _ := filepath.Glob(n.Path("backup/orders/backups/*/*/page_header_map*"))
			all, _ := filepath.Glob(n.Path("backup/orders/backups/*/*/backup.control"))
			return begun && len(copying) > 0 && filepath.Dir(slices.Max(copying)) == filepath.Dir(slices.Max(all))
		})
		return p
	}
	begin().Kill()
	begin()
	n.PowerOff(n.Hosts...)
	n.Boot(n.Hosts...)
	n.hasSteps("1 2")
	n.enter(n.awaitFullRedundancy(), "gausskit backup")
	n.healthy(n.Hosts...)
}

// refuseIncompleteBackup takes a backup while the server lacks a table's file.
func (n *newcomer) refuseIncompleteBackup() {
	h := n.awaitFullRedundancy()
	before, file := len(n.awaitBackups(1).Backups), n.query("SELECT pg_relation_filepath('steps')")
	n.Must(os.Remove(h.Data + "/" + file))
	if out, code := n.Gausskit(h, "backup"); code == 0 || !strings.Contains(out, file) {
		n.Errorf("the backup exits with %d, want a failure that names %s:\n%s", code, file, out)
	}
	if after := n.awaitBackups(1).Backups; len(after) != before {
		n.Errorf("after the failure, the backups are %+v, want the earlier %d", after, before)
	}
}
