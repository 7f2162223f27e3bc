// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package take

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/backup"
	"github.com/gausskit/gausskit/internal/backup/repository"
)

// The arguments of [Run] for backupRepository.
const (
	fullBackup        = "--type=full"
	incrementalBackup = "--type=incr"
	startOver         = "--start-over"  // takes a full backup although the repository lacks the cluster's last one
	takeOver          = "--take-over"   // takes a full backup although other hosts own the archive
	DropFuture        = "--drop-future" // takes a full backup, and deletes those that are dated in the future
)

// toRepository implements [Run] for backupRepository.
func toRepository(ctx context.Context, m *backup.Member, out io.Writer, args []string) error {
	known := []string{fullBackup, incrementalBackup, startOver, takeOver, DropFuture}
	if slices.ContainsFunc(args, func(arg string) bool { return !slices.Contains(known, arg) }) {
		return m.Host.Problem(backup.RepositoryKey, "the backup tool takes no arguments; for a full backup, run gausskit backup --full")
	}
	if !m.RunsAsPrimary(ctx) {
		return backup.Refusal(fmt.Errorf("member: backup: the server of %s does not respond as the primary; "+
			"take the backup on the primary's host, as root or the server's user", m.Name))
	}
	lock, err := m.Lock(ctx, out)
	if err != nil {
		return fmt.Errorf("member: backup: %w", err)
	}
	defer lock.Close()
	status, _ := m.Host.Status(ctx) // a backup must also work without the store
	recorded := m.Recorded(status.Backups)
	a, err := m.ReadArchive(ctx)
	if err != nil {
		return err
	}
	if err := admit(ctx, a, out, recorded, args); err != nil {
		return err
	}
	owners := a.NextOwners(a.Setup.Member, &status)
	needs, err := a.Prepare(ctx)
	if errors.Is(err, backup.ErrArchivingOff) {
		return fmt.Errorf("%w; reload every member, and run gausskit restart --pending --primary", err)
	}
	if err != nil {
		return err
	}
	_, full := a.Due(needs, time.Now())
	full = full || slices.ContainsFunc(args, func(arg string) bool { return arg != incrementalBackup })
	if err := To(ctx, a, out, full, needs.Note); err != nil {
		return err
	}
	if err := a.SetOwners(ctx, owners); err != nil {
		fmt.Fprintf(out, "warning: %v\n", err) // the manager tries again
	}
	if damage := a.Setup.Damage(ctx, a.Archive); damage != nil {
		return errors.Join(backup.Failure(fmt.Errorf("member: backup: %w; repair the primary's data, and take another backup", damage)), a.NoteDamage(ctx, damage))
	}
	if slices.Contains(args, DropFuture) {
		return deleteFuture(ctx, a, out)
	}
	return nil
}

// admit refuses a backup to an archive that is absent, damaged or not the member's, unless the arguments provide for that.
func admit(ctx context.Context, a *backup.Archive, out io.Writer, recorded ha.Backups, args []string) error {
	if !a.IsOwnedBy(a.Setup.Member) && !slices.Contains(args, takeOver) {
		return notOwned(a)
	}
	err := a.CheckPresent(ctx, recorded)
	if errors.Is(err, backup.ErrLostFiles) || errors.Is(err, repository.ErrAbsent) {
		if !slices.Contains(args, startOver) {
			return backup.Refusal(fmt.Errorf("%w; if the files cannot be brought back, run gausskit backup %s", err, startOver))
		}
		err = repair(ctx, a, out)
	}
	switch {
	case err != nil || a.IsOwnedBy(a.Setup.Member):
		return err
	case !slices.Contains(args, takeOver): // the repair has revealed the owners
		return notOwned(a)
	}
	fmt.Fprintf(out, "taking the archive over from %s\n", strings.Join(a.Owners, ", "))
	return a.SetOwners(ctx, a.Setup.Member.Addresses())
}

func notOwned(a *backup.Archive) error {
	return backup.Refusal(fmt.Errorf("%w; if this is a clone, change or remove backupRepository; if those hosts are gone for good, run gausskit backup %s",
		a.NotOwned(), takeOver))
}

// To takes a backup in an archive. The caller must hold [backup.Member.Lock].
func To(ctx context.Context, a *backup.Archive, out io.Writer, full bool, note repository.Note) error {
	m := a.Member
	local, err := m.Host.Server(ctx)
	if err != nil {
		return err
	}
	databases := func(ctx context.Context) []string {
		rows, _ := m.Host.Query(ctx, "SELECT oid, dattablespace FROM pg_catalog.pg_database") // the role is confirmed afterwards
		return strings.Fields(rows)
	}
	return supervise(ctx, m, local, out, func(ctx context.Context) (string, error) {
		before := databases(ctx)
		err := a.Setup.Tool().Backup(ctx, a.Name, full, note, out)
		// The replay of a database's file copy can give wrong rows if the copy was made during the backup.
		if err == nil && slices.ContainsFunc(databases(ctx), func(row string) bool { return !slices.Contains(before, row) }) {
			fmt.Fprintln(out, "taking another backup, because a database was created or moved during this one")
			err = a.Setup.Tool().Backup(ctx, a.Name, false, note, out)
		}
		if err != nil {
			return "", backup.InRepository(a.Setup, err)
		}
		place, err := findNewBackup(ctx, a)
		if err == nil && a.Setup.Storage != nil { // as the server does for other backups, wait for the archive
			_, err = a.ShipWAL(ctx, repository.Shipment{})
		}
		return place, err
	})
}

// findNewBackup reads the archive again after a backup, and returns where that backup is.
func findNewBackup(ctx context.Context, a *backup.Archive) (string, error) {
	before := a.Latest().Label
	err := a.Refresh(ctx)
	if err := cmp.Or(err, a.Err); err != nil {
		return "", backup.InRepository(a.Setup, err)
	}
	label := a.Latest().Label
	if label == "" || label == before {
		return "", backup.InRepository(a.Setup, errors.New("the tool has reported a backup, but does not list it"))
	}
	return a.Setup.Place(a.Name, label), nil
}

// repair creates the files that the archive has lost.
func repair(ctx context.Context, a *backup.Archive, out io.Writer) error {
	tool := a.Setup.Tool()
	lost, err := tool.LostFiles(ctx, a.Archive)
	if err == nil && len(lost) > 0 {
		fmt.Fprintf(out, "creating %s again\n", strings.Join(lost, " and "))
		err = tool.Repair(ctx, a.Name, lost)
	}
	if err == nil {
		err = a.Refresh(ctx)
	}
	if err == nil {
		err = a.Err
	}
	return backup.InRepository(a.Setup, err)
}

// deleteFuture deletes the backups that are dated in the future. The newest backup must be a full one that replaces them.
func deleteFuture(ctx context.Context, a *backup.Archive, out io.Writer) error {
	future := a.Future(time.Now())
	if last := a.Latest(); !last.Full || slices.Contains(future, last) {
		return backup.InRepository(a.Setup, fmt.Errorf("the backup %s cannot replace those from the future; check this host's clock", last.Label))
	}
	for _, b := range slices.Backward(future) {
		if err := a.Setup.Tool().DeleteBackup(ctx, a.Name, b.Label); err != nil {
			return backup.InRepository(a.Setup, fmt.Errorf("cannot delete the backup %s: %w", b.Label, err))
		}
		fmt.Fprintf(out, "deleted backup %s, which was dated %s\n", b.Label, b.End.UTC().Format(repository.TimeLayout))
	}
	return nil
}
