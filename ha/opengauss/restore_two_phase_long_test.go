// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package opengauss_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/testinfra/twophase"
)

// TestRealRestoreStopsBeforeTwoPhaseCommits restores one backup to the moments around prepared transactions.
func TestRealRestoreStopsBeforeTwoPhaseCommits(t *testing.T) {
	ctx, base := t.Context(), testDir(t)
	archive, backup := filepath.Join(base, "wal"), filepath.Join(base, "backup")
	noError(t, os.Mkdir(archive, 0o700), os.Chmod(archive, 0o777))
	source := realMembers(t, 1, map[string]string{"max_prepared_transactions": "5", "archive_mode": "on", "archive_command": "cp %p " + archive + "/%f"})[0]
	noError(t, source.engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary}))
	conn, err := source.connect(ctx)
	noError(t, err)
	_, err = conn.Exec(ctx, "SELECT pg_start_backup('test', true)") // the backup ends with its session
	noError(t, err)
	const copyFiles = `mkdir "$1"; tar -C "$0" --exclude='*.ready' -c . | tar -C "$1" -x` // the files change meanwhile
	noError(t, exec.CommandContext(ctx, "/bin/sh", "-ec", copyFiles, source.cfg.DataDir, backup).Run())
	_, err = conn.Exec(ctx, "SELECT pg_stop_backup()")
	noError(t, err)
	taken := time.Now()
	await(t, "a later second than the backup's", func() bool { return time.Since(taken) > time.Second })
	moments := twophase.Write(t, conn, "pg_switch_xlog")
	moments = append(moments, twophase.Moment{Name: "end of the archive", State: twophase.State(t, conn)})
	noError(t, conn.Close(ctx))
	await(t, "the archive", func() bool {
		waiting, err := filepath.Glob(source.cfg.DataDir + "/pg_xlog/archive_status/*.ready")
		return err == nil && waiting == nil
	})
	noError(t, source.engine.Stop(ctx, ha.StopImmediate), os.RemoveAll(source.cfg.DataDir))

	for i, moment := range moments {
		t.Run(moment.Name, func(t *testing.T) {
			cfg := config("m-1", filepath.Join(testDir(t), fmt.Sprint("r", i)), freePort(t), nil)
			cfg.Parameters = map[string]string{"max_prepared_transactions": "5"}
			// The server of an interrupted restore leaves its lock file, whose process ID may be in use.
			const fetch = `cp -a "$0/." .; sleep 10 </dev/null >/dev/null 2>&1 & printf '%d\n%s\n' $! "$PWD" >"$1"`
			lock := fmt.Sprintf("%s.run/.s.PGSQL.%d.lock", cfg.DataDir, cfg.Port)
			cfg.Restore = ha.Restore{Run: []string{"/bin/sh", "-ec", fetch, backup, lock}, WALCommand: "cp " + archive + "/%f %p", Time: moment.Time}
			m := newMember(t, cfg)
			noError(t, m.engine.Init(ctx))
			noError(t, m.engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary}))
			restored, err := m.connect(ctx)
			noError(t, err)
			defer restored.Close(ctx)
			var late int
			noError(t, restored.QueryRow(ctx, "SELECT count(*) FROM pg_prepared_xacts WHERE gid = 'late'").Scan(&late))
			if late != 0 {
				t.Error("the restored database has a transaction that was prepared after the target")
			}
			if got := twophase.Restored(t, restored); got != moment.State {
				t.Errorf("the restored database has %q, want %q", got, moment.State)
			}
			end := m.awaitObservation(t, "the end of the restore", func(o ha.Observation) bool { return o.Backups.Restored.LSN != 0 }).Backups.Restored
			last := time.Unix(0, end.LastCommit)
			followsCommit := i > 0 && moments[i-1].Name != "rollback prepared"
			if (followsCommit && !last.After(moments[i-1].Time)) || (!moment.Time.IsZero() && last.After(moment.Time)) {
				t.Errorf("the restore reports its end at %s, want the last commit before %v", end, moment.Time)
			}
		})
	}
}
