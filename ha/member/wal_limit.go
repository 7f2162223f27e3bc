// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"context"
	"maps"
	"os"
	"strconv"
	"strings"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/data/restore"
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

// limitKeptWAL keeps the WAL for absent openGauss standbys from filling the volume, until the member closes.
func (m *Member) limitKeptWAL() {
	if c := m.Config(); c.Engine != OpenGauss || c.Settings.Arbitration != ha.ArbitrationGrant {
		return
	}
	var handled int64 // the size of the WAL after the last checkpoint
	for failed := false; wait.For(m.life, time.Second); {
		volume := diskspace.WAL(m.Config().DataDir)
		limit, short := volume.WALLimit()
		var err error
		switch {
		case !m.inCharge():
		case !short:
			handled, err = 0, m.setWALLimit(0)
		case gaussWALSize(volume.Path) > max(limit, handled) && roleOf(m.node.Status().State) == "primary":
			began := time.Now()
			if err = m.pruneWAL(limit); err == nil {
				handled = gaussWALSize(volume.Path)
			}
			wait.For(m.life, 2*time.Since(began)) // slow checkpoints must not occupy the disk all the time
		}
		if err != nil && !failed && m.life.Err() == nil {
			m.log.Warn("cannot limit the WAL that is kept for absent standbys; retrying", zap.Error(err))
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

// pruneWAL makes the server remove the WAL beyond a limit, if only absent standbys need that WAL.
func (m *Member) pruneWAL(limit int64) error {
	answer, err := m.Config().localQuery(m.life, keptWALQuery)
	if err != nil {
		return err
	}
	if kept, _ := strconv.ParseInt(answer, 10, 64); kept<<10 > limit { // 0 if the release lacks the parameter
		if err := m.setWALLimit(limit); err != nil {
			return err
		}
		m.log.Warn("lowered max_size_for_xlog_prune, because WAL was about to fill the volume; an absent standby may need a new copy", zap.Int64("limitBytes", limit))
	}
	_, err = m.Config().localQuery(m.life, "CHECKPOINT")
	return err
}

// setWALLimit writes the server's parameters if the limit has changed.
func (m *Member) setWALLimit(limit int64) error {
	old := m.walLimit.Load()
	if old == limit {
		return nil
	}
	m.reloads.Lock()
	defer m.reloads.Unlock()
	ctx, cancel := context.WithTimeout(m.life, 10*time.Second) // the engine may be busy with a copy for hours
	defer cancel()
	m.walLimit.Store(limit)
	_, err := m.parameters.SetParameters(ctx, m.Config().ownParameters())
	if err != nil {
		m.walLimit.Store(old)
	}
	return err
}
