// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package drill

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/test/testbed"
)

// This file compares the forecast of "gausskit status" with the result of a fault. A promised failover has no
// deadline, and a slow machine can only hide one that was ruled out.

// failoverWindow is how long an election takes in the drill on an idle machine, with a margin.
const failoverWindow = ttl + suspectAfter

// foresee reads the forecast before a fault. Call compare while the fault persists. If lost is false, the fault lets the
// victim stay the primary.
func (c *cluster) foresee(victim *host, lost bool) (compare func()) {
	c.Helper()
	if victim != c.primary() || len(c.members()) == 1 {
		return func() {} // the forecast is about the primary; see primaryStays
	}
	before := c.steadyForecast()
	if before.Failover == nil || before.Primary != victim.Name {
		c.logf("NOT COVERED: the status has no forecast for %s", victim.Name)
		return func() {}
	}
	f := *before.Failover
	c.logf("forecast: %+v", f)
	return func() {
		c.Helper()
		switch {
		case f.Successor != "":
			c.checkPromise(before, victim, lost)
		case lost:
			c.checkNoPromotion(f, victim)
		default:
			return
		}
		c.logf("the forecast was right")
		c.session.results.forecasts++
	}
}

// steadyForecast returns a status with a successor, or else one whose obstacle has outlasted any stall of the machine.
func (c *cluster) steadyForecast() (s status) {
	c.Helper()
	obstacle, since := "", time.Now()
	c.Await("a steady forecast", func() error {
		s = c.awaitStatus()
		f := s.Failover
		switch {
		case f == nil && *programFlag+*previousFlag != "", f != nil && (f.Successor != "" || f.Intended):
			return nil // an earlier release may predict nothing
		case f == nil:
			obstacle = ""
			return errors.New("the status has none")
		case f.Obstacle != obstacle:
			obstacle, since = f.Obstacle, time.Now()
		}
		if time.Since(since) < ttl {
			return errors.New(obstacle)
		}
		return nil
	})
	return s
}

// promoted returns the member that has replaced a primary, or "".
func (c *cluster) promoted(old *host) string {
	if h := c.primary(); h != old {
		return h.Name
	}
	if s, _ := c.status(); s.Writable && s.Primary != old.Name {
		return s.Primary
	}
	return ""
}

// checkPromise checks the failover that a status has promised. Under load, any standby that the status has not ruled
// out can be ahead of the successor.
func (c *cluster) checkPromise(before status, victim *host, lost bool) {
	c.Helper()
	f := before.Failover
	if lost {
		c.Until(fmt.Sprintf("the failover that status has promised (%+v)", *f), func() bool { return c.promoted(victim) != "" })
	}
	if f.HostLostSeconds > 0 {
		c.awaitWrites()
		if f.Lossless {
			c.checkRows()
		}
	} else if lost {
		c.observe("")
		if c.primary() != victim {
			c.Fatalf("%s acknowledges writes, but status has predicted that commits would wait: %+v", c.primary().Name, *f)
		}
	}
	if next := c.promoted(victim); next != "" && next != f.Successor {
		// A reason that passes by itself, such as a lag, does not rule a member out.
		if against := before.member(c.host(ha.MemberID(next))).Against; slices.Contains(lastingReasons, against) {
			c.Fatalf("%s was promoted, but status has predicted %s, and ruled out %[1]s: %[3]s", next, f.Successor, against)
		}
	}
}

var lastingReasons = []ha.Reason{ha.ReasonNeverPromote, ha.ReasonCascade, ha.ReasonDowntime, ha.ReasonForeign} // read-only

func (c *cluster) checkNoPromotion(f forecast, victim *host) {
	c.Helper()
	for began := time.Now(); time.Since(began) < failoverWindow; testbed.Wait(c.Context(), 2*time.Second) {
		if next := c.promoted(victim); next != "" {
			c.Fatalf("%s was promoted, but status has predicted no failover: %s", next, f.Obstacle)
		}
	}
}

// loseSecondHost loses a standby, and then the primary. The last member is promoted only with an external store.
func loseSecondHost(c *cluster) {
	primary, standby := c.primary(), c.candidate()
	c.powerOff(standby)
	c.survive(standby)
	c.Await("the status to show the loss of "+standby.Name, func() error {
		s := c.awaitStatus()
		needed := slices.ContainsFunc(s.Rules, func(r ha.SyncRule) bool { return slices.Contains(r.Members, standby.ID()) })
		if codes := s.alarms(); needed || !slices.Contains(codes, "manager-down") || (c.store.embedded && !slices.Contains(codes, "store-degraded")) {
			return fmt.Errorf("it has the rules %+v and the alarms %q", s.Rules, codes)
		}
		return nil
	})
	if c.store.embedded {
		c.awaitAlarm("no majority.*no-failover-candidate")
	}
	compare := c.foresee(primary, true)
	c.powerOff(primary)
	compare()
	c.boot(standby)
	c.boot(primary)
}

// TestForecastCountsTheEmbeddedStore covers the usual layout, in which the store does not survive a second lost host.
func TestForecastCountsTheEmbeddedStore(t *testing.T) {
	c := newFixedCluster(t, "quorum")
	if c == nil {
		return
	}
	c.play(c.scenario("lose-second-host"))
	if n := c.session.results.forecasts; n != 1 {
		t.Errorf("%d forecasts were compared, want 1", n)
	}
}
