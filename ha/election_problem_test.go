// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"testing"

	"github.com/gausskit/gausskit/ha"
)

// TestElectionProblemEndsWithTheElection checks that a standby stops reporting an election problem
// when the former primary is re-elected, even though the standby never stopped streaming.
func TestElectionProblemEndsWithTheElection(t *testing.T) {
	for before, want := range map[string]string{
		"no election: " + ha.HoldOutdated.String(): "",
		"stop: timed out":                          "stop: timed out",
	} {
		in := idleStandby()
		in.Machine.Problem = before
		if got := ha.Decide(in).Machine.Problem; got != want {
			t.Errorf("the problem %q became %q, want %q", before, got, want)
		}
	}
}
