// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha/postgres/internal/pgconf"
	"github.com/gausskit/gausskit/internal/engine/postmaster"
	"github.com/gausskit/gausskit/internal/host/wait"
)

// fileKeeper is the state of keepFiles.
type fileKeeper struct {
	busy atomic.Bool // the goroutine that sets busy owns the other fields
	// stamp and loaded record the state at the last check: stamp identifies the files, and loaded is
	// the time of the server's last reload.
	stamp, loaded string
	repaired      bool // the files were repaired after the server's last reload
}

// keepFiles repairs the configuration files of a primary in the background after they were changed.
// The loaded argument is the time of the server's last reload, or empty if unknown. If wrong is
// true, the server is running with an incorrect setting.
//
// The server is told to reload only if it may have read the damaged files. Otherwise an
// edit that the user has not reloaded yet would take effect early.
func (e *Engine) keepFiles(srv server, loaded string, wrong bool) {
	k := &e.files
	if !k.busy.CompareAndSwap(false, true) {
		return
	}
	e.tasks.run(func(ctx context.Context) {
		defer k.busy.Store(false)
		stamp := e.conf.Stamp()
		mayHaveRead := loaded == "" || loaded != k.loaded
		if stamp == k.stamp && !mayHaveRead && !wrong {
			return
		}
		const quiet, timeout = 50 * time.Millisecond, 5 * time.Second
		if !wait.For(ctx, quiet) {
			return
		}
		if e.conf.Stamp() != stamp {
			return // another program is still writing the files
		}
		ctx, cancel := context.WithTimeout(ctx, timeout)
		defer cancel()
		_, leave, err := e.ops.Enter(ctx)
		if err != nil {
			return
		}
		defer leave()
		names := e.inForce.Load()
		if names == nil || names.server != srv.pid || e.procs.postmaster() != srv.pid {
			return
		}
		repaired, err := e.repairFiles(pgconf.RoleSettings{Sync: names.value})
		k.repaired = k.repaired || repaired
		if wrong || (k.repaired && mayHaveRead) {
			k.repaired, err = false, errors.Join(err, postmaster.Signal(srv.pid, sigReload))
		}
		if err != nil && stamp != k.stamp {
			e.log.Warn("cannot restore the server's configuration files", zap.Error(err))
		}
		k.stamp, k.loaded = stamp, loaded
	})
}

// repairFiles rewrites the configuration files if one of them no longer contains the engine's
// settings.
func (e *Engine) repairFiles(d pgconf.RoleSettings) (repaired bool, err error) {
	managed, err := e.managedText(d)
	if err != nil {
		return false, err
	}
	damaged := e.conf.Damaged(managed, d.Sync)
	if len(damaged) == 0 {
		return false, nil
	}
	if level := e.conf.CommitLevel(); d.Sync != "" && pgconf.WeakLevel(level) {
		e.gap.Suspect("the configuration files had synchronous_commit = " + level)
	}
	e.log.Warn("configuration files were modified; restoring the manager's settings in them", zap.Strings("files", damaged))
	return true, e.writeFiles(d)
}
