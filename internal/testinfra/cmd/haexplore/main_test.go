// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bytes"
	"testing"
)

func TestInvalidFlagsAreRejected(t *testing.T) {
	for _, args := range [][]string{{"-window", "0"}, {"-pairs", "-1"}, {"-mode", "both"}, {"-colour"}} {
		if status := run(args, new(bytes.Buffer), new(bytes.Buffer)); status != 2 {
			t.Errorf("haexplore %v: status %d, want 2", args, status)
		}
	}
}
