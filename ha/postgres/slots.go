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
	"github.com/gausskit/gausskit/internal/engine/postmaster"
	"github.com/gausskit/gausskit/internal/network/sqlstate"
)

// slotKeeper manages replication slots: this member's slot on its upstream, and the slots of other
// members on the local server. The upstream may be down when the member starts to follow it, and
// loses its slots when it is itself copied or rewound.
type slotKeeper struct {
	cfg   *Config
	log   *zap.Logger
	procs *processes
	local *localServer
	peers *peerClient
	tasks *tasks

	state   slotState
	limiter sync.Once // starts limitRetention

	mu struct {
		sync.Mutex
		cancel  context.CancelFunc
		full    string                        // address of an upstream that has no free slot
		leaving map[string]context.CancelFunc // former upstreams on which the slot must be dropped, by address
	}
}

const slotPrefix = "gausskit_"

// slotName returns the name of a member's slot on its upstream. Slot names may contain only a-z,
// 0-9 and _, so '-' becomes "_d", '.' becomes "_p" and '_' becomes "__". A name that is too long
// is truncated and given a hash suffix.
func slotName(m ha.MemberID) string {
	name := slotPrefix + strings.NewReplacer("_", "__", "-", "_d", ".", "_p").Replace(string(m))
	if len(name) <= 63 {
		return name
	}
	h := fnv.New64a()
	h.Write([]byte(m))
	return fmt.Sprintf("%s_h%016x", name[:63-18], h.Sum64())
}

// ensure creates this member's slot on an upstream if it is missing. It recreates a slot whose
// WAL the upstream has removed, because such a slot no longer retains WAL and, from PostgreSQL 18,
// rejects connections.
func (k *slotKeeper) ensure(ctx context.Context, up ha.Upstream) error {
	conn, err := k.peers.replicate(ctx, up, 0)
	if err != nil {
		return err
	}
	defer conn.Close(context.WithoutCancel(ctx))
	name := k.nameAt(up)
	create := func() error {
		_, err := runCommand(ctx, conn, fmt.Sprintf("CREATE_REPLICATION_SLOT %s PHYSICAL RESERVE_WAL", name))
		return err
	}
	err = create()
	if sqlstate.Is(err, codeDuplicateObject) {
		if !k.isLost(ctx, up, name) {
			return nil
		}
		k.log.Info("recreating a lost replication slot", zap.String("upstream", string(up.Member)), zap.String("slot", name))
		if _, err = runCommand(ctx, conn, "DROP_REPLICATION_SLOT "+name); err == nil {
			err = create()
		}
	}
	if err != nil {
		return fmt.Errorf("slot %s on %s at %s: %w", name, up.Member, up.Address, err)
	}
	return nil
}

// lostSlot detects an invalidated slot and terminates any WAL sender that still uses it; the
// receiver reconnects immediately. The available columns depend on the version.
const lostSlot = `SELECT coalesce(count(pg_terminate_backend(active_pid)), 0) >= 0 AND count(*) > 0 FROM pg_replication_slots s
	WHERE slot_name = $1 AND (to_jsonb(s)->>'wal_status' = 'lost' OR to_jsonb(s)->>'invalidation_reason' IS NOT NULL)`

// isLost reports whether a slot must be recreated, and releases it if so. It reports false if the
// state cannot be determined.
func (k *slotKeeper) isLost(ctx context.Context, up ha.Upstream, name string) (lost bool) {
	conn, err := k.peers.open(ctx, up, applicationName, pgx.ConnectConfig)
	k.recordLogin(up, err)
	if err != nil {
		return false
	}
	defer closeSession(conn)
	err = conn.QueryRow(ctx, lostSlot, name).Scan(&lost)
	return err == nil && lost
}

