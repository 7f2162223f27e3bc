// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import "github.com/gausskit/gausskit/ha/internal/alarms"

// checkForgotten raises and clears the warnings about open-ended pauses and downtimes.
func (wr *warner) checkForgotten() {
	p, now := &wr.c.Pause, wr.in.View.Wall
	byOperator := wr.c.Paused() && !p.Automatic && !p.Stopped
	names := wr.c.namesOf(func(m *Member) bool {
		return m.Down() && alarms.ForgottenDowntime(m.Downtime.Wall, m.Downtime.Until, now)
	})
	wr.Own.set = wr.Own.set.Put(alarms.LongPause(byOperator, p.By, p.Reason, p.Wall, p.Until, now)).Put(alarms.LongDowntime(names))
}
