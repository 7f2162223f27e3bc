// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"fmt"
	"hash/fnv"
	"strings"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"
	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
)

const slotPrefix = "gausskit_"

// slotName derives the name of a member's slot on its upstream. Slots are
// named with a-z, 0-9 and _ only, so '-' becomes "_d" and '_' becomes "__"; a
// name that gets too long keeps its beginning and a hash.
func slotName(m ha.MemberID) string {
	name := slotPrefix + strings.NewReplacer("_", "__", "-", "_d").Replace(string(m))
	if len(name) <= 63 {
		return name
	}
	h := fnv.New64a()
	h.Write([]byte(m))
	return fmt.Sprintf("%s_h%016x", name[:63-18], h.Sum64())
}

// ensureSlot creates this member's slot on an upstream unless it is there. One whose
// WAL the upstream has removed keeps none from then on, and from PostgreSQL 18 on lets
// nobody in: it is made anew.
func (e *Engine) ensureSlot(ctx context.Context, up ha.Upstream) error {
	conn, err := e.replicate(ctx, up, 0)
	if err != nil {
		return err
	}
	defer conn.Close(context.WithoutCancel(ctx))
	name := e.slotAt(up)
	create := func() error {
		_, err := ask(ctx, conn, fmt.Sprintf("CREATE_REPLICATION_SLOT %s PHYSICAL RESERVE_WAL", name))
		return err
	}
	err = create()
	if hasCode(err, codeDuplicateObject) {
		if !e.slotLost(ctx, up, name) {
			return nil
		}
		e.log.Info("recreating a lost replication slot", zap.String("upstream", string(up.Member)), zap.String("slot", name))
		if _, err = ask(ctx, conn, "DROP_REPLICATION_SLOT "+name); err == nil {
			err = create()
		}
	}
	if err != nil {
		return fmt.Errorf("slot %s on %s at %s: %w", name, up.Member, up.Address, err)
	}
	return nil
}

// lostSlot finds a slot that is of no use any more and ends who uses it all the same:
// a receiver, which comes back at once. The columns depend on the release.
const lostSlot = `SELECT coalesce(count(pg_terminate_backend(active_pid)), 0) >= 0 AND count(*) > 0 FROM pg_replication_slots s
	WHERE slot_name = $1 AND (to_jsonb(s)->>'wal_status' = 'lost' OR to_jsonb(s)->>'invalidation_reason' IS NOT NULL)`

// slotLost reports whether a slot has to be made anew, and frees it then. What cannot
// be learned is no reason.
func (e *Engine) slotLost(ctx context.Context, up ha.Upstream, name string) (lost bool) {
	conn, err := e.visit(ctx, up, applicationName, pgx.ConnectConfig)
	e.noteEntry(up, err)
	if err != nil {
		return false
	}
	defer hangUp(conn)
	err = conn.QueryRow(ctx, lostSlot, name).Scan(&lost)
	return err == nil && lost
}

// noteEntry keeps in mind whether this member could come in at its upstream again. What
// streams may have come in long ago: a changed password, a certificate that ran out and a
// spoilt pg_hba.conf show at the next connection, which is most likely a failover. What
// does not stream is turned away now.
func (e *Engine) noteEntry(up ha.Upstream, err error) {
	problem := ""
	switch {
	case err == nil || silent(err):
	case !e.session.streaming.Load():
		problem = fmt.Sprintf("it is turned away by %s: %v", up.Member, err)
	default:
		problem = fmt.Sprintf("it streams from %s, and could not connect there again: %v", up.Member, err)
	}
	if before := e.session.entry.Swap(&problem); problem != "" && (before == nil || *before != problem) {
		e.log.Warn(problem)
	}
}

// reserveSlots creates the slots of members that writes will wait for. They make
// them themselves when they follow this server; but a receiver that comes before
// its slot is refused, and the first write would wait for its next attempt. They come
// as soon as the grant is taken, so this is the first thing that a promotion does.
func (e *Engine) reserveSlots(ctx context.Context, srv server, members []ha.MemberID) {
	names := make([]string, len(members))
	for i, m := range members {
		names[i] = slotName(m)
	}
	err := e.onSession(ctx, srv, func(conn *pgx.Conn) error {
		_, err := conn.Exec(ctx, `SELECT pg_create_physical_replication_slot(name, true) FROM unnest($1::text[]) name
			WHERE name NOT IN (SELECT slot_name FROM pg_replication_slots)`, names)
		return err
	})
	if err != nil && !hasCode(err, codeDuplicateObject) { // else its member was quicker
		e.log.Info("cannot create replication slots for the synchronous standbys yet", zap.Error(err)) // there may be no room for more
	}
}

