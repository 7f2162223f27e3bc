// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/internal/host/diskspace"
	"github.com/gausskit/gausskit/internal/host/wait"
	"github.com/gausskit/gausskit/internal/network/sqlstate"
)

// maxSlotWAL is the amount of WAL that a slot may retain for an absent member in PostgreSQL 12, which
// has no max_slot_wal_keep_size.
const maxSlotWAL = 8 << 30

// dropOversized drops an absent member's slot if the slot retains more than the given number of
// bytes of WAL, and makes the server remove that WAL.
func (k *slotKeeper) dropOversized(ctx context.Context, limit int64) error {
	dropped, err := k.local.value(ctx, `SELECT coalesce(string_agg(slot_name || left(pg_drop_replication_slot(slot_name)::text, 0), ' '), '') FROM pg_get_replication_slots()
		WHERE NOT active AND slot_type = 'physical' AND starts_with(slot_name::text, $1)
		AND pg_wal_lsn_diff(CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn() ELSE pg_current_wal_lsn() END, restart_lsn) > $2::bigint`, slotPrefix, limit)
	if sqlstate.Is(err, codeObjectInUse) {
		return nil // the slot's standby has just reconnected
	} else if dropped == "" {
		return err
	}
	k.log.Warn("dropped replication slots that retained too much WAL for disconnected members", zap.String("slots", dropped), zap.Int64("limitBytes", limit))
	return k.local.checkpoint(ctx)
}

// limitRetention keeps the slots of absent members from filling the WAL volume, until the engine is closed. A lower
// max_slot_wal_keep_size would also invalidate the slots of subscribers, which cannot be rebuilt as a member can.
func (k *slotKeeper) limitRetention(p *programs) {
	const interval, rarely = time.Second, 30 * time.Second
	k.limiter.Do(func() {
		k.tasks.run(func(ctx context.Context) {
			for checked, failed := time.Now(), false; wait.For(ctx, interval); {
				limit, short := diskspace.WAL(k.cfg.DataDir).WALLimit()
				if !short && (p.caps().keepSize || time.Since(checked) < rarely) {
					continue
				} else if !short {
					limit = maxSlotWAL
				}
				if srv, err := k.procs.find(); err != nil || srv.pid == 0 {
					continue
				}
				limited, cancel := context.WithTimeout(ctx, rarely)
				err := k.dropOversized(limited, limit)
				cancel()
				if err != nil && !failed {
					k.log.Info("cannot limit the amount of WAL that replication slots retain", zap.Error(err))
				}
				checked, failed = time.Now(), err != nil
			}
		})
	})
}
