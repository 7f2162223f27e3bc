// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"path/filepath"

	"github.com/gausskit/gausskit/dss"
)

// ServeUpgrade is like [Engine.ServeUpgrade]. Config.UpgradeHome must also have DSS and DMS, and an agent must serve its socket too.
func (e *SharedEngine) ServeUpgrade(ctx context.Context, request []byte) (answer []byte, err error) {
	return e.db.ServeUpgrade(ctx, request)
}

// CheckRestart implements ha.RestartChecker. It refuses programs whose catalog version is new to the database, and a
// postgresql.conf that they cannot parse.
func (e *SharedEngine) CheckRestart(ctx context.Context) error { return e.db.CheckRestart(ctx) }

// dsscmd returns the command of the installation that runs the database. DMS and DSS belong to one release.
func (e *SharedEngine) dsscmd() dss.Cmd {
	cmd := e.cfg.DSS
	if in := e.db.programs.current(); in != e.db.programs.all[0] {
		cmd.Path = filepath.Join(in.Home, "bin", filepath.Base(cmd.Path))
	}
	return cmd
}

// checkSharedStart is checkNextStart for a file in which the engine rewrites nothing that could be at fault.
func (mc *managedConfig) checkSharedStart(ctx context.Context, in *installed) error {
	f, err := mc.conf.Open()
	if err != nil {
		return err
	}
	return mc.checkParses(ctx, in, f)
}
