// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"fmt"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/engine"
)

var _ ha.DataMover = (*Engine)(nil)

// SetAside implements [ha.DataMover]. The data goes to a directory named replaced-*
// in Config.RunDir, and each tablespace to such a directory beside its own.
func (e *Engine) SetAside(ctx context.Context) error {
	return e.do(ctx, "set aside", func(context.Context) error {
		srv, err := e.procs.find()
		if err != nil {
			return err
		}
		if srv.runs() {
			return fmt.Errorf("%w: a server is running on the data; stop it first", ha.ErrCannotCopy)
		}
		moved, err := e.dir.MoveTablespacesAside(".replaced-" + time.Now().UTC().Format("20060102T150405Z"))
		for _, dir := range moved {
			e.log.Warn("moved a tablespace aside with the data that does not belong to this cluster", zap.String("to", dir))
		}
		if err != nil { // the copy reports the directory if it needs it
			e.log.Warn("cannot move a tablespace aside", zap.Error(err))
		}
		return engine.SetAside(e.cfg.DataDir, e.cfg.RunDir, e.dir.Owner, e.log)
	})
}
