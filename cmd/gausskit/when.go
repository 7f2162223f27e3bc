// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"time"
)

// whenHelp lists the accepted time formats.
const whenHelp = "2h (from now), 03:00 (next occurrence), \"2026-12-24 03:00\" or 2026-12-24T03:00:00+01:00"

// parseWhen parses the formats in whenHelp. A time without a zone uses now.Location(). A time
// without a date means the next occurrence of that time of day.
func parseWhen(text string, now time.Time) (time.Time, error) {
	if d, err := time.ParseDuration(text); err == nil && d > 0 {
		return now.Add(d).Round(time.Second), nil
	}
	for _, layout := range []string{time.RFC3339, "2006-01-02T15:04Z07:00", "2006-01-02T15:04:05", "2006-01-02T15:04", time.DateTime, "2006-01-02 15:04"} {
		if t, err := time.ParseInLocation(layout, text, now.Location()); err == nil {
			return t, nil
		}
	}
	if t, err := time.Parse("15:04", text); err == nil {
		y, m, d := now.Date()
		at := time.Date(y, m, d, t.Hour(), t.Minute(), 0, 0, now.Location())
		if !at.After(now) {
			at = time.Date(y, m, d+1, t.Hour(), t.Minute(), 0, 0, now.Location())
		}
		return at, nil
	}
	return time.Time{}, usage(fmt.Errorf("invalid time %q: want %s", text, whenHelp))
}

// parseOptionalWhen is like parseWhen, but accepts an empty text.
func parseOptionalWhen(text string, now time.Time) (time.Time, error) {
	if text == "" {
		return time.Time{}, nil
	}
	return parseWhen(text, now)
}