// slotKeeper sees to it that the slot exists on the upstream that is followed:
// an upstream may be down when it is followed, and it loses its slots when it
// is copied or rewound itself.
type slotKeeper struct {
	mu struct {
		sync.Mutex
		cancel  context.CancelFunc
		full    string                        // address of an upstream that has no place for another slot
		leaving map[string]context.CancelFunc // by address: upstreams that were left, whose slot is to go
	}
}

// leave notes that the slot at an address is to go, and returns the context of
// the attempts: it ends when that upstream is followed again.
func (k *slotKeeper) leave(ctx context.Context, address string, within time.Duration) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithTimeout(ctx, within)
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.mu.leaving == nil {
		k.mu.leaving = map[string]context.CancelFunc{}
	}
	if before := k.mu.leaving[address]; before != nil {
		before()
	}
	k.mu.leaving[address] = cancel
	return ctx, cancel
}

// stay ends the attempts to give up the slot at an address.
func (k *slotKeeper) stay(address string) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if cancel := k.mu.leaving[address]; cancel != nil {
		cancel()
		delete(k.mu.leaving, address)
	}
}

// full reports whether the upstream at an address had no place for another slot. A
// standby that asked for one there would never get any WAL.
func (k *slotKeeper) full(address string) bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	return address != "" && k.mu.full == address
}

func (k *slotKeeper) noteFull(address string, full bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if full {
		k.mu.full = address
	} else if k.mu.full == address {
		k.mu.full = ""
	}
}

func (k *slotKeeper) stop() {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.mu.cancel != nil {
		k.mu.cancel()
		k.mu.cancel = nil
	}
}

// keepSlot creates the slot now if the upstream answers soon, and looks after
// it in the background until another upstream is kept, or none.
func (e *Engine) keepSlot(ctx context.Context, up ha.Upstream) {
	e.slots.stop()
	if up.Address == "" {
		return
	}
	const soon = time.Second
	e.slots.stay(up.Address)
	first, cancel := context.WithTimeout(ctx, soon)
	err := e.ensureSlot(first, up)
	cancel()
	full := hasCode(err, codeNoSlot)
	e.slots.noteFull(up.Address, full)
	if full {
		e.log.Warn("the upstream has no free replication slot for this member; raise max_replication_slots there. Until this server restarts, the upstream does not retain WAL for it while it is disconnected",
			zap.String("upstream", string(up.Member)), zap.Error(err))
		return // nobody would use one that is made later
	}
	if err != nil {
		e.log.Info("cannot create this member's replication slot yet", zap.String("upstream", string(up.Member)), zap.Error(err))
	}
	e.watchSlot(up, err != nil)
	e.noteEntry(up, err)
}

// watchSlot looks after the slot in the background.
func (e *Engine) watchSlot(up ha.Upstream, missing bool) {
	const again = time.Second
	const rarely, seldom = 5, 60 // looks at a slot that was there, and at one in use
	limit := time.Second
	e.slots.stay(up.Address)
	e.session.entry.Store(nil) // said of another upstream, or of a former try
	keep, cancel := context.WithCancel(e.background)
	e.slots.mu.Lock()
	e.slots.mu.cancel = cancel
	e.slots.mu.Unlock()
	e.run(func(context.Context) {
		defer cancel()
		tick := time.NewTicker(again)
		defer tick.Stop()
		for n := 1; ; n++ {
			select {
			case <-keep.Done():
				return
			case <-tick.C:
			}
			// A receiver that streams has its slot, which may be lost.
			if !missing && (n%rarely != 0 || e.session.streaming.Load() && n%seldom != 0) {
				continue
			}
			try, cancel := context.WithTimeout(keep, limit)
			if missing || !e.session.streaming.Load() || e.slotLost(try, up, e.slotAt(up)) {
				err := e.ensureSlot(try, up)
				missing = err != nil
				e.noteEntry(up, err)
			}
			if missing {
				limit = patient(try, limit)
			}
			cancel()
		}
	})
}

// patient is the limit of the next try after one that failed. On a long way, and with a busy
// upstream, a receiver comes in that needs its slot, while a try as short as the last one
// would never make it.
func patient(try context.Context, limit time.Duration) time.Duration {
	const most = 8 * time.Second
	if try.Err() == nil {
		return limit // it was refused, not late
	}
	return min(2*limit, most)
}

