// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"fmt"
	"strconv"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/format/walfile"
)

// sharedEnd compares the WAL in a directory with an upstream's. It returns the position up to which they are equal,
// or 0 if it finds no commit in both.
func (pc *peerClient) sharedEnd(ctx context.Context, up ha.Upstream, path string) (ha.LSN, error) {
	const timeout = 2 * time.Minute
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	dir, err := walfile.Open(path, walfile.OpenGauss)
	if err != nil {
		return 0, err
	}
	var conn *pgconn.PgConn // opened for the first commit that is found
	defer func() {
		if conn != nil {
			_ = conn.Close(ctx) // nothing was written
		}
	}()
	return dir.Log(1, nil).SharedEnd(ctx, func(ctx context.Context, start ha.LSN, checksum uint32) (has bool, err error) {
		if conn == nil {
			conn, err = pc.connectReplication(ctx, up)
		}
		if err != nil {
			return false, err
		}
		return hasRecord(ctx, conn, start, checksum)
	})
}

// connectReplication opens a replication connection to an upstream.
func (pc *peerClient) connectReplication(ctx context.Context, up ha.Upstream) (*pgconn.PgConn, error) {
	p, err := pc.cfg.peerAt(up)
	if err != nil {
		return nil, err
	}
	end, err := p.endpoint()
	if err != nil {
		return nil, err
	}
	cfg, err := pc.peerConfig(up)
	if err != nil {
		return nil, err
	}
	cfg.Port, cfg.Database = end.Port, "replication"
	for _, fallback := range cfg.Fallbacks {
		fallback.Port = end.Port
	}
	cfg.RuntimeParams["replication"] = "true"
	conn, err := pgconn.ConnectConfig(ctx, cfg)
	pc.noteRefusal(up, cfg, err)
	return conn, err
}

// hasRecord asks a server for the checksum of its record at a position, as a standby does before it streams
// (walsender.cpp: IdentifyConsistence). Only the initial user could read the WAL files themselves.
func hasRecord(ctx context.Context, conn *pgconn.PgConn, start ha.LSN, checksum uint32) (bool, error) {
	const none, noneWhileStreaming = 0, 1 // the answers for a position without a record (NONE_REC_CRC, IGNORE_REC_CRC)
	results, err := conn.Exec(ctx, "IDENTIFY_CONSISTENCE "+start.String()).ReadAll()
	if err != nil {
		return false, err
	}
	if len(results) != 1 || len(results[0].Rows) != 1 || len(results[0].Rows[0]) == 0 {
		return false, fmt.Errorf("%w: IDENTIFY_CONSISTENCE: want one row", ErrFormat)
	}
	theirs, err := strconv.ParseUint(string(results[0].Rows[0][0]), 16, 32)
	if err != nil {
		return false, fmt.Errorf("%w: IDENTIFY_CONSISTENCE: %w", ErrFormat, err)
	}
	return uint32(theirs) == checksum && theirs != none && theirs != noneWhileStreaming, nil
}
