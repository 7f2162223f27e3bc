// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"context"
	"fmt"
	"strings"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/backup/repository"
)

// CheckPresent returns an error unless the archive is readable, and is the one that the cluster has used. A repository
// is created once, so an archive that this member has seen, or that has the recorded backup, is not created again.
func (a *Archive) CheckPresent(ctx context.Context, recorded ha.Backups) error {
	lost, err := a.Setup.Tool().LostFiles(ctx, a.Archive)
	switch {
	case err != nil:
	case len(lost) > 1 && !a.Exists: // a backup has written below the mount point after the share was lost
		err = repository.Absent("archive " + a.Name)
	case len(lost) > 0:
		err = fmt.Errorf("%w %s, so it cannot be used", ErrLostFiles, strings.Join(lost, " and "))
	case a.Err != nil:
		err = a.Err
	default:
		err = a.Setup.CheckRecorded(a.Archive, recorded)
	}
	if err == nil && !a.Exists && a.Setup.IsPermitted(a.Name) {
		err = repository.Absent("archive " + a.Name)
	}
	return InRepository(a.Setup, err)
}

// NotOwned returns an error that matches [ErrNotOwned].
func (a *Archive) NotOwned() error {
	return InRepository(a.Setup, fmt.Errorf("the archive %s %w (%.100s), so this cluster writes nothing to it",
		a.Name, ErrNotOwned, strings.Join(a.Owners, ", ")))
}

// Permit lets the member's server write to the archive if the member owns it, and stops it otherwise.
func (a *Archive) Permit() error {
	if !a.IsOwnedBy(a.Setup.Member) {
		return a.Setup.Revoke()
	}
	account, err := a.Member.Host.Account()
	if err != nil || !a.Exists {
		return err
	}
	return a.Setup.Permit(a.Name, account.Owner)
}

// SetOwners records the archive's owners, and updates the member's permit.
func (a *Archive) SetOwners(ctx context.Context, owners []string) error {
	if err := a.Setup.Tool().SetOwners(ctx, a.Archive, owners); err != nil {
		return InRepository(a.Setup, fmt.Errorf("cannot record the archive's owners: %w", err))
	}
	a.Owners = owners
	return a.Permit()
}
