// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"context"
	"maps"
	"os"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/backup/restore"
	"github.com/gausskit/gausskit/internal/host/diskspace"
	"github.com/gausskit/gausskit/internal/host/wait"
)

// While a standby is absent, an openGauss primary keeps a fixed amount of WAL, however little space is left, and
// dropping the standby's slot does not change that (xlog.cpp: KeepLogSeg). The member therefore lowers that amount
// while the volume is short of space. The engine for PostgreSQL drops the slot instead.

// keptWALQuery returns that amount in kB.
const keptWALQuery = "SELECT CASE pg_catalog.current_setting('enable_xlog_prune') WHEN 'on' THEN setting ELSE max_val END " +
	"FROM pg_catalog.pg_settings WHERE name = 'max_size_for_xlog_prune'"

// withWALLimit overrides the parameters with a limit in bytes, unless that is 0.
func withWALLimit(parameters map[string]string, limit int64) map[string]string {
	if limit == 0 {
		return parameters
	}
	limited := map[string]string{"enable_xlog_prune": "on", "max_size_for_xlog_prune": strconv.FormatInt(limit>>20, 10) + "MB"}
	others := maps.Clone(parameters)
	maps.DeleteFunc(others, func(name, _ string) bool { return limited[strings.ToLower(name)] != "" })
	return withDefaults(others, limited)
}

// walLimiter keeps the WAL for absent openGauss standbys from filling the volume.
type walLimiter struct {
	config func() *Config
	server serverControl
	limit  *atomic.Int64 // the override of the server's parameters
	node   localNode
	log    *zap.Logger
}

func (w walLimiter) run(ctx context.Context) {
	if c := w.config(); !c.product().needsWALLimit || c.Settings.Arbitration != ha.ArbitrationGrant {
		return
	}
	var handled int64 // the size of the WAL after the last checkpoint
	for failed := false; wait.For(ctx, time.Second); {
		volume := diskspace.WAL(w.config().DataDir)
		limit, short := volume.WALLimit()
		var err error
		switch {
		case !w.server.inCharge():
		case !short:
			handled, err = 0, w.setLimit(ctx, 0)
		case gaussWALSize(volume.Path) > max(limit, handled) && roleOf(w.node.Status().State) == "primary":
			began := time.Now()
			if err = w.prune(ctx, limit); err == nil {
				handled = gaussWALSize(volume.Path)
			}
			wait.For(ctx, 2*time.Since(began)) // slow checkpoints must not occupy the disk all the time
		}
		if err != nil && !failed && ctx.Err() == nil {
			w.log.Warn("cannot limit the WAL that is kept for absent standbys; retrying", zap.Error(err))
		}
		failed = err != nil
	}
}

func gaussWALSize(dir string) (size int64) {
	entries, _ := os.ReadDir(dir) // the engine reports an unreadable directory
	for _, entry := range entries {
		if restore.IsSegment(entry.Name()) {
			size += int64(16 * ha.MiB)
		}
	}
	return size
}

// prune makes the server remove the WAL beyond a limit, if only absent standbys need that WAL.
func (w walLimiter) prune(ctx context.Context, limit int64) error {
	answer, err := w.config().sqlClient().query(ctx, keptWALQuery)
	if err != nil {
		return err
	}
	if kept, _ := strconv.ParseInt(answer, 10, 64); kept<<10 > limit { // 0 if the release lacks the parameter
		if err := w.setLimit(ctx, limit); err != nil {
			return err
		}
		w.log.Warn("lowered max_size_for_xlog_prune, because WAL was about to fill the volume; an absent standby may need a new copy",
			zap.Int64("limitBytes", limit))
	}
	_, err = w.config().sqlClient().query(ctx, "CHECKPOINT")
	return err
}

// setLimit writes the server's parameters if the limit has changed.
func (w walLimiter) setLimit(ctx context.Context, limit int64) error {
	old := w.limit.Load()
	if old == limit {
		return nil
	}
	w.server.reloads.Lock()
	defer w.server.reloads.Unlock()
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second) // the engine may be busy with a copy for hours
	defer cancel()
	w.limit.Store(limit)
	_, err := w.server.writeParameters(ctx)
	if err != nil {
		w.limit.Store(old)
	}
	return err
}
