// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/engine/prewarm"
	"github.com/gausskit/gausskit/internal/host/wait"
	"github.com/gausskit/gausskit/internal/network/sqlstate"
)

// bufferQuery lists the shared buffers in the format of package prewarm. A table in segment storage has its blocks in
// the numbered files that it shares with others.
const bufferQuery = `SELECT concat(reldatabase, ',', reltablespace, ',', CASE WHEN segfileno > 0 THEN segfileno::oid ELSE relfilenode END, ',',
relforknumber, ',', CASE WHEN segfileno > 0 THEN segblockno ELSE relblocknumber END, chr(10)) FROM pg_buffercache_pages() WHERE isvalid AND relforknumber >= 0`

// olderBufferQuery is for 5.0, which does not report where the blocks of segment storage are.
const olderBufferQuery = `SELECT concat(reldatabase, ',', reltablespace, ',', relfilenode, ',', relforknumber, ',', relblocknumber, chr(10))
FROM pg_buffercache_pages() WHERE isvalid AND relforknumber >= 0`

// warmer runs the task behind Config.PrewarmRate.
type warmer struct {
	started  sync.Once
	upstream atomic.Pointer[ha.Upstream] // nil unless the server streams
}

// observe notes the server's upstream, and starts the task.
func (w *warmer) observe(pc *peerClient, o *ha.Observation) {
	if pc.cfg.PrewarmRate == 0 || !o.Streaming || o.Address == "" {
		w.upstream.Store(nil)
		return
	}
	w.upstream.Store(&ha.Upstream{Member: o.Upstream, Address: o.Address})
	w.started.Do(func() { pc.inBackground(func(ctx context.Context) { w.run(ctx, pc) }) })
}

// run asks rarely, because the upstream loads no page while it lists its buffers (pgstatfuncs.cpp: pg_buffercache_pages).
func (w *warmer) run(ctx context.Context, pc *peerClient) {
	const soon, every = 5 * time.Second, 5 * time.Minute
	reported := ""
	for pause := soon; wait.For(ctx, pause); {
		up := w.upstream.Load()
		if up == nil {
			pause = soon
			continue
		}
		pause = every
		size, err := pc.prewarm(ctx, *up, &prewarm.Pacer{Rate: float64(pc.cfg.PrewarmRate), GoOn: func() bool { return w.upstream.Load() != nil }})
		switch {
		case ctx.Err() != nil, w.upstream.Load() == nil:
			pause = soon
		case fmt.Sprint(err) == reported:
		case err == nil:
			pc.log.Info("loaded the upstream's buffers into the page cache", zap.Stringer("size", size))
		default:
			pc.log.Warn("cannot load the upstream's buffers into the page cache", zap.Error(err))
		}
		reported = fmt.Sprint(err)
	}
}

// prewarm loads the blocks that an upstream has in its buffers, and returns their size.
func (pc *peerClient) prewarm(ctx context.Context, up ha.Upstream, pacer *prewarm.Pacer) (size ha.Bytes, err error) {
	list, err := pc.listBuffers(ctx, up)
	if err != nil {
		return 0, fmt.Errorf("upstream %s: %w", up.Address, err)
	}
	err = list.Load(pc.cfg.DataDir, func(n int64) error {
		size += ha.Bytes(n)
		return pacer.Take(ctx, n)
	})
	return size, err
}

func (pc *peerClient) listBuffers(ctx context.Context, up ha.Upstream) (prewarm.List, error) {
	const timeout, undefinedColumn = 10 * time.Minute, "42703"
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	cfg, err := pc.peerConfig(up)
	if err != nil {
		return prewarm.List{}, err
	}
	conn, err := connectOnce(ctx, cfg)
	pc.noteRefusal(up, cfg, err)
	if err != nil {
		return prewarm.List{}, err
	}
	defer conn.Close(ctx)
	list, err := queryBuffers(ctx, conn, bufferQuery)
	if sqlstate.Is(err, undefinedColumn) {
		return queryBuffers(ctx, conn, olderBufferQuery)
	}
	return list, err
}

func queryBuffers(ctx context.Context, conn *pgconn.PgConn, query string) (prewarm.List, error) {
	const blockSize, fileSize = 8 << 10, 1 << 30
	results := conn.Exec(ctx, query)
	if !results.NextResult() {
		return prewarm.List{}, errors.Join(ErrFormat, results.Close())
	}
	list, err := prewarm.Parse(&valueReader{rows: results.ResultReader()}, prewarm.Layout{BlockSize: blockSize, SegmentBlocks: fileSize / blockSize})
	return list, errors.Join(err, results.Close())
}

// valueReader reads the first column of each row in turn.
type valueReader struct {
	rows *pgconn.ResultReader
	rest []byte
}

func (r *valueReader) Read(b []byte) (int, error) {
	for len(r.rest) == 0 {
		if !r.rows.NextRow() {
			return 0, io.EOF
		}
		r.rest = r.rows.Values()[0]
	}
	n := copy(b, r.rest)
	r.rest = r.rest[n:]
	return n, nil
}
