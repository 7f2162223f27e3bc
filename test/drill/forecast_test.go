// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package drill

import (
	"context"
	"fmt"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/testinfra/rowtest"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
	"github.com/gausskit/gausskit/test/testbed"
)

// alarmLifetime is how long an alarm may outlast its cause.
const alarmLifetime = 30 * time.Second

// forecast is what would happen if the primary failed now.
type forecast struct {
	Successor, Obstacle                                     string
	Lossless, Intended                                      bool
	HostLostSeconds, ServerKilledSeconds, SwitchoverSeconds float64
}

// forecast returns the prediction without its allowance for a stuck promotion, which no event causes and which
// would hide other waits. For a release that predicts nothing, it is the worst case in that release's manual.
func (s status) forecast() forecast {
	if f, stuck := s.Failover, s.Settings.PromoteLimit.Seconds(); f != nil {
		return forecast{f.Successor, f.Obstacle, f.Lossless, f.Intended, f.HostLostSeconds - stuck, f.ServerKilledSeconds - stuck, f.SwitchoverSeconds - stuck}
	}
	bound, durability := s.Settings.Bound(), s.Settings.Durability
	seconds := func(p ha.Phases) float64 { return (p.Detect + p.Decide + durability.Degrade).Seconds() }
	return forecast{"a standby", "", durability.K > 0, false, seconds(bound.NodeCrash), seconds(bound.ServerCrash), seconds(bound.Switchover)}
}

// play is the drill's second oracle. It runs a trial on a healthy cluster, which must recover without an operator, and
// as "gausskit status" has predicted.
func (t trial) play(c *cluster) {
	began := c.app.mark()
	c.awaitWrites()
	victim := t.victim(c)
	c.logf("the victim is %s", victim)
	c.app.gaps.Mark()
	repairEarly := c.inject(t.defects, true)
	repairLate := c.inject(t.defects, false)
	predicted := c.predict()
	stopWatching := func() {}
	if t.quiet && len(t.defects) == 0 {
		stopWatching = c.forbidCriticalAlarms()
	}

	c.logf("strike")
	restore := t.strike(c, victim)
	c.awaitWrites()
	c.logf("%s accepts writes", c.primary())
	repairEarly()
	if restore != nil {
		restore()
	}
	c.awaitReplication()
	c.awaitWrites()
	c.logf("all members replicate")
	repairLate()
	c.poll("the end of all alarms", alarmLifetime, c.healed)
	c.awaitWrites()
	stopWatching()
	outage, _ := c.app.gaps.Measured(c.Now())

	if t.unplanned && !predicted.Lossless {
		c.app.mayLose(victim, began)
	}
	lost := len(c.app.ledger.Missing())
	c.checkRows()
	lost = len(c.app.ledger.Missing()) - lost
	if late := rowtest.BehindBacks(c.app.ledger.Snapshot()); len(late) > 0 {
		c.Fatalf("two servers acknowledged writes: %s acknowledged %d rows after its successor's first", late[0].Member, len(late))
	}
	if outage.Seconds() > t.bound(predicted) {
		c.Fatalf("writes were blocked for %.1f s, but status predicted at most %.1f s\n%s", outage.Seconds(), t.bound(predicted), c.Explain())
	}
	c.logf("healed: outage %.1f s of %.1f s, %d rows lost", outage.Seconds(), t.bound(predicted), lost)
	c.session.results.outages = append(c.session.results.outages, outage)
}

// inject injects the defects that do, or do not, prevent a start.
func (c *cluster) inject(all []defect, preventStart bool) (repair func()) {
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
	s := c.awaitStatus()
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
	c.poll("all standbys to stream", c.Timeout, func() error {
		ctx, cancel := context.WithTimeout(c.Context(), 2*time.Second)
		defer cancel()
		conn, err := connect(ctx, c.primary(), "any")
		if err != nil {
			return err
		}
		defer conn.Close(ctx)
		var count int
		if err := conn.QueryRow(ctx, receivers, since).Scan(&count); err != nil {
			return err
		}
		if count < len(c.members())-1 {
			return fmt.Errorf("%s has %d standbys", c.primary(), count)
		}
		return nil
	})
}

// poll is like Await with a timeout of its own. It checks rarely, to leave the processors to the servers.
func (c *cluster) poll(what string, timeout time.Duration, check func() error) {
	c.Helper()
	if err := testkit.Retry(timeout, 2*time.Second, check); err != nil {
		c.Fatalf("timed out after %v waiting for %s: %v\n%s", timeout, what, err, c.Explain())
	}
}

func (c *cluster) replicates(s status) error {
	streaming := 0
	for _, m := range s.Members {
		if m.Status.Streaming && m.Status.Upstream == s.Primary {
			streaming++
		}
	}
	if want := len(c.members()) - 1; streaming != want {
		return fmt.Errorf("%d of %d standbys stream from the primary %q", streaming, want, s.Primary)
	}
	return nil
}

// healed is stricter than healthy: it tolerates no alarm, and includes the store.
func (c *cluster) healed() error {
	s, code := c.status()
	if code != 0 {
		return fmt.Errorf("status --check exits with %d: %+v", code, s.ActiveAlarms)
	}
	if err := c.replicates(s); err != nil {
		return err
	}
	if out, code := c.gausskit("store", "status", "--check"); code != 0 {
		return fmt.Errorf("store status --check exits with %d: %s", code, out)
	}
	return nil
}

// forbidCriticalAlarms reports the first critical alarm until stop is called.
func (c *cluster) forbidCriticalAlarms() (stop func()) {
	return c.Go(func(ctx context.Context) {
		for ; ctx.Err() == nil; testbed.Wait(ctx, 500*time.Millisecond) {
			s, _ := c.status() // the store may be electing its leader
			for _, a := range s.ActiveAlarms {
				if a.Severity == "critical" {
					c.Errorf("a clean reboot raised the critical alarm %s: %s", a.Code, a.Text)
					return
				}
			}
		}
	})
}
