// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/internal/engine/postmaster"
	"github.com/gausskit/gausskit/internal/host/priority"
)

// In quorum mode a standby drops its connection after about a second of silence. Among hundreds of
// runnable sessions, a WAL sender can wait that long for a processor. The standby would then suspect a
// healthy primary, or miss the last WAL of a shutdown, during which it cannot connect again.

// vitalProcesses remembers the server processes whose priority the engine has tried to raise.
type vitalProcesses struct {
	mu   sync.Mutex
	pids []int
}

// raiseVital raises the priority of the processes on which failure detection depends, where that is
// permitted: the manager's session, the WAL receiver, and the senders to standbys.
func (hk *housekeeper) raiseVital(a *observationRow, receivers []receiver) {
	pids := []int{a.session, a.receiver}
	for _, r := range receivers {
		if !r.logical && !r.storesOnly {
			pids = append(pids, r.connection)
		}
	}
	v := &hk.vital
	v.mu.Lock()
	defer v.mu.Unlock()
	hk.procs.each(slices.DeleteFunc(slices.Clone(pids), func(pid int) bool { return slices.Contains(v.pids, pid) }), priority.RaiseProcess)
	v.pids = pids
}

// favorRewinds raises the priority of the sessions from which pg_rewind reads, if they have the given role. With the
// share of one among hundreds of sessions, a rewind leaves the cluster without a standby for minutes.
func (hk *housekeeper) favorRewinds(sessions [][]int64, role uint32) {
	for _, s := range sessions {
		if s[1] == int64(role) {
			hk.procs.each([]int{int(s[0])}, priority.FavorProcess)
		}
	}
}

// lowerSessions lowers the priority of the sessions that a shutdown is about to terminate. Unlike
// raiseVital it needs no permission.
func (hk *housekeeper) lowerSessions(ctx context.Context, srv server) {
	const timeout = 250 * time.Millisecond
	const query = `SELECT ARRAY(SELECT pid FROM pg_stat_get_activity(NULL) WHERE backend_type = 'client backend' AND pid <> pg_backend_pid())`
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	var pids []int
	err := hk.local.onSession(ctx, srv, func(conn *pgx.Conn) error { return conn.QueryRow(ctx, query).Scan(&pids) })
	if err == nil { // the shutdown works without it
		hk.procs.each(pids, priority.LowerProcess)
	}
}

// each calls f with those of the IDs that belong to processes of this server.
func (ps *processes) each(pids []int, f func(pid int)) {
	if len(pids) == 0 {
		return
	}
	dir, err := os.Stat(ps.cfg.DataDir)
	if err != nil {
		return
	}
	for _, pid := range pids {
		if pid > 0 && postmaster.WorksIn(pid, dir, serverPrograms()...) {
			f(pid)
		}
	}
}
