// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/host/command"
	"github.com/gausskit/gausskit/internal/host/wait"
	"github.com/gausskit/gausskit/internal/message/cause"
)

const (
	// stableAfter is how long a server must run until its earlier crashes no longer count.
	stableAfter = time.Minute
	// loopAfter is the number of consecutive crashes from which starts are delayed.
	loopAfter = 3
	// maxStartDelay limits the delay, which begins at a second and doubles with each crash.
	maxStartDelay = 30 * time.Second
)

// CrashLoop tracks a server that fails soon after each successful start. A start that itself fails
// is not counted, because the manager delays and reports that case. The zero value is ready to use.
type CrashLoop struct {
	mu      sync.Mutex
	started time.Time // when the running server was started; zero once its exit is recorded
	logFrom int64     // where its log begins
	seenUp  time.Time // since when observations have found the server running
	crashes int
	cause   string
	next    time.Time // no start before this time
}

// Started records a successful start, and the offset at which the server's log begins.
func (c *CrashLoop) Started(logFrom int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.started = time.Now()
	c.logFrom = logFrom
	c.seenUp = time.Time{}
}

// Reconfigured ends the current delay, because new parameters may have removed the cause.
func (c *CrashLoop) Reconfigured() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.next = time.Time{}
}

// Update records the state of the server process that was started last. The exit argument is its
// exit status, and readLog returns its log from an offset.
func (c *CrashLoop) Update(ended bool, exit error, readLog func(from int64) string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.started.IsZero() {
		return
	}
	if time.Since(c.started) > stableAfter {
		c.crashes = 0
	}
	if !ended {
		return
	}
	c.started = time.Time{}
	// A requested shutdown exits with 0, and SIGKILL comes from outside the server.
	failure, failed := errors.AsType[*command.ExitError](exit)
	if !failed || failure.Signal == syscall.SIGKILL.String() {
		c.crashes = 0
		return
	}
	c.crashes++
	c.cause = LastFatal(readLog(c.logFrom))
	if c.cause == "" {
		c.cause = failure.Error()
	}
	if c.crashes >= loopAfter {
		c.next = time.Now().Add(min(time.Second<<min(c.crashes-loopAfter, 5), maxStartDelay))
	}
}

// Report adds the alarm to an observation while the server is in a crash loop.
func (c *CrashLoop) Report(o *ha.Observation) {
	c.mu.Lock()
	defer c.mu.Unlock()
	// A server can also recover without a successful start: after a start that timed out, or by hand.
	switch {
	case !o.Running:
		c.seenUp = time.Time{}
	case c.seenUp.IsZero():
		c.seenUp = time.Now()
	case time.Since(c.seenUp) > stableAfter:
		c.crashes = 0
	}
	// The count outlasts the alarm, so that the next start is still delayed if the server crashes again.
	recovered := o.Running && time.Since(c.seenUp) > 2*cause.Recheck
	if c.crashes >= loopAfter && !recovered {
		o.Warnings = o.Warnings.With(ha.AlarmCrashLoop, c.describe())
	}
}

func (c *CrashLoop) describe() string {
	return fmt.Sprintf("its server has crashed soon after each of its last %d starts: %s", c.crashes, c.cause)
}

// Wait blocks until the server may be started again. It returns an error instead if the delay would
// take more than half of the time that ctx leaves for the start.
func (c *CrashLoop) Wait(ctx context.Context) error {
	const step = 100 * time.Millisecond // Reconfigured may end the delay
	giveUp := time.Now().Add(2 * maxStartDelay)
	if deadline, ok := ctx.Deadline(); ok {
		giveUp = time.Now().Add(time.Until(deadline) / 2)
	}
	for {
		c.mu.Lock()
		left, why := time.Until(c.next), c.describe()
		c.mu.Unlock()
		if left <= 0 {
			return nil
		}
		if time.Now().After(giveUp) {
			return fmt.Errorf("the start is delayed, because %s", why)
		}
		if !wait.For(ctx, min(left, step)) {
			return ctx.Err()
		}
	}
}

// sessionFatals are parts of the FATAL messages with which one session or WAL receiver ends. A crash
// causes many of them.
var sessionFatals = [...]string{ // read-only
	"terminating ", "the database system is ", "authentication failed", "pg_hba.conf", "connection to client lost",
	"could not connect to the primary", "could not receive data from WAL stream", "too many clients",
}

// LastFatal returns the last FATAL or PANIC message in a server's log that may explain its exit,
// without the line's prefix. It returns "" if there is none.
func LastFatal(log string) (last string) {
	for line := range strings.Lines(log) {
		at := max(strings.Index(line, "FATAL:"), strings.Index(line, "PANIC:"))
		if at >= 0 && !slices.ContainsFunc(sessionFatals[:], func(s string) bool { return strings.Contains(line, s) }) {
			last = strings.Join(strings.Fields(line[at:]), " ")
		}
	}
	return last
}
