// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"context"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/internal/data/verify"
)

// verifyService does this member's share of "gausskit verify".
type verifyService struct {
	cluster string
	name    ha.MemberID
	engine  Engine
	store   dcs.Store
}

func (s verifyService) run(ctx context.Context) {
	if engine, ok := s.engine.(databaseConnector); ok {
		verify.Agent{Store: s.store, Cluster: s.cluster, Member: string(s.name), Connect: engine.ConnectDatabase}.Run(ctx)
	}
}
