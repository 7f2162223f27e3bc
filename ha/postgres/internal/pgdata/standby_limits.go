// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package pgdata

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/gausskit/gausskit/ha"
)

// Five settings on a standby must be at least as high as on the primary that wrote the WAL
// (CheckRequiredParameterValues in xlogrecovery.c). The control file records the required values.
// With lower values a server does not start, and a running standby stops replay when it reaches the
// change. From version 14 it keeps receiving WAL and acknowledging writes, and exits when promoted.
// Earlier versions exit immediately.

// Limits holds the values of LimitSettings.
type Limits [len(LimitSettings)]int

// LimitSettings lists the five settings with their labels in pg_controldata's output, and the lowest
// default of any supported version.
//
// read-only
var LimitSettings = [...]struct{ Name, label, Default string }{
	{"max_connections", "max_connections setting", "100"},
	{"max_worker_processes", "max_worker_processes setting", "8"},
	{"max_wal_senders", "max_wal_senders setting", "10"},
	{"max_prepared_transactions", "max_prepared_xacts setting", "0"},
	{"max_locks_per_transaction", "max_locks_per_xact setting", "64"},
}

// ParseLimits parses the values returned by the observation query.
func ParseLimits(text string) (r Limits, err error) {
	fields := strings.Fields(text)
	if len(fields) != len(r) {
		return r, fmt.Errorf("settings %q: want %d numbers", text, len(r))
	}
	for i, f := range fields {
		if r[i], err = strconv.Atoi(f); err != nil {
			return r, fmt.Errorf("setting %s: %w", LimitSettings[i].Name, err)
		}
	}
	return r, nil
}

// Shortfall describes the settings that are lower than on the server that wrote the WAL. It returns
// "" if there are none.
func (r Limits) Shortfall(log Limits) string {
	var list []string
	for i, v := range r {
		if v < log[i] {
			list = append(list, fmt.Sprintf("%s %d is below the %d required to replay its WAL", LimitSettings[i].Name, v, log[i]))
		}
	}
	return strings.Join(list, ", ")
}

// Capacity converts r to an ha.Capacity.
func (r Limits) Capacity() ha.Capacity {
	return ha.Capacity{Connections: r[0], Workers: r[1], Senders: r[2], Prepared: r[3], Locks: r[4]}
}
