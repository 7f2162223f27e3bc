// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package opengauss_test

import (
	"os"
	"testing"

	"github.com/gausskit/gausskit/ha"
)

func TestBuildIsIncompleteUntilItsLastStep(t *testing.T) {
	ctx, c := t.Context(), newMembers(t, 2)
	primary, standby := c[0], c[1]
	noError(t, primary.engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary, Term: 1}))
	noError(t, standby.engine.Start(ctx, ha.StartSpec{Mode: ha.StartStandby, Upstream: primary.Upstream()}))
	standby.streams(t)
	obstacle := standby.cfg.DataDir + ".run/built"
	noError(t, os.MkdirAll(obstacle+"/x", 0o700))
	spec := ha.RejoinSpec{Upstream: primary.Upstream(), Term: 1, Copy: true}
	failure := standby.engine.Rejoin(ctx, spec)
	if o, err := standby.engine.Observe(ctx); failure == nil || o.Data != ha.DataBroken {
		t.Fatalf("Rejoin = %v, and leaves the data %v (%v); want an error and broken data", failure, o.Data, err)
	}
	noError(t, os.RemoveAll(obstacle))
	noError(t, standby.engine.Rejoin(ctx, spec))
	standby.streams(t)
}
