// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"strconv"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsdata"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsproc"
	"github.com/gausskit/gausskit/internal/engine"
)

// controlFile answers questions about the data from its control file and the engine's markers, without
// a session.
type controlFile struct {
	dir   *gsdata.Dir
	tool  *Tool
	cache engine.ControlCache[ControlData]
}

// read runs pg_controldata, unless the control file is unchanged.
func (cf *controlFile) read(ctx context.Context) (ControlData, error) {
	return cf.cache.Get(ctx, cf.dir.Path(gsdata.ControlFile), false, cf.tool.ControlData)
}

// leftRole returns the role in which the data was last used.
func (cf *controlFile) leftRole(ctx context.Context) (ha.Role, error) {
	if built, err := engine.Exists(cf.dir.RunPath(gsdata.BuiltMarker)); err != nil || built {
		return ha.RoleStandby, err
	}
	d, err := cf.read(ctx)
	if err != nil {
		return ha.RoleUnknown, err
	}
	if d.State.isStandby() {
		return ha.RoleStandby, nil
	}
	return ha.RolePrimary, nil
}

// systemID returns the database's system identifier from the control file. It never changes.
func (cf *controlFile) systemID(ctx context.Context) (string, error) {
	d, err := cf.read(ctx)
	return strconv.FormatUint(d.SystemID, 10), err
}

// unreadable reports whether the control file is unreadable, which prevents the server from
// starting.
func (cf *controlFile) unreadable(ctx context.Context) bool {
	_, err := cf.read(ctx)
	return err != nil && ctx.Err() == nil
}

// recovering reports whether the files show a recovery in progress. They must have been written by
// the running server, because a killed server can also leave the state "in archive recovery" behind.
func (cf *controlFile) recovering(ctx context.Context) bool {
	srv, err := gsproc.Find(cf.dir.DataDir)
	if err != nil || srv.PID == 0 || !cf.dir.WrittenSinceStart(gsdata.ControlFile) {
		return false
	}
	d, err := cf.read(ctx)
	return err == nil && (d.State == ControlArchiveRecovery || d.State == ControlCrashRecovery)
}
