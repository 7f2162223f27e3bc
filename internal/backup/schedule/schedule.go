// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package schedule parses cron expressions, and decides when a periodic task is due.
package schedule

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/robfig/cron/v3"
)

// Schedule is a set of times. Create it with [Parse].
type Schedule struct{ times cron.Schedule }

// Parse reads five cron fields in UTC, a name such as @daily, or @every with a duration.
func Parse(text string) (Schedule, error) {
	text = strings.TrimSpace(text)
	if strings.Contains(text, "=") {
		return Schedule{}, errors.New("the times are in UTC, and a time zone cannot be set")
	}
	if every, ok := strings.CutPrefix(text, "@every "); ok {
		if d, err := time.ParseDuration(every); err != nil || d < time.Second {
			return Schedule{}, errors.New("@every needs a duration of at least 1s, such as 6h")
		}
	}
	times, err := cron.ParseStandard("CRON_TZ=UTC " + text)
	if err != nil {
		return Schedule{}, fmt.Errorf("want five fields such as \"30 2 * * *\", or \"@every 6h\": %w", err)
	}
	if times.Next(time.Unix(0, 0)).IsZero() {
		return Schedule{}, errors.New("no date matches")
	}
	return Schedule{times}, nil
}

// Due reports whether a scheduled time has passed since the last run. A task that has never run,
// whose last time is zero, is due.
func (s Schedule) Due(last, now time.Time) bool {
	return last.IsZero() || !s.times.Next(last).After(now)
}
