// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"context"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/internal/verify"
)

// serveVerify does this member's part of "gausskit verify" until the member shuts down.
func (m *Member) serveVerify(store dcs.Store) {
	engine, ok := m.engine.(interface {
		ConnectDatabase(ctx context.Context, database string) (*pgx.Conn, error)
	})
	if ok {
		c := m.Config()
		verify.Agent{Store: store, Cluster: c.Cluster, Member: string(c.Name), Connect: engine.ConnectDatabase}.Run(m.life)
	}
}
