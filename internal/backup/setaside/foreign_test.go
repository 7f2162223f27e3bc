// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package setaside_test

import (
	"os/exec"
	"testing"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/internal/backup/setaside"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
)

// TestForeignDataKeepsItsTablespaces has a tablespace outside and one inside the data directory. A copy
// replaces the files in both locations.
func TestForeignDataKeepsItsTablespaces(t *testing.T) {
	dir := t.TempDir()
	run := func(script string) {
		t.Helper()
		cmd := exec.Command("sh", "-ec", script)
		cmd.Dir = dir
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("script %q failed: %v: %s", script, err, out)
		}
	}
	run(`mkdir -p data/pg_tblspc data/pg_location/near/PG_9.2_1_n cold/PG_9.2_1_n cold/PG_15_1; echo 9.2 >data/PG_VERSION
echo cold >cold/PG_9.2_1_n/table; echo near >data/pg_location/near/PG_9.2_1_n/table
ln -s $PWD/cold data/pg_tblspc/1; ln -s $PWD/data/pg_location/near data/pg_tblspc/2; ln -s $PWD/unmounted data/pg_tblspc/3`)
	if err := setaside.Foreign(dir+"/data", dir+"/run", false, atomicfile.Owner{}, zap.NewNop()); err != nil {
		t.Fatal(err)
	}
	run(`rmdir data cold/PG_15_1 cold; grep -q cold run/replaced-*/pg_tblspc/1/PG_9.2_1_n/table; grep -q near run/replaced-*/pg_tblspc/2/PG_9.2_1_n/table`)
}
