// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"testing"

	"github.com/gausskit/gausskit/ha"
)

// TestLateSuccessClearsTheProblem covers an action that times out although the standby reaches its
// upstream.
func TestLateSuccessClearsTheProblem(t *testing.T) {
	for _, tc := range []struct {
		problem            string
		streaming, cleared bool
	}{
		{ha.ActFollow.String() + ": timeout", true, true},
		{ha.ActStart.String() + ": timeout", true, true},
		{ha.ActFollow.String() + ": timeout", false, false},
		{"another manager runs under this member's name", true, false},
	} {
		in := idleStandby()
		in.Machine.Problem, in.View.Obs.Streaming = tc.problem, tc.streaming
		if got := ha.Decide(in).Machine.Problem; (got == "") != tc.cleared {
			t.Errorf("%q, streaming %t: the problem is %q", tc.problem, tc.streaming, got)
		}
	}
}
