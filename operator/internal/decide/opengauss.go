// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package decide

import (
	"slices"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/upgrade"
	"github.com/gausskit/gausskit/operator/internal/api"
)

// CommitAnnotation on a Cluster commits the upgrade of openGauss to the image that the value names.
const CommitAnnotation = api.Group + "/commit-upgrade"

// Release is what the operator knows about a change of an openGauss image.
type Release struct {
	Image    string // from the spec
	Commit   string // the value of [CommitAnnotation]
	Verified bool   // an upgrade to Database.Next has found nothing left to do
}

// upgradeOpenGauss takes the steps of "gausskit upgrade" once every Pod has the programs of both images.
func (v View) upgradeOpenGauss(next *api.Image) []Step {
	record := &v.Store.Upgrade
	waiting := v.where(func(m Member) bool { return m.Outdated || m.Problem != "" })
	switch {
	case v.Release.Image != next.Name && (record.Phase.Undoable() || record.Phase == upgrade.Undoing): // also if the new programs do not start
		return step(UndoUpgrade, Member{}, "returning to the image %s", v.Database.Image.Name)
	case len(waiting) > 0:
		return step(Wait, waiting[0], "the upgrade to %s waits for %s", next.Name, waiting[0].Name)
	case record.Phase == upgrade.Uncommitted && v.Release.Commit == next.Name:
		return step(CommitUpgrade, Member{}, "committing the upgrade to %s", next.Name)
	case record.Phase == upgrade.Uncommitted:
		return step(Wait, Member{}, "all members run %s. To commit the upgrade, set the annotation %s=%s; to undo it, set the previous image",
			record.ToRelease, CommitAnnotation, next.Name)
	case record.Phase == upgrade.Undone && !record.Began.Before(next.Since.Time):
		return step(UpgradeFailed, Member{}, "the upgrade to %s was undone: %s. To try again, set the old image and then the new one", next.Name, record.Problem)
	case v.Release.Verified && !record.Phase.Active():
		return step(FinishUpgrade, Member{}, "all members run the image %s", next.Name)
	}
	return step(Upgrade, Member{}, "upgrading to the image %s", next.Name)
}

// keepsOldRelease reports whether no upgrade to next has been committed. The store has no active upgrade.
func keepsOldRelease(next *api.Image, store *Store) bool {
	alarms := slices.Concat(store.Status.ActiveAlarms(), store.Status.AcceptedAlarms())
	if slices.ContainsFunc(alarms, func(a ha.Alarm) bool { return a.Code == "upgrade-unfinished" }) { // the store may have lost the record
		return false
	}
	record := &store.Upgrade
	return record.Phase != upgrade.Done || record.From == record.To || record.Began.Before(next.Since.Time)
}
