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
func (e *Engine) archiveRemaining(ctx context.Context, timeout time.Duration) error {
	// A new database may yet be replaced by the cluster's. If it is promoted instead, its server archives the WAL.
	if state, err := e.dir.State(); err != nil || state != ha.DataPresent || e.control.Unserved(ctx) {
		return err
	}
	left, err := e.dir.LastRole()
	if err != nil {
		return err
	}
	if begun, err := engine.Exists(e.dir.RunPath(archivingMark)); err != nil || left != ha.RolePrimary && !begun {
		return err
	}
	names, err := e.dir.Unarchived()
	if err != nil {
		return err
	}
	a, err := e.archiver.Settings(ctx)
	if ctx.Err() != nil {
		return ended(ctx, "the archive")
	}
	if err != nil { // a full copy repairs the data, but must not destroy the unarchived WAL
		e.log.Warn("cannot read the archive settings", zap.Error(err))
	} else if !a.On {
		return nil
	}
	if len(names) > 0 {
		e.log.Info("archiving WAL files left over from this member's time as primary", zap.Int("files", len(names)))
		end := time.Now().Add(timeout)
		if a.Library != "" {
			if names, err = e.archiveByServer(ctx, names, end); err != nil {
				return err
			}
		}
		if err := e.archive.Drain(ctx, a, names, end); err != nil {
			return err
		}
	}
	return atomicfile.Remove(e.dir.RunPath(archivingMark))
}

// stopAndArchive stops a primary whose WAL is about to be deleted, and fails unless the archive has all of it.
func (e *Engine) stopAndArchive(ctx context.Context) error {
	a, err := e.archiver.Settings(ctx)
	if err != nil {
		return err
	}
	if err := e.stopWithArchiver(ctx, ha.StopFast, archiveTimeout); err != nil || !a.On || a.Command+a.Library == "" {
		return err
	}
	names, err := e.dir.Unarchived()
	if err != nil || len(names) == 0 {
		return err
	}
	return fmt.Errorf("WAL file %s was not archived during the shutdown, and a restore of the old version would need it; check archive_command", names[0])
}

// archiveBeforeCopy is archiveRemaining for data that a copy of the given database will replace. It skips another
// database, whose segments have the same names as the cluster's and would displace them in the archive.
func (e *Engine) archiveBeforeCopy(ctx context.Context, systemID string) error {
	if err := e.archive.KeepOnly(systemID); err != nil { // the old control file may exist until the copy ends
		return err
	}
	if c, err := e.control.Read(ctx); err == nil && c.SystemID != systemID {
		return nil
	}
	defer e.archive.FlushBacklog() // otherwise the next start does that, which is after the copy
	return e.archiveRemaining(ctx, archiveTimeout)
}

// archiveByServer runs the server as a standby with archiving on and no upstream, because only a
// server can load an archive library. It returns the files that are still unarchived.
func (e *Engine) archiveByServer(ctx context.Context, names []string, end time.Time) ([]string, error) {
	const every = 50 * time.Millisecond
	if err := e.dir.MakeRunDir(); err != nil {
		return nil, err
	}
	if err := errors.Join(e.dir.WritePath(e.dir.RunPath(archivingMark), ""), e.dir.Write(pgdata.StandbySignal, "")); err != nil {
		return nil, err
	}
	if err := e.launch(ctx, pgconf.RoleSettings{Sync: pgconf.GuardNames}, ha.StartStandby, append(detachedArgs(), "-c", "archive_mode=always")...); err != nil {
		if ctx.Err() != nil {
			return nil, err
		}
		e.log.Warn("cannot start the server to archive its WAL", zap.Error(err))
		return names, e.stop(ctx, ha.StopKill)
	}
	left, progressed := len(names), time.Now()
	err := pollEach(ctx, every, "the archive", func() (done bool, err error) {
		if names, err = e.dir.Unarchived(); len(names) < left {
			left, progressed = len(names), time.Now()
		}
		return len(names) == 0 || time.Now().After(end) || time.Since(progressed) > archive.StoreTimeout, err
	})
	return names, errors.Join(err, e.stop(ctx, ha.StopFast))
}
