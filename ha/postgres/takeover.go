// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgconf"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/host/wait"
	"github.com/gausskit/gausskit/internal/network/sqlstate"
)

// When the managers take over a running cluster, each standby reconnects with another role, name
// and slot. Commits wait for standbys by name, so the order matters:
//
//  1. The primary creates the slots, the role and the access rules. Its synchronous set is unchanged.
//  2. Each standby waits until it can log in, and then reconnects.
//  3. The primary changes its synchronous set as soon as enough standbys use their new names.

// takeOverWait limits how long the primary and a standby wait for each other in one attempt.
const takeOverWait = 3 * time.Second

// admitStandbys prepares a primary that another tool has configured, and returns when its
// synchronous set can be replaced with the given one.
func (lg *logins) admitStandbys(ctx context.Context, srv server, set ha.SyncSet) error {
	lg.slots.reserve(ctx, srv, set.Members)
	if err := lg.createOrRepairRole(ctx, false); err != nil {
		return fmt.Errorf("cannot create the replication role: %w", err)
	}
	if err := lg.conf.WriteAccess(); err != nil {
		return err
	}
	if err := lg.local.reloadAll(ctx, srv); err != nil {
		return err
	}
	const interval = 10 * time.Millisecond
	began := time.Now()
	return engine.Poll(ctx, interval, "the standbys to reconnect under their member names", func() (bool, error) {
		var renamed, streaming, confirming int
		err := lg.local.onSession(ctx, srv, func(conn *pgx.Conn) error {
			return conn.QueryRow(ctx, `SELECT count(*) FILTER (WHERE '"' || lower(application_name) || '"' = ANY ($1)), count(*),
				count(*) FILTER (WHERE sync_state IN ('sync', 'quorum')) FROM pg_stat_replication WHERE state = 'streaming'`,
				pgconf.ListedNames(set)).Scan(&renamed, &streaming, &confirming)
		})
		switch {
		case err != nil:
			return false, err
		case renamed >= set.K, renamed == streaming:
			return true, nil
		case time.Since(began) < takeOverWait:
			return false, nil
		case confirming >= set.K:
			return false, errors.New("keeping synchronous_standby_names until the standbys reconnect under their member names; check the logs of their managers")
		}
		return true, nil
	})
}

// awaitAdmission is like checkReconnect. If another tool has configured this standby, it also gives
// the primary's manager time to admit the members.
func (lg *logins) awaitAdmission(ctx context.Context, srv server, up ha.Upstream) error {
	const interval = 100 * time.Millisecond
	for began := time.Now(); ; {
		err := lg.checkReconnect(ctx, srv, up)
		if err == nil || time.Since(began) > takeOverWait || !lg.unmanaged() {
			return err
		}
		if !wait.For(ctx, interval) {
			return err
		}
	}
}

// HandBack prepares the server for another HA tool, without a restart. Call it after
// [ha.Node.HandBack]. From then on, use the engine only to observe the server.
//
// The engine's settings move into postgresql.conf, so they apply until the other tool rewrites that
// file. A synchronous primary then accepts confirmations from standbys with any name, because the
// other tool will rename them. The slots argument names the physical slots that the other tool's
// standbys will ask for; a primary creates them. HandBack can be repeated after an error.
func (e *Engine) HandBack(ctx context.Context, slots []string) error {
	return e.do(ctx, "hand back", func(ctx context.Context) error {
		if e.unmanaged() {
			return nil
		}
		e.slots.stop()
		e.custodian.manage(false)
		e.managed.stopFileRepairs()
		e.logins.stopRoleRepairs()
		srv, err := e.procs.find()
		if err != nil {
			return err
		}
		return e.conf.Disown(func() error {
			if srv.pid == 0 {
				return nil
			}
			if err := e.local.reloadAll(ctx, srv); err != nil {
				return err
			}
			_, err := e.local.value(ctx, `SELECT count(pg_create_physical_replication_slot(name, true))::text FROM unnest($1::text[]) name
				WHERE NOT pg_is_in_recovery() AND name NOT IN (SELECT slot_name FROM pg_replication_slots)`, slots)
			if sqlstate.Is(err, codeNoSlot) {
				e.log.Warn("cannot create replication slots for the other HA tool, because max_replication_slots is reached")
				return nil
			}
			return err
		})
	})
}
