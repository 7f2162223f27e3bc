// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package alarms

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

// LongPause returns the warning about an operator's open-ended pause. It has no text unless the pause is
// active and has lasted long. Times are in Unix nanoseconds.
func LongPause(active bool, by, reason string, began, until, now int64) Warning {
	w := Warning{Code: "long-pause"}
	if active && forgotten(began, until, now, longPause) {
		w.Since = time.Unix(0, began)
		w.Text = fmt.Sprintf("automatic failover has been paused for more than an hour (by %s: %s); run gausskit resume", display.OneLine(by, 60), display.OneLine(reason, 200))
	}
	return w
}

// ForgottenDowntime reports whether a downtime is open-ended and has lasted long.
func ForgottenDowntime(began, until, now int64) bool {
	return forgotten(began, until, now, longDowntime)
}

// LongDowntime returns the warning about the members with such a downtime. It has no text if there are none.
func LongDowntime[M ~string](names []M) Warning {
	w := Warning{Code: "long-downtime"}
	if len(names) > 0 {
		w.Text = fmt.Sprintf("in downtime for more than a day: %s; run gausskit downtime %s --end", display.Names(names), names[0])
	}
	return w
}
