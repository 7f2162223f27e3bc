// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"fmt"
	"os"
	"path/filepath"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsproc"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/postmaster"
	"github.com/gausskit/gausskit/internal/readiness"
)

// Rehearse checks what a failover and the following rejoin need on this host, without changing the server. It returns
// the warning "detach-blocked" if the server's configuration cannot be written, and "rejoin-blocked" if the member could
// not restart or be rebuilt. It checks nothing unless the server is running. It does not log in to the peers, because
// repeated failures would lock the account.
//
// Package member calls it periodically. Other programs can pass the result to [ha.Node.Warn].
func (e *Engine) Rehearse(ctx context.Context, _ []ha.Upstream) (found ha.Warnings) {
	srv, err := gsproc.Find(e.cfg.DataDir)
	if err != nil || srv.PID == 0 {
		return found
	}
	dir, err := os.Stat(e.cfg.DataDir)
	if err == nil {
		_, err = postmaster.ProcessesAt(e.cfg.DataDir, dir, gsproc.Program)
	}
	if err != nil {
		err = fmt.Errorf("a stop of the server could not be confirmed: %w", err)
	}
	found = engine.AddFailures(found, readiness.DetachBlocked, postmaster.Signal(srv.PID, 0), engine.CheckWritable("the data directory", e.cfg.DataDir, "\n", e.dir.Owner))
	return engine.AddFailures(found, readiness.RejoinBlocked, err, e.checkCatalog(ctx), engine.CheckRunDir(e.cfg.RunDir, e.dir.Owner),
		engine.CheckProgram(filepath.Join(e.in.Home, "bin", gsproc.Program)), engine.CheckProgram(filepath.Join(e.in.Home, "bin", "gs_ctl")))
}