// recordLogin records whether this member could open a new connection to its upstream. A streaming
// standby may have logged in long ago, so a changed password, an expired certificate or a broken
// pg_hba.conf would otherwise show only at the next connection, most likely during a failover. If
// the standby is not streaming, the login failure is already blocking replication.
func (k *slotKeeper) recordLogin(up ha.Upstream, err error) {
	problem := ""
	switch {
	case err == nil || unresponsive(err):
	case !k.local.streaming.Load():
		problem = fmt.Sprintf("its replication connection is rejected by %s: %v", up.Member, err)
	default:
		problem = fmt.Sprintf("it streams from %s, but a new connection would be rejected: %v", up.Member, err)
	}
	if before := k.local.loginProblem.Swap(&problem); problem != "" && (before == nil || *before != problem) {
		k.log.Warn(problem)
	}
}

// loginProblem returns the text that recordLogin has stored, or "".
func (k *slotKeeper) loginProblem() string {
	if problem := k.local.loginProblem.Load(); problem != nil {
		return *problem
	}
	return ""
}

// reserve creates the slots for the synchronous standbys. Members create their own slots when they
// follow this server, but a receiver that connects before its slot exists is rejected, and the
// first write would wait for its retry. Receivers connect as soon as the grant is taken, so this is
// the first step of a promotion.
func (k *slotKeeper) reserve(ctx context.Context, srv server, members []ha.MemberID) {
	names := make([]string, len(members))
	for i, m := range members {
		names[i] = slotName(m)
	}
	err := k.local.onSession(ctx, srv, func(conn *pgx.Conn) error {
		_, err := conn.Exec(ctx, `SELECT pg_create_physical_replication_slot(name, true) FROM unnest($1::text[]) name
			WHERE name NOT IN (SELECT slot_name FROM pg_replication_slots)`, names)
		return err
	})
	if err != nil && !sqlstate.Is(err, codeDuplicateObject) { // a duplicate means that the member created it first
		k.log.Info("cannot create replication slots for the synchronous standbys yet", zap.Error(err)) // all slots may be in use
	}
}

// leave records that the slot at an address must be dropped. It returns the context for the
// attempts, which is canceled if the member follows that upstream again.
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

// stay cancels the attempts to drop the slot at an address.
func (k *slotKeeper) stay(address string) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if cancel := k.mu.leaving[address]; cancel != nil {
		cancel()
		delete(k.mu.leaving, address)
	}
}

// full reports whether the upstream at an address had no free slot. A standby that requested a slot
// there would never receive WAL.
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

// maintain creates the slot immediately if the upstream responds quickly, and then maintains it in
// the background until the next call.
func (k *slotKeeper) maintain(ctx context.Context, up ha.Upstream) {
	k.stop()
	if up.Address == "" {
		return
	}
	const soon = time.Second
	k.stay(up.Address)
	first, cancel := context.WithTimeout(ctx, soon)
	err := k.ensure(first, up)
	cancel()
	full := sqlstate.Is(err, codeNoSlot)
	k.noteFull(up.Address, full)
	if full {
		k.log.Warn("the upstream has no free replication slot for this member; raise max_replication_slots there. Until this server is restarted, the upstream will not retain WAL for it during a disconnection",
			zap.String("upstream", string(up.Member)), zap.Error(err))
		return // a slot created later would not be used
	}
	if err != nil {
		k.log.Info("cannot create this member's replication slot yet", zap.String("upstream", string(up.Member)), zap.Error(err))
	}
	k.watch(up, err != nil)
	k.recordLogin(up, err)
}

// watch maintains the slot in the background.
func (k *slotKeeper) watch(up ha.Upstream, missing bool) {
	const again = time.Second
	const interval, whileStreaming = 5, 60 // check the slot every 5 rounds, or every 60 while streaming
	limit := time.Second
	k.stay(up.Address)
	k.local.loginProblem.Store(nil) // the stored problem concerns another upstream or an earlier attempt
	keep, cancel := context.WithCancel(k.tasks.ctx)
	k.mu.Lock()
	k.mu.cancel = cancel
	k.mu.Unlock()
	k.tasks.run(func(context.Context) {
		defer cancel()
		tick := time.NewTicker(again)
		defer tick.Stop()
		for n := 1; ; n++ {
			select {
			case <-keep.Done():
				return
			case <-tick.C:
			}
			missing = missing || (n%interval == 0 && k.loginProblem() != "") // only a new login shows that the problem has ended
			// A streaming receiver has a slot, but the slot may have been invalidated.
			if !missing && (n%interval != 0 || k.local.streaming.Load() && n%whileStreaming != 0) {
				continue
			}
			try, cancel := context.WithTimeout(keep, limit)
			if missing || !k.local.streaming.Load() || k.isLost(try, up, k.nameAt(up)) {
				err := k.ensure(try, up)
				missing = err != nil
				k.recordLogin(up, err)
			}
			if missing {
				limit = nextTimeout(try, limit)
			}
			cancel()
		}
	})
}

