// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"context"
	"errors"
	"fmt"

	"github.com/gausskit/gausskit/ha/dcs"
)

// RefuseHandOver durably rejects a planned switchover from the source cluster. It applies after the
// source has stopped accepting writes; the end argument is the source's final WAL position. From
// then on, [Admin.PromoteCluster] with that UpTo is rejected unless it is forced, so the other
// cluster can safely become primary again. It returns a [*RefusedError] if it is too late.
func (a *Admin) RefuseHandOver(ctx context.Context, end LSN) error {
	for try := 1; ; try++ {
		c, err := a.load(ctx)
		if err != nil {
			return err
		}
		switch {
		case c.FollowingRev == 0:
			return &RefusedError{Order: OrderPromoteCluster, Why: a.cluster + " is not a standby cluster; it may have been promoted"}
		case c.RequestRev != 0:
			if _, err := a.waitFor(ctx, func(c *Cluster) bool { return c.RequestRev == 0 }); err != nil {
				return err
			}
			if ctx.Err() != nil {
				return fmt.Errorf("ha: cannot reject the switchover: a %s is in progress: %w", c.Request.Kind, context.Cause(ctx))
			}
			continue
		case c.Following.Refused == end:
			return nil
		}
		next := c.Following
		next.Refused = end
		_, err = a.store.Commit(ctx, dcs.Txn{
			If:   []dcs.Cond{{Key: a.keys.following(), Modified: c.FollowingRev}, {Key: a.keys.request()}},
			Then: []dcs.Op{{Key: a.keys.following(), Value: encode(next)}},
		})
		if !errors.Is(err, dcs.ErrConflict) || try == replans {
			if err != nil {
				err = fmt.Errorf("ha: cannot reject the switchover: %w", err)
			}
			return err
		}
	}
}

// refusesHandOver returns why a promotion up to a position is rejected, or "" if it is not.
func (f *Following) refusesHandOver(o *Order) string {
	if o.UpTo == 0 || o.UpTo != f.Refused || o.Force {
		return ""
	}
	return fmt.Sprintf("this cluster has permanently rejected the switchover from %s at %s, which may accept writes again", f.Cluster, o.UpTo)
}
