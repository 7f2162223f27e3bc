// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/hatest"
	"github.com/gausskit/gausskit/internal/message/cause"
)

// TestFailedFencingIsForgotten checks that no member still reports a failure to fence a host after its
// manager has returned.
func TestFailedFencingIsForgotten(t *testing.T) {
	c := hatest.NewCluster(hatest.Options{Seed: 7, Members: 3, Storage: true, Settings: ha.Settings{Arbitration: ha.ArbitrationStorage}, Trace: true})
	play := func(commands ...string) (reported bool) {
		for _, command := range commands {
			if err := c.Do(command); err != nil {
				t.Fatal(err)
			}
		}
		return slices.ContainsFunc(c.Records().Members, func(m ha.Member) bool { return m.Status.ProblemCode == cause.StorageNotFenced })
	}
	if !play("settle 20s", "storage m2 off", "storage m3 off", "kill-node m1", "run 12s") {
		t.Fatalf("no member reports that fencing fails:\n%s", strings.Join(c.Trace(), "\n"))
	}
	if play("restart m1", "run 5s") {
		t.Error("a member reports that fencing fails, although the manager has returned")
	}
}
