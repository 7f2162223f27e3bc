// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package restore

import (
	"context"
	"time"

	"github.com/gausskit/gausskit/internal/command"
)

// CheckLinks checks the restored links as if the backup tool had started at the given time.
func (j *Job) CheckLinks(began time.Time) error { return j.checkLinks(began) }

// RunUntilReady runs a temporary server, with the given timeout for its first shutdown.
func (j *Job) RunUntilReady(ctx context.Context, server command.Cmd, timeout time.Duration) (Replay, error) {
	return j.runUntilReady(ctx, server, "replaying", timeout)
}
