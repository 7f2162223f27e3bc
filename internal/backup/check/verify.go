// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package check

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/backup"
	"github.com/gausskit/gausskit/internal/backup/archivesetup"
	"github.com/gausskit/gausskit/internal/backup/repository"
	"github.com/gausskit/gausskit/internal/backup/restore"
)

// RunMissing is the problem of a member file that needs backupVerify.run.
const RunMissing = "missing: set it to a command that copies the newest backup into its working directory, as shown in docs/operate/backup-tools.md"

// Run verifies the newest backup as "gausskit backup verify" does, and records the result.
func Run(ctx context.Context, m *backup.Member, out io.Writer) (ha.VerifiedBackup, error) {
	r := m.Verification
	storage, err := m.Storage()
	if err != nil {
		return ha.VerifiedBackup{}, m.Host.Problem("storage.dssHome", "%v", err)
	}
	if len(r.Run) == 0 && !m.HasRepository() {
		return ha.VerifiedBackup{}, m.Host.Problem("backupVerify.run", RunMissing)
	}
	if err := restore.CheckScratchCommand(r.Run, m.DataDir); err != nil {
		return ha.VerifiedBackup{}, m.Host.Problem("backupVerify.run", "%v", err)
	}
	local, err := m.Host.Server(ctx)
	if err != nil {
		return ha.VerifiedBackup{}, err
	}
	if id, err := restore.ReadID(m.DataDir); err == nil { // the scratch directory has no ID yet
		r.Run, r.WALCommand = id.ExpandAll(r.Run), id.Expand(r.WALCommand)
	}
	var damage error
	if m.HasRepository() {
		a, err := m.ReadArchive(ctx)
		if err == nil {
			err = a.CheckPresent(ctx, ha.Backups{})
		}
		if err != nil {
			return ha.VerifiedBackup{}, err
		}
		if r, err = restoreNewest(ctx, a, r); err != nil {
			return ha.VerifiedBackup{}, err
		}
		damage = a.Setup.Damage(ctx, a.Archive)
	}
	r.Env = slices.Concat(local.Env, r.Env, []string{"GAUSSKIT_CLUSTER=" + m.Cluster, "GAUSSKIT_MEMBER=" + string(m.Name)})
	archived := m.Engine.LastArchived(ctx, m, local, out)
	result, err := restore.Verification{Restore: r, Records: m.Records(local.Account), Account: local.Account, Dir: m.Scratch(),
		Format: m.Engine.Traits().Format, Programs: local.BinDir, Superuser: local.Superuser, Parameters: m.Host.ServerValues().Parameters,
		Progress: out, Archived: archived, Damage: damage, Storage: storage, InPieces: storage != nil && m.HasRepository()}.Run(ctx)
	if errors.Is(err, restore.ErrUnusable) {
		err = backup.Failure(err)
	}
	if err == nil {
		status, _ := m.Host.Status(ctx) // the verification does not need the store
		warnOfArchiveAlarms(out, append(status.ActiveAlarms(), status.AcceptedAlarms()...))
	}
	return result, err
}

// restoreNewest completes the restore of a verification with the commands for the newest usable backup.
func restoreNewest(ctx context.Context, a *backup.Archive, r ha.Restore) (ha.Restore, error) {
	if len(a.Backups) == 0 {
		return r, backup.InRepository(a.Setup, errors.New("it has no backup of this database yet"))
	}
	if err := a.Setup.Tool().ReadWAL(ctx, &a.Archive); err != nil {
		return r, backup.InRepository(a.Setup, err)
	}
	_, b, err := repository.Catalog{a.Archive}.Choose(repository.Target{})
	if err != nil {
		return r, backup.InRepository(a.Setup, err)
	}
	if err := restore.CheckRoom(a.Member.Scratch(), uint64(b.Size)); err != nil {
		return r, err
	}
	r.Run, r.WALCommand, r.Env, err = a.Setup.Tool().Restore(ctx, a.Name, b.Label)
	return r, backup.InRepository(a.Setup, err)
}

// warnOfArchiveAlarms repeats the alarms about faults that a verification cannot find: a gap at the end of the
// archive, a member that does not archive, and a foreign timeline that has no segment yet.
func warnOfArchiveAlarms(out io.Writer, alarms []ha.Alarm) {
	for _, a := range alarms {
		if a.Code == ha.AlarmArchiveFailing || a.Code == archivesetup.Alarm || a.Code == ha.AlarmForeignTimeline {
			fmt.Fprintf(out, "warning: a restore may lack commits: %s [%s]\n", a.Text, a.Code)
		}
	}
}
