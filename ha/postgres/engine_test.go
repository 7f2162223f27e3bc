// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres_test

import (
	"path/filepath"
	"testing"

	"github.com/gausskit/gausskit/ha/hatest"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
)

func TestEngineConformance(t *testing.T) {
	needPostgres(t)
	hatest.TestEngine(t, func(t testing.TB) hatest.EngineCluster {
		switch filepath.Base(t.Name()) {
		case "StandbyFollowsItsUpstream", "PromotionBringsTheSyncSet", "AcknowledgedSurvivesKill", "RejoinLosesOnlyTheDivergedTail":
		default:
			longtest.Skip(t, "starts real servers")
		}
		return newCluster(t)
	})
}
