// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsdata"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsproc"
)

// Nearly every release changes the system catalogs, but a data directory does not record their version. Any release
// starts on it, and writes views in a format that older ones cannot read. The engine therefore keeps its own record.
// The record does not show whether another tool has upgraded the catalogs, so it never blocks a start or a failover.

// CatalogVersions returns the catalog version (working_version_num) of the running server, and that of the installed
// programs. The latter is 0 if the programs do not report it. [Engine.CheckRestart] refuses programs
// whose version differs from the one with which the database last ran.
func (e *Engine) CatalogVersions(ctx context.Context) (running, installed int, err error) {
	running, err = e.client.catalogVersion(ctx)
	return running, e.catalog.version(ctx, e.in), e.failed("read the catalog versions of", err)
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

// installedCatalog caches the catalog version of the gaussdb program until the file is replaced.
type installedCatalog struct {
	last atomic.Pointer[programCatalog]
}

type programCatalog struct {
	link, file os.FileInfo
	version    int
}

// version returns 0 if the program does not report a version. The program names its version when it rejects a greater
// one, before it looks for a data directory (postmaster.cpp: PostmasterMain).
func (c *installedCatalog) version(ctx context.Context, in Installation) int {
	const timeout = 10 * time.Second
	var now programCatalog
	path := filepath.Join(in.Home, "bin", gsproc.Program)
	now.link, _ = os.Lstat(path) // nil matches no file
	now.file, _ = os.Stat(path)
	same := func(a, b os.FileInfo) bool { return os.SameFile(a, b) && a.ModTime().Equal(b.ModTime()) }
	if last := c.last.Load(); last != nil && same(last.link, now.link) && same(last.file, now.file) {
		return last.version
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	// With -C, a program that accepts the number still starts no server.
	out, _ := in.Run(ctx, Program{Name: gsproc.Program, Args: []string{"-u", "2147483647", "-C", "port"}})
	_, number, _ := strings.Cut(out.Stderr, "GRAND_VERSION_NUM is ")
	if _, err := fmt.Sscan(number, &now.version); err == nil {
		c.last.Store(&now)
	}
	return now.version
}

// recordCatalog saves the catalog version of the running server, and returns a warning if the database first ran with
// another one. After a failure, the next inspection tries again.
func (e *Engine) recordCatalog(ctx context.Context) (warning string) {
	version, err := e.watch.catalogVersion(ctx)
	id, iderr := e.control.systemID(ctx)
	if err != nil || iderr != nil {
		return ""
	}
	c, err := e.dir.RememberCatalog(id, version)
	if err != nil {
		e.log.Debug("cannot record the catalog version", zap.Error(err))
	}
	if c.First == c.Latest {
		return ""
	}
	return fmt.Sprintf("the catalog version of the programs has changed from %d to %d; if gs_upgradectl has upgraded the catalogs, delete %s; "+
		"otherwise see docs/operate/upgrade-database.md#opengauss", c.First, c.Latest, e.dir.RunPath(gsdata.CatalogMarker))
}

// checkCatalog returns [ha.ErrWouldNotStart] if the next start would run programs with a catalog version that is new to the database.
func (e *Engine) checkCatalog(ctx context.Context) error {
	if _, recorded := e.dir.IsMarked(gsdata.CatalogMarker); !recorded {
		return nil
	}
	id, _ := e.control.systemID(ctx) // after an error, the identifier matches no record
	c := e.dir.Catalog(id)
	if c.First == 0 {
		return nil
	}
	needs := e.catalog.version(ctx, e.in)
	if needs == 0 || needs == c.First || needs == c.Latest {
		return nil
	}
	return fmt.Errorf("%w safely: it last ran with catalog version %d, but the programs in %s have %d; install the previous release again, "+
		"or, if gs_upgradectl has upgraded the catalogs, stop the manager and its server and delete %s",
		ha.ErrWouldNotStart, c.Latest, e.in.Home, needs, e.dir.RunPath(gsdata.CatalogMarker))
}
