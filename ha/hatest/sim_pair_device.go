// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"errors"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/pair"
	"github.com/gausskit/gausskit/internal/pair/turns"
)

// This file simulates the devices with which two hosts fence each other, and the managers' calls of them.

const deviceTimeout = 2 * time.Second

// deviceKind is what both hosts' devices are.
type deviceKind uint8

const (
	devicesCutPower   deviceKind = iota
	devicesCutNetwork            // a host that is reported as off keeps running, and can still call the devices
	devicesShareLogin            // one device switches the power of both hosts, and refuses a second login
)

var deviceKindNames = [...]string{"power", "network", "one-login"} // read-only

// deviceFault is how a member's calls to the devices behave.
type deviceFault uint8

const (
	deviceWorks  deviceFault = iota
	deviceBlind              // the host cannot reach its own device, unless that only cuts the network
	deviceSlow               // a call takes up to its timeout
	deviceFails              // it has no effect, and reports that at once
	deviceHangs              // it has no effect, and times out
	deviceDenies             // it takes effect, and reports an error
	deviceLate               // it takes effect after its timeout
)

var deviceFaultNames = [...]string{"works", "blind", "slow", "fails", "hangs", "denies", "late"} // read-only

// endCall makes the manager ignore the result of its last attempt.
func (h *pairHost) endCall() { h.calls = -max(h.calls, -h.calls) }

func (h *pairHost) rank() pair.Rank { return pair.RankOf(h.m.view.Cluster, h.m.name) }

// pairAttempt is a manager's attempt to continue without the other host.
type pairAttempt struct {
	number int
	report pair.Report
	ended  pair.Ended
	began  time.Duration
	// peerAnswered is true once the other host's device has answered.
	peerAnswered bool
}

// decide begins the attempt that a report asks for.
func (p *twoHosts) decide(h *pairHost, report pair.Report) {
	c, m := p.c, h.m
	if report.Calm() && !c.chance(m.i, drawMisc, 2) { // otherwise the result has overtaken the cancellation
		h.endCall()
	}
	if report.Calm() {
		h.peerPower = pair.PowerUnknown
		return
	}
	if h.calls > 0 {
		return
	}
	steps := pair.Decide(pair.Situation{Report: report, Rank: h.rank(), Own: h.own, Timeout: deviceTimeout, Resting: h.clock() < h.restUntil})
	if len(steps) == 0 {
		return
	}
	h.calls = 1 - h.calls
	p.step(h, &pairAttempt{number: h.calls, report: report, ended: pair.EndedBy(m.view.Cluster, h.other.m.name), began: h.clock()}, steps)
}

// step makes the next call of an attempt.
func (p *twoHosts) step(h *pairHost, a *pairAttempt, steps []pair.Step) {
	step := steps[0]
	p.call(h, step, func(power pair.Power) {
		if h.calls != a.number {
			return
		}
		if step.Call != pair.CallQueryOwn {
			a.peerAnswered, h.peerPower = power != pair.PowerUnknown, power
		} else if power != pair.PowerUnknown || a.peerAnswered {
			h.own = h.own.After(power)
		}
		if step.Disarms(power) {
			h.m.tell("its own device reports that it is off")
			h.voter = h.voter.Disarm()
		}
		switch {
		case !step.Passes(power):
			h.endCall()
			h.restUntil = h.clock() + pair.Rest(h.clock()-a.began, deviceTimeout)
		case len(steps) > 1:
			p.step(h, a, steps[1:])
		default:
			h.endCall()
			p.proceed(h, a)
		}
	})
}

// proceed passes a confirmation to the store node.
func (p *twoHosts) proceed(h *pairHost, a *pairAttempt) {
	h.tick()
	switch {
	case a.report.Seal != 0:
		h.m.tell("the device confirms that %s is off", h.other.m.name)
		p.continueAlone(h, a.report.Seal, a.ended)
	case a.report.Wait != 0 && h.voter.MayStart(a.report.Wait) == nil:
		h.m.tell("store node starts, because %s is off", h.other.m.name)
		h.voter.Cleared, h.contested = true, h.knows == 1
	default:
		h.restUntil = h.clock() + pair.Rest(h.clock()-a.began, deviceTimeout)
	}
}

