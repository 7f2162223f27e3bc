// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package conf

import (
	"errors"
	"fmt"
	"strings"

	"github.com/gausskit/gausskit/ha/opengauss/release"
	"github.com/gausskit/gausskit/internal/format/guc"
)

// This file holds the rules that only some releases have. Source: guc.cpp and guc_*.cpp of 5.0.0 to 7.0.0-RC2.

// since returns a release and all later ones.
func since(r release.Release) release.Set { return every &^ (1<<r - 1) }

// narrowerRanges lists the ranges that are narrower than those in the other tables, from a release on.
var narrowerRanges = map[string]struct { // read-only
	since    release.Release
	min, max float64
}{
	"replication_type":       {release.V500, 1, 1},
	"ss_recv_msg_pool_size":  {release.V700RC1, 32 << 10, 1 << 20},
	"ss_scrlock_server_port": {release.V600RC1, 1024, 65535},
	"undo_retention_time":    {release.V500, 0, 259200},
}

// readOnlyNames lists the parameters that pg_settings of 5.0.3 and 6.0.2 shows, but that no file may set.
const readOnlyNames = "block_size current_logic_cluster enable_adio_function integer_datetimes lc_collate lc_ctype max_function_args " +
	"max_identifier_length max_index_keys percentile segment_size server_encoding server_version server_version_num " +
	"update_process_title wal_block_size wal_segment_size"

func isReadOnly(name string, r release.Release) bool {
	if name == "instr_unique_sql_track_type" {
		return (since(release.V500) &^ since(release.V600RC1)).Has(r)
	}
	return since(release.V500).Has(r) && hasWord(readOnlyNames, name)
}

const standbyNames = "synchronous_standby_names"

// checkValue returns why a release rejects a value. It returns nil if no rule is known.
func checkValue(name, value string, r release.Release) error {
	name = strings.ToLower(name)
	hasPlaceholders := strings.Contains(value, "%p") && strings.Contains(value, "%f")
	switch {
	case isReadOnly(name, r):
		return fmt.Errorf("the parameter is read-only in release %s, so no value is allowed", r)
	case name == "archive_command" && since(release.V602).Has(r) && !hasPlaceholders:
		return errors.New("since 6.0.2, the command must have both %p and %f, even if archive_mode is off")
	case name == "listen_addresses" && since(release.V602).Has(r) && value == "":
		return errors.New("the list must not be empty; use localhost to accept only local connections")
	case name == standbyNames:
		_, err := guc.StandbyGroups(value)
		return err
	}
	p, ok := ruleFor(name)
	if !ok && r == release.V602 {
		p, ok = ruleOf602(name, value)
	}
	if !ok {
		return nil
	}
	if n, ok := narrowerRanges[name]; ok && since(n.since).Has(r) {
		p.Min, p.Max = n.min, n.max
	}
	return p.Check(value)
}
