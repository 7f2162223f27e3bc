// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package pgbouncer

import (
	"errors"
	"fmt"
	"strconv"
)

// errSharedPort means that a session could pause any one of several processes, and that a later session might not
// reach the same one to resume it.
var errSharedPort = errors.New("so_reuseport is on, so a TCP connection reaches only one of the processes on this port; " +
	`repeat --pgbouncer with the Unix socket of each process, as in "host=/run/pgbouncer/1 port=6432"`)

const minPoolSize = "min_pool_size"

// number returns a column's value, or 0 if this version of PgBouncer lacks it.
func (r row) number(column string) int {
	n, _ := strconv.Atoi(r[column])
	return n
}

// readSettings reads the section [pgbouncer].
func (p *pooler) readSettings() error {
	rows, err := p.console.show("CONFIG")
	p.settings = row{}
	for _, r := range rows {
		p.settings[r["key"]] = r["value"]
	}
	return err
}

// checkProcess returns an error unless every session reaches the same process. It follows a refresh.
func (p *pooler) checkProcess() error {
	if p.settings.number("so_reuseport") != 0 && !p.console.usesUnixSocket() {
		return errSharedPort
	}
	return nil
}

// PgBouncer also opens connections for min_pool_size in a paused database. It closes each at once, counts a failed login,
// and therefore rejects clients after the pause (janitor.c: check_pool_size, per_loop_pause). A negative value has the
// effect of 0. Negating the setting thus keeps its value in PgBouncer, where any process can restore it.

// suspendRefills disables min_pool_size, and refreshes the databases.
func (p *pooler) suspendRefills() error {
	if err := p.readSettings(); err != nil {
		return err
	}
	if n := p.settings.number(minPoolSize); n > 0 {
		if err := p.console.set(minPoolSize, -n); err != nil {
			return err
		}
	}
	return p.refresh()
}

// restoreRefills restores min_pool_size unless a database is paused, as by another proxy.
func (p *pooler) restoreRefills() error {
	if n := p.settings.number(minPoolSize); n < 0 && len(p.stopped) == 0 {
		return p.console.set(minPoolSize, -n)
	}
	return nil
}

// refillAdvice reports the databases that suspendRefills does not affect. Outside a pause, it misses those whose own value
// equals the global one.
func (p *pooler) refillAdvice() (problems []string) {
	if len(p.refilled) > 0 {
		problems = append(problems, fmt.Sprintf("clients of %q can lose their connections in each change; "+
			"move min_pool_size from the section [databases] to [pgbouncer]", p.refilled))
	}
	return problems
}
