// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"fmt"
	"strings"
	"syscall"

	"github.com/jackc/pgx/v5"
	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgconf"
	"github.com/gausskit/gausskit/internal/data/custody"
)

const sigReload = syscall.SIGHUP

// SetSync writes synchronous_standby_names and returns once the server enforces it. A reload alone
// does not guarantee that: each WAL sender releases commits according to the value that it has
// read, and the checkpointer publishes whether commits wait at all.
//
//   - A sender's priority shows which value it has read: 1 for the members of an
//     ANY list and 0 for others.
//   - A change of k does not affect priorities, so SetSync first applies a FIRST
//     list, in which each member has a distinct priority above 1. FIRST k is at
//     least as strict as ANY k.
//   - A change from asynchronous to synchronous runs a checkpoint, because the
//     checkpointer reloads the configuration before it starts one.
func (e *Engine) SetSync(ctx context.Context, set ha.SyncSet) error {
	return e.do(ctx, "set sync", func(ctx context.Context) error { return e.promoter.setSync(ctx, set) })
}

func (pr *promoter) setSync(ctx context.Context, set ha.SyncSet) error {
	names, err := pgconf.FormatSync(set)
	if err != nil {
		return err
	}
	srv, standby, err := pr.local.queryRole(ctx)
	if err != nil {
		return err
	}
	if standby {
		return ha.ErrWrongMode
	}
	pr.chores.finishFirstCheckpoint(srv) // an earlier manager may have promoted the server
	if err := pr.gate.Clear(custody.Serving); err != nil {
		pr.log.Warn("cannot remove the notes of this server's time as a standby", zap.Error(err))
	}
	if set.K > 0 && pr.unmanaged() {
		if err := pr.logins.admitStandbys(ctx, srv, set); err != nil {
			return err
		}
	}
	var old string
	err = pr.local.onSession(ctx, srv, func(conn *pgx.Conn) error {
		return conn.QueryRow(ctx, "SELECT current_setting('synchronous_standby_names')").Scan(&old)
	})
	if err != nil {
		return uncertain(err)
	}
	before, err := pgconf.ParseSync(old)
	unknown := err != nil // the engine did not write this value
	if names != old || unknown {
		pr.log.Info("changing synchronous_standby_names", zap.String("from", old), zap.String("to", names))
	}
	if set.K > 0 && before.K > 0 && before.K != set.K {
		list := append([]string{`"` + pgconf.GuardName + `"`}, pgconf.ListedNames(set)...)
		between := fmt.Sprintf("FIRST %d (%s)", set.K, strings.Join(list, ","))
		if err := pr.managed.applySync(ctx, srv, between, func(name string) int {
			if i := pgconf.IndexIn(set, name); i >= 0 {
				return i + 2 // the guard name is first in the list and has priority 1
			}
			return 0
		}); err != nil {
			return err
		}
	}
	if err := pr.managed.applySync(ctx, srv, names, func(name string) int {
		if pgconf.IndexIn(set, name) >= 0 {
			return 1
		}
		return 0
	}); err != nil {
		return err
	}
	// The value that a session shows says nothing about the shared memory flag that commits check:
	// an earlier change may have been interrupted before its checkpoint.
	if set.K > 0 && (before.K == 0 || unknown || pr.managed.syncConfirmed.Load() != int64(srv.pid)) {
		if err := pr.local.checkpoint(ctx); err != nil { // this uses a new session; see reload
			return uncertain(err)
		}
	}
	pr.managed.applied(srv)
	pr.logins.ensureRole(srv)
	pr.managed.confirmSync(srv.pid)
	if set.K == 0 {
		pr.managed.confirmSync(0)
	}
	return nil
}

// applySync writes a value and waits until every WAL sender that could release a commit shows the
// resulting priority.
func (mc *managedConfig) applySync(ctx context.Context, srv server, names string, priority func(name string) int) error {
	if err := mc.applyRole(pgconf.RoleSettings{Sync: names}); err != nil {
		return err
	}
	if err := mc.reload(ctx, srv, "synchronous_standby_names", names); err != nil {
		return err
	}
	return mc.local.withSession(ctx, func(conn *pgx.Conn) error {
		return poll(ctx, "the WAL senders to reload synchronous_standby_names", func() (bool, error) {
			// A sender without a flush position cannot release commits.
			rows, err := conn.Query(ctx, "SELECT lower(s.application_name), w.sync_priority FROM pg_stat_get_activity(NULL) s JOIN pg_stat_get_wal_senders() w ON w.pid = s.pid WHERE w.flush_lsn IS NOT NULL")
			if err != nil {
				return false, uncertain(err)
			}
			defer rows.Close()
			for rows.Next() {
				var name string
				var got int
				if err := rows.Scan(&name, &got); err != nil {
					return false, uncertain(err)
				}
				if got != priority(name) {
					return false, nil
				}
			}
			return true, uncertain(rows.Err())
		})
	})
}
