// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"fmt"
	"strconv"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsdata"
	"github.com/gausskit/gausskit/internal/engine/gausscatalog"
	"github.com/gausskit/gausskit/internal/message/cause"
	"github.com/gausskit/gausskit/internal/message/readiness"
)

// Nearly every release changes the system catalogs, but a data directory does not record their version. Any release
// starts on it, and writes views in a format that older ones cannot read. The engine therefore keeps its own record.
// The record does not show whether another tool has upgraded the catalogs, so it never blocks a start or a failover.
// From the first upgrade on, a [gausscatalog.Pin] replaces the record.

// CatalogVersions returns the catalog version (working_version_num) of the running server, and that of the installed
// programs. The latter is 0 if the programs do not report it. [Engine.CheckRestart] refuses programs
// whose version differs from the one with which the database last ran.
func (e *Engine) CatalogVersions(ctx context.Context) (running, installed int, err error) {
	fresh := newClient(e.own) // a session keeps the version with which it began
	defer fresh.Close()
	running, err = fresh.catalogVersion(ctx)
	return running, e.programs.current().catalog(ctx), e.failed("read the catalog versions of", err)
}

// CatalogVersions returns the same versions as [Engine.CatalogVersions].
func (e *SharedEngine) CatalogVersions(ctx context.Context) (running, installed int, err error) {
	return e.db.CatalogVersions(ctx)
}

func (c *Client) catalogVersion(ctx context.Context) (version int, err error) {
	row, err := c.one(ctx, "SELECT working_version_num()")
	if err == nil {
		_, err = fmt.Sscan(row.Field("working_version_num"), &version)
	}
	return version, err
}

// systemID identifies the database to which a record of its catalog version belongs.
func (ug *upgrader) systemID(ctx context.Context) (string, error) {
	if ug.shared == nil {
		return ug.control.systemID(ctx)
	}
	id, err := ug.shared.systemID()
	return strconv.FormatUint(id, 10), err
}

// catalogWarnings reports an unfinished upgrade, and programs that do not match the catalogs.
func (ug *upgrader) catalogWarnings(ctx context.Context, found ha.Warnings) ha.Warnings {
	pin, err := gausscatalog.ReadPin(ug.cfg.DataDir)
	switch {
	case err != nil:
		return found // the rehearsal reports it
	case pin == gausscatalog.Pin{}:
		return found.With(readiness.CatalogMismatch, ug.recordCatalog(ctx))
	case pin.Upgrading:
		return found.With(readiness.UpgradeUnfinished, "the upgrade of the system catalogs is neither committed nor undone")
	}
	return found
}

// recordCatalog saves the catalog version of the running server, and returns a warning if the database first ran with
// another one. After a failure, the next inspection tries again.
func (ug *upgrader) recordCatalog(ctx context.Context) (warning string) {
	version, err := ug.watch.catalogVersion(ctx)
	id, iderr := ug.systemID(ctx)
	if err != nil || iderr != nil {
		return ""
	}
	c, err := ug.dir.RememberCatalog(id, version)
	if err != nil {
		ug.log.Debug("cannot record the catalog version", zap.Error(err))
	}
	if c.First == c.Latest {
		return ""
	}
	return fmt.Sprintf("the catalog version of the programs has changed from %d to %d, and no upgrade of the catalogs is recorded in %s",
		c.First, c.Latest, ug.dir.RunPath(gsdata.CatalogMarker))
}

// checkCatalog returns [ha.ErrWouldNotStart] if the next start would run programs with a catalog version that is new to the database.
func (ug *upgrader) checkCatalog(ctx context.Context) error {
	pin, err := gausscatalog.ReadPin(ug.cfg.DataDir)
	if err != nil {
		return fmt.Errorf("%w: %w", ha.ErrWouldNotStart, err)
	}
	in := ug.programs.pinned(pin)
	if pin != (gausscatalog.Pin{}) {
		if has := in.catalog(ctx); has != 0 && has != pin.Programs {
			return cause.With(cause.CatalogVersion,
				fmt.Errorf("%w safely: it needs catalog version %d, but the programs in %s have %d", ha.ErrWouldNotStart, pin.Programs, in.Home, has))
		}
		return nil
	}
	if !ug.dir.MayBeMarked(gsdata.CatalogMarker) {
		return nil
	}
	id, _ := ug.systemID(ctx) // after an error, the identifier matches no record
	c, err := ug.dir.Catalog(id)
	if err != nil {
		return fmt.Errorf("%w safely: %w", ha.ErrWouldNotStart, err)
	}
	if c.First == 0 {
		return nil
	}
	needs := in.catalog(ctx)
	if needs == 0 || needs == c.First || needs == c.Latest {
		return nil
	}
	return cause.With(cause.CatalogVersion, fmt.Errorf("%w safely: it last ran with catalog version %d, but the programs in %s have %d, "+
		"and no upgrade of the catalogs is recorded in %s; until that upgrade, a new release belongs in server.upgradePrograms",
		ha.ErrWouldNotStart, c.Latest, in.Home, needs, ug.dir.RunPath(gsdata.CatalogMarker)))
}