// leaveSlot drops this member's slot on the upstream that it has left, in the
// background. Most are left because they are down, so it keeps trying for a
// while: they may come back, and would hold WAL for a standby that streams from
// somebody else. One that stays away longer holds it within a bound
// (max_slot_wal_keep_size).
func (e *Engine) leaveSlot(old, now ha.Upstream) {
	if old.Address == "" || now.Address == "" || old.Address == now.Address {
		return // who is detached may come back
	}
	const again, within = time.Second, 10 * time.Minute
	limit := 2 * time.Second
	leave, cancel := e.slots.leave(e.background, old.Address, within)
	e.run(func(context.Context) {
		defer cancel()
		tick := time.NewTicker(again)
		defer tick.Stop()
		for {
			try, cancel := context.WithTimeout(leave, limit)
			err := e.dropSlot(try, old)
			limit = patient(try, limit)
			cancel()
			if err == nil {
				return
			}
			select {
			case <-tick.C:
			case <-leave.Done():
				e.log.Info("cannot drop this member's slot on the former upstream", zap.String("upstream", string(old.Member)), zap.Error(err))
				return
			}
		}
	})
}

// dropSlot drops this member's slot on an upstream.
func (e *Engine) dropSlot(ctx context.Context, up ha.Upstream) error {
	conn, err := e.replicate(ctx, up, 0)
	if err != nil {
		return err
	}
	defer conn.Close(context.WithoutCancel(ctx))
	_, err = ask(ctx, conn, "DROP_REPLICATION_SLOT "+e.slotAt(up))
	if hasCode(err, codeUndefinedObject) {
		return nil
	}
	return err
}

// dropIdleSlots drops the slots of other members on this server, which would
// hold its WAL for standbys that now follow somebody else. A slot in use stays.
func (e *Engine) dropIdleSlots(ctx context.Context) error {
	_, err := e.value(ctx, `SELECT count(pg_drop_replication_slot(slot_name))::text FROM pg_replication_slots
		WHERE NOT active AND slot_type = 'physical' AND starts_with(slot_name::text, $1)`, slotPrefix)
	if hasCode(err, codeObjectInUse) {
		return nil // its standby came back in this moment
	}
	return err
}

// forgetSlots drops what reserveSlots has made for a promotion that does not take place.
func (e *Engine) forgetSlots(ctx context.Context) {
	const patience = time.Second
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), patience)
	defer cancel()
	if err := e.dropIdleSlots(ctx); err != nil {
		e.log.Info("cannot drop other members' replication slots", zap.Error(err))
	}
}

// slotBound is how much WAL a slot may hold for a member that is away.
const slotBound = 8 << 30

// boundSlots drops the slots of members that are away and hold more WAL than that.
// PostgreSQL 12 has no setting for it, and its disk would fill up.
func (e *Engine) boundSlots(ctx context.Context, most int64) error {
	dropped, err := e.value(ctx, `SELECT coalesce(string_agg(slot_name || left(pg_drop_replication_slot(slot_name)::text, 0), ' '), '') FROM pg_replication_slots
		WHERE NOT active AND slot_type = 'physical' AND starts_with(slot_name::text, $1)
		AND CASE WHEN NOT pg_is_in_recovery() THEN pg_wal_lsn_diff(pg_current_wal_lsn(), restart_lsn) > $2::bigint END`, slotPrefix, most)
	if dropped != "" {
		e.log.Warn("dropped replication slots that retained too much WAL for disconnected members", zap.String("slots", dropped))
	}
	if hasCode(err, codeObjectInUse, codeNotInState) {
		return nil // its standby came back in this moment, or this is none
	}
	return err
}

// watchSlots does so as long as the engine is open, where the server does not.
func (e *Engine) watchSlots() {
	e.bounding.Do(func() {
		e.run(func(ctx context.Context) {
			const every = 30 * time.Second
			tick := time.NewTicker(every)
			defer tick.Stop()
			for {
				select {
				case <-ctx.Done():
					return
				case <-tick.C:
				}
				if srv, err := e.find(); err != nil || srv.pid == 0 {
					continue
				}
				look, cancel := context.WithTimeout(ctx, every)
				if err := e.boundSlots(look, slotBound); err != nil {
					e.log.Info("cannot limit the WAL that slots keep", zap.Error(err))
				}
				cancel()
			}
		})
	})
}
