// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/internal/data/verify"
)

// serveVerify does this member's part of "gausskit verify" until the member shuts down.
func (m *Member) serveVerify(store dcs.Store) {
	if engine, ok := m.engine.(databaseConnector); ok {
		c := m.Config()
		verify.Agent{Store: store, Cluster: c.Cluster, Member: string(c.Name), Connect: engine.ConnectDatabase}.Run(m.life)
	}
}
