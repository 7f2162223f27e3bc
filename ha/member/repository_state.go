// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/backup/repository"
)

// The states of a repository that end only when an operator acts.
const (
	alarmArchiveNotOwned ha.AlarmCode = "archive-not-owned"
	alarmArchiveDamaged  ha.AlarmCode = "archive-damaged"
	alarmBackupInFuture  ha.AlarmCode = "backup-in-future"
)

var (
	errNotOwned  = errors.New("belongs to other hosts")
	errLostFiles = errors.New("the archive has lost")
)

// checkPresent returns an error unless the archive is readable, and is the one that the cluster has used. A repository
// is created once, so an archive that this member has seen, or that has the recorded backup, is not created again.
func (a *openArchive) checkPresent(ctx context.Context, recorded ha.Backups) error {
	lost, err := a.setup.Tool().LostFiles(ctx, a.Archive)
	switch {
	case err != nil:
	case len(lost) > 1 && !a.exists: // a backup has written below the mount point after the share was lost
		err = repository.Absent("archive " + a.Name)
	case len(lost) > 0:
		err = fmt.Errorf("%w %s, so it cannot be used; find out what deletes files there, such as a lifecycle rule, "+
			"and then put them back, or run gausskit backup --start-over on the primary's host", errLostFiles, strings.Join(lost, " and "))
	case a.Err != nil:
		err = a.Err
	default:
		err = a.setup.CheckRecorded(a.Archive, recorded)
	}
	if err == nil && !a.exists && a.setup.IsPermitted(a.Name) {
		err = repository.Absent("archive " + a.Name)
	}
	return inRepository(a.setup, err)
}

// repair creates the files that the archive has lost.
func (a *openArchive) repair(ctx context.Context, out io.Writer) error {
	tool := a.setup.Tool()
	lost, err := tool.LostFiles(ctx, a.Archive)
	if err == nil && len(lost) > 0 {
		fmt.Fprintf(out, "creating %s again\n", strings.Join(lost, " and "))
		err = tool.Repair(ctx, a.Name, lost)
	}
	if err == nil {
		err = a.refresh(ctx)
	}
	if err == nil {
		err = a.Err
	}
	return inRepository(a.setup, err)
}

func (a *openArchive) notOwned() error {
	return inRepository(a.setup, fmt.Errorf("the archive %s %w (%.100s), so this cluster writes nothing to it; "+
		"if this is a clone, change or remove backupRepository; if those hosts are gone for good, run gausskit backup --take-over on the primary's host",
		a.Name, errNotOwned, strings.Join(a.Owners, ", ")))
}

// permit lets the member's server write to the archive if the member owns it, and stops it otherwise.
func (a *openArchive) permit() error {
	if !a.IsOwnedBy(a.setup.Member) {
		return a.setup.Revoke()
	}
	account, err := a.local.host.account()
	if err != nil || !a.exists {
		return err
	}
	return a.setup.Permit(a.Name, account.Owner)
}

// setOwners records the archive's owners, and updates the member's permit.
func (a *openArchive) setOwners(ctx context.Context, owners []string) error {
	if err := a.setup.Tool().SetOwners(ctx, a.Archive, owners); err != nil {
		return inRepository(a.setup, fmt.Errorf("cannot record the archive's owners: %w", err))
	}
	a.Owners = owners
	return a.permit()
}

// futureWarning describes the backups that are dated in the future, or returns "".
func (a *openArchive) futureWarning() string {
	future := a.Future(time.Now())
	if len(future) == 0 {
		return ""
	}
	return fmt.Sprintf("backup %s is dated %s, which is in the future, so a restore to a time cannot use it; "+
		"correct the clocks, and then run gausskit backup --drop-future on the primary's host",
		future[0].Label, future[0].End.UTC().Format(repository.TimeLayout))
}

// dropFuture deletes the backups that are dated in the future. The newest backup must be a full one that replaces them.
func (a *openArchive) dropFuture(ctx context.Context, out io.Writer) error {
	future := a.Future(time.Now())
	if last := a.Latest(); !last.Full || slices.Contains(future, last) {
		return inRepository(a.setup, fmt.Errorf("the backup %s cannot replace those from the future; check this host's clock", last.Label))
	}
	for _, b := range slices.Backward(future) {
		if err := a.setup.Tool().DeleteBackup(ctx, a.Name, b.Label); err != nil {
			return inRepository(a.setup, fmt.Errorf("cannot delete the backup %s: %w", b.Label, err))
		}
		fmt.Fprintf(out, "deleted backup %s, which was dated %s\n", b.Label, b.End.UTC().Format(repository.TimeLayout))
	}
	return nil
}

// alarmOf returns the alarm for an error of a repositoryKeeper.
func alarmOf(err error) ha.AlarmCode {
	switch {
	case errors.Is(err, errNotOwned):
		return alarmArchiveNotOwned
	case errors.Is(err, errLostFiles):
		return alarmArchiveDamaged
	}
	return alarmBackupFailed
}

// warnOfRepository raises one of the alarms of alarmOf, and clears the others. An empty text clears all.
func warnOfRepository(node localNode, code ha.AlarmCode, text string) {
	node.Warn(code, text)
	for _, other := range []ha.AlarmCode{alarmBackupFailed, alarmArchiveNotOwned, alarmArchiveDamaged} {
		if other != code {
			node.Warn(other, "")
		}
	}
}
