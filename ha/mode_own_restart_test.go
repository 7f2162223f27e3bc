// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// TestOwnRestartIsNotThePrimarysSilence covers an engine that restarts its server to follow a new primary.
func TestOwnRestartIsNotThePrimarysSilence(t *testing.T) {
	const suspect, restart = time.Second, 5 * time.Second
	for _, x := range []struct {
		name   string
		before time.Duration // the silence before the restart
		dead   bool          // the primary's manager is gone
		result ha.Result
		starts bool          // the server does not answer yet
		want   time.Duration // the silence that counts
	}{
		{"only the restart", suspect / 2, false, ha.ResultDone, false, suspect / 2},
		{"a restart that times out", suspect / 2, false, ha.ResultUncertain, false, suspect / 2},
		{"a server that is still starting", suspect / 2, false, ha.ResultUncertain, true, 0},
		{"silence before the restart", suspect, false, ha.ResultDone, false, suspect},
		{"a lost host", suspect / 2, true, ha.ResultDone, true, suspect/2 + restart},
	} {
		in := idleStandby()
		c := in.View.Cluster
		c.Settings.Durability, c.Settings.SuspectAfter = ha.Durability{K: 1, Quorum: true}, suspect
		c.Reign.Quorum, c.Reign.Promoted = true, true
		primary := c.Member("m1")
		primary.Status.State, primary.Status.Instance = ha.StatePrimary, c.Reign.Instance
		if x.dead {
			primary.SessionRev = 0
		}
		began := in.Now.Add(-restart)
		in.Machine.Heard = began.Add(-x.before)
		in.Machine.Flights[ha.LaneEngine] = ha.Flight{ID: 99, Kind: ha.ActFollow, Begun: began, Limit: time.Minute}
		in.Outcomes = []ha.Outcome{{ID: 99, Kind: ha.ActFollow, Began: began, Ended: in.Now, Result: x.result}}
		in.View.Obs.Answers, in.View.ObsBegan = !x.starts, in.Now
		in.View.Obs.Streaming = false
		if got := in.Now.Sub(ha.Decide(in).Machine.Heard); got != x.want {
			t.Errorf("%s: the primary counts as silent for %v, want %v", x.name, got, x.want)
		}
	}
}
