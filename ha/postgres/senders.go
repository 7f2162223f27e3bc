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

	"github.com/gausskit/gausskit/internal/postmaster"
)

// client is a sender process whose other side is no standby.
type client struct {
	PID         int
	Application string
	Slot        string
}

// clientsQuery finds them: they receive over a logical slot, or do not say how far
// they have applied the WAL, as programs that only store it.
const clientsQuery = `
SELECT r.pid, coalesce(r.application_name, ''), coalesce(s.slot_name, '') FROM pg_stat_replication r
  LEFT JOIN pg_replication_slots s ON s.active_pid = r.pid
WHERE s.slot_type = 'logical' OR r.replay_lsn IS NULL AND r.state <> 'startup'`

// clients returns the senders that an orderly stop need not wait for. A server that is
// to be stopped may be too busy to say so soon: then it goes by who has logged in.
func (e *Engine) clients(ctx context.Context, srv server) []client {
	const patience = 500 * time.Millisecond
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	var found []client
	err := e.onSession(ctx, srv, func(conn *pgx.Conn) error {
		found = nil
		rows, err := conn.Query(ctx, clientsQuery)
		if err != nil {
			return err
		}
		found, err = pgx.CollectRows(rows, pgx.RowToStructByPos[client])
		return err
	})
	if err != nil {
		e.log.Info("cannot read which standbys receive WAL", zap.Error(err))
		return e.strangers()
	}
	return found
}

// strangers finds the senders to others than members by the titles of their processes.
func (e *Engine) strangers() (found []client) {
	for pid, title := range e.senders() {
		if user := receiverOf(title); user != e.cfg.Replication.User {
			found = append(found, client{PID: pid, Application: "user " + user})
		}
	}
	return found
}

// hungSenders watches the senders of a server that is being stopped.
type hungSenders map[int]struct { // by process
	title string
	since time.Time
}

// standbyPatience is how long an orderly stop waits for a standby that takes nothing: as
// long as memberPatience. Where the user's wal_sender_timeout is longer, or off because a
// program that receives changes asks for it, one standby that hangs would keep everybody
// from writing during a planned change of roles.
const standbyPatience = 5 * time.Second

// find returns the senders that have stood still for that long. The title of one that sends
// to a standby has its place in the WAL; without it nobody can tell.
func (h hungSenders) find(e *Engine) (hung []client) {
	for pid, title := range e.senders() {
		_, place, streams := strings.Cut(title, " streaming ")
		if last, known := h[pid]; !known || last.title != title {
			last.title, last.since = title, time.Now()
			h[pid] = last
		} else if streams && place != "" && time.Since(last.since) > standbyPatience {
			hung = append(hung, client{PID: pid, Application: "standby at " + strings.TrimSpace(place)})
		}
	}
	return hung
}

// senders returns the titles of the server's sender processes.
func (e *Engine) senders() map[int]string {
	dir, err := os.Stat(e.cfg.DataDir)
	if err != nil {
		return nil
	}
	pids, err := postmaster.ProcessesIn(dir, serverPrograms()...)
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

// receiverOf returns the user that a sender's title names, empty when it is none.
func receiverOf(title string) string {
	_, rest, sends := strings.Cut(title, "walsender ")
	if !sends || !strings.HasPrefix(title, "postgres: ") {
		return ""
	}
	user, _, _ := strings.Cut(rest, " ")
	return user
}

// clientPatience is how long an orderly stop waits for them.
const clientPatience = 2 * time.Second

// dismiss ends the senders of clients that have not taken everything in that time. A
// stop waits until each client has confirmed all WAL, and one that has stopped
// reading never does. Its slot keeps its place. A sender that is told to end first
// wants to say so to its client; told again, it gives that up.
func (e *Engine) dismiss(ctx context.Context, clients []client) {
	const times, between = 3, 200 * time.Millisecond
	dir, err := os.Stat(e.cfg.DataDir)
	if err != nil {
		return
	}
	for _, c := range clients {
		for n := range times {
			if !postmaster.WorksIn(c.PID, dir, serverPrograms()...) {
				break
			}
			if n == 0 {
				e.log.Warn("terminating a client connection that is delaying the shutdown", zap.Int("pid", c.PID),
					zap.String("application", c.Application), zap.String("slot", c.Slot))
			}
			if err := postmaster.Signal(c.PID, syscall.SIGTERM); err != nil {
				e.log.Warn("cannot terminate the connection", zap.Error(err))
				break
			}
			wait, cancel := context.WithTimeout(ctx, between)
			_ = postmaster.WaitGone(wait, c.PID) // the next look tells
			cancel()
		}
	}
}
