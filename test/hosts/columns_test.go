// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package hosts

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/gausskit/gausskit/test/fixture"
)

// TestColumnTablesSurviveAPowerLoss covers files that openGauss's replay does not sync, first while the manager does, and
// then after they were lost.
func TestColumnTablesSurviveAPowerLoss(t *testing.T) {
	fixture.OnOpenGauss(t, newLabOn, (*lab).loseColumnFiles)
}

func (l *lab) loseColumnFiles() {
	fixture.Programs(l, "filefrag") // Debian: e2fsprogs
	l.AddDisks()
	l.create()
	primary := l.awaitFullRedundancy()
	standby := l.Others(primary)[0]
	l.onSocket(primary, "CREATE TABLE facts (n int) WITH (orientation = column); INSERT INTO facts SELECT generate_series(1, 1000)")
	partition := l.onSocket(primary, `SELECT pg_partition_filepath(oid) FROM pg_partition
WHERE parentid = 'untidy.near_columnparts'::regclass AND relname = 'high'`) + "_C2.0"
	file := filepath.Join(standby.Data, l.onSocket(primary, "CHECKPOINT; SELECT pg_relation_filepath('facts')")+"_C1.0")
	l.Expect(primary, 0, "passed", "verify", "--table", "facts") // waits for the replay
	l.Await("the column file on the disk", func() error {
		extents, err := exec.Command("filefrag", "-v", file).CombinedOutput()
		if err != nil || strings.Contains(string(extents), "delalloc") {
			return fmt.Errorf("%s (error: %v)", extents, err)
		}
		return nil
	})
	l.onSocket(primary, "CHECKPOINT")
	l.Stop(syscall.SIGTERM, standby) // its restartpoint passes the insertion
	l.PowerOff(standby)
	l.Boot(standby)
	l.awaitFullRedundancy()
	l.Expect(primary, 0, "passed", "verify", "--table", "facts")

	l.Stop(syscall.SIGTERM, standby)
	l.Must(os.Truncate(file, 0))
	l.Must(os.Remove(filepath.Join(standby.Data, partition)))
	l.Boot(standby)
	l.awaitFullRedundancy()
	l.Expect(primary, 7, "truncated-file", "verify", "--quick")
	l.Expect(primary, 7, "missing-file", "verify")
	l.AwaitOutput(primary, 7, "data-damaged", "status", "--check")
	l.Expect(primary, 0, "done", "reinit", standby.Name, "--yes")
	l.AwaitOutput(primary, 0, "", "status", "--check")
	l.alterColumnTables(primary)
	l.app.Stop() // openGauss compares each table as a whole, and therefore only without writes
	l.Expect(primary, 0, "passed", "verify")
}

// alterColumnTables replaces and removes column files, which must not look like damage.
func (l *lab) alterColumnTables(primary *host) {
	const partitions = "PARTITION BY RANGE (n) (PARTITION low VALUES LESS THAN (500), PARTITION high VALUES LESS THAN (MAXVALUE))"
	for i, change := range []string{
		"ALTER TABLE @ DROP COLUMN body",
		"ALTER TABLE @ ADD COLUMN extra float DEFAULT random()",
		"ALTER TABLE @ ALTER COLUMN body TYPE varchar(40)",
		"ALTER TABLE @ SET TABLESPACE near",
		"TRUNCATE @",
		"DELETE FROM @ WHERE n > 100",
		"BEGIN; INSERT INTO @ SELECT * FROM @; ROLLBACK",
		"VACUUM FULL @",
	} {
		for j, layout := range []string{"", partitions} {
			table := fmt.Sprintf("altered_%d_%d", i, j)
			l.onSocket(primary, fmt.Sprintf(`CREATE TABLE %[1]s (n int, body text, same int, absent int) WITH (orientation = column) %[2]s;
INSERT INTO %[1]s SELECT n, md5(n::text), 1, NULL FROM generate_series(1, 1000) n`, table, layout))
			statement := strings.ReplaceAll(change, "@", table)
			if layout != "" {
				statement = strings.Replace(statement, "SET TABLESPACE", "MOVE PARTITION low TABLESPACE", 1)
			}
			l.onSocket(primary, statement)
		}
	}
}
