// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
)

// TestServerThatExitsDuringPromotion covers a member whose server exited during its promotion, and
// may have restarted with less WAL than it had.
func TestServerThatExitsDuringPromotion(t *testing.T) {
	for name, c := range map[string]struct {
		change  func(in *ha.Input)
		promote bool
		failed  string // prefix of the reason
	}{
		"it has all that it had": {func(*ha.Input) {}, true, ""},
		"it has less": {func(in *ha.Input) {
			in.View.Obs.Applied--
		}, false, "its server restarted with less WAL"},
		"it has less, and nobody confirms writes": {func(in *ha.Input) {
			in.View.Obs.Applied--
			in.View.Cluster.Rules, in.View.Cluster.Settings.Durability.K = nil, 0
		}, true, ""},
		"it has less, and is promoted by force": {func(in *ha.Input) {
			in.View.Obs.Applied--
			in.View.Cluster.RequestRev, in.View.Cluster.Request = 30, ha.Request{Kind: ha.RequestFailover, To: "m1", Force: true}
		}, true, ""},
		"it still reads its own WAL": {func(in *ha.Input) {
			in.View.Obs.Applied, in.View.Obs.Recovering = 1, true
		}, false, ""},
		"it has ended twice": {func(in *ha.Input) {
			in.Machine.Tries = 2
			in.View.Obs.Running, in.View.Obs.Answers = false, false
		}, false, "its server exited during every promotion attempt"},
	} {
		in := promoting()
		in.View.Cluster.Settings.Durability.K = 1
		in.View.Cluster.Rules = []ha.SyncRule{{Primary: "m1", K: 1, Members: []ha.MemberID{"m2", "m3"}}}
		in.View.Obs.Applied = in.View.Obs.LSN
		in.Machine.Touched, in.Machine.Tries = true, 1
		in.Machine.Reached = ha.Reached{Timeline: in.View.Obs.Timeline, LSN: in.View.Obs.Applied}
		c.change(in)
		d := ha.Decide(in)
		promotes := slices.ContainsFunc(d.Actions, func(a ha.Action) bool { return a.Kind == ha.ActPromote })
		if promotes != c.promote || d.Machine.PromoFail != (c.failed != "") || c.failed != "" && !strings.HasPrefix(d.Machine.Problem, c.failed) {
			t.Errorf("%s: promotes %v, failed %v with %q; want %v and %q", name, promotes, d.Machine.PromoFail, d.Machine.Problem, c.promote, c.failed)
		}
	}
}
