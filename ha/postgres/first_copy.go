// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"errors"
	"fmt"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgdata"
	"github.com/gausskit/gausskit/internal/data/custody"
	"github.com/gausskit/gausskit/internal/engine"
)

// runFirstCopy runs Config.FirstCopy on the empty data directory. It reports whether the directory
// now holds a copy of the upstream's database.
func (co *copier) runFirstCopy(ctx context.Context, permit custody.Permit, target *pgdata.CopyTarget, up ha.Upstream, spaces []string, systemID string) bool {
	err := target.Begin(permit, up.Address)
	if err == nil {
		err = co.dir.MakePrivate(co.cfg.DataDir)
	}
	if err == nil {
		co.log.Info("running the copy program to create the data directory")
		err = co.dir.Incomplete().Protect(ctx, func(ctx context.Context, mounts *engine.MountWatch) error {
			mounts.Add(spaces...)
			if err := target.Check(); err != nil {
				return err
			}
			return co.cfg.FirstCopy(engine.HideLateMounts(ctx), up)
		})
		err = errors.Join(err, target.CheckAfterProgram())
	}
	if err == nil {
		var c pgdata.Control
		if c, err = co.control.Read(ctx); err == nil && c.SystemID != systemID {
			err = fmt.Errorf("the copy has system identifier %s, but the upstream has %s", c.SystemID, systemID)
		}
	}
	if err == nil {
		err = engine.SyncData(ctx, co.cfg.DataDir, co.dir.Owner)
	}
	if err == nil {
		return true
	}
	co.log.Warn("the copy program failed; falling back to pg_basebackup", zap.Error(err))
	return false // copyInPlace clears the directory
}
