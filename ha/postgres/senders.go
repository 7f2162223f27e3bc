// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"os"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/jackc/pgx/v5"
	"go.uber.org/zap"

	"github.com/gausskit/gausskit/internal/engine/postmaster"
)

// client describes a WAL sender process that serves a replication client other than a standby.
type client struct {
	PID         int
	Application string
	Slot        string
}

// clientsQuery finds the replication clients that are not standbys. Such a client either uses a
// logical slot or, like a program that only stores WAL, reports no replay position.
const clientsQuery = `
SELECT r.pid, coalesce(r.application_name, ''), coalesce(s.slot_name, '') FROM pg_stat_replication r
  LEFT JOIN pg_replication_slots s ON s.active_pid = r.pid
WHERE s.slot_type = 'logical' OR r.replay_lsn IS NULL AND r.state <> 'startup'`

// clients returns the WAL senders that a clean shutdown need not wait for. If the server is too
// busy to answer quickly, the senders are identified by their user name instead.
func (in *instance) clients(ctx context.Context, srv server) []client {
	const timeout = 500 * time.Millisecond
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	var found []client
	err := in.local.onSession(ctx, srv, func(conn *pgx.Conn) error {
		found = nil
		rows, err := conn.Query(ctx, clientsQuery)
		if err != nil {
			return err
		}
		found, err = pgx.CollectRows(rows, pgx.RowToStructByPos[client])
		return err
	})
	if err != nil {
		in.log.Info("cannot determine which standbys receive WAL", zap.Error(err))
		return in.procs.nonMembers()
	}
	return found
}

// nonMembers uses process titles to find the WAL senders that do not serve members.
func (ps *processes) nonMembers() (found []client) {
	for pid, title := range ps.senders() {
		if user := receiverOf(title); user != ps.cfg.Replication.User {
			found = append(found, client{PID: pid, Application: "user " + user})
		}
	}
	return found
}

// hungSenders tracks the WAL senders of a server that is shutting down.
type hungSenders map[int]struct { // keyed by process ID
	title string
	since time.Time
}

// standbyTimeout is how long a clean shutdown waits for a standby that makes no progress. It equals
// memberTimeout. Without this limit, one hung standby could block all writes during a switchover,
// because the user may have raised or disabled wal_sender_timeout for logical replication.
const standbyTimeout = 5 * time.Second

// find returns the senders that have made no progress for standbyTimeout. Progress is read from the
// WAL position in the process title, which only senders that stream to a standby display.
func (h hungSenders) find(senders map[int]string) (hung []client) {
	for pid, title := range senders {
		_, place, streams := strings.Cut(title, " streaming ")
		if last, known := h[pid]; !known || last.title != title {
			last.title, last.since = title, time.Now()
			h[pid] = last
		} else if streams && place != "" && time.Since(last.since) > standbyTimeout {
			hung = append(hung, client{PID: pid, Application: "standby at " + strings.TrimSpace(place)})
		}
	}
	return hung
}

// senders returns the titles of the server's sender processes.
func (ps *processes) senders() map[int]string {
	pids, err := ps.children()
	if err != nil {
		return nil
	}
	titles := map[int]string{}
	for _, pid := range pids {
		text, err := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/cmdline")
		if title := strings.TrimRight(string(text), "\x00 "); err == nil && receiverOf(title) != "" {
			titles[pid] = title
		}
	}
	return titles
}

// receiverOf returns the user in a WAL sender's process title, or "" for any other title.
func receiverOf(title string) string {
	_, rest, sends := strings.Cut(title, "walsender ")
	if !sends || !strings.HasPrefix(title, "postgres: ") {
		return ""
	}
	user, _, _ := strings.Cut(rest, " ")
	return user
}

// clientTimeout is how long a clean shutdown waits for clients.
const clientTimeout = 2 * time.Second

// terminateClients terminates the senders of clients that have not caught up within clientTimeout.
// A shutdown waits until every client has confirmed all WAL, so a client that has stopped reading
// would block it forever. The client's slot keeps its position. After the first signal a sender
// tries to notify its client; a repeated signal makes the sender give up.
func (ps *processes) terminateClients(ctx context.Context, clients []client) {
	const times, between = 3, 200 * time.Millisecond
	dir, err := os.Stat(ps.cfg.DataDir)
	if err != nil {
		return
	}
	for _, c := range clients {
		for n := range times {
			if !postmaster.WorksIn(c.PID, dir, serverPrograms()...) {
				break
			}
			if n == 0 {
				ps.log.Warn("terminating a client connection that is delaying the shutdown", zap.Int("pid", c.PID),
					zap.String("application", c.Application), zap.String("slot", c.Slot))
			}
			if err := postmaster.Signal(c.PID, syscall.SIGTERM); err != nil {
				ps.log.Warn("cannot terminate the connection", zap.Error(err))
				break
			}
			wait, cancel := context.WithTimeout(ctx, between)
			_ = postmaster.WaitGone(wait, c.PID) // the next iteration checks
			cancel()
		}
	}
}

// terminateArchiver terminates the archiver when it is the only process that still delays a
// shutdown. In a clean shutdown the archiver processes every pending file, so a hung archive blocks
// the shutdown forever while clients cannot write. The remaining files are archived later, at the
// next start as primary or by archiveRemaining.
//
// With force, it also kills a command that ignores SIGTERM. It reports whether an archiver was running.
func (ps *processes) terminateArchiver(force bool) bool {
	pid := ps.auxiliary("archiver")
	if pid == 0 {
		return false
	}
	ps.log.Warn("terminating the archiver, which is delaying the shutdown; the remaining WAL will be archived later", zap.Int("pid", pid))
	// Signal the process group to include the archive command: every server process is a group
	// leader.
	if err := postmaster.Signal(-pid, syscall.SIGTERM); err != nil {
		ps.log.Warn("cannot terminate the archiver", zap.Error(err))
	}
	if force {
		postmaster.KillDescendants(pid)
	}
	return true
}
