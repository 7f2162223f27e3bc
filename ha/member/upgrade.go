// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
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

// serveUpgrades does this member's part of "gausskit upgrade" until the member shuts down.
func (m *Member) serveUpgrades(store dcs.Store) {
	if engine, ok := m.engine.(upgrade.Engine); ok {
		c := m.Config()
		upgrade.Agent{Store: store, Cluster: c.Cluster, Member: c.Name, Engine: engine, Status: m.node.Cluster, Logger: m.log.Logger}.Run(m.life)
	}
}
