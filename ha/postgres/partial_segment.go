// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"errors"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgconf"
)

// errHiddenWAL means that the server has not read all local WAL and will not do so without a
// restart.
var errHiddenWAL = errors.New("a partially received segment prevented the server from reading later WAL")

// removePartialSegments removes the partial segments that would break the promotion of a running
// standby. The files are kept until the server reports a position beyond them. Until then, they are
// the only way for a later call or a restarted manager to detect that WAL may be hidden.
func (fo *follower) removePartialSegments(ctx context.Context, srv server) error {
	c, err := fo.control.Sizes(ctx)
	if err != nil {
		return err
	}
	files, hidden, err := fo.dir.FindPartial(c, true)
	if err != nil || hidden == 0 {
		return err
	}
	var o ha.Observation
	switch err := fo.monitor.observeServer(ctx, srv, &o); {
	case notAcceptingConnections(err), err == nil && o.Role == ha.RoleStandby && o.Applied < hidden:
		return errHiddenWAL // the server restarted by itself and never returns to an older timeline
	case err != nil:
		return uncertain(err)
	}
	return fo.dir.RemovePartial(files)
}

// restartToReadWAL restarts a standby that is about to be promoted, so that it reads all its WAL.
func (la *launcher) restartToReadWAL(ctx context.Context) error {
	la.log.Warn("restarting the standby before its promotion", zap.Error(errHiddenWAL))
	if err := la.stop(ctx, ha.StopFast); err != nil {
		return err
	}
	return la.managed.retryWithLimits(ctx, func() error {
		return la.launch(ctx, pgconf.RoleSettings{Sync: pgconf.GuardNames}, ha.StartStandby, detachedArgs()...)
	})
}

// repairSwitchSegments prepares the segments with a timeline switch for the start of a standby.
func (la *launcher) repairSwitchSegments(ctx context.Context) error {
	c, err := la.control.Read(ctx)
	if err != nil {
		return nil // the server reports what is wrong
	}
	if _, err := la.dir.DropPartial(c, false); err != nil {
		return err
	}
	if c.Limits.Capacity().Prepared == 0 {
		return nil
	}
	if err := la.dir.FillSwitchSegments(ctx, c); err != nil {
		la.log.Warn("cannot complete the last WAL segment of an older timeline", zap.Error(err)) // most starts do not need it
	}
	return nil
}
