// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"slices"
	"strings"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgconf"
	"github.com/gausskit/gausskit/internal/engine/postmaster"
)

// waitSetting names the parameter that lists the physical slots to wait for. The primary sends a
// change to subscribers of failover slots only after the standbys on these physical slots have
// received it.
const waitSetting = "synchronized_standby_slots"

// decodesOnStandby is the first major version in which a standby can read its logical slots, and
// invalidates those whose catalog rows the primary has removed.
const decodesOnStandby = 16

// logicalSlots returns the logical slots that subscribers can use on this server when it is the
// primary. On a standby these are the synchronized slots, because any other slot does not reflect
// the subscriber's later progress.
func (v *slotView) logicalSlots() string {
	return strings.Join(v.names(func(s slot) bool { return s.Logical && !s.Invalid && (s.Synced || !v.standby) }), " ")
}

// blocks reports whether s is a failover slot left from the time when this server was primary. The
// slot sync worker exits when it finds one (synchronize_one_slot in slotsync.c).
func (v *slotView) blocks(s slot) bool { return v.standby && v.syncs && s.Failover && !s.Synced }

// blockingSlots returns the blocking slots (see blocks) that can be dropped now.
func (v *slotView) blockingSlots() []string {
	return v.names(func(s slot) bool { return v.blocks(s) && v.settled() && !s.Active })
}

// leftoverSlots returns a standby's logical slots that have not been read since the current
// timeline began. The start argument is the position at which it began. Before PostgreSQL 16, a
// standby's logical slots cannot be read at all.
func (v *slotView) leftoverSlots(major int, start ha.LSN) []string {
	return v.names(func(s slot) bool {
		maintained := (s.Synced && v.syncs) || v.blocks(s)
		unread := !s.Active && (major < decodesOnStandby || s.Confirmed <= start)
		return v.standby && s.Logical && unread && !maintained
	})
}

// standbySlots holds the names of a primary's physical slots that subscribers could wait for.
type standbySlots struct {
	streaming  []string // slots of standbys that have caught up
	successors []string // slots of standbys that could be promoted
}

// awaited chooses the value of waitSetting. Subscribers wait for every listed slot, so the value
// lists only the successors and synchronous standbys that are streaming. If fewer than K synchronous
// standbys are streaming, the value lists the whole synchronous set. A subscriber thus receives a
// change only when K synchronous standbys have it, and an election preserves such a change like an
// acknowledged commit.
func (s standbySlots) awaited(set ha.SyncSet) string {
	streaming := func(names []string) []string {
		return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !slices.Contains(s.streaming, name) })
	}
	names := slotNames(set.Members)
	if confirming := streaming(names); len(confirming) >= set.K {
		names = confirming
	}
	names = append(names, streaming(s.successors)...)
	slices.Sort(names)
	return strings.Join(slices.Compact(names), ",")
}

func slotNames(members []ha.MemberID) []string {
	names := make([]string, len(members))
	for i, m := range members {
		names[i] = slotName(m)
	}
	return names
}

// hastenCopies helps the standbys finish their copies of failover slots. A copy becomes usable only
// when the primary's slot has passed the position at which the copy began. A slot advances that far
// only when it reaches a running-transactions WAL record, which an idle server does not write.
func (k *slotKeeper) hastenCopies(ctx context.Context, v *slotView, spec ha.SlotSpec) error {
	waiting := func(s slot) bool { return s.Failover && s.Active && len(spec.Uncopied[s.Name]) > 0 }
	if !v.syncs || !slices.ContainsFunc(v.slots, waiting) {
		return nil
	}
	_, err := k.local.value(ctx, "SELECT pg_log_standby_snapshot()::text")
	return err
}

// managesWaiting reports whether the engine sets waitSetting. It does so if the user has turned
// slot synchronization on and has left waitSetting unset.
func (mc *managedConfig) managesWaiting() bool {
	on := []string{"on", "true", "yes", "1"}
	_, given := mc.conf.Parameters()[waitSetting]
	return mc.programs.caps().slotSync && !given && mc.conf.Setting(waitSetting) == "" &&
		slices.Contains(on, strings.ToLower(mc.conf.Setting("sync_replication_slots")))
}

// waitingSlots returns the value of waitSetting for the managed file. A new primary starts
// with the slots of its synchronous set.
func (mc *managedConfig) waitingSlots(d pgconf.RoleSettings) string {
	if !mc.managesWaiting() {
		return ""
	}
	care := &mc.slots.state
	care.Lock()
	defer care.Unlock()
	if d.Sync == pgconf.GuardNames {
		care.standbys = standbySlots{}
		return ""
	}
	set, err := pgconf.ParseSync(d.Sync)
	if err != nil {
		return ""
	}
	return care.standbys.awaited(set)
}

// holdSubscribers prevents the subscribers of failover slots from getting ahead of the members that
// could be promoted.
func (mc *managedConfig) holdSubscribers(ctx context.Context, v *slotView, spec ha.SlotSpec) error {
	if v.standby || v.sync == pgconf.GuardNames || !v.syncs || !mc.managesWaiting() {
		return nil
	}
	mc.slots.state.Lock()
	mc.slots.state.standbys = standbySlots{streaming: v.names(func(s slot) bool { return s.Streaming }), successors: slotNames(spec.Successors)}
	mc.slots.state.Unlock()
	want := mc.waitingSlots(pgconf.RoleSettings{Sync: v.sync})
	if want == v.waitsFor {
		return nil
	}
	return mc.ops.Do(ctx, func(ctx context.Context) error {
		srv, standby, err := mc.local.queryRole(ctx)
		if err != nil || standby {
			return err
		}
		d, err := mc.conf.ReadRole()
		if err != nil || d.Sync != v.sync {
			return err // the synchronous set is changing; the next call tries again
		}
		if err := mc.writeRole(d); err != nil {
			return err
		}
		mc.log.Info("changed the list of standbys that logical subscribers wait for", zap.String("from", v.waitsFor), zap.String("to", want))
		return postmaster.Signal(srv.pid, sigReload)
	})
}
