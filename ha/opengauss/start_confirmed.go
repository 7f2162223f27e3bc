// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"errors"

	"github.com/gausskit/gausskit/ha"
)

// errReset keeps a server from starting on reset WAL while other members may have the lost changes.
var errReset = errors.New("pg_resetxlog was run on its data, which can lose and corrupt data. To continue with a standby's data, " +
	"force a failover to that standby. To accept the loss, force a failover to this member")

// checkHasConfirmed returns an error if a stopped primary has lost WAL that its standbys have received.
func (cf *controlFile) checkHasConfirmed(ctx context.Context, confirmed ha.LSN) error {
	if confirmed == 0 {
		return nil
	}
	c, err := cf.read(ctx)
	switch {
	case err != nil:
		return err
	case c.PriorCheckpoint == 0 && c.Checkpoint > confirmed: // every checkpoint but a reset records its predecessor
		return errReset
	case c.Redo >= confirmed:
		return nil
	}
	return cf.dir.CheckWALReaches(ctx, c.Redo, confirmed)
}
