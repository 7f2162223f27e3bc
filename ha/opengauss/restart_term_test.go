// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package opengauss_test

import (
	"testing"

	"github.com/gausskit/gausskit/ha"
)

// A real server reports the term 0 after a clean restart; the simulated one does not, so set GAUSSHOME.
func TestRestartedPrimaryKeepsItsTimeline(t *testing.T) {
	m, ctx := newMembers(t, 2)[0], t.Context()
	noError(t, m.engine.Start(ctx, ha.StartSpec{Mode: ha.StartStandby}), m.engine.Promote(ctx, ha.PromoteSpec{Term: 6, Timeline: 7}))
	for restart := range 2 {
		m.exec(t, "CHECKPOINT") // a real server can miss a shutdown request while it still starts its threads
		noError(t, m.engine.Stop(ctx, ha.StopFast), m.engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary, Term: 6}))
		if o := m.observeUntil(t, "a primary", func(o ha.Observation) bool { return o.Writable }); o.Timeline != 7 {
			t.Errorf("the timeline after restart %d is %d, want 7", restart+1, o.Timeline)
		}
	}
}
