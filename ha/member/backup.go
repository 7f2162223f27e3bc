// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"context"
	"fmt"
	"io"
	"slices"

	"github.com/gausskit/gausskit/ha/member/internal/clocks"
	"github.com/gausskit/gausskit/internal/backup"
	"github.com/gausskit/gausskit/internal/backup/archiver"
	"github.com/gausskit/gausskit/internal/backup/schedule"
	"github.com/gausskit/gausskit/internal/backup/take"
)

func (k *checker) backupSchedule() {
	if text := k.c.BackupSchedule; text != "" {
		_, err := schedule.Parse(text)
		k.add(err != nil, "backupSchedule", "%q: %v", text, err)
		k.add(len(k.c.Backup.Run) == 0 && !k.c.hasRepository(), "backupSchedule", "needs backup.run")
	}
}

// RunBackup runs the program in [Config].Backup on this host, as the server's user, and copies its
// output to out. The args are appended to the configured arguments. PGHOST, PGPORT, PGUSER and PGDATA
// refer to this member's server, whatever its role. The member's status then shows the time of the backup.
//
// On a primary, RunBackup checks that the member has not been replaced. If it cannot confirm that, the error
// matches [ha.ErrRefused] before the program has run, and [ha.ErrFailed] afterward. It also refuses on a
// member whose rejoin is held.
//
// In a restored cluster, RunBackup refuses a command that lacks the restore ID, because such a
// command may have been copied from the source cluster and would write to that cluster's backups.
//
// With [Config].BackupRepository, RunBackup works only on the primary. It takes an incremental backup, unless a
// full one is due or the argument is --type=full. If that backup has damaged pages, the error matches [ha.ErrFailed].
// If the repository lacks the cluster's last backup, RunBackup refuses unless an argument is --start-over, and if other hosts
// own the archive, unless one is --take-over. With --drop-future, it deletes the backups that are dated in the future.
func (c *Config) RunBackup(ctx context.Context, out io.Writer, args ...string) error {
	if !c.hasRepository() {
		return take.Run(ctx, c.backups(), out, args)
	}
	var clock clocks.Verdict
	if source, err := c.clockSource(); err == nil { // the connection to the store reports the same error
		clock = source.compareOnce(ctx, c.statusReader())
	}
	if clock.State == clocks.Wrong || (clock.Contradicted() && slices.Contains(args, take.DropFuture)) {
		return backup.Refusal(fmt.Errorf("member: backup: %v, and a restore chooses a backup by its date; correct the clock", clock))
	}
	return take.Run(ctx, c.backups(), out, args)
}

// ArchiveCommand is the result of [ArchiveHelper]. With the zero value, a shell script archives instead, which is slower.
type ArchiveCommand struct{ command archiver.Command }

// ArchiveHelper returns the command with which an openGauss server starts this program to store a WAL segment in
// [Config].BackupRepository. In such a process, it does not return. Call it at the beginning of main, before opening or starting anything.
//
// The server needs no running manager for that. It uses the shell script if its user cannot run the program's file, and
// from the replacement of that file until the manager restarts.
func ArchiveHelper() ArchiveCommand { return ArchiveCommand{archiver.Helper()} }
