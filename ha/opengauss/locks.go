// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"slices"
	"strconv"
	"strings"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/internal/message/cause"
)

// locksParam is the only parameter that must be at least as high on a standby as on the primary
// that wrote the WAL. Otherwise the standby does not start, and a running one exits when it replays
// a higher value (xlog.cpp: CheckRequiredParameterValues). PostgreSQL has four more such
// parameters.
const locksParam = "max_locks_per_transaction"

// locks holds the running server's max_locks_per_transaction and the value that will apply after a
// restart. 0 means unknown.
type locks struct{ has, next int }

func locksOf(file conf.Settings, rows []Row) (l locks) {
	for _, row := range rows {
		if !strings.EqualFold(row.Field("name"), locksParam) {
			continue
		}
		text, ok := file[locksParam]
		if !ok {
			text = row.Field("boot_val")
		}
		has, err := strconv.Atoi(row.Field("setting"))
		next, nerr := strconv.Atoi(text)
		if err == nil && nerr == nil {
			l = locks{has, next}
		}
	}
	return l
}

// observeRestart records in o whether any setting is waiting for a restart. On a standby, no
// restart is reported as pending if the configured max_locks_per_transaction is too low to replay
// the WAL, because the server would fail to start.
func (mc *managedConfig) observeRestart(ctx context.Context, pid int, standby bool, o *ha.Observation) {
	names, l, err := mc.afterRestart(ctx, pid)
	if err != nil {
		o.ProblemCode, o.Problem = cause.SettingUnreadable, "cannot check for settings that require a restart: "+err.Error()
	}
	o.PendingRestart = len(names) > 0
	o.Capacity.Locks = l.has
	if l.next == l.has {
		return
	}
	o.Configured.Locks = l.next
	if c, err := mc.control.read(ctx); err == nil && standby && uint64(l.next) < c.MaxLocksPerXact {
		o.KeepsRoom, o.PendingRestart = true, false
	}
}

// afterRestart is like pendingRestart, and also returns the values of locksParam.
func (mc *managedConfig) afterRestart(ctx context.Context, pid int) ([]string, locks, error) {
	names, err := mc.pendingRestart(ctx, pid)
	mc.restart.mu.Lock()
	defer mc.restart.mu.Unlock()
	return slices.Clone(names), mc.restart.locks, err
}
