// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package opengauss_test

import (
	"testing"

	"github.com/gausskit/gausskit/ha"
)

// TestOnlyMemberFinishesRecovery checks that a standby without replication channels reports the end
// of its WAL, and keeps reporting it while its WAL receivers fail. Otherwise the only member of a
// cluster would never be elected.
func TestOnlyMemberFinishesRecovery(t *testing.T) {
	m := newMembers(t, 1)[0]
	if err := m.engine.Start(t.Context(), ha.StartSpec{Mode: ha.StartStandby}); err != nil {
		t.Fatal(err)
	}
	inARow := 0
	m.observeUntil(t, "the end of recovery", func(o ha.Observation) bool {
		if inARow++; !o.Answers || o.Recovering {
			inARow = 0
		}
		return inARow == 50
	})
}
