// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"errors"
	"fmt"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres/internal/archive"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgconf"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgdata"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
)

// Limits on how long WAL archiving may delay a member's role change.
const (
	archiveTimeout         = 30 * time.Second
	electionArchiveTimeout = 5 * time.Second // short, because the election is waiting for this member's WAL position
)

// archivingMark is a marker file that exists in the run directory while a former primary's
// remaining WAL is being archived. The marker is needed because the server may have to run as a
// standby to archive that WAL.
const archivingMark = "archiving"

// archiveRemaining archives the remaining WAL of a former primary before the member follows another
// server or its data is rewound or replaced. An archive that is unavailable, or takes longer than
// the timeout, does not block the rejoin: the files are set aside and archived later.
func (la *launcher) archiveRemaining(ctx context.Context, timeout time.Duration) error {
	// A new database may yet be replaced by the cluster's. If it is promoted instead, its server archives the WAL.
	if state, err := la.dir.State(); err != nil || state != ha.DataPresent || la.control.Unserved(ctx) {
		return err
	}
	left, err := la.dir.LastRole()
	if err != nil {
		return err
	}
	if begun, err := engine.Exists(la.dir.RunPath(archivingMark)); err != nil || left != ha.RolePrimary && !begun {
		return err
	}
	names, err := la.dir.Unarchived()
	if err != nil {
		return err
	}
	a, err := la.archiver.Settings(ctx)
	if ctx.Err() != nil {
		return ended(ctx, "the archive")
	}
	if err != nil { // a full copy repairs the data, but must not destroy the unarchived WAL
		la.log.Warn("cannot read the archive settings", zap.Error(err))
	} else if !a.On {
		return nil
	}
	if len(names) > 0 {
		la.log.Info("archiving WAL files left over from this member's time as primary", zap.Int("files", len(names)))
		end := time.Now().Add(timeout)
		if a.Library != "" {
			if names, err = la.archiveByServer(ctx, names, end); err != nil {
				return err
			}
		}
		if err := la.archive.Drain(ctx, a, names, end); err != nil {
			return err
		}
	}
	return atomicfile.Remove(la.dir.RunPath(archivingMark))
}

// stopAndArchive stops a primary whose WAL is about to be deleted, and fails unless the archive has all of it.
func (la *launcher) stopAndArchive(ctx context.Context) error {
	a, err := la.archiver.Settings(ctx)
	if err != nil {
		return err
	}
	if err := la.stopWithArchiver(ctx, ha.StopFast, archiveTimeout); err != nil || !a.On || a.Command+a.Library == "" {
		return err
	}
	names, err := la.dir.Unarchived()
	if err != nil || len(names) == 0 {
		return err
	}
	return fmt.Errorf("WAL file %s was not archived during the shutdown, and a restore of the old version would need it; check archive_command", names[0])
}

// archiveBeforeCopy is archiveRemaining for data that a copy of the given database will replace. It skips another
// database, whose segments have the same names as the cluster's and would displace them in the archive.
func (la *launcher) archiveBeforeCopy(ctx context.Context, systemID string) error {
	if err := la.archive.KeepOnly(systemID); err != nil { // the old control file may exist until the copy ends
		return err
	}
	if c, err := la.control.Read(ctx); err == nil && c.SystemID != systemID {
		return nil
	}
	defer la.archive.FlushBacklog() // otherwise the next start does that, which is after the copy
	return la.archiveRemaining(ctx, archiveTimeout)
}

// archiveByServer runs the server as a standby with archiving on and no upstream, because only a
// server can load an archive library. It returns the files that are still unarchived.
func (la *launcher) archiveByServer(ctx context.Context, names []string, end time.Time) ([]string, error) {
	const every = 50 * time.Millisecond
	if err := la.dir.MakeRunDir(); err != nil {
		return nil, err
	}
	if err := la.dir.WritePath(la.dir.RunPath(archivingMark), ""); err != nil {
		return nil, err
	}
	if err := la.dir.Write(pgdata.StandbySignal, ""); err != nil {
		return nil, err
	}
	if err := la.launch(ctx, pgconf.RoleSettings{Sync: pgconf.GuardNames}, ha.StartStandby, append(detachedArgs(), "-c", "archive_mode=always")...); err != nil {
		if ctx.Err() != nil {
			return nil, err
		}
		la.log.Warn("cannot start the server to archive its WAL", zap.Error(err))
		return names, la.stop(ctx, ha.StopKill)
	}
	left, progressed := len(names), time.Now()
	err := engine.Poll(ctx, every, "the archive", func() (done bool, err error) {
		if names, err = la.dir.Unarchived(); len(names) < left {
			left, progressed = len(names), time.Now()
		}
		return len(names) == 0 || time.Now().After(end) || time.Since(progressed) > archive.StoreTimeout, err
	})
	return names, errors.Join(err, la.stop(ctx, ha.StopFast))
}
