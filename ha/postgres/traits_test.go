// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres_test

import (
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
)

func TestStandbyThatWouldNotArchiveIsReported(t *testing.T) {
	longtest.Skip(t, "starts real servers")
	ctx, primary, standby := newPair(t)
	primary.exec(ctx, t, "ALTER SYSTEM SET archive_mode = on", "ALTER SYSTEM SET archive_command = 'true'")
	must(t, primary.engine.Stop(ctx, ha.StopFast))
	primary.start(ctx, t)
	eventually(ctx, t, func() bool {
		w, _ := standby.observe(ctx, t).Warnings.Get("archiving-differs")
		return strings.Contains(w.Text, "on for m1, but off for m2")
	})
}
