// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package objects

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/ha/params"
	"github.com/gausskit/gausskit/operator/internal/api"
)

// Parameters returns the parameters and rules that all members share, for volumes of the given number of bytes.
// The cluster's status must have a database.
func Parameters(c *api.Cluster, volume int64) params.Set {
	set := params.Set{Parameters: map[string]string{}, Access: c.Spec.Access}
	if c.Spec.Backup != nil {
		set.Parameters["archive_timeout"] = "60" // limits how long a commit stays unarchived
	}
	for _, name := range slices.Sorted(maps.Keys(c.Spec.Parameters)) {
		set.Parameters[strings.ToLower(name)] = parameterText(c.Spec.Parameters[name].Raw)
	}
	fitWAL(set.Parameters, c, volume)
	switch {
	case len(set.Access) > 0:
	case c.Spec.Engine == api.OpenGauss:
		set.Access = []string{"hostssl all all 0.0.0.0/0 sha256", "hostssl all all ::/0 sha256"}
	default:
		set.Access = []string{"hostssl all all all scram-sha-256"}
	}
	return set
}

// parameterText converts a JSON value. YAML has turned an unquoted on or off into a boolean.
func parameterText(value []byte) string {
	var text string
	if json.Unmarshal(value, &text) == nil {
		return text
	}
	return cmp.Or(map[string]string{"true": "on", "false": "off"}[string(value)], string(value))
}

// fitWAL lowers the defaults that would let WAL fill a small volume. A PostgreSQL member limits the WAL of
// replication slots by itself.
func fitWAL(parameters map[string]string, c *api.Cluster, volume int64) {
	size := volume >> 20 // in MiB, like all that follow
	lower := func(name string, value, usual int64) {
		if parameters[name] == "" && value < usual {
			parameters[name] = fmt.Sprint(value, "MB")
		}
	}
	if c.Spec.Engine == api.OpenGauss {
		if parameters["wal_keep_segments"] == "" { // which the limit would override
			lower("max_size_for_xlog_prune", max(size/4, 512), 8192)
		}
		return
	}
	const least = 32 // two segments
	if parameters["max_wal_size"] == "" && parameters["min_wal_size"] == "" {
		lower("max_wal_size", max(size/8, least), 1024)
		lower("min_wal_size", max(size/32, least), 80)
	}
	if c.Status.Database.Image.Major != "12" {
		lower("wal_keep_size", max(size/8, least), 256)
	}
}
