// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"cmp"
	"context"
	"errors"
	"os"
	"strconv"
	"time"

	"github.com/jackc/pgx/v5"
	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/data/custody"
	"github.com/gausskit/gausskit/internal/data/gate"
	"github.com/gausskit/gausskit/internal/data/savedwal"
	"github.com/gausskit/gausskit/internal/format/walfile"
	"github.com/gausskit/gausskit/internal/network/sqlstate"
)

// Once the upstream has removed a standby's last segment, the WAL cannot tell an outdated standby from one
// side of a fork. A fork that no election has judged begins with a start outside gausskit, so each member
// records such starts, and a standby that has missed one waits. Any other standby saves its WAL first.

// optionsFile is written by the server at each start.
const optionsFile = "postmaster.opts"

// recordLaunch is called before the engine starts the server, and its result afterwards.
func (cu *custodian) recordLaunch() (done func()) {
	started := func() int64 { // in whole seconds, like the result of pg_stat_file
		if info, err := os.Stat(cu.dir.Path(optionsFile)); err == nil {
			return info.ModTime().Unix()
		}
		return 0
	}
	outside := cu.gate.LastOutsideStart(started())
	return func() {
		if err := cu.gate.NoteLaunch(started(), outside); err != nil {
			cu.log.Warn("cannot record the start of the server", zap.Error(err))
		}
	}
}

// readTraces reports whether the upstream's WAL was reset after a position, and when another program last started its server.
func (pc *peerClient) readTraces(ctx context.Context, up ha.Upstream, after ha.LSN) (t gate.Traces, err error) {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	conn, err := pc.open(ctx, up, applicationName, pgx.ConnectConfig)
	if sqlstate.Is(err, codeTooMany) { // clients that wait for this standby can occupy all connections until it has rejoined
		conn, err = pc.open(ctx, up, applicationName, connectAsSender)
	}
	if err != nil {
		return t, err
	}
	defer closeSession(conn)
	var segment, starts []byte
	var started int64
	err = cmp.Or(conn.QueryRow(ctx, oldestSegmentStart).Scan(&segment), // both run, because either result is evidence
		conn.QueryRow(ctx, "SELECT pg_read_binary_file($1, 0, 1024, true), coalesce(extract(epoch FROM (pg_stat_file($2, true)).modification), 0)::bigint",
			custody.StartsFile, optionsFile).Scan(&starts, &started))
	t.SourceReset = resetPosition(segment) > after
	theirs := custody.Ledger{Data: custody.Memory{custody.StartsFile: string(starts)}}
	if outside := theirs.LastOutsideStart(started); starts != nil && outside != 0 {
		t.OutsideStart = time.Unix(outside, 0)
	}
	return t, err
}

// connectAsSender opens a session in one of the connection slots for replication; see route.
func connectAsSender(ctx context.Context, cfg *pgx.ConnConfig) (*pgx.Conn, error) {
	cfg.RuntimeParams["replication"], cfg.DefaultQueryExecMode = "database", pgx.QueryExecModeSimpleProtocol
	return pgx.ConnectConfig(ctx, cfg)
}

// addTraces adds the remaining signs of a fork to an inquiry that could compare no records.
func (cu *custodian) addTraces(ctx context.Context, q *inquiry) error {
	if !q.NeedsTraces() {
		return nil
	}
	c, err := cu.control.Read(ctx)
	if state, _ := cu.dir.State(); err != nil && state != ha.DataBroken && !errors.Is(err, ErrVersion) {
		return err
	}
	if c.SystemID != q.upstream.SystemID { // the upstream's past says nothing about another database
		return q.Traced(ctx, gate.Traces{})
	}
	t, err := cu.peers.readTraces(ctx, q.spec.Upstream, max(q.end.LSN, c.KnownEnd()))
	t.Failure, t.Denied = err, sqlstate.Is(err, codeNoPrivilege, codeNotAuthorized, codeWrongPassword, codeNoDatabase, codeNotInState)
	if t.Denied {
		cu.log.Warn("cannot check whether the upstream was reset or started outside gausskit", zap.Error(err))
	}
	if q.records == custody.Absent {
		t.OutsideStart = time.Time{} // the member has no WAL that such a start could have forked
		return q.Traced(ctx, t)
	}
	dir, err := walfile.Open(cu.dir.Path("pg_wal"), walfile.PostgreSQL)
	if err != nil {
		return err
	}
	tail := tailIn(dir, dir.Timeline())
	t.Timeline, t.LastCommit = dir.Timeline(), tail.LastCommit
	if !t.OutsideStart.IsZero() {
		if t.LastWritten, err = tail.LastWritten(ctx); err != nil {
			return err
		}
	}
	return q.Traced(ctx, t)
}

// keepUncompared saves the newest segments before a copy, requested or not, if the upstream has removed the WAL that
// would show an earlier fork than the tail's. Without a known fork, those segments were saved as the tail.
func (cu *custodian) keepUncompared(ctx context.Context, q *inquiry, tail savedwal.Tail) error {
	if q.records != custody.Removed || tail.Dir == nil || tail.Known.Fork == 0 {
		return nil
	}
	if strconv.FormatUint(tail.Dir.SystemID, 10) != q.upstream.SystemID {
		return nil
	}
	return cu.savedWAL().KeepUncompared(ctx, tailIn(tail.Dir, tail.Dir.Timeline()))
}
