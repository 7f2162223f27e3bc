// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/gausskit/gausskit/ha/postgres/internal/pgdata"
)

// buildFile describes the new version's programs, from PrepareUpgrade to UpgradeProperties.
const buildFile = pgdata.UpgradeDir + "/build"

// recordBuild saves the properties of the new programs that must be the same on all members, because
// the standbys run on catalogs that the primary's programs create. The icu argument is the version of
// the ICU collation rules, or "" if no index depends on them.
func (ug *upgrader) recordBuild(ctx context.Context, next *programs, icu string) error {
	out, err := next.run(ctx, "pg_controldata", nil, "-D", next.cfg.DataDir)
	if err != nil {
		return err
	}
	build, fields := map[string]string{}, pgdata.ControlFields(out)
	for _, label := range []string{
		"pg_control version number", "Catalog version number", "Maximum data alignment", "Database block size", "Blocks per segment of large relation",
		"WAL block size", "Maximum length of identifiers", "Maximum columns in an index", "Maximum size of a TOAST chunk", "Size of a large-object chunk",
	} {
		build[label] = fields[label]
	}
	if icu != "" {
		build["ICU collation version"] = icu
	}
	text, err := json.Marshal(build)
	if err != nil {
		return err
	}
	return ug.dir.Write(buildFile, string(text))
}

// UpgradeProperties returns what package ha/upgrade compares between the members. Call it after
// [Engine.PrepareUpgrade]. The build result describes the new version's programs, and must be the same
// on all members. The checksums result says whether this member's data has checksums.
func (e *Engine) UpgradeProperties(ctx context.Context) (build map[string]string, checksums bool, err error) {
	text, err := e.dir.ReadFile(e.dir.Path(buildFile))
	if err == nil {
		err = json.Unmarshal(text, &build)
	}
	if err != nil {
		return nil, false, fmt.Errorf("cannot read the description of the new programs: %w", err)
	}
	c, err := e.control.Read(ctx)
	return build, c.Checksums, err
}
