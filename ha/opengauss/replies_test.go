// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package opengauss_test

import (
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// TestPrimaryHearsItsStandby verifies that an idle standby keeps confirming its primary, and that a frozen
// one stops doing so although it is still listed as streaming.
func TestPrimaryHearsItsStandby(t *testing.T) {
	ctx, c := t.Context(), newMembers(t, 2)
	c.pair(t)
	up := c[0].Upstream()
	up.Patience = time.Second
	noError(t, c[1].engine.Follow(ctx, up))
	for range 4 {
		since := time.Now()
		c[0].awaitObservation(t, "a new reply", func(o ha.Observation) bool {
			return o.Hears && len(o.Receivers) == 1 && o.Receivers[0].Streaming && o.Receivers[0].Silent < time.Since(since)
		})
		t.Logf("a reply after %v", time.Since(since))
	}
	noError(t, c[1].Freeze())
	defer func() { noError(t, c[1].Thaw()) }()
	frozen := time.Now()
	c[0].awaitObservation(t, "the silence", func(ha.Observation) bool { return time.Since(frozen) > up.Patience })
	least := time.Since(frozen)
	if o, err := c[0].engine.Observe(ctx); err != nil || !o.Hears || len(o.Receivers) != 1 || o.Receivers[0].Silent < least {
		t.Errorf("Observe = %+v, %v; want a standby that has been silent for %v", o, err, least)
	}
}
