// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import "testing"

func TestLintListsSkippedChecks(t *testing.T) {
	l := newLab(t)
	l.run("lint", "--strict", "--value", "timezone=Mars", "--value", "work_mem=64MB").wants(t, exitDone, "in the checked values", "values not checked: timezone\n")
	l.run("lint", "--value", "work_mem=64mb").wants(t, exitFound, "work_mem: value")
}
