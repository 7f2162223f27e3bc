// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"testing"

	"github.com/gausskit/gausskit/ha"
)

// TestStandbyThatStreamsFromThePrimaryHasNotDiverged covers a standby with WAL past the start of the primary's timeline,
// which still reports the older timeline. openGauss does so until it replays the first record of a new primary.
func TestStandbyThatStreamsFromThePrimaryHasNotDiverged(t *testing.T) {
	for _, x := range []struct {
		name      string
		streaming bool
		upstream  ha.MemberID
		replayed  ha.LSN // bytes past the start
		want      ha.State
	}{
		{"streams from the primary", true, "m1", 0, ha.StateStandby},
		{"has replayed past the start", true, "m1", 40, ha.StateRebuilding},
		{"streams from another member", true, "m3", 0, ha.StateRebuilding},
		{"does not stream", false, "m1", 0, ha.StateRebuilding},
	} {
		in := idleStandby()
		r, o := &in.View.Cluster.Reign, &in.View.Obs
		r.Promoted = true
		r.Timeline = o.Timeline + 1
		r.Start = o.LSN - 40
		o.Applied = r.Start + x.replayed
		o.Streaming = x.streaming
		o.Upstream = x.upstream
		if d := ha.Decide(in); d.To != x.want {
			t.Errorf("a standby that %s becomes %v (%s), want %v", x.name, d.To, d.Why, x.want)
		}
	}
}
