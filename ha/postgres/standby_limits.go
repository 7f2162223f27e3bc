// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgdata"
	"github.com/gausskit/gausskit/internal/message/cause"
)

// configuredLimitsQuery queries the values of pgdata.LimitSettings in the configuration files. A
// value in a format that only the server can parse causes an error.
const configuredLimitsQuery = `
WITH f AS MATERIALIZED (SELECT lower(name) AS name, setting, seqno FROM pg_file_settings)
SELECT string_agg(coalesce((SELECT setting FROM f WHERE f.name = s.name ORDER BY seqno DESC LIMIT 1), s.boot_val), ' ' ORDER BY array_position($1, s.name))
FROM pg_settings s WHERE s.name = ANY ($1)`

// reportLimits reports the server's current capacity and its capacity after a restart. A standby
// never starts below the values that its WAL requires (see limitArgs), so a reduction below that
// minimum does not count as pending yet.
func (mo *monitor) reportLimits(ctx context.Context, srv server, a observationRow, o *ha.Observation) {
	has, err := pgdata.ParseLimits(a.limits)
	if err != nil {
		return
	}
	o.Capacity = has.Capacity()
	if !a.limitsChanged {
		return
	}
	names := make([]string, len(pgdata.LimitSettings))
	for i, r := range pgdata.LimitSettings {
		names[i] = r.Name
	}
	var text string
	err = mo.local.onSession(ctx, srv, func(conn *pgx.Conn) error { return conn.QueryRow(ctx, configuredLimitsQuery, names).Scan(&text) })
	var next pgdata.Limits
	if err == nil {
		next, err = pgdata.ParseLimits(text)
	}
	if err != nil {
		o.PendingRestart = true // a value changed, but the new one is unknown
		return
	}
	if next == has {
		return
	}
	o.Configured = next.Capacity()
	var log pgdata.Limits // zero for a primary, which has no minimum
	if a.standby {
		c, err := mo.control.Read(ctx)
		if err != nil { // the file was being written; the next observation retries
			o.KeepsRoom = true
			return
		}
		log = c.Limits
	}
	for i := range next {
		o.KeepsRoom = o.KeepsRoom || next[i] < log[i]
		o.PendingRestart = o.PendingRestart || max(next[i], log[i]) != has[i]
	}
}

// pausedReplayGrace is how long a standby waits after losing its upstream before it enters the
// election, if an operator has paused its replay. Other candidates are preferred, because this
// standby may have a large backlog to replay. After this time, there is presumably no other
// candidate.
const pausedReplayGrace = 15 * time.Second

// checkReplay reports why a standby cannot be promoted now. If the standby's settings are too low
// for its WAL, it must be restarted so that the engine can raise them.
func (mo *monitor) checkReplay(ctx context.Context, a observationRow, o *ha.Observation) {
	alone := mo.local.detachedFor(a)
	switch {
	case a.paused:
		const why = "replay is paused manually"
		if alone < pausedReplayGrace {
			o.Unfit, o.UnfitFor = why, pausedReplayGrace
		}
		if o.Problem == "" {
			o.ProblemCode = cause.ReplayPaused
			if alone >= pausedReplayGrace {
				o.Problem = why + "; a promotion would resume it"
			}
		}
		has, err := pgdata.ParseLimits(a.limits)
		c, cerr := mo.control.Read(ctx)
		if err != nil || cerr != nil {
			return
		}
		if why := has.Shortfall(c.Limits); why != "" {
			markNeedsRestart(o, why)
		}
	case a.delay != "0":
		o.Unfit = "recovery_min_apply_delay is " + a.delay
		o.ProblemCode = cmp.Or(o.ProblemCode, cause.ReplayDelayed)
	}
}

// markNeedsRestart makes a standby unfit until it has been restarted.
func markNeedsRestart(o *ha.Observation, why string) {
	o.Unfit, o.UnfitFor = why, 0
	o.NeedsRestart = true
}

// limitArgs returns command-line options that raise settings such as max_connections to the values
// that a standby needs to replay its WAL. They override the configuration files.
func (mc *managedConfig) limitArgs(ctx context.Context, mode ha.StartMode) []string {
	if mode != ha.StartStandby {
		return nil
	}
	c, err := mc.control.Read(ctx)
	if err != nil {
		return nil // the server will report the problem
	}
	written, unreadable := mc.conf.Written()
	var options []string
	for i, r := range pgdata.LimitSettings {
		// Each question to the server starts a process, so it gets none about a value that is plainly sufficient.
		if has, err := strconv.ParseInt(cmp.Or(written[r.Name], r.Default), 0, 32); cmp.Or(unreadable, err) == nil && int(has) >= c.Limits[i] {
			continue
		}
		out, err := mc.programs.run(ctx, "postgres", nil, "-D", mc.cfg.DataDir, "-C", r.Name)
		if err != nil {
			return options
		}
		if has, err := strconv.Atoi(strings.TrimSpace(out)); err == nil && has < c.Limits[i] {
			mc.log.Warn("raising a setting to match the primary, because recovery requires at least the primary's value",
				zap.String("setting", r.Name), zap.Int("from", has), zap.Int("to", c.Limits[i]))
			options = append(options, "-c", fmt.Sprintf("%s=%d", r.Name, c.Limits[i]))
		}
	}
	return options
}

// retryWithLimits calls the start function again if the standby exited because its WAL requires
// higher settings. The control file holds the required values by then.
func (mc *managedConfig) retryWithLimits(ctx context.Context, start func() error) error {
	for before := (pgdata.Limits{}); ; {
		err := start()
		if failure := (*CommandError)(nil); !errors.As(err, &failure) || !strings.Contains(failure.Line, "insufficient parameter settings") &&
			!strings.Contains(failure.Line, "hot standby is not possible because max_") { // before PostgreSQL 14
			return err
		}
		c, cerr := mc.control.Read(ctx)
		if cerr != nil || c.Limits == before {
			return err
		}
		before = c.Limits
	}
}
