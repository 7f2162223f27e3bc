// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"errors"
	"fmt"
	"maps"

	"github.com/jackc/pgx/v5"
)

// From version 16 and older, pg_upgrade keeps only a subscription's definition. Without its list of
// tables, a subscription skips and confirms all changes (should_apply_changes_for_rel in worker.c), and
// without its replication origin it can apply changes twice. No version keeps the origins of other
// programs. This file carries that state over, as pg_upgrade does for subscriptions from version 17 on.

// subscriberState is what the databases have received through logical replication, as JSON.
type subscriberState struct {
	origins       string            // those that belong to no subscription; empty if there are none
	subscriptions map[string]string // by database
}

func (s subscriberState) empty() bool { return s.origins == "" && len(s.subscriptions) == 0 }

const (
	originsQuery = `SELECT coalesce(jsonb_agg(jsonb_build_object('name', roname, 'lsn', nullif(remote_lsn, '0/0')) ORDER BY roname COLLATE "C")::text, ''),
	ARRAY(SELECT datname::text FROM pg_database WHERE oid IN (SELECT subdbid FROM pg_subscription) AND datconnlimit <> -2)
FROM pg_replication_origin LEFT JOIN pg_replication_origin_status ON local_id = roident WHERE roname NOT LIKE 'pg\_%'`

	localSubscriptions = `(SELECT oid, subname, subenabled FROM pg_subscription ` +
		`WHERE subdbid = (SELECT oid FROM pg_database WHERE datname = current_database())) s`

	// pg_upgrade preserves the OIDs of tables, but not those of subscriptions.
	subscriptionsQuery = `SELECT jsonb_agg(jsonb_build_object('name', subname, 'enabled', subenabled,
	'lsn', (SELECT nullif(remote_lsn, '0/0') FROM pg_replication_origin_status WHERE external_id = 'pg_' || s.oid),
	'tables', (SELECT jsonb_agg(jsonb_build_object('rel', srrelid, 'state', srsubstate, 'lsn', srsublsn) ORDER BY srrelid) FROM pg_subscription_rel WHERE srsubid = s.oid)
	) ORDER BY subname)::text FROM ` + localSubscriptions

	// The copy of a table depends on a slot and an origin that are named after the subscription's OID.
	copyingQuery = `SELECT coalesce(string_agg(format('subscription %I in database %I is still synchronizing table %s', subname, current_database(), rel), '; '), '')
FROM (SELECT subname, min(srrelid)::regclass AS rel FROM ` + localSubscriptions + ` JOIN pg_subscription_rel ON srsubid = s.oid
	WHERE srsubstate NOT IN ('i', 'r') GROUP BY subname ORDER BY subname) copying`

	savedSubscriptions = `jsonb_to_recordset($1::text::jsonb) AS was(name text, enabled bool, lsn pg_lsn, tables jsonb) JOIN ` +
		localSubscriptions + ` ON subname = was.name`
	savedOrigins = `jsonb_to_recordset($1::text::jsonb) AS was(name text, lsn pg_lsn)`
)

// readSubscriberState returns an error if a subscription is in a state that cannot be carried over.
func readSubscriberState(ctx context.Context, in inDatabase) (subscriberState, error) {
	s := subscriberState{subscriptions: map[string]string{}}
	var databases []string
	err := in(fallbackDatabase, func(conn *pgx.Conn) error { return conn.QueryRow(ctx, originsQuery).Scan(&s.origins, &databases) })
	for _, name := range databases {
		err = errors.Join(err, in(name, func(conn *pgx.Conn) error {
			var state, copying string
			if err := conn.QueryRow(ctx, "SELECT ("+subscriptionsQuery+"), ("+copyingQuery+")").Scan(&state, &copying); err != nil {
				return fmt.Errorf("cannot read the subscriptions of database %s: %w", name, err)
			}
			s.subscriptions[name] = state
			if copying != "" {
				return fmt.Errorf("%s; let the synchronization finish before the upgrade", copying)
			}
			return nil
		}))
	}
	return s, err
}

// restore gives the new databases this state, and verifies the result. It changes nothing that
// pg_upgrade has carried over itself.
func (s subscriberState) restore(ctx context.Context, in inDatabase) error {
	run := func(database, saved string, statements ...string) error {
		return in(database, func(conn *pgx.Conn) error {
			for _, sql := range statements {
				if _, err := conn.Exec(ctx, sql, saved); err != nil {
					return fmt.Errorf("database %s: %w", database, err)
				}
			}
			return nil
		})
	}
	var err error
	if s.origins != "" {
		err = run(fallbackDatabase, s.origins,
			`SELECT pg_replication_origin_create(name) FROM `+savedOrigins+` WHERE pg_replication_origin_oid(name) IS NULL`,
			`SELECT pg_replication_origin_advance(name, lsn) FROM `+savedOrigins+` WHERE lsn IS NOT NULL`)
	}
	for database, saved := range s.subscriptions {
		err = errors.Join(err, run(database, saved,
			`INSERT INTO pg_subscription_rel (srsubid, srrelid, srsubstate, srsublsn) SELECT s.oid, t.rel, t.state::"char", t.lsn
				FROM `+savedSubscriptions+`, jsonb_to_recordset(nullif(was.tables, 'null')) AS t(rel oid, state text, lsn pg_lsn)
				WHERE NOT EXISTS (SELECT FROM pg_subscription_rel WHERE srsubid = s.oid AND srrelid = t.rel)`,
			`SELECT pg_replication_origin_advance('pg_' || s.oid, was.lsn) FROM `+savedSubscriptions+` WHERE was.lsn IS NOT NULL`,
			`UPDATE pg_subscription SET subenabled = true WHERE oid IN (SELECT s.oid FROM `+savedSubscriptions+` WHERE was.enabled AND NOT s.subenabled)`))
	}
	if err != nil {
		return fmt.Errorf("cannot restore the state of logical replication: %w", err)
	}
	now, err := readSubscriberState(ctx, in)
	if err == nil && (now.origins != s.origins || !maps.Equal(now.subscriptions, s.subscriptions)) {
		err = errors.New("cannot restore the state of logical replication: the subscriptions or origins of the new database differ from those of the old one")
	}
	return err
}

// readFinalState reads the subscriber state and the tables of the stopped old database. It also repeats the checks
// whose result clients may have changed between the preparation and the shutdown.
func (ug *upgrader) readFinalState(ctx context.Context) (s subscriberState, tables map[string]string, err error) {
	// A small buffer pool makes the server start and stop quickly.
	err = ug.withTemporaryServer(ctx, ug.programs, "-c shared_buffers=16MB -c huge_pages=off", func(in inDatabase) error {
		err := in(fallbackDatabase, func(conn *pgx.Conn) error { return checkObstacles(ctx, conn) })
		if err == nil {
			s, err = readSubscriberState(ctx, in)
		}
		if err == nil {
			tables, err = readTableFiles(ctx, in)
		}
		return err
	})
	return s, tables, err
}
