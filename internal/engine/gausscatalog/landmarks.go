// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gausscatalog

// Landmark is an object that both gs_initdb and an upgrade script create. A database does not record its
// catalog version, so the absence of a landmark is the only sign of older catalogs.
type Landmark struct {
	Release string // the first release that has it
	Before  int    // the catalog version of the release before that one
	Script  int    // the number of the script
	Query   string // returns a row if the object exists
	last    int    // the last catalog version of the series, because each series numbers its scripts differently
}

// Landmarks returns the landmarks of a catalog version, oldest first.
func Landmarks(version int) (list []Landmark) {
	const function = "SELECT 1 FROM pg_proc WHERE pronamespace = 11 AND proname = "
	for _, l := range []Landmark{
		{"5.0.1", 92848, 92852, function + "'to_interval' AND pronargs = 2", 92898},
		{"5.0.2", 92854, 92856, "SELECT 1 FROM pg_collation WHERE collnamespace = 11 AND collname = 'gbk_bin'", 92898},
		{"5.0.3", 92861, 92862, function + "'float8_to_interval' AND proisstrict", 92898},
		{"6.0.0", 92848, 92941, "SELECT 1 FROM pg_class WHERE relnamespace = 11 AND relname = 'pg_proc_ext'", 92999},
		{"6.0.1", 92954, 92962, function + "'dispatch_stat_detail'", 92999},
		{"6.0.2", 92964, 92967, "SELECT 1 FROM pg_type WHERE typnamespace = 11 AND typname = 'vector'", 92999},
	} {
		if l.Script <= version && version <= l.last {
			list = append(list, l)
		}
	}
	return list
}
