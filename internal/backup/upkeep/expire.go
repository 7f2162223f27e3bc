// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package upkeep

import (
	"context"
	"fmt"
	"slices"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/backup"
	"github.com/gausskit/gausskit/internal/backup/repository"
)

// expire deletes what the retention period does not need, also in the archives of former databases.
// It keeps the backup that was verified last, unless the verification is off.
func (k *keeper) expire(ctx context.Context, a *backup.Archive, verified ha.VerifiedBackup) error {
	if len(a.Backups) == 0 {
		return nil
	}
	now, tool := time.Now(), a.Setup.Tool()
	if !k.Clock().MayExpire() { // the caller has asked before the time was read
		return nil
	}
	good, replacesFormers := verifiedState(k.duty.repository, verified)
	err := tool.Expire(ctx, a.Name, a.NeededFulls(a.Setup.Days, now, good))
	var formers repository.Catalog
	if err == nil && replacesFormers {
		formers, err = tool.Remnants(ctx, a.Catalog)
		formers = append(formers, slices.DeleteFunc(slices.Clone(a.Catalog), func(former repository.Archive) bool { return len(former.Backups) == 0 })...)
	}
	if err == nil {
		err = k.deleteFormers(ctx, a, formers, now)
	}
	if err != nil {
		return backup.InRepository(a.Setup, fmt.Errorf("cannot delete expired backups: %w", err))
	}
	return nil
}

// deleteFormers deletes those archives of former databases that are no longer needed.
func (k *keeper) deleteFormers(ctx context.Context, a *backup.Archive, formers repository.Catalog, now time.Time) error {
	if !slices.ContainsFunc(formers, func(former repository.Archive) bool { return former.Outlived(a.Archive, a.Setup.Days, now) }) {
		return nil
	}
	tool := a.Setup.Tool()
	for i, former := range formers {
		if former.Name == a.Name || len(former.Backups) == 0 {
			continue
		}
		if err := tool.ReadWAL(ctx, &formers[i]); err != nil {
			return err
		}
	}
	for _, name := range formers.Expendable(a.Archive, a.Setup.Days, now) {
		k.Log.Info("deleting the expired archive of a former database", zap.String("archive", name))
		if err := tool.Delete(ctx, name); err != nil {
			return err
		}
	}
	return nil
}
