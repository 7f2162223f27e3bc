// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"slices"
	"strconv"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/backup/restore"
	"github.com/gausskit/gausskit/internal/backup/setaside"
)

var _ ha.DataMover = (*Engine)(nil)

// SetAside implements [ha.DataMover]. The data goes to a directory named replaced-*
// in Config.RunDir, and each tablespace to such a directory beside its own.
func (e *Engine) SetAside(ctx context.Context) error {
	return e.do(ctx, "set aside", func(context.Context) error { return e.copier.moveAside() })
}

func (co *copier) moveAside() error {
	srv, err := co.procs.find()
	if err != nil {
		return err
	}
	return setaside.Foreign(co.cfg.DataDir, co.cfg.RunDir, srv.runs(), co.dir.Owner, co.log)
}

// holdsOneOf reports whether the data has one of the given system identifiers. It needs no programs.
func (co *copier) holdsOneOf(systemIDs ...string) bool {
	return slices.Contains(systemIDs, strconv.FormatUint(restore.Records{DataDir: co.cfg.DataDir}.SystemID(), 10))
}

// copyOverUnreadable replaces another database of a major version that is not installed. The member was not fenced,
// because it cannot read the control file, so the request for a copy did not need force.
func (co *copier) copyOverUnreadable(ctx context.Context, spec ha.RejoinSpec, why error) error {
	if err := co.moveAside(); err != nil {
		return err
	}
	return co.copyAll(ctx, spec, why)
}
