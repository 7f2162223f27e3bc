// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import "testing"

// TestBriefKeepsVerdicts checks that brief keeps a trace line that reports a rule violation, even
// if the line resembles the action lines that brief removes.
func TestBriefKeepsVerdicts(t *testing.T) {
	for line, want := range map[string]bool{
		`   13.967  --- BROKEN: S1: m1 orders "stop" while another manager is in charge`: true,
		`   13.967  --- ` + notSettled + ` 30s: m1 is electing (start: failed)`:          true,
		`   13.967  m1  demoting   primary    0  0/10044091         orders stop fast`:    false,
	} {
		if _, kept := brief(line); kept != want {
			t.Errorf("brief keeps %q: %v, want %v", line, kept, want)
		}
	}
}