// call makes one call of a device, and passes the answer to done.
func (p *twoHosts) call(h *pairHost, step pair.Step, done func(pair.Power)) {
	c, m := p.c, h.m
	target, fault := h.other, h.device
	if step.Call == pair.CallQueryOwn {
		target = h
	}
	if fault == deviceBlind && target == h && p.kind != devicesCutNetwork {
		fault = deviceHangs
	}
	if step.Call == pair.CallPowerOff {
		m.tell("asks the device to power off %s", target.m.name)
	}
	took, effect := p.timing(m, step.Call, fault)
	limit := m.clock.span(step.Timeout)
	if fault == deviceLate {
		effect += limit
	}
	if fault == deviceLate || fault == deviceHangs {
		took = limit
	}
	if p.kind == devicesShareLogin && c.now < p.loggedInUntil {
		m.tell("the device refuses a second login")
		m.later(int64(20*time.Millisecond), func() { done(pair.PowerUnknown) })
		return
	}
	if fault != deviceHangs {
		p.loggedInUntil = c.now + min(took, limit)
	}
	answers := fault <= deviceSlow && took < limit
	power := pair.PowerUnknown
	if fault != deviceFails && fault != deviceHangs {
		c.after(effect, func() { // the request is on its way, even if its sender is gone
			if step.Call == pair.CallPowerOff {
				p.powerOff(target)
			}
			if answers {
				power = p.powerOf(target)
			}
			// The proof assumes that the survivor of a recovery is not suspended while the other host runs.
			if answers && h.superseded() && target != h && target.suspended() {
				h.forked = true
			}
		})
	}
	m.later(min(took, limit), func() { done(power) })
}

// timing returns how long a call takes, and after how long it takes effect.
func (p *twoHosts) timing(m *member, call pair.Call, fault deviceFault) (took, effect int64) {
	c := p.c
	if p.kind == devicesShareLogin { // about the slowest device that passes the check
		took = c.span(m.i, drawHook, deviceTimeout/7, deviceTimeout/turns.QueriesPerTimeout*95/100)
		if call == pair.CallPowerOff {
			took *= turns.QueriesPerTimeout
		}
		return took, took / 2
	}
	took = c.span(m.i, drawHook, 20*time.Millisecond, 400*time.Millisecond)
	if fault == deviceSlow {
		took = c.span(m.i, drawHook, deviceTimeout/2, deviceTimeout*95/100)
	}
	return took, c.span(m.i, drawHook, 0, time.Duration(took))
}

// powerOf returns what a host's device reports.
func (p *twoHosts) powerOf(h *pairHost) pair.Power {
	off := !h.m.up || h.suspended()
	if p.kind == devicesCutNetwork {
		off = h.disconnected
	}
	if off {
		return pair.PowerOff
	}
	return pair.PowerOn
}

// powerOff does nothing to a host that is reported as off, so a suspended machine keeps its memory.
func (p *twoHosts) powerOff(h *pairHost) {
	if p.powerOf(h) == pair.PowerOff {
		return
	}
	p.judge.poweredOff(p, h)
	if p.kind == devicesCutNetwork {
		h.m.tell("is cut off by its device")
		h.disconnected = true
	} else {
		h.m.tell("is powered off by its device")
		faults := p.judge.faults
		p.c.Crash(h.m.name)
		p.judge.faults = faults
	}
	if p.c.healed {
		p.c.after(int64(time.Second), func() {
			p.reconnect(h)
			h.m.boot()
		})
	}
}

// reconnect restarts a host that its device has cut off, and connects it again.
func (p *twoHosts) reconnect(h *pairHost) {
	if h.disconnected {
		p.c.Crash(h.m.name)
		h.disconnected = false
	}
}

// cutsLink reports whether a device keeps the hosts from reaching each other.
func (p *twoHosts) cutsLink() bool {
	return p != nil && (p.hosts[0].disconnected || p.hosts[1].disconnected)
}

// fence executes ha.ActFence.
func (p *twoHosts) fence(m *member, a *ha.Action) error {
	h := &p.hosts[m.i]
	if h.ended != nil && h.ended.Covers(ha.FenceInfo{Old: a.To, Term: a.Term}) {
		return nil
	}
	if h.device <= deviceSlow || h.device == deviceDenies {
		p.powerOff(h.other)
	}
	if h.device > deviceSlow {
		return errors.New("the device does not confirm the power-off")
	}
	h.other.noteOutlived()
	return nil
}

// healDevices is part of [Cluster.HealAll].
func (p *twoHosts) healDevices() {
	if p == nil {
		return
	}
	for i := range p.hosts {
		p.hosts[i].device = deviceWorks
		p.reconnect(&p.hosts[i])
	}
}
