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
)

// locksParam is the one parameter of which a standby must not have less than its WAL was
// written with: it would not start, and one that runs ends when it reads of a higher
// value (xlog.cpp: CheckRequiredParameterValues). PostgreSQL has four more.
const locksParam = "max_locks_per_transaction"

// locks are its values in the server and in the file; 0 is not known.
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

// observeRestart says what a restart would change. With a file that has less than the WAL
// of a standby needs there is nothing that a restart could bring: it would fail.
func (e *Engine) observeRestart(ctx context.Context, pid int, standby bool, o *ha.Observation) {
	names, l, err := e.afterRestart(ctx, pid)
	if err != nil {
		o.Problem = "cannot check for settings that require a restart: " + err.Error()
	}
	o.PendingRestart = len(names) > 0
	o.Capacity.Locks = l.has
	if l.next == l.has {
		return
	}
	o.Configured.Locks = l.next
	if c, err := e.readControl(ctx); err == nil && standby && uint64(l.next) < c.MaxLocksPerXact {
		o.KeepsRoom, o.PendingRestart = true, false
	}
}

// afterRestart is pendingRestart with what it has found of locksParam.
func (e *Engine) afterRestart(ctx context.Context, pid int) ([]string, locks, error) {
	names, err := e.pendingRestart(ctx, pid)
	e.restart.mu.Lock()
	defer e.restart.mu.Unlock()
	return slices.Clone(names), e.restart.locks, err
}
