// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
)

// Five settings on a standby must be at least as high as on the primary that wrote the WAL
// (CheckRequiredParameterValues in xlogrecovery.c). The control file records the required values.
// With lower values a server does not start, and a running standby stops replay when it reaches the
// change. From version 14 it keeps receiving WAL and acknowledging writes, and exits when promoted.
// Earlier versions exit immediately.

// room holds the values of roomSettings.
type room [len(roomSettings)]int

// roomSettings lists the five settings and their labels in pg_controldata's output.
var roomSettings = [...]struct{ name, fact string }{ // read-only
	{"max_connections", "max_connections setting"},
	{"max_worker_processes", "max_worker_processes setting"},
	{"max_wal_senders", "max_wal_senders setting"},
	{"max_prepared_transactions", "max_prepared_xacts setting"},
	{"max_locks_per_transaction", "max_locks_per_xact setting"},
}

// parseRoom parses the values returned by the observation query.
func parseRoom(text string) (r room, err error) {
	fields := strings.Fields(text)
	if len(fields) != len(r) {
		return r, fmt.Errorf("settings %q: want %d numbers", text, len(r))
	}
	for i, f := range fields {
		if r[i], err = strconv.Atoi(f); err != nil {
			return r, fmt.Errorf("setting %s: %w", roomSettings[i].name, err)
		}
	}
	return r, nil
}

// lacks describes the settings that are too low for the WAL, or returns "" if there are none.
func (r room) lacks(log room) string {
	var list []string
	for i, v := range r {
		if v < log[i] {
			list = append(list, fmt.Sprintf("%s %d is below the %d that its log needs", roomSettings[i].name, v, log[i]))
		}
	}
	return strings.Join(list, ", ")
}

// capacity converts r to an ha.Capacity.
func (r room) capacity() ha.Capacity {
	return ha.Capacity{Connections: r[0], Workers: r[1], Senders: r[2], Prepared: r[3], Locks: r[4]}
}

// configuredRoom queries the values of roomSettings in the configuration files. A value in a format
// that only the server can parse causes an error.
const configuredRoom = `
WITH f AS MATERIALIZED (SELECT lower(name) AS name, setting, seqno FROM pg_file_settings)
SELECT string_agg(coalesce((SELECT setting FROM f WHERE f.name = s.name ORDER BY seqno DESC LIMIT 1), s.boot_val), ' ' ORDER BY array_position($1, s.name))
FROM pg_settings s WHERE s.name = ANY ($1)`

// judgeRoom reports the server's current capacity and its capacity after a restart. A standby never
// starts below the values that its WAL requires (see enoughRoom), so a reduction below that minimum
// does not count as pending yet.
func (e *Engine) judgeRoom(ctx context.Context, srv server, a answer, o *ha.Observation) {
	has, err := parseRoom(a.room)
	if err != nil {
		return
	}
	o.Capacity = has.capacity()
	if !a.roomChanges {
		return
	}
	names := make([]string, len(roomSettings))
	for i, r := range roomSettings {
		names[i] = r.name
	}
	var text string
	err = e.onSession(ctx, srv, func(conn *pgx.Conn) error { return conn.QueryRow(ctx, configuredRoom, names).Scan(&text) })
	var next room
	if err == nil {
		next, err = parseRoom(text)
	}
	if err != nil {
		o.PendingRestart = true // a value changed, but the new one is unknown
		return
	}
	if next == has {
		return
	}
	o.Configured = next.capacity()
	var log room // zero for a primary, which has no minimum
	if a.standby {
		c, err := e.readControl(ctx)
		if err != nil { // the file was being written; the next observation retries
			o.KeepsRoom = true
			return
		}
		log = c.Room
	}
	for i := range next {
		o.KeepsRoom = o.KeepsRoom || next[i] < log[i]
		o.PendingRestart = o.PendingRestart || max(next[i], log[i]) != has[i]
	}
}

// pausePatience is how long a standby with manually paused replay stays out of the election after
// losing its upstream. A promotion resumes replay and may have a large backlog to apply. After this
// time, presumably no other candidate exists.
const pausePatience = 15 * time.Second

// judgeReplay reports why a standby cannot be promoted now. A standby whose settings are too low
// needs a restart, which raises them.
func (e *Engine) judgeReplay(ctx context.Context, a answer, o *ha.Observation) {
	alone := e.session.aloneFor(a)
	switch {
	case a.paused:
		const why = "replay is paused by hand"
		if alone < pausePatience {
			o.Unfit = why
		} else if o.Problem == "" {
			o.Problem = why + ", and resumed by a promotion"
		}
		has, err := parseRoom(a.room)
		c, cerr := e.readControl(ctx)
		if err != nil || cerr != nil {
			return
		}
		if why := has.lacks(c.Room); why != "" {
			o.Unfit, o.NeedsRestart = why, true
		}
	case a.delay != "0":
		o.Unfit = "recovery_min_apply_delay is " + a.delay
	}
}

// enoughRoom returns the server options that let a standby replay its WAL regardless of its
// configuration files.
func (e *Engine) enoughRoom(ctx context.Context, mode ha.StartMode) []string {
	if mode != ha.StartStandby {
		return nil
	}
	c, err := e.readControl(ctx)
	if err != nil {
		return nil // the server will report the problem
	}
	var options []string
	for i, r := range roomSettings {
		out, err := e.tool(ctx, "postgres", nil, "-D", e.cfg.DataDir, "-C", r.name)
		if err != nil {
			return options
		}
		if has, err := strconv.Atoi(strings.TrimSpace(out)); err == nil && has < c.Room[i] {
			e.log.Warn("raising a setting to the primary's value, which recovery requires",
				zap.String("setting", r.name), zap.Int("from", has), zap.Int("to", c.Room[i]))
			options = append(options, "-c", fmt.Sprintf("%s=%d", r.name, c.Room[i]))
		}
	}
	return options
}

// withRoom calls start again if the standby exited because its WAL requires higher settings. The
// control file holds the required values by then.
func (e *Engine) withRoom(ctx context.Context, start func() error) error {
	for before := (room{}); ; {
		err := start()
		if failure := (*CommandError)(nil); !errors.As(err, &failure) || !strings.Contains(failure.Line, "insufficient parameter settings") &&
			!strings.Contains(failure.Line, "hot standby is not possible because max_") { // before PostgreSQL 14
			return err
		}
		c, cerr := e.readControl(ctx)
		if cerr != nil || c.Room == before {
			return err
		}
		before = c.Room
	}
}
