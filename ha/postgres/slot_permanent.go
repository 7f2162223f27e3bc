// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/internal/engine"
)

// PermanentSlots is the name of a custom parameter in [Config].Parameters. Its value lists physical
// replication slots, separated by commas, for programs such as pg_receivewal. [Engine.KeepSlots] creates
// them on the primary and keeps copies on the standbys, so the slots survive a change of primary.
const PermanentSlots = "gausskit.permanent_slots"

// permanentFile is a file in the run directory that lists the permanent slots that this member has
// maintained. A slot that is listed there but is no longer configured is dropped.
const permanentFile = "permanent-slots"

// copyInterval is how often a standby reads the positions of its upstream's permanent slots.
const copyInterval = 5 * time.Second

var validSlot = regexp.MustCompile(`^[a-z0-9_]{1,63}$`) // read-only

func slotList(text string) []string { return strings.Fields(strings.ReplaceAll(text, ",", " ")) }

func isBadSlotName(name string) bool {
	return !validSlot.MatchString(name) || strings.HasPrefix(name, slotPrefix)
}

// keepPermanent creates, advances and drops the permanent slots.
func (ss *slotSync) keepPermanent(ctx context.Context, v *slotView) error {
	want, file := slotList(ss.conf.Parameters()[PermanentSlots]), ss.dir.RunPath(permanentFile)
	recorded, err := engine.ReadNote(ctx, file)
	if err != nil || !v.settled() {
		return err
	}
	obsolete := v.names(func(s slot) bool {
		return !s.Logical && slices.Contains(slotList(recorded), s.Name) && !slices.Contains(want, s.Name)
	})
	if text := strings.Join(slices.Concat(want, obsolete), "\n"); text != recorded {
		if err := ss.dir.WritePath(file, text); err != nil {
			return err
		}
	}
	errs := []error{ss.slots.dropNamed(ctx, v, obsolete, "it was removed from "+PermanentSlots)}
	if v.standby {
		return errors.Join(errs[0], ss.copyPermanent(ctx, v, want))
	}
	for _, name := range want {
		errs = append(errs, ss.slots.createPermanent(ctx, v, name))
	}
	return errors.Join(errs...)
}

func (k *slotKeeper) createPermanent(ctx context.Context, v *slotView, name string) error {
	if slices.ContainsFunc(v.slots, func(s slot) bool { return s.Name == name && !s.Logical }) {
		return nil
	}
	if _, err := k.local.value(ctx, "SELECT pg_create_physical_replication_slot($1, true)::text", name); err != nil {
		return fmt.Errorf("cannot create the permanent physical slot %s: %w", name, err)
	}
	return nil
}

// copyPermanent advances a standby's permanent slots to the positions that they have on its upstream.
func (ss *slotSync) copyPermanent(ctx context.Context, v *slotView, names []string) error {
	state := &ss.slots.state
	state.Lock()
	due := len(names) > 0 && time.Since(state.copied) >= copyInterval
	if due {
		state.copied = time.Now()
	}
	state.Unlock()
	if !due {
		return nil
	}
	positions, err := ss.upstreamPositions(ctx, names)
	if err != nil {
		return fmt.Errorf("cannot read the upstream's permanent slots: %w", err)
	}
	var errs []error
	for name, position := range positions {
		created := ss.slots.createPermanent(ctx, v, name)
		_, err := ss.local.value(ctx, `SELECT count(pg_replication_slot_advance(slot_name, $2::text::pg_lsn))::text FROM pg_get_replication_slots()
			WHERE slot_name = $1 AND slot_type = 'physical' AND NOT active AND pg_is_in_recovery()
			AND restart_lsn < least($2::text::pg_lsn, pg_last_wal_replay_lsn())`, name, position)
		errs = append(errs, created, err)
	}
	// A former primary's slot may keep its consumer's xmin, which would hold back VACUUM on the primary.
	unusable := v.names(func(s slot) bool { return !s.Logical && slices.Contains(names, s.Name) && (s.Invalid || s.HoldsRows) })
	return errors.Join(append(errs, ss.slots.dropNamed(ctx, v, unusable, "this copy of a permanent slot is out of date, and will be created again"))...)
}

// upstreamPositions returns the restart_lsn of the named physical slots on this standby's upstream.
func (ss *slotSync) upstreamPositions(ctx context.Context, names []string) (positions map[string]string, err error) {
	ctx, cancel := context.WithTimeout(ctx, copyInterval)
	defer cancel()
	d, err := ss.conf.ReadRole()
	if err != nil || d.Upstream.Address == "" {
		return nil, err
	}
	conn, err := ss.peers.open(ctx, d.Upstream, applicationName, pgx.ConnectConfig)
	if err != nil {
		return nil, err
	}
	defer closeSession(conn)
	err = conn.QueryRow(ctx, `SELECT json_object_agg(slot_name, restart_lsn) FROM pg_get_replication_slots()
		WHERE slot_name = ANY ($1::text[]) AND slot_type = 'physical' AND restart_lsn IS NOT NULL`, names).Scan(&positions)
	return positions, err
}
