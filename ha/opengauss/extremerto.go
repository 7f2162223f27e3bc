// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"strconv"
	"time"
)

// usesExtremeRTO reports whether the server replays WAL with extreme RTO. It returns false if the
// server does not answer or predates that mode.
func (c *Client) usesExtremeRTO(ctx context.Context) bool {
	value, _ := c.Setting(ctx, "recovery_parse_workers")
	workers, _ := strconv.Atoi(value)
	return workers > 1
}

// forbidExtremeRTO is forbid for extreme RTO. In that mode a standby without an upstream keeps
// starting receivers and does not finish redo by itself. A rejected request for the lock makes it do
// so, and any other lock cancels that (postmaster.cpp: disable_conn; extreme_rto/page_redo.cpp:
// XLogReadManagerMain).
func (c *Client) forbidExtremeRTO(ctx context.Context) error {
	const interval = 20 * time.Millisecond
	for {
		if r, err := c.Receiver(ctx); err == nil && r != nil {
			if s, err := c.ConnLock(ctx); err != nil || !s.isDeaf() {
				if err := c.disableConn(ctx, nobody); err != nil {
					return err
				}
			}
		}
		if err := c.disableConn(ctx, ConnLock{Mode: ConnForbidden}); err == nil || ctx.Err() != nil || !isNotRedone(err) {
			return err
		}
		if !pauseFor(ctx, interval) {
			return ended(ctx, "the server to replay the WAL that it has received")
		}
	}
}
