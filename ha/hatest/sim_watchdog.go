// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"errors"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// device is a watchdog that a manager arms, feeds and disarms. It belongs to the machine, and keeps
// counting when the manager dies.
type device struct {
	fires int64 // when the device fires; 0 if it is not armed
	span  int64
	armed uint64 // number of times that the timer has been started or reset
}

// tick returns the resolution of the watchdog's timer. If the timeout is long enough, the
// resolution is one second, as on real hardware.
func tick(within time.Duration) time.Duration {
	if within >= time.Second {
		return within.Truncate(time.Second)
	}
	return within
}

// driveWatchdog executes a manager's watchdog action.
func (m *member) driveWatchdog(a *ha.Action) {
	c := m.c
	how := m.fate(a.Kind)
	run := m.run
	took := c.span(m.i, drawHook, // reuse drawHook; a new constant would change every seed's random numbers
		20*time.Microsecond, 2*time.Millisecond)
	limit := m.clock.real(m.clock.local(c.now).Add(a.Limit))
	switch how {
	case FateSlow:
		took = max(limit-c.now-int64(time.Millisecond), 0) // allow for clock rounding
	case FateLate: // device calls cannot be interrupted, so the node waits
		m.flights[ha.LaneGuard].hangs = true
		took += (limit - c.now) * 5 / 2
	case FateFail:
		m.later(took, func() { m.finish(a, failed(errors.New("simulated failure"))) })
		return
	case FateLost:
		return
	case FateCrashBefore, FateKillBefore:
		c.after(took, func() { m.strike(how) })
		return
	}
	m.later(took, func() { // deferred while the manager is frozen, because the manager makes the call itself
		if c.now >= limit && a.Kind != ha.ActDisarm {
			m.finish(a, failed(errors.New("the watchdog's deadline has passed")))
			return
		}
		o := ha.Outcome{Result: ha.ResultDone}
		if how == FateDenied {
			o = failed(errors.New("simulated failure after the operation took effect"))
		}
		switch a.Kind {
		case ha.ActArm:
			o.Span = tick(a.TTL)
			m.device.span = m.clock.span(o.Span)
			m.device.fed(m)
		case ha.ActFeed:
			if m.device.fires == 0 {
				m.finish(a, failed(errors.New("the watchdog is not armed")))
				return
			}
			m.device.fed(m)
		case ha.ActDisarm:
			m.device.fires = 0
		}
		if how == FateCrashAfter || how == FateKillAfter {
			m.strike(how)
		}
		if how != FateUnanswered && m.run == run {
			m.finish(a, o)
		}
	})
}

// fed restarts the device's timer.
func (d *device) fed(m *member) {
	d.fires = m.c.now + d.span
	d.armed++
	n := d.armed
	m.c.strictly(d.span, func() {
		if d.fires == 0 || d.armed != n || !m.up {
			return
		}
		m.tell("watchdog resets the machine")
		m.c.resets++
		d.fires = 0
		m.c.Crash(m.name)
		m.c.after(int64(3*time.Second), m.boot)
	})
}

// leaveDevice disarms the watchdog when a node exits, if that is safe.
func (m *member) leaveDevice() {
	if m.machine.MayDisarm() {
		m.device.fires = 0
	}
}

// watched checks that an armed watchdog would fire before the lease expires (rule W1), and that a
// required watchdog is armed while the server is writable (rule W2).
func (j *judge) watched() {
	for _, m := range j.c.members {
		if !m.writable() || (m.device.fires == 0 && !j.c.opt.DeviceRequired) {
			continue
		}
		k := &m.machine
		switch {
		case m.device.fires == 0 && k.State != ha.StateStarting && j.c.now >= j.excused[m.i].until:
			j.fail("W2: the server of %s is writable and its watchdog is not armed", m.name)
		case m.alive && k.State == ha.StatePrimary && !k.Quorum && k.Guard == ha.GuardArmed && !j.byQuorum() &&
			m.device.fires > m.clock.real(k.FireBy())+int64(time.Millisecond): // allow for rounding of the watchdog timeout
			j.fail("W1: the watchdog of %s fires %v after its deadline", m.name, time.Duration(m.device.fires-m.clock.real(k.FireBy())))
		}
	}
}

// fence powers a member's machine off. It is powered on again later.
func (m *member) fence(name ha.MemberID) error {
	old := m.c.member(name)
	if old == nil {
		return errors.New("no such machine")
	}
	if !m.c.healed && m.c.chance(m.i, drawHook, 3) {
		return errors.New("the power switch does not answer")
	}
	m.tell("switches the machine of %s off", name)
	m.c.Crash(name)
	m.c.after(int64(3*time.Second), old.boot)
	return nil
}

// fenced checks rule L1 when a server becomes writable: if a fencing device is required, no other
// server may be writable, in any mode.
func (j *judge) fenced(m *member, term ha.Term) {
	if j.c.opt.Settings.Fencing != ha.FenceDevice || term != j.term {
		return
	}
	for _, x := range j.c.members {
		excused := j.c.now < j.excused[x.i].until || j.c.pair.hasOutlived(x)
		if x != m && x.writable() && !excused {
			j.fail("L1: %s becomes writable in term %d while %s is still writable", m.name, term, x.name)
		}
	}
}
