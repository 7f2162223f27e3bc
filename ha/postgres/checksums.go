// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/wait"
)

// Data checksums are a property of each data directory, and replication works between servers that
// differ in it. A rewind and a major upgrade, however, combine a member's own table files with the
// upstream's control file.

var errNoChecksums = errors.New("the upstream has data checksums but this member has none, so its pages would fail verification")

// hasChecksums reports whether another member's data has checksums.
func (pc *peerClient) hasChecksums(ctx context.Context, up ha.Upstream) (on bool, err error) {
	const timeout = 30 * time.Second
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	conn, err := pc.open(ctx, up, applicationName, pgx.ConnectConfig)
	if err != nil {
		return false, err
	}
	defer closeSession(conn)
	err = conn.QueryRow(ctx, "SELECT current_setting('data_checksums')::bool").Scan(&on)
	return on, err
}

// checkRewindChecksums returns errNoChecksums if pg_rewind would leave this member unreadable.
// pg_rewind does not check that itself.
func (e *Engine) checkRewindChecksums(ctx context.Context, up ha.Upstream) error {
	c, err := e.control.Read(ctx)
	if err != nil || c.Checksums {
		return err
	}
	on, err := e.peers.hasChecksums(ctx, up)
	switch {
	case err != nil:
		return fmt.Errorf("%w: upstream %s at %s: %w", errRewindRejected, up.Member, up.Address, err)
	case on:
		return errNoChecksums
	}
	return nil
}

// checksumWatch compares a standby's data checksums with its upstream's. Either can change only with
// a restart, so one comparison holds for the life of the WAL receiver.
type checksumWatch struct {
	receiver atomic.Int64 // process ID of the WAL receiver whose comparison has begun
	result   atomic.Pointer[checksumResult]
}

type checksumResult struct {
	receiver int
	warning  string
}

// warnOfChecksums adds a warning to a streaming standby's observation if it differs from its upstream.
func (e *Engine) warnOfChecksums(receiver int, o *ha.Observation) {
	w, up := &e.checksums, ha.Upstream{Member: o.Upstream, Address: o.Address}
	if r := w.result.Load(); r != nil && r.receiver == receiver {
		o.Warnings = o.Warnings.With(ha.AlarmChecksumsDiffer, r.warning)
	}
	if up.Address == "" || w.receiver.Swap(int64(receiver)) == int64(receiver) {
		return
	}
	e.tasks.run(func(ctx context.Context) {
		// The first attempt is delayed too, because a new primary is busy with reconnecting clients.
		for delay := 5 * time.Second; ; delay = time.Minute {
			if !wait.For(ctx, delay) {
				return
			}
			if w.receiver.Load() != int64(receiver) || !e.local.streaming.Load() {
				w.receiver.CompareAndSwap(int64(receiver), 0)
				return
			}
			c, cerr := e.control.Read(ctx)
			if theirs, err := e.peers.hasChecksums(ctx, up); err == nil && cerr == nil {
				w.result.Store(&checksumResult{receiver, checksumWarning(e.cfg.Member, up.Member, c.Checksums, theirs)})
				return
			}
		}
	})
}

func checksumWarning(member, upstream ha.MemberID, ours, theirs bool) string {
	if ours == theirs {
		return ""
	}
	with, without := member, upstream
	if theirs {
		with, without = upstream, member
	}
	return fmt.Sprintf("%s has data checksums, but %s has none: a rewind or major upgrade needs a full copy on %[2]s, or turns checksums off on %[1]s", with, without)
}
