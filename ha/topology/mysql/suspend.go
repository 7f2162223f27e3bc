// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package mysql

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/gausskit/gausskit/ha/topology"
)

var _ topology.Suspender = (*Driver)(nil)

var errNoSource = errors.New("the server has no replication source")

// Suspend stops both replication threads.
func (d *Driver) Suspend(ctx context.Context, m topology.Member) error {
	return describe("stop replication on", m, d.inspectAny(ctx, m, func(o *operation) error {
		if o.channel() == nil {
			return errNoSource
		}
		if err := o.onChannel(ctx, "STOP REPLICA"); err != nil {
			return err
		}
		return o.await(ctx, func() (bool, error) { return !receiverRuns(o.channel()) && !applierRuns(o.channel()), nil })
	}))
}

// Resume starts both replication threads. MariaDB then discards its relay log and receives those
// transactions again, so the source must be running.
func (d *Driver) Resume(ctx context.Context, m, _ topology.Member) error {
	return describe("start replication on", m, d.inspectAny(ctx, m, func(o *operation) error {
		if o.channel() == nil {
			return errNoSource
		}
		if err := o.onChannel(ctx, "START REPLICA"); err != nil {
			return err
		}
		return o.await(ctx, func() (bool, error) {
			if c := o.channel(); !receiverRuns(c) || !applierRuns(c) {
				return false, fmt.Errorf("replication has stopped again: %s", cmp.Or(threadError(c, "io"), threadError(c, "sql"), "no error"))
			}
			return o.connected(), nil
		})
	}))
}
