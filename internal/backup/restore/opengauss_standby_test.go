// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package restore_test

import (
	"os"
	"testing"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/internal/backup/restore"
	"github.com/gausskit/gausskit/internal/format/walfile"
	"github.com/gausskit/gausskit/internal/format/walfile/waltest"
)

// newStandby returns a data directory with a control file whose system identifier is 0.
func newStandby(t *testing.T) (dir string, s *restore.Standby) {
	dir = t.TempDir()
	shell(t, dir, `mkdir -p archive data/global data/pg_xlog data/pg_tblspc; head -c 100 /dev/zero >data/global/pg_control`)
	job := &restore.Job{DataDir: dir + "/data", RunDir: dir + "/run", Log: zap.NewNop(), Format: walfile.OpenGauss}
	job.Environment = []string{"PATH=" + os.Getenv("PATH")}
	return dir, job.Standby()
}

func TestStandbyIsPreparedFromABackup(t *testing.T) {
	began := time.Now()
	dir, s := newStandby(t)
	shell(t, dir+"/data", `mkdir -p pg_location/near/PG_9.2_1_dn; echo "7 /source/pg_location/near" >tablespace_map
echo "restore_command = 'cp /wal/%f %p'" >recovery.conf`)
	wants(t, s.Prepare(t.Context(), began, "1"), "system identifier 0, but the upstream has 1")
	wants(t, s.Prepare(t.Context(), began, "0"), "")
	if s.WALCommand != "cp /wal/%f %p" {
		t.Errorf("WALCommand = %q, want that of recovery.conf", s.WALCommand)
	}
	shell(t, dir+"/data", `test ! -e recovery.conf && test ! -e tablespace_map && test -d pg_tblspc/7/PG_9.2_1_dn
mkdir ../far; ln -s "$PWD/../far" pg_tblspc/8`)
	wants(t, s.Prepare(t.Context(), began, "0"), "no files of the tablespace with OID 8")
}

func TestStandbyFetchesOnlyWALThatContinuesItsOwn(t *testing.T) {
	for _, forked := range []bool{false, true} {
		dir, s := newStandby(t)
		s.WALCommand = "cp " + dir + "/archive/%f %p"
		archived := waltest.New(walfile.OpenGauss)
		start := archived.Commit(100)
		archived.Commit(100)
		local := archived.Clone()
		if forked {
			local.Commit(300)
		}
		archived.Commit(200)
		archived.Commit(2 * waltest.SegmentSize)
		archived.Write(t, dir+"/archive")
		local.Write(t, dir+"/data/pg_xlog")
		shell(t, dir, "cp -r data/pg_xlog before; echo 'START WAL LOCATION: "+start.String()+"' >data/backup_label")

		grown, err := s.FetchWAL(t.Context())
		if forked {
			wants(t, err, "the archive has a different segment")
			shell(t, dir, "diff -r before data/pg_xlog")
			continue
		}
		if err != nil || !grown {
			t.Fatalf("FetchWAL() = %t, %v, want more WAL", grown, err)
		}
		shell(t, dir, "diff -r -x archive_status archive data/pg_xlog")
		if grown, err := s.FetchWAL(t.Context()); err != nil || grown {
			t.Errorf("at the end of the archive, FetchWAL() = %t, %v, want no more WAL", grown, err)
		}
	}
}
