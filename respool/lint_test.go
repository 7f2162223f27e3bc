// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package respool_test

import (
	"testing"

	"github.com/gausskit/gausskit/respool"
)

func TestCleanClustersHaveNoFinding(t *testing.T) {
	one, two := pool("/srv/x"), newPair("/srv/x")
	if err := one.Check(); err != nil {
		t.Error(err)
	}
	if err := two.Check(); err != nil {
		t.Error(err)
	}
	for name, in := range map[string]respool.Input{"one": input(one), "two": inputs(two)} {
		r := respool.Lint(in)
		if len(r.Findings) > 0 {
			t.Errorf("%s: Lint has findings, want none:\n%s", name, lines(r.Findings))
		}
		for _, u := range r.Unjudged {
			t.Errorf("%s: rule %d is not judged: %s", name, u.Rule, u.Needs)
		}
	}
}
