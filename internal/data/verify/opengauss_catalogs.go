// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package verify

import "context"

// landmarks are objects that both gs_initdb and the upgrade scripts create, in a range of catalog versions.
// A database does not record its own version, and built-in functions come from the programs.
var landmarks = [...]struct { // read-only
	from, to       int64
	release, query string
}{
	{92854, 92899, "5.0.1", "SELECT 1 FROM pg_proc WHERE proname = 'to_interval' AND pronargs = 2"},
	{92861, 92899, "5.0.2", "SELECT 1 FROM pg_collation WHERE collname = 'gbk_bin'"},
	{92974, 92999, "6.0.2", "SELECT 1 FROM pg_type WHERE typname = 'vector'"},
}

// oldCatalogs returns a note if an openGauss server runs on the catalogs of an earlier release.
func (s *session) oldCatalogs(ctx context.Context) []string {
	v, err := s.queryRow(ctx, "SELECT working_version_num()")
	if err != nil {
		return nil // the check itself reports a failing server
	}
	for _, l := range landmarks {
		if v.int(0) < l.from || v.int(0) > l.to {
			continue
		}
		if rows, err := s.query(ctx, "%s", l.query); err == nil && len(rows) == 0 {
			return []string{"the programs were upgraded, but the system catalogs are older than " + l.release + "; see docs/operate/upgrade-database.md#opengauss"}
		}
	}
	return nil
}
