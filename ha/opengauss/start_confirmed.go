// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/data/gate"
	"github.com/gausskit/gausskit/internal/format/walfile"
)

// readOwnWAL finds out whether a stopped primary has lost WAL that its standbys have received.
func (cf *controlFile) readOwnWAL(ctx context.Context, confirmed ha.LSN) (w gate.OwnWAL, err error) {
	if confirmed == 0 {
		return w, nil
	}
	c, err := cf.read(ctx)
	if err != nil {
		return w, err
	}
	if c.PriorCheckpoint == 0 && c.Checkpoint > confirmed { // every checkpoint but a reset records its predecessor
		return gate.OwnWAL{ResetBy: "pg_resetxlog", ToAccept: "force a failover to this member"}, nil
	}
	dir, err := walfile.Open(cf.dir.WALPath(), walfile.OpenGauss)
	if err != nil {
		return w, nil // the server reports unreadable WAL
	}
	end, intact, err := dir.Log(1, nil).Reach(ctx, c.Redo, confirmed)
	if err != nil || intact || end == c.Redo { // an unknown WAL format must not prevent a start
		return w, err
	}
	return gate.OwnWAL{Confirmed: confirmed, End: end}, nil
}
