// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/format/guc"
)

// This file has the checks of whether clients can connect and commit. A query that fails reports nothing, because
// Observe reports a server that does not answer.

// sessionsQuery counts what the server compares with max_connections. WAL senders do not count, and
// sysadmin_reserved_connections comes on top of the limit (postinit.cpp: CheckConnLimitation).
const sessionsQuery = `SELECT count(*) AS used, current_setting('max_connections') AS allowed FROM pg_stat_get_activity(NULL)
WHERE client_port IS NOT NULL AND pid NOT IN (SELECT pid FROM pg_stat_get_wal_senders())`

// waitingQuery identifies the oldest statement whose commit waits for standbys. On a busy server some commit always
// waits briefly, which must not cause more inspections.
const waitingQuery = `SELECT concat(sessionid, ' ', query_start) AS id FROM pg_stat_get_activity(NULL)
WHERE query_start < now() - interval '1 second' AND pid IN (SELECT tid FROM pg_stat_get_status(NULL) WHERE wait_status = 'wait wal sync')
ORDER BY query_start LIMIT 1`

const databaseSettingsQuery = `SELECT datname, array_to_string(setconfig, chr(10)) AS settings
FROM pg_database d LEFT JOIN pg_db_role_setting ON setdatabase = d.oid AND setrole = 0 WHERE datallowconn AND NOT datistemplate`

func (c *Client) probeRows(ctx context.Context, sql string) []Row {
	all, _ := c.probeQuery(ctx, sql)
	return slices.Concat(all...)
}

func (c *Client) countSessions(ctx context.Context, found *engine.Inspection) {
	for _, row := range c.probeRows(ctx, sessionsQuery) {
		used, _ := strconv.Atoi(row.Field("used"))
		allowed, _ := strconv.Atoi(row.Field("allowed")) // 0 is unknown
		found.SetConnections(used, allowed)
	}
}

func (c *Client) waitingCommit(ctx context.Context) string {
	if rows := c.probeRows(ctx, waitingQuery); len(rows) > 0 {
		return rows[0].Field("id")
	}
	return ""
}

// areReadOnly reports whether ALTER DATABASE has made the sessions of every application database read-only. The
// database postgres counts only if there is no other.
func areReadOnly(databases []Row) bool {
	isReadOnly := func(setting string) bool {
		value, named := strings.CutPrefix(setting, "default_transaction_read_only=")
		on, _ := guc.Bool(value)
		return named && on
	}
	return len(databases) > 0 && !slices.ContainsFunc(databases, func(d Row) bool {
		counts := d.Field("datname") != "postgres" || len(databases) == 1
		return counts && !slices.ContainsFunc(strings.Split(d.Field("settings"), "\n"), isReadOnly)
	})
}

// admissionWatch detects a server that answers on the engine's open session, but accepts no new ones.
type admissionWatch struct {
	engine.Admission
	loggedIn atomic.Pointer[time.Time] // the last login, or nil if it failed
}

func (w *admissionWatch) observe(in *instance, pid int, o *ha.Observation) {
	engine.MarkClosed(o, w.Check(time.Now(), pid, in.inBackground, func(ctx context.Context, second bool) error { return w.try(ctx, in, second) }))
}

// try tests that the server starts a thread for a new connection. Each login adds two records to the audit log, so
// it also logs in only once a minute, or after a failure.
func (w *admissionWatch) try(ctx context.Context, in *instance, second bool) error {
	if at := w.loggedIn.Load(); at != nil && time.Since(*at) < time.Minute && speaks(ctx, in.own.ways[0]) {
		return nil
	}
	w.loggedIn.Store(nil)
	conn, err := in.own.connect(ctx, func(ctx context.Context, cfg *pgconn.Config) (*pgconn.PgConn, error) {
		cfg.RuntimeParams = sessionParams(ownPrefix + "login")
		if second { // a lock may block the logins to one database
			cfg.Database = "template1"
		}
		return connectOnce(ctx, cfg)
	})
	switch {
	case err == nil:
		w.loggedIn.Store(new(time.Now()))
		return conn.Close(ctx)
	case answers(err) || refusesSession(err):
		if refusesUser(err) { // frequent attempts with a wrong password would lock the account
			w.loggedIn.Store(new(time.Now()))
		}
		return err
	}
	// The Unix socket may have been deleted while clients still connect over TCP.
	tcp, err := new(net.Dialer).DialContext(ctx, "tcp", net.JoinHostPort(in.cfg.Host, strconv.Itoa(in.cfg.Port)))
	if err != nil {
		return fmt.Errorf("%w: %w", engine.ErrUnreachable, err)
	}
	return tcp.Close()
}

// speaks asks a server whether it supports TLS. Any response proves that the postmaster accepts
// connections. The request requires no login and reads no data pages.
func speaks(ctx context.Context, cfg *pgconn.Config) bool {
	network, address := pgconn.NetworkAddress(cfg.Host, cfg.Port)
	conn, err := cfg.DialFunc(ctx, network, address)
	if err != nil {
		return false
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { _ = conn.SetDeadline(time.Unix(1, 0)) })() // if this call fails, the read fails too
	request, err := (&pgproto3.SSLRequest{}).Encode(nil)
	if err == nil {
		_, err = conn.Write(request)
	}
	if err != nil {
		return false
	}
	n, _ := conn.Read(make([]byte, 1))
	return n == 1
}
