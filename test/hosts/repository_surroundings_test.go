// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package hosts

import (
	"strings"
	"testing"

	"github.com/gausskit/gausskit/test/fixture"
)

// TestBackupsInAnUntidyEnvironment takes backups despite a host's time zone, a damaged archive and the cluster's timeouts.
func TestBackupsInAnUntidyEnvironment(t *testing.T) {
	fixture.Programs(t, "pgbackrest")
	n := newNewcomer(t, fixture.PostgreSQL)
	if n == nil {
		return
	}
	n.writeFiles("")
	n.enter(n.Hosts[0], "install -d -o postgres /mnt/backup")
	n.addKeys(n.Replace(n.example(repositoryManual, "location: /mnt"), "14d", "14d, verify: off"))
	n.Boot(n.Hosts...)
	primary := n.awaitFullRedundancy()
	n.awaitBackups(1)
	n.enter(primary, "gausskit backup") // it waits until the member has released the repository

	// Release 0.5.0 labeled its backups with the host's local time.
	n.enter(primary, "TZ=CST-8 runuser -u postgres -- sh "+primary.Data+".run/pgbackrest.sh backup")
	n.enter(primary, "gausskit backup; gausskit backup --full")

	n.enter(primary, "cd /mnt/backup/orders; install -d -o postgres backup/1 archive/1; install -o postgres /dev/null backup/1/backup.info")
	n.sees(primary, "gausskit backup list", "cannot read the archive 1")
	n.enter(primary, "gausskit backup verify")

	// The member's own queries outlast this timeout.
	n.query("ALTER DATABASE postgres SET statement_timeout = 1")
	n.enter(primary, "gausskit backup")
	n.query("ALTER DATABASE postgres RESET statement_timeout")

	// The start of a backup waits for the checkpointer, which is suspended until the timeout has passed.
	n.query("ALTER ROLE postgres SET statement_timeout = '3s'")
	checkpointer := strings.TrimSpace(n.query("SELECT pid FROM pg_stat_activity WHERE backend_type = 'checkpointer'"))
	n.enter(primary, "kill -STOP "+checkpointer)
	backup := n.Command(primary, "backup")
	var out strings.Builder
	backup.Stdout, backup.Stderr = &out, &out
	n.Must(backup.Start())
	n.Until("a statement of the backup that outlasts the timeout", func() bool {
		return n.query("SELECT count(*) FROM pg_stat_activity WHERE application_name LIKE 'pgBackRest%' AND state = 'active' "+
			"AND now() - query_start > '4s'") == "1"
	})
	n.enter(primary, "kill -CONT "+checkpointer)
	if err := backup.Wait(); err != nil {
		t.Errorf("the backup has failed: %v\n%s", err, &out)
	}
	n.healthy(n.Hosts...)
}
