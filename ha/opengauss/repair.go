// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsproc"
	"github.com/gausskit/gausskit/internal/backup/setaside"
)

var _ ha.DataMover = (*Engine)(nil)

// SetAside implements [ha.DataMover]. The data goes to a directory named replaced-*
// in Config.RunDir, and each tablespace to such a directory beside its own.
func (e *Engine) SetAside(ctx context.Context) error {
	return e.do(ctx, "set aside", func(context.Context) error {
		srv, err := gsproc.Find(e.cfg.DataDir)
		if err != nil {
			return err
		}
		return setaside.Foreign(e.cfg.DataDir, e.cfg.RunDir, srv.PID != 0, e.dir.Owner, e.log)
	})
}
