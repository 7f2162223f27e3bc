// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"cmp"
	"context"
	"io"
	"path/filepath"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/backup/check"
	"github.com/gausskit/gausskit/internal/backup/restore"
	"github.com/gausskit/gausskit/internal/engine"
)

// BackupVerify describes how `gausskit backup verify` restores the newest backup.
type BackupVerify struct {
	// Run is the absolute path and the arguments of the program that copies the newest backup into its
	// working directory. Default: the restore command of pgBackRest, if backup.run is pgBackRest.
	Run []string `json:"run,omitempty" yaml:"run,omitempty"`
	// Limit is the timeout for the program. It does not apply to WAL replay. Default 24 h.
	Limit ha.Duration `json:"limit,omitempty" yaml:"limit,omitempty"`
	// WALCommand is the restore_command that reads the WAL archive, or none to replay only the WAL in the
	// backup. Default: the restore_command that the program writes, or else that of this member.
	WALCommand string `json:"walCommand,omitempty" yaml:"walCommand,omitempty"`
	// Dir is the existing directory in which the scratch directory is created. It needs room for the
	// whole database. With openGauss and S3, backups and restores also pass through it. Default: server.runDir.
	Dir string `json:"dir,omitempty" yaml:"dir,omitempty"`
}

// scratchRestore returns the restore that a verification runs.
func (c *Config) scratchRestore() ha.Restore {
	v := &c.BackupVerify
	r := ha.Restore{Run: v.Run, Limit: cmp.Or(time.Duration(v.Limit), DefaultCopyLimit), WALCommand: v.WALCommand}
	if len(r.Run) == 0 {
		r.Run = restore.ScratchCommand(c.Backup.Run)
	}
	return r
}

func (k *checker) backupVerify() {
	v, r := &k.c.BackupVerify, k.c.scratchRestore()
	k.add(v.Dir != "" && !filepath.IsAbs(v.Dir), "backupVerify.dir", "%q: want an absolute path", v.Dir)
	k.add(v.Dir != "" && engine.ResolvesWithin(k.c.DataDir, v.Dir), "backupVerify.dir", "must be outside dataDir")
	if k.c.hasRepository() {
		k.add(v.Limit < 0, "backupVerify.limit", "%v: must not be negative", v.Limit)
		return
	}
	if len(v.Run) == 0 && v.WALCommand == "" && v.Limit == 0 {
		return
	}
	if len(r.Run) == 0 {
		k.add(true, "backupVerify.run", check.RunMissing)
		return
	}
	restore.Validate(r, func(field, format string, args ...any) {
		key := strings.NewReplacer("Restore.Run", "run", "Restore.Limit", "limit", "Restore.WALCommand", "walCommand").Replace(field)
		k.add(true, "backupVerify."+key, format, args...)
	})
}

// VerifyBackup restores the newest backup into a scratch directory on this host, replays the archived
// WAL, checks the data and removes the directory again. It reports its steps to out. It does not change
// the cluster or its archive, and needs neither the store nor a running member.
//
// The member's status then shows the result. If the backup cannot be restored or is damaged, the error
// matches [ha.ErrFailed], and the alarm backup-unusable is raised until a verification succeeds.
func (c *Config) VerifyBackup(ctx context.Context, out io.Writer) (ha.VerifiedBackup, error) {
	return check.Run(ctx, c.backups(), out)
}
