// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"syscall"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/ha/opengauss/release"
	"github.com/gausskit/gausskit/internal/engine/postmaster"
)

const archiveMode = "archive_mode"

// skipSegmentSwitch turns archive_mode off for the shutdown of a switchover or restart, and returns the function
// that turns it on again. An archiving primary would otherwise pad its WAL segment and flush each page of it, while
// writes are blocked (xlog.cpp: ShutdownXLOG). The next primary completes and archives that segment.
func (la *launcher) skipSegmentSwitch(ctx context.Context) (restore func()) {
	const planned, timeout = 5 * time.Second, time.Second
	parameters, checkpointed := la.managed.parameters(), la.checkpointed.Swap(nil)
	switch {
	case checkpointed == nil || time.Since(*checkpointed) > planned: // no primary may follow, so all WAL must be archived now
		return func() {}
	case !givenParameters(parameters).is(archiveMode, true): // a restarted manager would not restore the value
		return func() {}
	case hangsAfterReload(la.programs.current().Release):
		return func() {}
	case la.cfg.DCF || !la.archive.IsIdle(): // without archive_mode, the checkpoint could remove unarchived WAL
		return func() {}
	}
	set := func(ctx context.Context, value string) error {
		return la.conf.Edit(ctx, func(f *conf.File) error { return f.Set(archiveMode, value) })
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	err := set(ctx, "off")
	if err == nil {
		err = la.managed.reload(ctx, map[string]string{archiveMode: "off"}, []string{archiveMode})
	}
	if err != nil {
		la.log.Debug("cannot turn off archive_mode for the shutdown", zap.Error(err))
	}
	return func() {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), timeout)
		defer cancel()
		if err := set(ctx, parameters[archiveMode]); err != nil {
			la.log.Warn("cannot turn archive_mode on again; the next start will", zap.Error(err))
		}
		if srv, err := la.procs.Find(); err == nil && srv.PID != 0 { // the stop has failed
			_ = postmaster.Signal(srv.PID, syscall.SIGHUP) // it may have exited since
		}
	}
}

// hangsAfterReload reports whether a shutdown right after a reload takes 30 seconds. The reload wakes a thread that
// then waits for a worker, and before 6.0.0 it ignores the shutdown (snapcapturer.cpp: TxnSnapCapProcInterrupts).
func hangsAfterReload(r release.Release) bool {
	return !release.Of(release.V600, release.V601, release.V602, release.V700RC1, release.V700RC2).Has(r)
}

// noteCheckpoint records the time of a requested checkpoint, for skipSegmentSwitch.
func (la *launcher) noteCheckpoint() { la.checkpointed.Store(new(time.Now())) }
