// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/data/tablespace"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/message/cause"
	"github.com/gausskit/gausskit/internal/network/sqlstate"
)

// activityQuery reads the archiver, the slots and the sessions. It uses no catalog table,
// so no lock can block it.
const activityQuery = `
SELECT current_setting('archive_mode') = 'always' OR (current_setting('archive_mode') = 'on' AND NOT pg_is_in_recovery()),
  (SELECT coalesce(last_failed_time > coalesce(last_archived_time, '-infinity'), false) FROM pg_stat_get_archiver()),
  pg_size_bytes(current_setting('max_wal_size')),
  (SELECT coalesce(json_agg(json_build_object('name', slot_name, 'active', active, 'held', greatest(0,
      CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn() ELSE pg_current_wal_lsn() END - restart_lsn))), '[]')::text
    FROM pg_get_replication_slots() WHERE restart_lsn IS NOT NULL),
  coalesce((array_agg(pid || ' ' || coalesce(query_start::text, '') ORDER BY query_start) FILTER (WHERE wait_event = 'SyncRep' AND query_start IS NOT NULL))[1], ''),
  count(*) FILTER (WHERE backend_type = 'client backend'),
  current_setting('max_connections')::int - current_setting('superuser_reserved_connections')::int
    - coalesce(current_setting('reserved_connections', true)::int, 0)
FROM pg_stat_get_activity(NULL)`

// refusalQuery finds out whether a primary rejects writes. The first column is true if new sessions
// are read-only in every application database; "postgres" counts only if there is no other database.
// reset_val is the server's default unless a setting for this session's role or database hides it.
// The second column is true if transaction IDs have run out, which happens 3 million transactions
// before the wraparound (1 million before release 14). The third column lists the databases whose
// DROP DATABASE has begun, and is no longer running.
const refusalQuery = `SET LOCAL lock_timeout = '50ms';
WITH s AS (SELECT setdatabase AS db, setrole AS role, split_part(c, '=', 2)::bool AS value
    FROM pg_db_role_setting, unnest(setconfig) c WHERE c LIKE 'default\_transaction\_read\_only=%'),
  d AS (SELECT oid, datname FROM pg_database WHERE datallowconn AND NOT datistemplate)
SELECT (SELECT coalesce(bool_and(coalesce(
      (SELECT value FROM s WHERE role = 0 AND db IN (d.oid, 0) ORDER BY db DESC LIMIT 1),
      (SELECT reset_val::bool FROM pg_settings WHERE name = 'default_transaction_read_only') AND NOT EXISTS (SELECT FROM s
        WHERE (role = 0 OR pg_get_userbyid(role) = session_user) AND db IN (0, (SELECT oid FROM pg_database WHERE datname = current_database()))))), false)
    FROM d WHERE datname <> 'postgres' OR (SELECT count(*) FROM d) = 1),
  (SELECT max(age(datfrozenxid)) FROM pg_database) >= 2147483647 - CASE WHEN current_setting('server_version_num')::int < 140000 THEN 1000000 ELSE 3000000 END,
  (SELECT coalesce(string_agg(quote_ident(datname), ', ' ORDER BY datname), '') FROM pg_database p WHERE CASE WHEN datconnlimit = -2
    THEN NOT EXISTS (SELECT FROM pg_locks WHERE classid = 'pg_database'::regclass AND objid = p.oid AND mode = 'AccessExclusiveLock') END)`

const lockNotAvailable = "55P03"

// allowWrites makes a new session read-write. A startup parameter would do the same, but
// would hide the server's default from refusalQuery.
func allowWrites(ctx context.Context, conn *pgconn.PgConn) error {
	return conn.Exec(ctx, "SET default_transaction_read_only = off").Close()
}

