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

func forgotten(began, until, now int64, after time.Duration) bool {
	return until == 0 && began != 0 && time.Duration(now-began) >= after
}

// checkForgotten raises and clears the warnings about open-ended pauses and downtimes.
func (wr *warner) checkForgotten() {
	if wr.in.View.WallUntrusted {
		wr.Own = wr.Own.With(AlarmLongPause, "").With(AlarmLongDowntime, "") // the other members raise them
		return
	}
	p, now := &wr.c.Pause, wr.in.View.Wall
	pause, downtime := Warning{Code: AlarmLongPause}, Warning{Code: AlarmLongDowntime}
	if byOperator := wr.c.Paused() && !p.Automatic && !p.Stopped; byOperator && forgotten(p.Wall, p.Until, now, longPause) {
		pause.Since = time.Unix(0, p.Wall)
		pause.Text = fmt.Sprintf("automatic failover has been paused for more than an hour (by %s: %s)",
			display.OneLine(p.By, 60), display.OneLine(p.Reason, 200))
	}
	names := wr.c.namesOf(func(m *Member) bool {
		return m.Down() && forgotten(m.Downtime.Wall, m.Downtime.Until, now, longDowntime)
	})
	if len(names) > 0 {
		downtime.Text = fmt.Sprintf("in downtime for more than a day: %s", display.Names(names))
	}
	wr.Own = wr.Own.Put(pause).Put(downtime)
}
