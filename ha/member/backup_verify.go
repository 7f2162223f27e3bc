// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/params"
	"github.com/gausskit/gausskit/internal/backup/restore"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/format/walfile"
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

const verifyRunMissing = "missing: set it to a command that copies the newest backup into its working directory, as shown in docs/operate/backup-tools.md"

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
		k.add(true, "backupVerify.run", verifyRunMissing)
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
	return c.backupVerifier().run(ctx, out)
}

// backupVerifier implements [Config.VerifyBackup].
type backupVerifier struct {
	restore    ha.Restore
	dir        string             // in which the scratch directory is created
	variables  []string           // name the cluster and the member
	repository *repositoryBackups // nil without backupRepository
	values     func() params.Set  // reads the server's parameters
	host       localHost
	sql        sqlClient
	status     statusReader
}

func (c *Config) backupVerifier() backupVerifier {
	v := backupVerifier{
		restore: c.scratchRestore(), dir: cmp.Or(c.BackupVerify.Dir, c.runDir()),
		variables: []string{"GAUSSKIT_CLUSTER=" + c.Cluster, "GAUSSKIT_MEMBER=" + string(c.Name)},
		values:    c.ServerValues, host: c.host(), sql: c.sqlClient(), status: c.statusReader(),
	}
	if c.hasRepository() {
		v.repository = c.repositoryBackups()
	}
	return v
}

func (v backupVerifier) run(ctx context.Context, out io.Writer) (ha.VerifiedBackup, error) {
	r := v.restore
	storage, err := v.host.storage()
	if err != nil {
		return ha.VerifiedBackup{}, v.host.origin.problem("storage.dssHome", "%v", err)
	}
	if len(r.Run) == 0 && v.repository == nil {
		return ha.VerifiedBackup{}, v.host.origin.problem("backupVerify.run", verifyRunMissing)
	}
	if err := restore.CheckScratchCommand(r.Run, v.host.dataDir); err != nil {
		return ha.VerifiedBackup{}, v.host.origin.problem("backupVerify.run", "%v", err)
	}
	local, err := v.host.backupServer(ctx)
	if err != nil {
		return ha.VerifiedBackup{}, err
	}
	if id, err := restore.ReadID(v.host.dataDir); err == nil { // the scratch directory has no ID yet
		r.Run, r.WALCommand = id.ExpandAll(r.Run), id.Expand(r.WALCommand)
	}
	var damage error
	if v.repository != nil {
		a, err := v.repository.readArchive(ctx)
		if err == nil {
			err = a.checkPresent(ctx, ha.Backups{})
		}
		if err != nil {
			return ha.VerifiedBackup{}, err
		}
		if r, err = a.restoreNewest(ctx, r, v.dir); err != nil {
			return ha.VerifiedBackup{}, err
		}
		damage = a.setup.Damage(ctx, a.Archive)
	}
	r.Env = slices.Concat(local.env, r.Env, v.variables)
	format, archived := walfile.PostgreSQL, ""
	if v.host.gauss {
		format = walfile.OpenGauss
	} else if archived, err = v.lastArchived(ctx, local); err != nil {
		fmt.Fprintf(out, "warning: cannot ask the primary what it has archived, so WAL that is missing at the end of the archive is not detected: %v\n", err)
	} else if archived == "" {
		fmt.Fprintln(out, "warning: the primary reports no archived WAL, so this verification cannot show that it archives to this backup's archive")
	}
	result, err := restore.Verification{Restore: r, Records: v.host.backupRecords(local.account), Account: local.account, Dir: v.dir,
		Format: format, Programs: local.bin, Superuser: local.dsn.User, Parameters: v.values().Parameters, Progress: out, Archived: archived,
		Damage: damage, Storage: storage, InPieces: storage != nil && v.repository != nil}.Run(ctx)
	if errors.Is(err, restore.ErrUnusable) {
		err = failure{err}
	}
	if err == nil {
		status, _ := v.status.read(ctx) // the verification does not need the store
		warnOfArchiveAlarms(out, append(status.ActiveAlarms(), status.AcceptedAlarms()...))
	}
	return result, err
}

// failure is an error that matches [ha.ErrFailed] without including its text.
type failure struct{ error }

func (f failure) Unwrap() []error { return []error{f.error, ha.ErrFailed} }
