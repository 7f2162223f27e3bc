// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"context"
	"path/filepath"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/opengauss"
	"github.com/gausskit/gausskit/ha/postgres"
	"github.com/gausskit/gausskit/ha/upgrade"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/engine/gausscatalog"
	"github.com/gausskit/gausskit/internal/host/command"
)

var (
	_ upgrade.Converter = (*postgres.Engine)(nil)
	_ upgrade.Engine    = (*postgres.Engine)(nil)
	_ upgrade.Engine    = (*opengauss.Engine)(nil)
	_ upgrade.Engine    = (*opengauss.SharedEngine)(nil)
)

// upgradeService does this member's share of "gausskit upgrade".
type upgradeService struct {
	config func() *Config
	engine Engine
	store  dcs.Store
	status func() (ha.ClusterStatus, bool)
	drain  func(context.Context) (resume func())
	log    *zap.Logger
}

func (s upgradeService) run(ctx context.Context) {
	if engine, ok := s.engine.(upgrade.Engine); ok {
		c := s.config()
		if e, ok := engine.(*postgres.Engine); ok {
			engine = backedUpEngine{e, s.config}
		}
		upgrade.Agent{Store: s.store, Cluster: c.Cluster, Member: c.Name, Engine: engine, Status: s.status, Drain: s.drain, Logger: s.log}.Run(ctx)
	}
}

// backedUpEngine refuses a major upgrade after which backupRepository would receive neither backups nor WAL.
type backedUpEngine struct {
	*postgres.Engine
	config func() *Config
}

func (e backedUpEngine) PrepareUpgrade(ctx context.Context, major int) (notes []string, err error) {
	if c := e.config(); c.hasRepository() {
		s, err := c.ownRepository(ctx)
		if err == nil {
			err = s.CheckRelease(ctx, major)
		}
		if err != nil {
			return nil, err
		}
	}
	return e.Engine.PrepareUpgrade(ctx, major)
}

// gaussInstallation returns the programs that run this member's database, so that backups use them too.
func (c *Config) gaussInstallation(ctx context.Context, as engine.Account) (opengauss.Installation, error) {
	in, err := opengauss.FindInstallation(c.Server.Programs)
	if err != nil || c.Server.UpgradePrograms == "" {
		return in, err
	}
	version := func(home string) int {
		return new(gausscatalog.VersionCache).Of(ctx, command.Cmd{Path: filepath.Join(home, "bin", "gaussdb"), Env: engine.GaussEnvironment(home), User: as.User})
	}
	pin, _ := gausscatalog.ReadPin(c.DataDir) // a client may have no access, and can use either release
	if pin.PrefersSecond(version(in.Home), version(c.Server.UpgradePrograms)) {
		return opengauss.FindInstallation(c.Server.UpgradePrograms)
	}
	return in, nil
}
