// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/internal/host/atomicfile"
)

// A logical slot needs the old catalog rows that describe the changes it has yet to send. Another primary
// keeps those rows only for a standby that has hot_standby_feedback. Before PostgreSQL 16 a slot does not
// notice their removal, and skips changes without an error if its server becomes the primary again.

// staleSlotsMarker is a file in the data directory of a standby whose logical slots may lack catalog rows.
const staleSlotsMarker = "gausskit.stale_slots"

// noteStaleSlots keeps staleSlotsMarker current.
func (ss *slotSync) noteStaleSlots(v *slotView) error {
	_, err := os.Stat(ss.dir.Path(staleSlotsMarker))
	marked, hasSlots := err == nil, slices.ContainsFunc(v.slots, func(s slot) bool { return s.Logical })
	unprotected := v.receives && !v.feedback && ss.programs.dataMajor() < decodesOnStandby
	switch {
	case marked && (!v.standby || !hasSlots):
		return atomicfile.Remove(ss.dir.Path(staleSlotsMarker))
	case !marked && hasSlots && unprotected:
		return ss.dir.Write(staleSlotsMarker, "The logical slots of this standby are dropped when it is promoted.\n")
	}
	return nil
}

// dropStaleSlots drops the logical slots of a standby that has staleSlotsMarker. Their subscribers then
// report an error.
func (ss *slotSync) dropStaleSlots(ctx context.Context) error {
	if _, err := os.Stat(ss.dir.Path(staleSlotsMarker)); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	names, err := ss.local.value(ctx, `SELECT coalesce(string_agg(slot_name || pg_drop_replication_slot(slot_name)::text, ', '), '')
		FROM pg_get_replication_slots() WHERE slot_type = 'logical' AND pg_is_in_recovery()`)
	if err != nil {
		return fmt.Errorf("cannot drop the logical slots from this server's earlier time as the primary: %w", err)
	}
	if names != "" {
		ss.log.Warn("dropped logical slots that could skip changes, because the other primary did not keep their catalog rows; set their subscribers up again",
			zap.String("slots", names))
	}
	return atomicfile.Remove(ss.dir.Path(staleSlotsMarker))
}
