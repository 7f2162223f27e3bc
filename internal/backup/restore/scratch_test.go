// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package restore_test

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/backup/restore"
	"github.com/gausskit/gausskit/internal/host/command"
)

func TestScratchCommand(t *testing.T) {
	for backup, want := range map[string]string{
		"/usr/bin/pgbackrest --stanza=orders backup":                                                       "/usr/bin/pgbackrest --stanza=orders restore",
		"/usr/bin/pgbackrest --type=full --repo1-retention-full=2 --repo1-path /b --pg1-path=/data backup": "/usr/bin/pgbackrest --repo1-path /b restore",
		"/usr/bin/pg_basebackup -D /backup":                                                                "",
	} {
		if got := strings.Join(restore.ScratchCommand(strings.Fields(backup)), " "); got != want {
			t.Errorf("%s: got %q, want %q", backup, got, want)
		}
	}
	for line, refused := range map[string]bool{
		"cp -a /backup/. .": false, "cp -a /srv/data.backup/. .": false, "cp -a /backup/srv/data/. .": false,
		"cp -a /backup/. /srv/data": true, "tar -xf b.tar -C/srv/data/": true, "restore --to='/srv/data'": true, "pgbackrest restore --tablespace-map=a=/b": true,
	} {
		if err := restore.CheckScratchCommand([]string{"/bin/sh", "-c", line}, "/srv/data"); (err != nil) != refused {
			t.Errorf("%s: got %v, want a refusal: %v", line, err, refused)
		}
	}
}

// shell runs a script in a directory.
func shell(t *testing.T, dir, script string) {
	t.Helper()
	cmd := exec.Command("sh", "-ec", script)
	cmd.Dir = dir
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("script %q failed: %v: %s", script, err, out)
	}
}

// tarBackup creates the files of "pg_basebackup --format=tar" in the directory backup.
const tarBackup = `mkdir -p backup data files/global files/pg_tblspc files/pg_wal wal space/PG_15_1
head -c 100 /dev/zero >files/global/pg_control; echo "16384 $PWD/odd space" >files/tablespace_map; echo wal >wal/segment; echo rows >space/PG_15_1/table
tar -C files -cf backup/base.tar .; tar -C wal -cf backup/pg_wal.tar .; tar -C space -cf backup/16384.tar .
`

func TestTarBackupIsUnpacked(t *testing.T) {
	for _, c := range []struct{ name, then, program, failure string }{
		{name: "plain"},
		{name: "gzip", then: "gzip backup/*", program: "gzip"},
		{name: "zstd", then: "zstd -q --rm backup/*", program: "zstd"},
		{name: "lz4", then: "lz4 -qm --rm backup/*", program: "lz4"},
		{name: "tablespace missing", then: "rm backup/16384.tar", failure: "has no file 16384.tar"},
		{name: "truncated", then: "truncate -s 1100 backup/16384.tar", failure: "16384.tar is incomplete"},
		{name: "files that a copy has set aside", then: "mkdir -p 'odd space/replaced-20260314T094500Z-M7TQ'"},
		{name: "directory in use", then: "mkdir 'odd space'; touch 'odd space/other'", failure: "is not empty"},
	} {
		t.Run(c.name, func(t *testing.T) {
			if _, err := exec.LookPath(c.program); c.program != "" && err != nil {
				t.Skipf("needs a program that is not installed: %v", err)
			}
			dir := t.TempDir()
			shell(t, dir, tarBackup+c.then)
			j := &restore.Job{Restore: ha.Restore{Run: []string{"/bin/cp", "-a", dir + "/backup/.", "."}}, DataDir: dir + "/data", RunDir: dir + "/run",
				Environment: []string{"PATH=" + os.Getenv("PATH")}, Log: zap.NewNop()}
			wants(t, j.Do(t.Context(), func(context.Context) error { return nil }), c.failure)
			if c.failure != "" {
				return
			}
			shell(t, dir, `grep -q rows data/pg_tblspc/16384/PG_15_1/table; grep -q rows "odd space/PG_15_1/table"; grep -q wal data/pg_wal/segment; ! ls data/*.tar*`)
			if got := restore.KnownTablespaces(j.RunDir); !slices.Equal(got, []string{dir + "/odd space/PG_"}) {
				t.Errorf("got the known tablespaces %q, want the unpacked one", got)
			}
		})
	}
}

// TestVerificationStaysInItsDirectory has commands that leave a way out of the scratch directory.
func TestVerificationStaysInItsDirectory(t *testing.T) {
	for script, want := range map[string]string{
		"cp -a $0/files/. .": "did not restore the tablespace 16384",
		"cp -a $0/files/. .; ln -s $0/space pg_tblspc/16384":                   "outside the scratch directory",
		"cp -a $0/files/. .; rm -r tablespace_map pg_wal; ln -s $0/wal pg_wal": "outside the scratch directory",
		"cp -al $0/files/. .; rm tablespace_map":                               "is a hard link",
		"cp -a $0/backup/. .":                                                  "PG_VERSION", // it was unpacked, and is not a database
	} {
		dir := t.TempDir()
		shell(t, dir, tarBackup)
		records := restore.Records{DataDir: dir + "/data", RunDir: dir + "/run"}
		_, err := restore.Verification{Restore: ha.Restore{Run: []string{"/bin/sh", "-ec", script, dir}}, Records: records, Dir: dir}.Run(t.Context())
		if wants(t, err, want); !errors.Is(err, restore.ErrUnusable) || !strings.Contains(records.Read().Failed.Cause, want) {
			t.Errorf("%s: got %v and the record %+v, want a recorded failure", script, err, records.Read())
		}
		shell(t, dir, `! ls -d gausskit-verify-*; [ ! -e "odd space" ]`)
	}
}

// TestHangingShutdownIsRepeated has a temporary server that ignores its first shutdown request, as
// openGauss can.
func TestHangingShutdownIsRepeated(t *testing.T) {
	const server = `if [ -e started ]; then trap 'touch clean; exit' INT; else trap '' INT; echo 'LOG:  redo done at 0/2000100'; fi
touch started; echo $$ >postmaster.pid; echo 'LOG:  database system is ready to accept connections'
while sleep 0.05; do :; done`
	dir := t.TempDir()
	j := &restore.Job{DataDir: dir, RunDir: dir, Log: zap.NewNop()}
	replay, err := j.RunUntilReady(t.Context(), command.Cmd{Path: "/bin/sh", Args: []string{"-c", server}, Env: []string{"PATH=/usr/bin:/bin"}}, 500*time.Millisecond)
	if _, serr := os.Stat(filepath.Join(dir, "clean")); err != nil || serr != nil || replay.End != 0x2000100 {
		t.Errorf("got the end %v and %v, %v; want the end of the first run and a clean shutdown", replay.End, err, serr)
	}
}
