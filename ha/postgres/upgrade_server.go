// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"errors"
	"fmt"
	"strconv"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/ha/postgres/internal/pgdata"
	"github.com/gausskit/gausskit/internal/format/quote"
)

// quietOptions returns the server options that keep an upgrade's temporary servers from writing on
// their own. Binary upgrade mode (-b) stops only autovacuum and, from version 17 on, subscriptions.
func (p *programs) quietOptions() string {
	const loginTriggers = 17
	// Subscriptions and extensions run in background workers. The old server's WAL must not reach the
	// standbys through the archive; with an empty command the files stay marked for archiving, in case
	// the upgrade is undone.
	options := "-c max_worker_processes=0 -c max_logical_replication_workers=0 -c archive_command="
	if p.caps().archiveLibrary {
		options += " -c archive_library="
	}
	if p.bin().Major >= loginTriggers {
		options += " -c event_triggers=off"
	}
	// See serverArgs. A shell reads these options.
	return options + " -c data_directory=" + quote.Shell(p.cfg.DataDir)
}

// inDatabase calls f with a new session in the named database.
type inDatabase func(name string, f func(*pgx.Conn) error) error

// sessionsOf returns an inDatabase that connects with the given configuration.
func sessionsOf(ctx context.Context, config func(database string) (*pgx.ConnConfig, error)) inDatabase {
	return func(name string, f func(*pgx.Conn) error) error {
		cfg, err := config(name)
		if err != nil {
			return err
		}
		conn, err := pgx.ConnectConfig(ctx, cfg)
		if err != nil {
			return err
		}
		defer closeSession(conn)
		return f(conn)
	}
}

// withTemporaryServer runs the server of p's database, which clients cannot reach, while work runs. The
// server is shut down cleanly afterwards.
func (ug *upgrader) withTemporaryServer(ctx context.Context, p *programs, options string, work func(inDatabase) error) (err error) {
	major := p.bin().Major
	log := ug.dir.Path(pgdata.UpgradeDir + "/server" + strconv.Itoa(major))
	options = fmt.Sprintf("-b -p %d -c listen_addresses= -c logging_collector=off -c log_destination=stderr %s %s", ug.upgradePort(), p.quietOptions(), options)
	defer func() { err = errors.Join(err, stopTemporaryServer(ctx, p.dir)) }()
	if _, err := p.run(ctx, "pg_ctl", nil, "start", "-D", p.cfg.DataDir, "-l", log, "-o", options); err != nil {
		if text, _ := ug.dir.ReadFile(log); len(text) > 0 {
			err = errors.New(startProblems(string(text)))
		}
		return fmt.Errorf("the server of PostgreSQL %d does not start with this member's configuration: %w", major, err)
	}
	return work(sessionsOf(ctx, func(database string) (*pgx.ConnConfig, error) {
		cfg, err := parseConfig(ug.local.socketParams(ug.cfg.RunDir, ug.upgradePort(), database))
		if err == nil {
			cfg.RuntimeParams = sessionSettings(applicationName, major, true)
		}
		return cfg, err
	}))
}
