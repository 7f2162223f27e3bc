// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package hosts

import (
	"testing"

	"github.com/gausskit/gausskit/test/fixture"
)

// TestBackupAfterADatabaseWasCopied changes a table while its database is in another tablespace, and moves the database back.
// The server's change tracking then has no page under the table's path. The same holds for a database that was being created.
func TestBackupAfterADatabaseWasCopied(t *testing.T) {
	fixture.OnOpenGauss(t, newNewcomer, func(n *newcomer) {
		n.startEmptyWithRepository("", "")
		primary := n.awaitFullRedundancy()
		n.awaitEndOfBackups(1)
		backUp := func(wantFull bool) {
			n.Helper()
			n.AwaitOutput(primary, 0, "backed up", "backup")
			backups := n.awaitEndOfBackups(2).Backups
			if last := backups[len(backups)-1]; last.Full != wantFull {
				n.Errorf("the last backup is %+v, want a full one: %t", last, wantFull)
			}
		}
		outside := func(statement string) {
			n.Helper()
			_, err := n.SQL(primary)("postgres", statement)
			n.Must(err)
		}
		outside("CREATE TABLESPACE away RELATIVE LOCATION 'away'")
		n.query("CREATE TABLE steps AS SELECT 1 AS n")
		backUp(false)

		outside("ALTER DATABASE orders SET TABLESPACE away")
		n.query("INSERT INTO steps VALUES (2)")
		outside("ALTER DATABASE orders SET TABLESPACE pg_default")
		backUp(true)

		target := n.query("SELECT now()")
		n.query("CREATE TABLE later AS SELECT 1 AS n")
		n.fromManual(primary, "--to", "2026-12-31 14:10:37+00", target)
		n.hasSteps("1 2")
	})
}
