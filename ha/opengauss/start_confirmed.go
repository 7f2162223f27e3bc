// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"errors"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/walfile"
)

// errReset keeps a server from starting on reset WAL while other members may have the lost changes.
var errReset = errors.New("pg_resetxlog was run on its data, which can lose and corrupt data. To continue with a standby's data, " +
	"force a failover to that standby. To accept the loss, force a failover to this member")

// checkHasConfirmed returns an error if a stopped primary has lost WAL that its standbys have received.
func (e *Engine) checkHasConfirmed(ctx context.Context, confirmed ha.LSN) error {
	if confirmed == 0 {
		return nil
	}
	c, err := e.readControl(ctx)
	switch {
	case err != nil:
		return err
	case c.PriorCheckpoint == 0 && c.Checkpoint > confirmed: // every checkpoint but a reset records its predecessor
		return errReset
	case c.Redo >= confirmed:
		return nil
	}
	dir, err := walfile.Open(e.dir.Path(walDir), walfile.OpenGauss)
	if err != nil {
		return nil // the server reports unreadable WAL
	}
	end, intact, err := dir.Log(1, nil).Reach(ctx, c.Redo, confirmed)
	if err != nil || intact || end == c.Redo { // an unknown WAL format must not prevent a start
		return err
	}
	return engine.LacksConfirmed(end, confirmed)
}
