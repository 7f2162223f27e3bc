// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package pgbouncer

import "slices"

// PgBouncer does not list a database of the entry "*" while it has no connection, but keeps its pool and its pause. If only such
// databases are paused while a console command awaits its response, PgBouncer exits (admin.c: admin_pause_done).

// unlisted returns the databases that have a pool, but are not listed. It follows a refresh.
func (p *pooler) unlisted() (names []string, _ error) {
	rows, err := p.console.show("POOLS")
	for _, r := range rows {
		names = append(names, r["database"])
	}
	slices.Sort(names)
	return without(slices.Compact(names), p.listed), err
}

// relist has PgBouncer list all databases for a moment, so that a refresh finds the pauses of an earlier process.
func (p *pooler) relist() error {
	if err := p.refresh(); err != nil {
		return err
	}
	names, err := p.unlisted()
	if err != nil {
		return err
	}
	if err := p.console.apply(names, "RECONNECT"); err != nil {
		return err
	}
	p.relisted = true
	return nil
}

// resumeUnlisted runs commands that end with RESUME on the unlisted databases that this process may have paused. It follows a refresh.
func (p *pooler) resumeUnlisted(commands []string) error {
	names, err := p.unlisted()
	if err != nil {
		return err
	}
	names = only(names, p.paused)
	// RESUME alone fails if another process has resumed the database.
	if err := p.console.apply(names, append([]string{"PAUSE"}, commands...)...); err != nil {
		return err
	}
	p.paused = without(p.paused, names)
	return nil
}
