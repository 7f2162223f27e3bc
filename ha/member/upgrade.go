// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"context"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/opengauss"
	"github.com/gausskit/gausskit/ha/postgres"
	"github.com/gausskit/gausskit/ha/upgrade"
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
		s, err := c.backups().Own().Open(ctx)
		if err == nil {
			err = s.CheckRelease(ctx, major)
		}
		if err != nil {
			return nil, err
		}
	}
	return e.Engine.PrepareUpgrade(ctx, major)
}
