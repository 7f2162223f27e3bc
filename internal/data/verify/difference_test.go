// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package verify_test

import (
	"testing"

	"github.com/gausskit/gausskit/internal/data/verify"
)

func TestSequencesMayDifferByTheLoggedValues(t *testing.T) {
	state := func(last, logged uint64) []uint64 { return []uint64{last, 1, 1, 1, logged} }
	for _, c := range []struct {
		name             string
		primary, standby []uint64
		want             bool
	}{
		{"a standby has the values logged in advance", state(500, 28), state(528, 0), false},
		{"a former primary has not used them", state(528, 0), state(500, 28), false},
		{"a standby is behind", state(528, 0), state(527, 0), true},
		{"a former primary is further behind than it has logged", state(561, 0), state(500, 28), true},
		{"a standby is too far ahead", state(500, 28), state(600, 0), true},
	} {
		if got := verify.SequencesDiffer(c.primary, c.standby); got != c.want {
			t.Errorf("%s: SequencesDiffer = %v, want %v", c.name, got, c.want)
		}
	}
}
