// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package decide

import (
	"cmp"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/operator/internal/api"
)

// CanCancelUpgrade reports whether the data is known to have the old major version.
func CanCancelUpgrade(database api.Installation, store *Store) bool {
	if store == nil {
		return !database.Upgrading
	}
	if store.Upgrade.Phase.Active() {
		return false
	}
	if database.Engine == api.OpenGauss {
		return keepsOldRelease(database.Next, store)
	}
	return !database.Upgrading || slices.ContainsFunc(store.Status.Members, func(m ha.MemberReport) bool {
		return m.Name == store.Status.Primary && m.Status.Writable && runs(m, database.Image.Major)
	})
}

// Accept returns the installation that uses a checked image, or the reason why the data cannot run on
// that image. allowedLibc is a C library that the user has accepted.
func Accept(database api.Installation, image api.Image, allowedLibc string) (api.Installation, error) {
	old := database.Image
	from, _ := strconv.ParseFloat(old.Major, 64)
	to, _ := strconv.ParseFloat(image.Major, 64)
	switch {
	case !database.Created:
		database.Image = image
	case image.Libc != old.Libc && image.Libc != allowedLibc:
		return database, fmt.Errorf("%w: it has %q instead of %q, which can sort text differently and so corrupt indexes", ErrLibc, image.Libc, old.Libc)
	case image.Major == old.Major && (database.Engine != api.OpenGauss || image.Name == old.Name): // openGauss's patch releases change the catalogs
		database.Image = image
	case to < from:
		return database, fmt.Errorf("it has version %s, which cannot read the data of version %s", image.Major, old.Major)
	case database.Standby:
		return database, fmt.Errorf("it has version %s, and a standby cluster needs its source's version %s; promote this cluster first, or create it again after the source's upgrade", image.Major, old.Major)
	default:
		database.Next = &image
	}
	return database, nil
}

// CheckOrigin returns an error if a new cluster would start without the data of its own last backup, as
// when a tool applies an old manifest after the volumes were lost. allowed is the user's consent.
func CheckOrigin(c *api.Cluster, lastBackup time.Time, allowed string) error {
	r, when := c.Spec.Restore, lastBackup.Format(time.RFC3339)
	switch {
	case lastBackup.IsZero():
		return nil
	case r == nil && c.Spec.StandbyOf != nil: // it gets the source's data
		return nil
	case r == nil && c.Spec.BackupRepository != nil:
		return fmt.Errorf("the repository has a backup of a cluster with this name and namespace, from %s. Set spec.restore to restore it. "+
			"To start with an empty database, use another name or location", when)
	case r == nil:
		return fmt.Errorf("the backup volume has a backup of a cluster with this name, from %s. Set spec.restore to restore it. "+
			"To start with an empty database, move the directory %s on that volume, or use another name", when, c.Name)
	}
	isOwn := readsOwnBackups(c) && cmp.Or(r.Cluster, c.Name) == c.Name
	isRecent := r.Time == nil || !r.Time.Time.Before(lastBackup)
	if (isOwn && isRecent) || allowed == when {
		return nil
	}
	return fmt.Errorf("spec.restore names other or older data than this cluster's own backup from %s", when)
}

func readsOwnBackups(c *api.Cluster) bool {
	r, own := c.Spec.Restore, c.Spec.BackupRepository
	if own == nil || r.ClaimName != "" {
		return c.Spec.Backup != nil && r.ClaimName == c.Spec.Backup.ClaimName
	}
	isSame := r.Repository == nil || reflect.DeepEqual(*r.Repository, own.Repository)
	return isSame && cmp.Or(r.ClusterNamespace, c.Namespace) == c.Namespace && r.Archive+r.Backup == ""
}

// ErrLibc means that an image was refused because of its C library.
var ErrLibc = errors.New("the C library differs")

// Volume describes a member's volume claim. Sizes are in bytes.
type Volume struct {
	Requested, Capacity int64
	Low                 bool          // the member has raised an alarm about free space
	SinceGrown          time.Duration // since the request was last raised
}

// Size returns the size that all volumes should have. They grow together, because they hold the same data.
func Size(size, maxSize int64, volumes []Volume) int64 {
	const (
		pause = time.Minute // for the alarm to clear after a volume has grown
		unit  = 64 << 20
	)
	grow := false
	busy := false
	largest := size
	for _, v := range volumes {
		size, largest = max(size, v.Requested), max(largest, v.Requested, v.Capacity) // a provider can round up
		grow = grow || v.Low
		busy = busy || (v.Capacity > 0 && v.Capacity < v.Requested) || v.SinceGrown < pause
	}
	if !grow || busy || size >= maxSize {
		return size
	}
	return min((largest+largest/2+unit-1)/unit*unit, maxSize)
}
