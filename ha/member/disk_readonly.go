// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"cmp"
	"context"
	"sync/atomic"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/internal/host/diskspace"
)

const readOnlyParameter = "default_transaction_read_only"

// readOnlyGuard keeps the server read-only while a volume is below Disk.ReadOnly. It acts on standbys
// too, so that a failover does not end the protection.
type readOnlyGuard struct {
	server   serverControl
	readOnly *atomic.Bool // the override of the server's parameters
	log      *zap.Logger

	used bool // Disk.ReadOnly has been set since the manager started
	// applied is true if the server's configuration matches readOnly. It starts as false,
	// because an earlier manager may have left the server read-only.
	applied bool
}

// update handles a measurement under the given Disk.ReadOnly. It returns the text of the alarm, or "" if there is enough space.
func (g *readOnlyGuard) update(ctx context.Context, setting string, volumes []diskspace.Volume) string {
	was := g.readOnly.Load()
	g.used = g.used || setting != ""
	if !g.used {
		return ""
	}
	threshold, _ := diskspace.ParseThreshold(cmp.Or(setting, off)) // validated with the configuration
	shortage := threshold.DatabaseShortage(volumes, was)
	if is := shortage != ""; is != was {
		g.readOnly.Store(is)
		g.applied = false
	}
	if !g.applied {
		g.applied = g.apply(ctx)
	}
	switch {
	case shortage == "":
		return ""
	case !g.applied:
		return "a disk is below disk.readOnly, and the server is not read-only yet: " + shortage + "; free space or enlarge the volume now"
	}
	return "the server is read-only because a disk is below disk.readOnly: " + shortage + "; free space or enlarge the volume, and writes resume"
}

// apply writes the server's parameters again, and reports whether that succeeded.
func (g *readOnlyGuard) apply(life context.Context) bool {
	const timeout = 4 * time.Second // the engine may be busy with a copy for hours
	if !g.server.reloads.TryLock() {
		return false
	}
	defer g.server.reloads.Unlock()
	if !g.server.inCharge() {
		return false
	}
	ctx, cancel := context.WithTimeout(life, timeout)
	defer cancel()
	_, err := g.server.writeParameters(ctx)
	if err != nil && life.Err() == nil {
		g.log.Warn("cannot apply disk.readOnly; retrying", zap.Error(err))
	}
	return err == nil
}
