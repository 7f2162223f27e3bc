// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"cmp"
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
	"github.com/gausskit/gausskit/internal/format/walfile"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
)

// A former primary keeps its logical slots, while their subscribers may continue on slots of the same names on the new
// primary. If that primary fails, a subscriber can be ahead of the WAL that survives. The old slot would accept its
// position, and skip the changes of the next timeline up to there.

// leftoverMarker is a file in the data directory that lists the logical slots of a primary, and stays when the
// server becomes a standby. Copies and rewinds skip it because of its prefix.
const leftoverMarker = "pgsql_tmp.logical-slots.json"

// leftovers is the content of leftoverMarker.
type leftovers struct {
	Names []string `json:"names"`
	Since ha.LSN   `json:"since"` // where the timeline of the first other primary begins; 0 until there is one
}

func (ss *slotSync) readLeftovers() (l leftovers, err error) {
	text, err := os.ReadFile(ss.dir.Path(leftoverMarker))
	if err == nil {
		err = json.Unmarshal(text, &l)
	}
	return l, err
}

// updated returns the record after a look at the slots. start is where the primary's timeline begins. A standby adds no
// slot, and forgets those that have advanced, because a consumer or an extension then maintains them.
func (l leftovers) updated(v *slotView, start ha.LSN) leftovers {
	if !v.standby {
		return leftovers{Names: v.names(func(s slot) bool { return s.Logical })}
	}
	since := cmp.Or(l.Since, start)
	return leftovers{Since: since, Names: v.names(func(s slot) bool {
		maintained := (s.Synced && v.syncs) || s.Confirmed > since
		return s.Logical && slices.Contains(l.Names, s.Name) && !maintained
	})}
}

// noteLeftoverSlots keeps leftoverMarker current.
func (ss *slotSync) noteLeftoverSlots(v *slotView, start ha.LSN) error {
	known, err := ss.readLeftovers()
	next := known.updated(v, start)
	switch {
	case len(next.Names) == 0 && errors.Is(err, fs.ErrNotExist):
		return nil
	case len(next.Names) == 0:
		return atomicfile.Remove(ss.dir.Path(leftoverMarker))
	case slices.Equal(next.Names, known.Names) && next.Since == known.Since:
		return nil
	}
	text, err := json.Marshal(next)
	if err != nil {
		return err
	}
	return ss.dir.Write(leftoverMarker, string(text))
}

// dropOvertakenSlots drops the leftover slots of a standby that is about to be promoted at a position, unless every
// primary since has shut down cleanly. Their subscribers then report an error.
func (ss *slotSync) dropOvertakenSlots(ctx context.Context, end ha.LSN) error {
	known, _ := ss.readLeftovers() // without the record, no slot is known to be left over
	if known.Since == 0 || ss.onlyHandovers(ctx, known.Since, end) {
		return nil
	}
	names, err := ss.local.value(ctx, `SELECT coalesce(string_agg(slot_name || pg_drop_replication_slot(slot_name)::text, ', '), '')
		FROM pg_get_replication_slots() s WHERE slot_type = 'logical' AND NOT active AND pg_is_in_recovery()
		AND slot_name = ANY ($1::text[]) AND confirmed_flush_lsn <= $2::text::pg_lsn`, known.Names, known.Since.String())
	if err != nil {
		return fmt.Errorf("cannot drop the leftover logical slots: %w", err)
	}
	if names != "" {
		ss.log.Warn("dropped logical slots that could skip changes, because their subscribers may have received WAL that a failover has lost; set the subscribers up again", zap.String("slots", names))
	}
	return nil
}

// onlyHandovers reports whether each timeline that ends after since, including the current one, ends with a shutdown.
func (ss *slotSync) onlyHandovers(ctx context.Context, since, end ha.LSN) bool {
	dir, err := walfile.Open(ss.dir.Path("pg_wal"), walfile.PostgreSQL)
	if err != nil {
		return false
	}
	timeline := dir.Timeline()
	log := pgdata.LogIn(dir, timeline)
	return log.ShutDownAt(ctx, end) && !slices.ContainsFunc(pgdata.HistoryIn(dir, timeline), func(b pgdata.Branch) bool {
		return b.End > since && !log.ShutDownAt(ctx, b.End)
	})
}
