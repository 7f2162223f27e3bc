// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest_test

import (
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/hatest"
)

// TestRestartWithInvalidSettings checks a restart request for a primary whose settings are invalid.
// If the engine detects the problem, the primary is not stopped. Otherwise another member takes
// over, and both the request's result and the new term's record give the reason.
func TestRestartWithInvalidSettings(t *testing.T) {
	for seed, checks := range map[uint64]bool{2: true, 3: false} {
		c := hatest.NewCluster(hatest.Options{Seed: seed, Settings: ha.Settings{Durability: ha.Durability{K: 1}}})
		if !c.Settle(time.Minute) {
			t.Fatal("the cluster did not settle within a minute")
		}
		for _, command := range []string{"spoil primary on", "restart-server primary force in-place", "run 30s"} {
			if err := c.Do(command); err != nil {
				t.Fatal(err)
			}
		}
		r := c.Records()
		if stays := r.Reign.Term == 1; stays != checks || !stays && !strings.Contains(r.Reign.Why, "line 7") {
			t.Errorf("seed %d: term %d, cause %q, why %q", seed, r.Reign.Term, r.Reign.Cause, r.Reign.Why)
		}
		if len(r.Answers) == 0 || !strings.Contains(r.Answers[len(r.Answers)-1].Why, "line 7") {
			t.Errorf("seed %d: answers = %+v, want the last one to name line 7", seed, r.Answers)
		}
		if err := c.Broken(); err != nil {
			t.Error(err)
		}
	}
}