// nextTimeout returns the timeout for the attempt after a failed one. With a slow link or a busy
// upstream, retries with the same short timeout would never succeed, although the WAL receiver can
// connect and needs its slot.
func nextTimeout(try context.Context, limit time.Duration) time.Duration {
	const most = 8 * time.Second
	if try.Err() == nil {
		return limit // the attempt failed without timing out
	}
	return min(2*limit, most)
}

// dropOnFormer drops this member's slot on its former upstream, in the background. A member usually
// leaves an upstream because that upstream is down, so the drop is retried for a while. Otherwise a
// returning upstream would retain WAL for a standby that now streams from another server. If the
// upstream returns after the last retry, max_slot_wal_keep_size limits the retained WAL.
func (k *slotKeeper) dropOnFormer(old, now ha.Upstream) {
	if old.Address == "" || now.Address == "" || old.Address == now.Address {
		return // a detached standby may reconnect to the same upstream
	}
	const again, within = time.Second, 10 * time.Minute
	limit := 2 * time.Second
	leave, cancel := k.leave(k.tasks.ctx, old.Address, within)
	k.tasks.run(func(context.Context) {
		defer cancel()
		tick := time.NewTicker(again)
		defer tick.Stop()
		for {
			try, cancel := context.WithTimeout(leave, limit)
			err := k.dropOn(try, old)
			limit = nextTimeout(try, limit)
			cancel()
			if err == nil {
				return
			}
			select {
			case <-tick.C:
			case <-leave.Done():
				k.log.Info("cannot drop this member's slot on the former upstream", zap.String("upstream", string(old.Member)), zap.Error(err))
				return
			}
		}
	})
}

// dropOn drops this member's slot on an upstream.
func (k *slotKeeper) dropOn(ctx context.Context, up ha.Upstream) error {
	conn, err := k.peers.replicate(ctx, up, 0)
	if err != nil {
		return err
	}
	defer conn.Close(context.WithoutCancel(ctx))
	_, err = runCommand(ctx, conn, "DROP_REPLICATION_SLOT "+k.nameAt(up))
	if sqlstate.Is(err, codeUndefinedObject) {
		return nil
	}
	return err
}

// dropIdle drops other members' inactive slots on this server, which would retain WAL for
// standbys that now follow another server.
func (k *slotKeeper) dropIdle(ctx context.Context) error {
	_, err := k.local.value(ctx, `SELECT count(pg_drop_replication_slot(slot_name))::text FROM pg_replication_slots
		WHERE NOT active AND slot_type = 'physical' AND starts_with(slot_name::text, $1)`, slotPrefix)
	if sqlstate.Is(err, codeObjectInUse) {
		return nil // the slot's standby has just reconnected
	}
	return err
}

// dropReserved drops the slots that reserve created for an abandoned promotion.
func (k *slotKeeper) dropReserved(ctx context.Context) {
	const timeout = time.Second
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), timeout)
	defer cancel()
	if err := k.dropIdle(ctx); err != nil {
		k.log.Info("cannot drop other members' replication slots", zap.Error(err))
	}
}

// nameAt returns the name of this member's slot on an upstream.
func (k *slotKeeper) nameAt(up ha.Upstream) string {
	if up.As == "" {
		return slotName(k.cfg.Member)
	}
	// This name cannot collide with a member's slot, because slotName never uses "_c" as an escape.
	return fmt.Sprintf("%s_c%016x", slotPrefix, postmaster.Hash(up.As))
}
