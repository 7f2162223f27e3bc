// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package logbook

import (
	"strings"
	"time"
)

// These intervals set how often a persistent failure is logged again, and how soon a failure is
// logged if it recurs after a recovery.
const (
	repeatAfter   = 10 * time.Minute
	logAgainAfter = 10 * time.Second
)

// maxTexts bounds the memory of a limiter.
const maxTexts = 32

// limiter suppresses repeated log messages. The zero value is ready to use.
type limiter struct {
	loggedAt    map[string]time.Duration
	recoveredAt time.Duration
}

// Allow reports whether a message should be logged now, and if so, counts it as logged.
func (l *limiter) Allow(now time.Duration, text string) bool {
	key := withoutNumbers(text)
	last, known := l.loggedAt[key]
	recurs := l.recoveredAt > last && now-last >= logAgainAfter
	if known && now-last < repeatAfter && !recurs {
		return false
	}
	if l.loggedAt == nil || len(l.loggedAt) >= maxTexts {
		l.loggedAt = map[string]time.Duration{}
	}
	l.loggedAt[key] = now
	return true
}

// Recovered records that nothing is wrong now, so that the next failure is logged sooner.
func (l *limiter) Recovered(now time.Duration) { l.recoveredAt = now }

// withoutNumbers removes digits, so that messages that differ only in numbers count as one.
func withoutNumbers(text string) string {
	return strings.Map(func(r rune) rune {
		if '0' <= r && r <= '9' {
			return -1
		}
		return r
	}, text)
}

// A condition is debounced: a change in either direction is logged only after it has lasted
// for some time. The zero value is a condition that does not hold.
type condition struct {
	since  time.Duration // when the condition began; 0 if it has not occurred
	over   time.Duration // when the condition ended; cleared once the end is logged
	logged bool
}

// change says which change of a condition should be logged, if any.
type change uint8

// The results of condition.Step.
const (
	unchanged change = iota
	began
	ended
)

// Idle reports whether the condition does not hold, and has no end left to log.
func (c *condition) Idle() bool { return c.since == 0 }

// Logged reports whether the start of the condition was logged, and its end was not.
func (c *condition) Logged() bool { return c.logged }

// Step advances the condition to the given time. When it returns ended, it also returns how long the
// condition lasted.
func (c *condition) Step(now time.Duration, holds bool, delay time.Duration) (change, time.Duration) {
	switch {
	case holds && c.since == 0:
		c.since = now
	case holds:
		c.over = 0
	case !c.logged:
		c.since = 0
	case c.over == 0:
		c.over = now
	}
	switch {
	case holds && !c.logged && now-c.since >= delay:
		c.logged = true
		return began, 0
	case !holds && c.logged && now-c.over >= delay:
		took := c.over - c.since
		*c = condition{}
		return ended, took
	}
	return unchanged, 0
}
