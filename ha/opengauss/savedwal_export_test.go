// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"

	"github.com/gausskit/gausskit/ha"
)

// CheckReplayable exposes the WAL check that runs before a promotion.
func CheckReplayable(ctx context.Context, dir string, applied, elected ha.LSN) error {
	return checkReplayable(ctx, dir, applied, elected)
}