// addInspection extends an observation with the conditions that block commits or prevent WAL
// removal.
func (mo *monitor) addInspection(srv server, o *ha.Observation) {
	primary, follows := o.Writable, o.Role == ha.RoleStandby && mo.follows.Load()
	mo.inspector.Apply(srv.pid, o, mo.tasks.run, func(ctx context.Context) (engine.Inspection, error) {
		mo.chores.markVolumes()
		if follows {
			defer mo.tasks.run(func(ctx context.Context) { mo.chores.secureFileCopies(ctx, srv) })
		}
		found, err := inquire(ctx, mo.local, srv, func(ctx context.Context, conn *pgx.Conn) (engine.Inspection, error) {
			found, err := mo.readActivity(ctx, conn)
			if err == nil && primary {
				var invalid string
				found.WritesRefused, invalid, err = readCatalogs(ctx, conn)
				found.Warnings = found.Warnings.Put(ha.Warning{Code: ha.AlarmMemberProblem, ProblemCode: cause.UnfinishedDrop, Text: mo.restore.DescribeInvalid(invalid)})
			}
			if err == nil && primary {
				found.LongTransactions, err = describeTransactions(ctx, conn, ha.DefaultDrainTimeout)
			}
			return found, err
		})
		if err == nil && found.WritesRefused == engine.ReadOnlyDefault {
			mo.local.confirmReadOnly(ctx, &found)
		}
		if missing := mo.dir.CheckVolumes(); missing != nil {
			found.Warnings = found.Warnings.With(ha.AlarmFilesMissing, missing.Error())
		}
		found.Warnings = found.Warnings.With(tablespace.AlarmShared, mo.dir.SharedTablespace(&mo.sharing))
		return found, err
	})
	if _, missing := o.Warnings.Get(ha.AlarmFilesMissing); missing && !primary && o.Unfit == "" {
		o.Unfit = volumeFault
	}
}

// confirmReadOnly repeats the query in a new session, because the persistent session keeps the role
// and database settings from the time it was opened.
func (s *localServer) confirmReadOnly(ctx context.Context, found *engine.Inspection) {
	var again string
	err := s.withSession(ctx, func(conn *pgx.Conn) (err error) {
		again, _, err = readCatalogs(ctx, conn)
		return err
	})
	if err == nil && again != found.WritesRefused {
		found.WritesRefused = again
		s.close()
	}
}

func (mo *monitor) readActivity(ctx context.Context, conn *pgx.Conn) (found engine.Inspection, err error) {
	var (
		archives         bool
		normal           int64
		slotsText        string
		clients, allowed int
		slots            []struct {
			Name   string
			Active bool
			Held   uint64
		}
	)
	if err := conn.QueryRow(ctx, activityQuery).Scan(&archives, &found.ArchiveFailing, &normal, &slotsText, &found.WaitingCommit, &clients, &allowed); err != nil {
		return found, fmt.Errorf("cannot read the state of the archiver, slots and sessions: %w", err)
	}
	if err := json.Unmarshal([]byte(slotsText), &slots); err != nil {
		return found, fmt.Errorf("cannot read slots: %w", err)
	}
	for _, s := range slots {
		found.Slots = append(found.Slots, engine.SlotUse{Name: s.Name, Active: s.Active, Held: ha.Bytes(s.Held)})
	}
	found.NormalWAL = ha.Bytes(normal)
	if archives {
		found.ArchiveStatus = mo.dir.Path("pg_wal/archive_status")
	}
	if archives && found.ArchiveFailing {
		mo.archiver.retry()
	}
	found.SetConnections(clients, allowed)
	return found, nil
}

// readCatalogs returns why a primary rejects writes, and the names of its invalid databases. Each is ""
// if there is nothing to report, or if the catalogs are locked.
func readCatalogs(ctx context.Context, conn *pgx.Conn) (refusal, invalid string, err error) {
	row, err := runCommand(ctx, conn.PgConn(), refusalQuery)
	switch {
	case err != nil && !sqlstate.Is(err, lockNotAvailable):
		return "", "", fmt.Errorf("cannot check whether writes are rejected: %w", err)
	case err != nil || len(row) != 3:
		return "", "", nil
	case row[1] == "t":
		refusal = "the server has run out of transaction IDs and rejects writes to prevent wraparound, until all databases have been vacuumed"
	case row[0] == "t":
		refusal = engine.ReadOnlyDefault
	}
	return refusal, row[2], nil
}
