// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"strconv"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/host/wait"
)

// usesExtremeRTO reports whether the server replays WAL with extreme RTO. It returns false if the
// server does not answer or predates that mode.
func (c *Client) usesExtremeRTO(ctx context.Context) bool {
	value, _ := c.Setting(ctx, "recovery_parse_workers")
	workers, _ := strconv.Atoi(value)
	return workers > 1
}

// observeRedo corrects the observation of a standby that seems to be reading its own WAL. A failed
// attempt to connect can reset the received position, and the connection lock does not always show
// that redo is done: not with extreme RTO (extreme_rto/page_redo.cpp: StartRequestXLogFromStream),
// and not on a server without channels. The redo statistics report both facts in every case.
func (mo *monitor) observeRedo(ctx context.Context, o *ha.Observation) error {
	redo, err := mo.watch.Redo(ctx)
	if err == nil && !redo.CaughtAt.IsZero() {
		o.Recovering, o.LSN = false, max(o.LSN, redo.Received)
	}
	return err
}

// forbidExtremeRTO stops a standby that uses extreme RTO replay from streaming; see
// [Client.forbid]. In that mode a standby without an upstream keeps starting receivers and does not
// finish redo by itself. Requesting the ConnForbidden lock makes the standby finish redo, even
// though the request fails at first. Requesting any other lock cancels that effect (postmaster.cpp:
// disable_conn; extreme_rto/page_redo.cpp: XLogReadManagerMain).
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
		if !wait.For(ctx, interval) {
			return ended(ctx, "the server to replay the WAL that it has received")
		}
	}
}
