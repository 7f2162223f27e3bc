// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package alarms

import (
	"strings"
	"testing"
)

func TestRecoveryOffersForceOnlyIfWaitingCannotHelp(t *testing.T) {
	for name, c := range map[string]struct {
		member Awaited
		force  bool
	}{
		"starting":     {Awaited{Reported: true}, false},
		"in downtime":  {Awaited{Reported: true, Down: true}, false},
		"absent":       {Awaited{}, true},
		"has lost WAL": {Awaited{Reported: true, LostWAL: true}, true},
	} {
		c.member.Name = "m1"
		if text := (RecoveryWait{Members: []Awaited{c.member}}).String(); strings.Contains(text, "--force") != c.force {
			t.Errorf("%s: the alarm is %q, want it to offer --force: %t", name, text, c.force)
		}
	}
}
