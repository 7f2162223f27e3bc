// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"errors"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"
	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/network/sqlstate"
)

var _ ha.SlotKeeper = (*Engine)(nil)

// slot is a persistent replication slot on this member's server.
type slot struct {
	Name      string
	Logical   bool
	Active    bool
	Streaming bool // the slot's standby has caught up
	Failover  bool // standbys synchronize this slot (since PostgreSQL 17)
	Synced    bool // this slot is a synchronized copy of a failover slot
	Invalid   bool
	HoldsRows bool // the slot has an xmin
	Confirmed ha.LSN
}

// slotView is what KeepSlots reads from the server.
type slotView struct {
	standby  bool
	receives bool   // the server is a standby that is connected to its upstream
	syncs    bool   // sync_replication_slots
	feedback bool   // hot_standby_feedback
	waitsFor string // synchronized_standby_slots
	sync     string // synchronous_standby_names
	slots    []slot
}

// slotQuery reads a slotView. The columns depend on the release. The query calls a function instead
// of reading the view pg_replication_slots, which waits for a lock on pg_database.
const slotQuery = `
SELECT pg_is_in_recovery(), EXISTS (SELECT FROM pg_stat_wal_receiver WHERE status = 'streaming'),
  coalesce(current_setting('sync_replication_slots', true) = 'on', false), current_setting('hot_standby_feedback')::bool,
  coalesce(current_setting('synchronized_standby_slots', true), ''), current_setting('synchronous_standby_names'),
  coalesce((SELECT json_agg(json_build_object('name', slot_name, 'logical', slot_type = 'logical', 'active', active,
      'streaming', active_pid IN (SELECT pid FROM pg_stat_get_wal_senders() WHERE state = 'streaming'),
      'failover', to_jsonb(s)->'failover', 'synced', to_jsonb(s)->'synced',
      'invalid', to_jsonb(s)->>'wal_status' = 'lost' OR to_jsonb(s)->>'invalidation_reason' IS NOT NULL,
      'holdsRows', s.xmin IS NOT NULL OR catalog_xmin IS NOT NULL, 'confirmed', confirmed_flush_lsn) ORDER BY slot_name)
    FROM pg_get_replication_slots() s WHERE NOT temporary), '[]')`

// slotState is what KeepSlots remembers from one call to the next.
type slotState struct {
	sync.Mutex
	unused   []string     // members' slots that were not needed at the last call
	logical  string       // see ha.Observation.LogicalSlots
	leftover []string     // logical slots that a standby keeps from its time as primary
	primary  bool         // the server was a primary when its slots were read
	standbys standbySlots // empty until this primary has read its slots
	copied   time.Time    // when this standby last advanced its permanent slots
}

// KeepSlots implements [ha.SlotKeeper]. It drops a member's slot when two calls in a row
// have found it idle and not needed, so a new slot is not dropped just because an update from the
// store is late. KeepSlots also manages logical slots; see the package comment.
func (e *Engine) KeepSlots(ctx context.Context, spec ha.SlotSpec) error {
	srv, err := e.procs.running()
	if err != nil {
		return nil // Observe reports this error
	}
	e.slots.limitRetention(e.programs) // a standby keeps WAL for its cascade standbys
	v, err := inquire(ctx, e.local, srv, func(ctx context.Context, conn *pgx.Conn) (v slotView, err error) {
		err = conn.QueryRow(ctx, slotQuery).Scan(&v.standby, &v.receives, &v.syncs, &v.feedback, &v.waitsFor, &v.sync, &v.slots)
		return v, err
	})
	if unresponsive(err) || (err == nil && v.standby == spec.Primary) {
		return nil
	}
	if err != nil {
		return e.failed("keep slots", err)
	}
	unused := v.unusedSlots(spec.Keep)
	if len(spec.Revoked) > 0 {
		unused = append(unused, v.names(func(s slot) bool { return !s.Active && partnerSlot.MatchString(s.Name) })...)
	}
	care := &e.slots.state
	care.Lock()
	drop := slices.DeleteFunc(slices.Clone(unused), func(name string) bool { return !slices.Contains(care.unused, name) })
	care.unused = unused
	care.logical = v.logicalSlots()
	care.leftover = v.leftoverSlots(e.programs.dataMajor(), spec.Start)
	care.primary = !v.standby
	care.Unlock()
	return e.failed("keep slots", errors.Join(
		e.slotSync.noteStaleSlots(&v),
		e.slotSync.noteLeftoverSlots(&v, spec.Start),
		e.managed.holdSubscribers(ctx, &v, spec),
		e.slots.hastenCopies(ctx, &v, spec),
		e.slots.dropNamed(ctx, &v, drop, "no member streams from this server through it"),
		e.slots.dropNamed(ctx, &v, v.blockingSlots(), "it keeps this standby from synchronizing the primary's failover slots"),
		e.slotSync.keepPermanent(ctx, &v),
	))
}

// memberSlot matches the names that slotName returns. The slot of a partner cluster's
// server does not match, see nameAt.
var memberSlot = regexp.MustCompile(`^` + slotPrefix + `(([a-z0-9]|__|_d|_p)+|[a-z0-9_]{36}_h[0-9a-f]{16})$`) // read-only

// partnerSlot matches the names that nameAt returns for a server of another cluster.
var partnerSlot = regexp.MustCompile(`^` + slotPrefix + `_c[0-9a-f]{16}$`) // read-only

// settled is false for a standby that is not streaming. Such a standby may be about to be promoted,
// and would then need its existing slots.
func (v *slotView) settled() bool { return !v.standby || v.receives }

// unusedSlots returns the idle slots of members that are not listed in keep.
func (v *slotView) unusedSlots(keep []ha.MemberID) []string {
	return v.names(func(s slot) bool {
		needed := slices.ContainsFunc(keep, func(m ha.MemberID) bool { return slotName(m) == s.Name })
		return v.settled() && !needed && !s.Logical && !s.Active && memberSlot.MatchString(s.Name)
	})
}

func (v *slotView) names(match func(slot) bool) []string {
	var names []string
	for _, s := range v.slots {
		if match(s) {
			names = append(names, s.Name)
		}
	}
	return names
}

// dropNamed drops slots that are still idle, unless the server's role has changed.
func (k *slotKeeper) dropNamed(ctx context.Context, v *slotView, names []string, reason string) error {
	var errs []error
	for _, name := range names {
		dropped, err := k.local.value(ctx, `SELECT count(pg_drop_replication_slot(slot_name))::text FROM pg_get_replication_slots()
			WHERE slot_name = $1 AND NOT active AND pg_is_in_recovery() = $2`, name, v.standby)
		if dropped == "1" {
			k.log.Info("dropped a replication slot", zap.String("slot", name), zap.String("reason", reason))
		}
		if !sqlstate.Is(err, codeObjectInUse, codeUndefinedObject) {
			errs = append(errs, err)
		}
	}
	return errors.Join(errs...)
}

// report adds what KeepSlots has found to an observation.
func (k *slotKeeper) report(o *ha.Observation) {
	k.state.Lock()
	defer k.state.Unlock()
	if o.Writable || !k.state.primary { // a former primary reports no slots until it has synchronized them as a standby
		o.LogicalSlots = k.state.logical
	}
	if names := k.state.leftover; len(names) > 0 && o.Role == ha.RoleStandby {
		o.Warnings = o.Warnings.With(ha.AlarmLeftoverSlots, "logical replication slots were left behind when the primary changed, and keep WAL on this standby: "+
			strings.Join(names, ", "))
	}
}
