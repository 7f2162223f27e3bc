// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gausspgx

import (
	"context"
	"errors"
	"reflect"

	"github.com/jackc/pgx/v5/pgconn"
)

// forOpenGauss replaces the target_session_attrs checks that test for a role. pgx's checks call
// pg_is_in_recovery(), which misses the standbys of a shared-storage (resource-pooling) cluster,
// because those get their role from the shared-storage manager. The replacements therefore also
// query the role that the server reports. The read-write and read-only checks work on every kind of
// cluster and are returned unchanged, as are user-defined checks.
func forOpenGauss(check pgconn.ValidateConnectFunc) pgconn.ValidateConnectFunc {
	is := func(f pgconn.ValidateConnectFunc) bool {
		return check != nil && reflect.ValueOf(check).Pointer() == reflect.ValueOf(f).Pointer()
	}
	switch {
	case is(pgconn.ValidateConnectTargetSessionAttrsPrimary):
		return func(ctx context.Context, conn *pgconn.PgConn) error {
			standby, known, err := isStandby(ctx, conn)
			switch {
			case err != nil:
				return err
			case !known:
				return check(ctx, conn)
			case standby:
				return pgconn.ErrStandbyConnection
			}
			return nil
		}
	case is(pgconn.ValidateConnectTargetSessionAttrsStandby):
		return func(ctx context.Context, conn *pgconn.PgConn) error {
			standby, known, err := isStandby(ctx, conn)
			switch {
			case err != nil:
				return err
			case !known:
				return check(ctx, conn)
			case !standby:
				return pgconn.ErrPrimaryConnection
			}
			return nil
		}
	case is(pgconn.ValidateConnectTargetSessionAttrsPreferStandby):
		return func(ctx context.Context, conn *pgconn.PgConn) error {
			standby, _, err := isStandby(ctx, conn)
			if err != nil || standby {
				return err
			}
			return check(ctx, conn) // only pgx can create its NotPreferredError
		}
	}
	return check
}

// roleQuery reads the server's role, and needs no privileges. Its columns are defined in
// pg_stat_get_stream_replications in src/gausskernel/storage/replication/walreceiver.cpp.
const roleQuery = "select pg_catalog.pg_is_in_recovery(), local_role from pg_catalog.pg_stat_get_stream_replications()"

// isStandby queries an openGauss server for its role. It returns known = false if the server is not
// openGauss, which it detects by the missing is_sysadmin parameter. A server counts as a standby
// while it is in recovery, even if it already reports itself as primary.
func isStandby(ctx context.Context, conn *pgconn.PgConn) (standby, known bool, err error) {
	if conn.ParameterStatus("is_sysadmin") == "" {
		return false, false, nil
	}
	results, err := conn.Exec(ctx, roleQuery).ReadAll()
	if err != nil {
		return false, true, err
	}
	if len(results) != 1 || len(results[0].Rows) != 1 || len(results[0].Rows[0]) != 2 {
		return false, true, errors.New("gausspgx: unexpected result of the server role query: want one row with two columns")
	}
	recovery, role := string(results[0].Rows[0][0]), string(results[0].Rows[0][1])
	switch role {
	case "Primary", "Normal": // Normal is a standalone server
		return recovery != "f", true, nil
	}
	return true, true, nil
}
