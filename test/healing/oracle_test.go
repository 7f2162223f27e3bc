// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package healing

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/gausskit/gausskit/test/testbed"
)

// alarmLifetime is how long an alarm may outlast its cause.
const alarmLifetime = 30 * time.Second

// play runs a trial on a healthy cluster, and returns the longest time without a commit.
func (c *cluster) play(t trial) time.Duration {
	began := mark{c.Now(), c.app.db.Mark()}
	c.awaitWrites(nil)
	victim := t.victim(c)
	c.logf("=== %v (primary %s, victim %s)", t, c.primary(), victim)
	c.app.gaps.Mark()
	repairEarly, repairLate := c.inject(t.faults, true), c.inject(t.faults, false)
	predicted := c.predict()
	stopWatching := func() {}
	if t.quiet && len(t.faults) == 0 {
		stopWatching = c.forbidCriticalAlarms()
	}

	c.logf("strike")
	restore := t.strike(c, victim)
	c.awaitWrites(nil)
	c.logf("%s accepts writes", c.primary())
	if repairEarly(); restore != nil {
		restore()
	}
	c.awaitReplication()
	c.awaitWrites(nil)
	c.logf("all members replicate")
	repairLate()
	c.awaitStatus("the end of all alarms", alarmLifetime, c.healthy)
	c.awaitWrites(nil)
	stopWatching()
	outage, _ := c.app.gaps.Measured(c.Now())

	var mayLose *host
	if t.unplanned && !predicted.Lossless {
		mayLose = victim
	}
	lost := c.checkData(mayLose, began)
	if outage.Seconds() > t.bound(predicted) {
		c.late("writes were blocked for %.1f s, but status predicted at most %.1f s", outage.Seconds(), t.bound(predicted))
	}
	if c.Failed() {
		c.FailNow()
	}
	c.logf("healed %v in %.0f s: outage %.1f s of %.1f s, %d rows lost", t, (c.Now() - began.at).Seconds(), outage.Seconds(), t.bound(predicted), lost)
	return outage
}

// inject injects the faults that do, or do not, prevent a start.
func (c *cluster) inject(all []fault, preventStart bool) (repair func()) {
	var repairs []func()
	for _, f := range all {
		if f.preventsStart == preventStart {
			repairs = append(repairs, f.inject(c, f))
		}
	}
	return func() {
		for _, repair := range repairs {
			repair()
		}
	}
}

// predict returns the forecast of a cluster whose standbys are intact.
func (c *cluster) predict() forecast {
	s := c.awaitStatus("the status", c.Timeout, func(status) error { return nil })
	f := s.forecast()
	if synchronous := s.Settings.Durability.K > 0; f.Successor == "" || f.Lossless != synchronous {
		c.Fatalf("status predicts %+v, want a successor and lossless %t\n%s", f, synchronous, c.Explain())
	}
	return f
}

// awaitReplication asks the servers themselves, because a status can be older than the event.
func (c *cluster) awaitReplication() {
	c.Helper()
	const receivers = `SELECT count(*) FROM pg_stat_replication WHERE state = 'streaming' AND reply_time > $1 AND NOT pg_is_in_recovery()`
	since := time.Now()
	c.retry("all standbys to stream", c.Timeout, time.Second, func() error {
		ctx, cancel := context.WithTimeout(c.Context(), 2*time.Second)
		defer cancel()
		session, err := testbed.Connect(ctx, c.login(c.primary()), nil)
		if err != nil {
			return err
		}
		defer session.HangUp()
		var count int
		if err := session.Ask(ctx, &count, receivers, since); count < len(c.members)-1 {
			return errors.Join(err, fmt.Errorf("%s has %d standbys", c.primary(), count))
		}
		return nil
	})
}
