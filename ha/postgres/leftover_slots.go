// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgdata"
	"github.com/gausskit/gausskit/internal/atomicfile"
	"github.com/gausskit/gausskit/internal/walfile"
)

// A former primary keeps its logical slots, while their subscribers may continue on slots of the same names on the new
// primary. If that primary fails, a subscriber can be ahead of the WAL that survives. The old slot would accept its
// position, and skip the changes of the next timeline up to there.

// leftoverMarker is a file in the data directory of a standby with such slots.
const leftoverMarker = "gausskit.leftover_slots"

// leftovers is the content of leftoverMarker.
type leftovers struct {
	Names []string `json:"names"`
	Since ha.LSN   `json:"since"` // where the timeline of the first other primary begins
}

func (e *Engine) readLeftovers() (l leftovers, err error) {
	text, err := os.ReadFile(e.dir.Path(leftoverMarker))
	if err == nil {
		err = json.Unmarshal(text, &l)
	}
	return l, err
}

// noteLeftoverSlots keeps leftoverMarker current. start is where the primary's timeline begins.
func (e *Engine) noteLeftoverSlots(v *slotView, start ha.LSN) error {
	names := v.leftoverSlots(e.programs.dataMajor(), start)
	known, err := e.readLeftovers()
	absent := errors.Is(err, fs.ErrNotExist)
	switch {
	case len(names) == 0 && !absent:
		return atomicfile.Remove(e.dir.Path(leftoverMarker))
	case slices.Equal(names, known.Names):
		return nil
	case absent:
		known.Since = start
	}
	text, err := json.Marshal(leftovers{names, known.Since})
	if err != nil {
		return err
	}
	return e.dir.Write(leftoverMarker, string(text))
}

// dropOvertakenSlots drops the leftover slots of a standby that is about to be promoted at a position, unless every
// primary since has shut down cleanly. Their subscribers then report an error.
func (e *Engine) dropOvertakenSlots(ctx context.Context, end ha.LSN) error {
	known, err := e.readLeftovers() // an unreadable file covers all slots that are not synchronized
	if errors.Is(err, fs.ErrNotExist) || e.onlyHandovers(ctx, known.Since, end) {
		return nil
	}
	names, err := e.local.value(ctx, `SELECT coalesce(string_agg(slot_name || pg_drop_replication_slot(slot_name)::text, ', '), '')
		FROM pg_get_replication_slots() s WHERE slot_type = 'logical' AND NOT active AND pg_is_in_recovery()
		AND coalesce(slot_name = ANY ($1::text[]), to_jsonb(s)->>'synced' IS DISTINCT FROM 'true')`, known.Names)
	if err != nil {
		return fmt.Errorf("cannot drop the leftover logical slots: %w", err)
	}
	if names != "" {
		e.log.Warn("dropped logical slots that could skip changes, because their subscribers may have received WAL that a failover has lost; set the subscribers up again", zap.String("slots", names))
	}
	return nil
}

// onlyHandovers reports whether each timeline that ends after since, including the current one, ends with a shutdown.
func (e *Engine) onlyHandovers(ctx context.Context, since, end ha.LSN) bool {
	dir, err := walfile.Open(e.dir.Path("pg_wal"), walfile.PostgreSQL)
	if err != nil {
		return false
	}
	timeline := dir.Timeline()
	log := pgdata.LogIn(dir, timeline)
	return log.ShutDownAt(ctx, end) && !slices.ContainsFunc(pgdata.HistoryIn(dir, timeline), func(b pgdata.Branch) bool {
		return b.End > since && !log.ShutDownAt(ctx, b.End)
	})
}
