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
func (mc *managedConfig) keepFiles(srv server, loaded string, wrong bool) {
	k := &mc.files
	if !k.busy.CompareAndSwap(false, true) {
		return
	}
	mc.tasks.run(func(ctx context.Context) {
		defer k.busy.Store(false)
		stamp := mc.conf.Stamp()
		mayHaveRead := loaded == "" || loaded != k.loaded
		if stamp == k.stamp && !mayHaveRead && !wrong {
			return
		}
		const quiet, timeout = 50 * time.Millisecond, 5 * time.Second
		if !wait.For(ctx, quiet) {
			return
		}
		if mc.conf.Stamp() != stamp {
			return // another program is still writing the files
		}
		ctx, cancel := context.WithTimeout(ctx, timeout)
		defer cancel()
		_, leave, err := mc.ops.Enter(ctx)
		if err != nil {
			return
		}
		defer leave()
		names := mc.inForce.Load()
		if names == nil || names.server != srv.pid || mc.procs.postmaster() != srv.pid {
			return
		}
		repaired, err := mc.repairFiles(pgconf.RoleSettings{Sync: names.value})
		k.repaired = k.repaired || repaired
		if wrong || (k.repaired && mayHaveRead) {
			k.repaired, err = false, errors.Join(err, postmaster.Signal(srv.pid, sigReload))
		}
		if err != nil && stamp != k.stamp {
			mc.log.Warn("cannot restore the server's configuration files", zap.Error(err))
		}
		k.stamp, k.loaded = stamp, loaded
	})
}

// repairFiles rewrites the configuration files if one of them no longer contains the engine's
// settings.
func (mc *managedConfig) repairFiles(d pgconf.RoleSettings) (repaired bool, err error) {
	managed, err := mc.managedText(d)
	if err != nil {
		return false, err
	}
	damaged := mc.conf.Damaged(managed, d.Sync)
	if len(damaged) == 0 {
		return false, nil
	}
	if level := mc.conf.CommitLevel(); d.Sync != "" && pgconf.WeakLevel(level) {
		mc.gap.Suspect("the configuration files had synchronous_commit = " + level)
	}
	mc.log.Warn("configuration files were modified; restoring the manager's settings in them", zap.Strings("files", damaged))
	return true, mc.writeFiles(d)
}

// stopFileRepairs leaves the configuration files alone until the engine next sets the synchronous set.
func (mc *managedConfig) stopFileRepairs() { mc.inForce.Store(nil) }

// confirmSync records the postmaster whose backends are known to wait for synchronous standbys, or 0.
func (mc *managedConfig) confirmSync(pid int) { mc.syncConfirmed.Store(int64(pid)) }
