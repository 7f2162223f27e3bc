// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package logbook writes a manager's log. It logs each problem and each failure when it starts and when it
// ends, and suppresses repetitions. Each line has an "event" field,
// which stays the same when the sentence is reworded.
package logbook

import (
	"time"

	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"

	"github.com/gausskit/gausskit/ha/internal/display"
)

// maxText limits a log message, which can quote errors and an operator's text.
const maxText = 2000

// Book is the log of one run of a manager. It is not safe for concurrent use. All times are positive
// readings of the manager's clock.
type Book struct {
	log *zap.Logger

	store, trouble condition
	problem        string // the problem that was logged last
	problems       limiter
	failures       map[string]*limiter // for each kind of action that has failed
}

// New returns a book that writes to the given logger.
func New(log *zap.Logger) Book { return Book{log: log} }

// Enabled reports whether the logger writes anything.
func (b *Book) Enabled() bool { return b.log.Core().Enabled(zapcore.ErrorLevel) }

// Event writes one sentence to the log.
func (b *Book) Event(level zapcore.Level, event, text string, fields ...zap.Field) {
	if b.log.Core().Enabled(level) {
		b.log.Log(level, display.OneLine(text, maxText), append([]zap.Field{zap.String("event", event)}, fields...)...)
	}
}

// Store logs the start and the end of a store outage, once they have lasted for the given delay.
func (b *Book) Store(now time.Duration, problem string, delay time.Duration) {
	switch is, took := b.store.Step(now, problem != "", delay); is {
	case began:
		b.Event(zapcore.WarnLevel, "store lost", "the store is unavailable", zap.String("problem", problem))
	case ended:
		b.Event(zapcore.InfoLevel, "store back", "the store is available again", zap.Duration("after", took.Round(time.Millisecond)))
	}
}

// Problem logs the member's problem, unless it clears within the given delay.
func (b *Book) Problem(now time.Duration, problem string, delay time.Duration) {
	if b.trouble.Idle() && problem == "" {
		return
	}
	is, took := b.trouble.Step(now, problem != "", delay)
	switch end := "the end of " + b.problem; {
	case is == ended && b.problems.Allow(now, end):
		b.Event(zapcore.InfoLevel, "problem resolved", "resolved: "+b.problem, zap.Duration("after", took.Round(time.Millisecond)))
	case is == began || (b.trouble.Logged() && problem != "" && problem != b.problem):
		if b.problems.Allow(now, problem) {
			b.Event(zapcore.WarnLevel, "problem", problem)
		}
		b.problem = problem
	}
	if is == ended {
		b.problem = ""
		b.problems.Recovered(now)
	}
}

// Failure is an action that did not succeed.
type Failure struct {
	Action, Result  string
	Message, Detail string
	Level           zapcore.Level
	Superseded      bool // it was cancelled in favour of another action
	Always          bool // log it even if it repeats
}

// Failed logs a failure. A repeated or superseded one is logged only at debug level.
func (b *Book) Failed(now time.Duration, f Failure) {
	if b.failures[f.Action] == nil {
		if b.failures == nil {
			b.failures = map[string]*limiter{}
		}
		b.failures[f.Action] = &limiter{}
	}
	if f.Superseded || (!f.Always && !b.failures[f.Action].Allow(now, f.Detail)) {
		f.Level = zapcore.DebugLevel
	}
	if f.Level > zapcore.DebugLevel {
		b.problems.Allow(now, f.Action+": "+f.Detail) // do not log it again as the member's problem
	}
	if b.log.Core().Enabled(f.Level) {
		b.Event(f.Level, "action failed", f.Message, zap.String("detail", display.OneLine(f.Detail, maxText)),
			zap.String("action", f.Action), zap.String("result", f.Result))
	}
}

// Succeeded records the success of an action, so that its next failure is logged sooner.
func (b *Book) Succeeded(now time.Duration, action string) {
	if l := b.failures[action]; l != nil {
		l.Recovered(now)
	}
}
