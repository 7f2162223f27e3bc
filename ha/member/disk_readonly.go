// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"cmp"
	"context"
	"strings"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/internal/host/diskspace"
)

const readOnlyParameter = "default_transaction_read_only"

// readOnlyGuard keeps the server read-only while a volume is below Disk.ReadOnly. It acts on standbys
// too, so that a failover does not end the protection.
type readOnlyGuard struct {
	member *Member
	used   bool // Disk.ReadOnly has been set since the manager started
	// applied is true if the server's configuration matches Member.readOnly. It starts as false,
	// because an earlier manager may have left the server read-only.
	applied bool
}

// update handles a measurement. It returns the text of the alarm, or "" if there is enough space.
func (g *readOnlyGuard) update(volumes []diskspace.Volume) string {
	m := g.member
	setting, was := m.Config().Disk.ReadOnly, m.readOnly.Load()
	if g.used = g.used || setting != ""; !g.used {
		return ""
	}
	threshold, _ := diskspace.ParseThreshold(cmp.Or(setting, off)) // validated with the configuration
	shortage := threshold.DatabaseShortage(volumes, was)
	if is := shortage != ""; is != was {
		m.readOnly.Store(is)
		g.applied = false
	}
	if !g.applied {
		g.applied = g.apply()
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
func (g *readOnlyGuard) apply() bool {
	const timeout = 4 * time.Second // the engine may be busy with a copy for hours
	m := g.member
	if !m.reloads.TryLock() {
		return false
	}
	defer m.reloads.Unlock()
	if !m.inCharge() || m.observer.Load() != nil { // another HA tool owns the server's files
		return false
	}
	ctx, cancel := context.WithTimeout(m.life, timeout)
	defer cancel()
	_, err := m.parameters.SetParameters(ctx, m.Config().ownParameters())
	if err != nil && m.life.Err() == nil {
		m.log.Warn("cannot apply disk.readOnly; retrying", zap.Error(err))
	}
	return err == nil
}

// SetParameters overrides the parameters for backupRepository, and while a volume is short of space.
func (e reviewingEngine) SetParameters(ctx context.Context, parameters map[string]string) ([]string, error) {
	parameters = withWALLimit(parameters, e.member.walLimit.Load())
	if parameters = e.member.Config().withArchiving(parameters); !e.member.readOnly.Load() {
		return e.Engine.SetParameters(ctx, parameters)
	}
	overridden := map[string]string{readOnlyParameter: "on"}
	for name, value := range parameters {
		if !strings.EqualFold(name, readOnlyParameter) {
			overridden[name] = value
		}
	}
	return e.Engine.SetParameters(ctx, overridden)
}
