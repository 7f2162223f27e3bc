// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/ha"
)

// peerQuery queries the state of a server in another cluster. It requires no privileges. On a
// standby, the timeline in the result is that of the replayed WAL.
const peerQuery = `
SELECT NOT r.standby, (SELECT system_identifier::text FROM pg_control_system()),
  CASE WHEN r.standby THEN greatest((SELECT timeline_id FROM pg_control_checkpoint()), (SELECT min_recovery_end_timeline FROM pg_control_recovery()))::bigint
    ELSE ('x' || left(pg_walfile_name(pg_current_wal_lsn()), 8))::bit(32)::bigint END,
  coalesce(CASE WHEN r.standby THEN greatest(pg_last_wal_receive_lsn(), pg_last_wal_replay_lsn()) ELSE pg_current_wal_flush_lsn() END, '0/0')::text,
  coalesce(CASE WHEN r.standby THEN current_setting('gausskit.address', true) END, '')
FROM (SELECT pg_is_in_recovery() AS standby) r`

// FindSource implements ha.SourceFinder. It queries all servers concurrently, as the replication
// role in database postgres, so the other cluster must have the same role and password and admit
// this member in pg_hba.conf. A server that does not respond within three quarters of the remaining
// time counts as unreachable.
func (e *Engine) FindSource(ctx context.Context, addresses []string) ([]ha.Peer, error) {
	if _, err := e.passFile.Password(false); err != nil {
		return nil, e.failed("find source", err)
	}
	limit := observeTimeout
	if end, ok := ctx.Deadline(); ok {
		limit = time.Until(end) * 3 / 4
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	found := make([]ha.Peer, len(addresses))
	var asked sync.WaitGroup
	for i, address := range addresses {
		asked.Go(func() {
			if p, err := e.peers.querySource(ctx, address); err == nil {
				found[i] = p
			}
		})
	}
	asked.Wait()
	var peers []ha.Peer
	for _, p := range found {
		if p.Address != "" {
			peers = append(peers, p)
		}
	}
	return peers, nil
}

func (pc *peerClient) querySource(ctx context.Context, address string) (ha.Peer, error) {
	conn, err := pc.open(ctx, ha.Upstream{Address: address}, askerName, pgx.ConnectConfig)
	if err != nil {
		return ha.Peer{}, err
	}
	defer closeSession(conn)
	p := ha.Peer{Address: address}
	timeline := int64(0)
	lsn := ""
	if err := conn.QueryRow(ctx, peerQuery).Scan(&p.Writable, &p.SystemID, &timeline, &lsn, &p.Upstream); err != nil {
		return ha.Peer{}, err
	}
	p.Timeline = uint32(timeline)
	p.LSN, err = ha.ParseLSN(lsn)
	return p, err
}
