// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package fields

import (
	"fmt"
	"time"
)

// Day is the period of a [Window].
const Day = 24 * time.Hour

// Window is a daily period. Both ends are times since midnight UTC. If they are equal, it is the whole
// day; if To is the earlier one, it ends on the next day.
type Window struct{ From, To time.Duration }

// Open reports whether the window is open at the given time, in Unix nanoseconds.
func (w Window) Open(wall int64) bool {
	at := time.Duration(wall) % Day
	switch {
	case w.From == w.To:
		return true
	case w.From < w.To:
		return w.From <= at && at < w.To
	}
	return at >= w.From || at < w.To
}

// String returns a text such as "02:00-04:30", or "" for the whole day.
func (w Window) String() string {
	if w.From == w.To {
		return ""
	}
	clock := func(d time.Duration) string { return fmt.Sprintf("%02d:%02d", d/time.Hour, d%time.Hour/time.Minute) }
	return clock(w.From) + "-" + clock(w.To)
}

// ParseWindow reads the output of [Window.String].
func ParseWindow(text string) (Window, error) {
	if text == "" {
		return Window{}, nil
	}
	var h1, m1, h2, m2 int
	n, err := fmt.Sscanf(text, "%02d:%02d-%02d:%02d", &h1, &m1, &h2, &m2)
	inRange := h1 <= 23 && h2 <= 24 && m1 <= 59 && m2 <= 59
	if err != nil || n != 4 || len(text) != len("00:00-00:00") || !inRange {
		return Window{}, fmt.Errorf(`window %q: want a time window such as "02:00-04:30"`, text)
	}
	return Window{time.Duration(h1*60+m1) * time.Minute, time.Duration(h2*60+m2) * time.Minute}, nil
}
