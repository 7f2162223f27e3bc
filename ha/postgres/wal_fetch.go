// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"fmt"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/gausskit/gausskit/ha"
)

// walFetcher reads an upstream's WAL over a replication connection, so it works whenever a standby could
// stream. See "Streaming Replication Protocol" in the PostgreSQL manual.
type walFetcher struct {
	conn    *pgconn.PgConn
	pending bool // the last command has not ended
}

// fetch returns size bytes at a position that the upstream has flushed, or nil if it has removed that WAL.
func (f *walFetcher) fetch(ctx context.Context, timeline uint32, at ha.LSN, size int) (data []byte, err error) {
	if err := f.finish(ctx); err != nil {
		return nil, err
	}
	f.pending = true
	f.conn.Frontend().Send(&pgproto3.Query{String: fmt.Sprintf("START_REPLICATION PHYSICAL %X/%X TIMELINE %d", uint64(at)>>32, uint32(at), timeline)})
	if err := f.conn.Frontend().Flush(); err != nil {
		return nil, err
	}
	const header = 25 // of XLogData
	for len(data) < size {
		message, err := f.conn.ReceiveMessage(ctx)
		if err != nil {
			return nil, err
		}
		switch m := message.(type) {
		case *pgproto3.CopyData:
			if len(m.Data) > header && m.Data[0] == 'w' {
				data = append(data, m.Data[header:]...)
			}
		case *pgproto3.ErrorResponse:
			if m.Code == codeUndefinedFile {
				return nil, nil
			}
			return nil, pgconn.ErrorResponseToPgError(m)
		case *pgproto3.CopyDone, *pgproto3.CommandComplete:
			return nil, fmt.Errorf("timeline %d ends before %v", timeline, at+ha.LSN(size))
		}
	}
	return data[:size], nil
}

// finish ends the last command. A server that has already left the copy mode ignores CopyDone.
func (f *walFetcher) finish(ctx context.Context) error {
	if !f.pending {
		return nil
	}
	f.conn.Frontend().Send(&pgproto3.CopyDone{})
	err := f.conn.Frontend().Flush()
	for err == nil && f.pending {
		var message pgproto3.BackendMessage
		message, err = f.conn.ReceiveMessage(ctx)
		_, ready := message.(*pgproto3.ReadyForQuery)
		f.pending = !ready
	}
	return err
}
