// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"fmt"
	"time"

	"github.com/gausskit/gausskit/ha/internal/display"
)

// How long a pause or a downtime without an end time may last before it raises an alarm.
const (
	longPause    = time.Hour
	longDowntime = 24 * time.Hour
)

// checkForgotten raises and clears the warnings about open-ended pauses and downtimes.
func (wr *warner) checkForgotten() {
	forgotten := func(began, until int64, after time.Duration) bool {
		return until == 0 && began != 0 && time.Duration(wr.in.View.Wall-began) >= after
	}
	pause := Warning{Code: AlarmLongPause}
	if p := &wr.c.Pause; wr.c.Paused() && !p.Automatic && !p.Stopped && forgotten(p.Wall, p.Until, longPause) {
		pause.Since = time.Unix(0, p.Wall)
		pause.Text = fmt.Sprintf("automatic failover has been paused for more than an hour (by %s: %s); run gausskit resume", display.OneLine(p.By, 60), display.OneLine(p.Reason, 200))
	}
	names := wr.c.namesOf(func(m *Member) bool { return m.Down() && forgotten(m.Downtime.Wall, m.Downtime.Until, longDowntime) })
	downtime := ""
	if names != nil {
		downtime = fmt.Sprintf("in downtime for more than a day: %s; run gausskit downtime %s --end", display.Names(names), names[0])
	}
	wr.Own = wr.Own.Put(pause).With(AlarmLongDowntime, downtime)
}
