// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package upgrade

import (
	"context"
	"fmt"
	"strings"
)

// cataloger is an [Engine] whose minor releases can change the system catalogs.
type cataloger interface {
	CatalogVersions(ctx context.Context) (running, installed int, err error)
}

// readVersions answers a check for a minor upgrade. The agent refuses other catalogs itself, because an older client does not.
func (a *agent) readVersions(ctx context.Context, q *check) (err error) {
	q.Running, q.Installed, err = a.Engine.Versions(ctx)
	c, ok := a.Engine.(cataloger)
	if err != nil || !ok {
		return err
	}
	if q.RunningCatalog, q.InstalledCatalog, err = c.CatalogVersions(ctx); err != nil {
		return err
	}
	return q.checkCatalogs()
}

// checkCatalogs returns an error if replacing the programs could leave the database with another release's catalogs.
func (q check) checkCatalogs() error {
	const advice = "gausskit cannot upgrade the catalogs, so install the running release again (see docs/operate/upgrade-database.md#opengauss)"
	releaseOf := func(version string) string {
		name, _, _ := strings.Cut(strings.ToLower(version), " build")
		return name
	}
	switch {
	case q.InstalledCatalog != 0 && q.InstalledCatalog != q.RunningCatalog:
		return fmt.Errorf("the server runs with catalog version %d, but %s has %d; %s", q.RunningCatalog, q.Installed, q.InstalledCatalog, advice)
	case q.InstalledCatalog != 0, releaseOf(q.Running) == releaseOf(q.Installed):
	case q.RunningCatalog != 0:
		return fmt.Errorf("%s does not report its catalog version; %s", q.Installed, advice)
	case strings.HasPrefix(q.Running, "openGauss"):
		return fmt.Errorf("the manager cannot compare the catalogs of %s and %s; upgrade gausskit first", q.Running, q.Installed)
	}
	return nil
}
