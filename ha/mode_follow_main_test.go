// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"testing"
	"time"
)

// TestNoMainStandbyAnswers checks that the main standby role does not move between members in a
// tight loop when all servers are unresponsive.
func TestNoMainStandbyAnswers(t *testing.T) {
	inLab(t, func(l *lab) {
		l.secondSite()
		before := l.status().Term
		for name := range l.engines {
			l.servers.Server(name).Freeze()
		}
		l.pass(time.Minute)
		if terms := l.status().Term - before; terms < 1 || terms > 5 {
			t.Errorf("%d changes of the main standby in a minute", terms)
		}
	})
}
