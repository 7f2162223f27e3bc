// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package verify

import (
	"context"

	"github.com/gausskit/gausskit/internal/engine/gausscatalog"
)

// oldCatalogs returns a note if an openGauss server runs on the catalogs of an earlier release.
func (s *session) oldCatalogs(ctx context.Context) []string {
	v, err := s.queryRow(ctx, "SELECT working_version_num()")
	if err != nil {
		return nil // the check itself reports a failing server
	}
	for _, l := range gausscatalog.Landmarks(int(v.int(0))) {
		if rows, err := s.query(ctx, "%s", l.Query); err == nil && len(rows) == 0 {
			return []string{"the programs were upgraded, but the system catalogs are older than " + l.Release + "; run gausskit upgrade to repair them"}
		}
	}
	return nil
}
