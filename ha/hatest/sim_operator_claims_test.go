// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build !race

package hatest

import (
	"fmt"
	"slices"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/message/cause"
)

// This file compares the statements of the status with what the client saw. The judge checks those of the history.

// watch lets the cluster react, and then checks the statement about writes if it has not changed for some seconds.
func (op *operator) watch() (ha.ClusterStatus, error) {
	c := op.c
	const samples = 8
	c.Run(op.patience() - samples*time.Second)
	saysYes, saysNo, commits := 0, 0, 0
	for range samples {
		acked := c.Acked()
		c.Run(time.Second)
		if c.Acked() > acked {
			commits++
		}
		s := op.status()
		switch alarm, blocked := s.WritesBlocked(); {
		case c.store.down, s.Source != nil:
		case !blocked:
			saysYes++
		case alarm.Unless == "": // otherwise it admits that a primary may commit out of its sight
			saysNo++
		}
	}
	s := op.status()
	switch {
	case c.Broken() != nil:
		return s, c.Broken()
	case saysYes == samples && commits == 0 && !slices.ContainsFunc(c.members, unnoticedFullDisk):
		return s, fmt.Errorf("the status says that writes work, but none was acknowledged for %d s: %q", samples, s.Alarms())
	case saysNo == samples && commits == samples && c.judge.doubles == 0 && !c.opt.NoWatchdog:
		return s, fmt.Errorf("the status says that writes are blocked, but some were acknowledged in each of %d s: %q", samples, s.Alarms())
	}
	return s, nil
}

// unnoticedFullDisk reports whether the member has a full disk and no write probe. A simulated server, unlike a real one, keeps running then.
func unnoticedFullDisk(m *member) bool { return m.full && m.health != fullDisk }

// checkHealthy is called when no remedy is left. Only the alarms about hosts that are gone may remain.
func (op *operator) checkHealthy(s *ha.ClusterStatus) error {
	if op.c.store.down {
		return fmt.Errorf("the store is still down, and no remedy is left: %s", op.c.unsettled())
	}
	aboutLoss := []ha.AlarmCode{ha.AlarmNoCandidate, ha.AlarmDegraded, ha.AlarmMinorityMode, ha.AlarmGroupCopying, ha.AlarmNotStreaming}
	for _, a := range s.ActiveAlarms() {
		expected := slices.Contains(op.gone, a.Member) || slices.Contains(aboutLoss, a.Code)
		if a.Code == ha.AlarmNoFailSafe && op.c.opt.NoClaim {
			continue // the simulated engine cannot support that mode
		}
		if a.ProblemCode == cause.NotInGroup || (a.ProblemCode == cause.AwaitsCopy && len(op.gone) > 0) {
			continue // the schedule has removed its node, or too few hosts remain for normal mode
		}
		if len(op.gone) == 0 || !expected || a.Severity == ha.SeverityCritical {
			return fmt.Errorf("no remedy ends %s: %q; %s", a.Code, s.Alarms(), op.c.unsettled())
		}
	}
	return nil
}

// checkForecast cuts the primary's power, and compares the outcome with the forecast.
func (op *operator) checkForecast(s *ha.ClusterStatus) error {
	c, f := op.c, s.Failover
	if f == nil || len(f.Blockers) > 0 || c.pair != nil {
		return nil // the simulated members do not report the store's voters
	}
	lost := c.Lost()
	c.tell("* forecast %+v", *f)
	c.Crash(s.Primary)
	c.runUntil(c.now+int64(c.recovery())+int64(f.DelaySeconds*float64(time.Second)), func() bool { return c.Primary() != "" })
	switch next := c.Primary(); {
	case c.Broken() != nil:
		return c.Broken()
	case next == "" && f.Successor != "":
		return fmt.Errorf("the forecast names %s, but no member was promoted: %s", f.Successor, c.unsettled())
	case next != "" && f.Successor == "" && !f.Limited:
		return fmt.Errorf("%s was promoted, but the forecast says: %s", next, f.Obstacle)
	case f.Lossless && c.Lost() > lost:
		return fmt.Errorf("the forecast is lossless, but %d rows were lost", c.Lost()-lost)
	}
	return nil
}
