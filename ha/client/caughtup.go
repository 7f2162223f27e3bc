// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package client

import (
	"context"
	"errors"
	"fmt"

	"github.com/jackc/pgx/v5/pgxpool"
)

// AcquireCaughtUp returns a connection from [Cluster.Standbys] on which every transaction is visible
// that had committed before the call, unless it turned synchronous_commit off. It reads the primary's
// WAL position, and waits until the standby has replayed it, for at most [Options].Wait. The caller
// must release the connection.
func (c *Cluster) AcquireCaughtUp(ctx context.Context) (conn *pgxpool.Conn, err error) {
	ctx, cancel := context.WithTimeout(ctx, c.wait)
	defer cancel()
	var want walPosition
	err = c.retry(ctx, func() (err error) {
		if !want.current() { // after a change of primary, the position may never be reached
			if want, err = c.primaryPosition(ctx); err != nil {
				return classifyConnect(err)
			}
		}
		if conn, err = c.standbys.Acquire(ctx); err != nil {
			return classifyConnect(err)
		}
		if err = want.checkReplayed(ctx, conn); err != nil {
			conn.Release()
		}
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("client: cannot acquire a standby that has caught up: %w", err)
	}
	return conn, nil
}

// walPosition is a position in the WAL of a primary.
type walPosition struct {
	primary *session
	lsn     uint64
}

func (p walPosition) current() bool { return p.primary != nil && p.primary.target.Current() }

func (c *Cluster) primaryPosition(ctx context.Context) (walPosition, error) {
	conn, err := c.acquire(ctx)
	if err != nil {
		return walPosition{}, err
	}
	defer conn.Release()
	lsn, err := readLSN(ctx, conn, "SELECT pg_current_wal_flush_lsn()::text", "SELECT pg_current_xlog_location()::text")
	if err != nil {
		return walPosition{}, err
	}
	return walPosition{sessionOf(conn.Conn()), lsn}, nil
}

// checkReplayed returns a transient error if the connection's server has not reached the position.
func (p walPosition) checkReplayed(ctx context.Context, conn *pgxpool.Conn) error {
	server := sessionOf(conn.Conn()).target.Address
	if server == p.primary.target.Address { // Options.ReadFromPrimary
		return nil
	}
	lsn, err := readLSN(ctx, conn, "SELECT coalesce(pg_last_wal_replay_lsn()::text, '0/0')", "SELECT lsn FROM pg_last_xlog_replay_location()")
	switch {
	case err != nil:
		return classifyConnect(err)
	case !p.current():
		return transient{errors.New("the primary has changed")}
	case lsn < p.lsn:
		return transient{fmt.Errorf("%s has %d bytes of WAL left to replay", server, p.lsn-lsn)}
	}
	return nil
}

// readLSN runs the query for the connection's kind of server, and parses the position that it returns.
func readLSN(ctx context.Context, conn *pgxpool.Conn, postgres, openGauss string) (uint64, error) {
	query := openGauss
	if sessionOf(conn.Conn()).postgres {
		query = postgres
	}
	var text string
	if err := conn.QueryRow(ctx, query).Scan(&text); err != nil {
		return 0, err
	}
	var high, low uint32
	if _, err := fmt.Sscanf(text, "%X/%X", &high, &low); err != nil {
		return 0, fmt.Errorf("%q is not a WAL position: %v", text, err)
	}
	return uint64(high)<<32 | uint64(low), nil
}
