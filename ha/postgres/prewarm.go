// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/jackc/pgx/v5"
	"go.uber.org/zap"

	"github.com/gausskit/gausskit/internal/engine/prewarm"
	"github.com/gausskit/gausskit/internal/host/wait"
)

// keepWarm starts the task behind Config.PrewarmRate. It works only while the server streams from an upstream.
func (hk *housekeeper) keepWarm() {
	if hk.cfg.PrewarmRate == 0 {
		return
	}
	hk.warming.Do(func() {
		hk.tasks.run(func(ctx context.Context) {
			const first, every = 5 * time.Second, time.Minute
			var loaded, reported string
			for pause := first; wait.For(ctx, pause); {
				if !hk.local.streaming.Load() {
					pause = first
					continue
				}
				pause = every
				switch err := hk.prewarm(ctx, &loaded); {
				case err == nil, ctx.Err() != nil, !hk.local.streaming.Load():
					reported = ""
				case err.Error() != reported:
					reported = err.Error()
					hk.log.Warn("cannot load the upstream's buffers into the page cache", zap.Error(err))
				}
			}
		})
	})
}

// blockListQuery returns the version of the upstream's list, which is empty if there is none, and the layout.
const blockListQuery = `SELECT coalesce(extract(epoch FROM modification) || ' ' || size, ''), current_setting('block_size')::bigint,
  pg_size_bytes(current_setting('segment_size')) / current_setting('block_size')::bigint FROM pg_stat_file($1, true)`

var errNoBlockList = errors.New("it has not written " + prewarm.ListFile +
	"; that needs pg_prewarm in shared_preload_libraries, and takes up to pg_prewarm.autoprewarm_interval")

// prewarm loads the blocks that the upstream lists, unless the list still has the version in loaded.
func (hk *housekeeper) prewarm(ctx context.Context, loaded *string) error {
	d, err := hk.conf.ReadRole()
	if err != nil || d.Upstream.Address == "" {
		return err
	}
	const timeout = 10 * time.Minute
	fetch, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	conn, err := hk.peers.open(fetch, d.Upstream, applicationName, pgx.ConnectConfig)
	if err != nil {
		return fmt.Errorf("upstream %s: %w", d.Upstream.Member, err)
	}
	p := &prewarm.Pacer{Rate: float64(hk.cfg.PrewarmRate), GoOn: hk.local.streaming.Load}
	list, version, err := fetchBlockList(fetch, conn, *loaded, p)
	closeSession(conn)
	if err != nil {
		return fmt.Errorf("upstream %s: %w", d.Upstream.Member, err)
	}
	err = list.Load(hk.cfg.DataDir, func(n int64) error { return p.Take(ctx, n) })
	if !errors.Is(err, prewarm.ErrNotStreaming) {
		*loaded = version
	}
	return err
}

// fetchBlockList reads the upstream's list. The result is empty if the list has the known version, or was
// replaced during the transfer.
func fetchBlockList(ctx context.Context, conn *pgx.Conn, known string, p *prewarm.Pacer) (list prewarm.List, version string, err error) {
	const chunk = 1 << 20
	var layout prewarm.Layout
	stat := func(version *string) error {
		return conn.QueryRow(ctx, blockListQuery, prewarm.ListFile).Scan(version, &layout.BlockSize, &layout.SegmentBlocks)
	}
	switch err := stat(&version); {
	case err != nil:
		return list, "", err
	case version == "":
		return list, "", errNoBlockList
	case version == known:
		return list, known, nil
	}
	var offset int64
	list, err = prewarm.Parse(bufio.NewReaderSize(readerFunc(func(b []byte) (int, error) {
		var data []byte
		if err := conn.QueryRow(ctx, "SELECT pg_read_binary_file($1, $2, $3, false)", prewarm.ListFile, offset, len(b)).Scan(&data); err != nil {
			return 0, err
		}
		offset += int64(len(data))
		if len(data) == 0 {
			return 0, io.EOF
		}
		return copy(b, data), p.Take(ctx, int64(len(data)))
	}), chunk), layout)
	var after string
	if serr := stat(&after); serr != nil || after != version {
		return prewarm.List{}, known, serr
	}
	return list, version, err
}

type readerFunc func([]byte) (int, error)

func (f readerFunc) Read(b []byte) (int, error) { return f(b) }
