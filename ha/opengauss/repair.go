// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/engine"
)

var _ ha.DataMover = (*Engine)(nil)

// SetAside implements [ha.DataMover]. The data goes to a directory named replaced-*
// in Config.RunDir.
func (e *Engine) SetAside(ctx context.Context) error {
	return e.do(ctx, "set aside", func(context.Context) error {
		srv, err := findServer(e.cfg.DataDir)
		if err != nil {
			return err
		}
		if srv.pid != 0 {
			return fmt.Errorf("%w: a server is running on the data; stop it first", ha.ErrCannotCopy)
		}
		return engine.SetAside(e.cfg.DataDir, e.cfg.RunDir, e.owner, e.log)
	})
}

// repairPermissions removes group and other permissions from the data directory and the private
// key, because the server rejects them.
func (e *Engine) repairPermissions() error {
	const private, write = 0o077, 0o022
	r := engine.Restricter{UID: e.owner.UID, Log: e.log}
	if err := errors.Join(r.Tree(e.cfg.DataDir, private), r.Tree(e.cfg.RunDir, write), r.File(e.path("server.key"), private)); err != nil {
		return fmt.Errorf("%w: %w", ErrPermission, err)
	}
	return nil
}

// damagedOwn reports whether an incomplete data directory, whose entries have the given names,
// holds what is left of this member's own database.
func (e *Engine) damagedOwn(names []string) bool {
	_, followed := e.isMarked(systemMarker)
	return followed && (slices.Contains(names, "pg_csnlog") || slices.Contains(names, "pg_xlog"))
}

// unreadable reports whether the control file is unreadable, which prevents the server from
// starting.
func (e *Engine) unreadable(ctx context.Context) bool {
	_, err := e.readControl(ctx)
	return err != nil && ctx.Err() == nil
}
