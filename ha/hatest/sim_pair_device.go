// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/pair"
)

// This file simulates the devices with which two hosts power each other off, and checks their use.

const deviceTimeout = 2 * time.Second

// deviceFault is how a member's calls to the other host's device behave.
type deviceFault uint8

const (
	deviceWorks  deviceFault = iota
	deviceSlow               // a call takes up to its timeout
	deviceFails              // it has no effect, and reports that at once
	deviceHangs              // it has no effect, and times out
	deviceDenies             // it takes effect, and reports an error
	deviceLate               // it takes effect after its timeout
)

var deviceFaultNames = [...]string{"works", "slow", "fails", "hangs", "denies", "late"} // read-only

// endCall makes the manager ignore the result of its last call.
func (h *pairHost) endCall() { h.calls = -max(h.calls, -h.calls) }

func (h *pairHost) rank() pair.Rank { return pair.RankOf(h.m.view.Cluster, h.m.name) }

// decide makes the call that a report asks for.
func (p *twoHosts) decide(h *pairHost, report pair.Report) {
	c, m := p.c, h.m
	if report.Works && !c.chance(m.i, drawMisc, 2) { // otherwise the result has overtaken the cancellation
		h.endCall()
	}
	call, timeout := pair.Decide(report, h.rank(), deviceTimeout)
	if call == pair.CallNone || h.calls > 0 {
		return
	}
	h.calls = 1 - h.calls
	number, ended := h.calls, pair.EndedBy(m.view.Cluster, h.other.m.name)
	if call == pair.CallPowerOff {
		m.tell("asks the device to power off %s", h.other.m.name)
	}
	took := c.span(m.i, drawHook, 20*time.Millisecond, 400*time.Millisecond)
	if h.device == deviceSlow {
		took = c.span(m.i, drawHook, deviceTimeout/2, deviceTimeout*95/100)
	}
	effect, limit := c.span(m.i, drawHook, 0, time.Duration(took)), m.clock.span(timeout)
	confirms := h.device <= deviceSlow && took < limit
	if h.device == deviceLate {
		effect += limit
	}
	if h.device == deviceLate || h.device == deviceHangs {
		took = limit
	}
	wasOff := false
	if h.device != deviceFails && h.device != deviceHangs {
		c.after(effect, func() { // the request is on its way, even if its sender is gone
			if call == pair.CallPowerOff {
				p.powerOff(h.other)
			}
			wasOff = !h.other.m.up
		})
	}
	m.later(min(took, limit), func() {
		if h.calls != number {
			return
		}
		h.endCall()
		if confirms && wasOff {
			m.tell("the device confirms that %s is off", h.other.m.name)
			h.ended = &ended
			p.continueAlone(h, report.Seal, ended)
		}
	})
}

func (p *twoHosts) powerOff(h *pairHost) {
	if !h.m.up {
		return
	}
	h.m.tell("is powered off by its device")
	p.judge.poweredOff(p, h)
	faults := p.judge.faults
	p.c.Crash(h.m.name)
	p.judge.faults = faults
	if p.c.healed {
		p.c.after(int64(time.Second), h.m.boot)
	}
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
	return nil
}

// pairJudge checks rules T2 and T3.
type pairJudge struct {
	faults   int       // all but those of the devices
	broken   bool      // the link has failed
	late     bool      // a device has been able to act after its timeout
	flawed   bool      // a device has had a fault other than slowness
	first    *pairHost // the primary when the link failed, if both hosts agreed on that and were armed
	switched [2]bool
}

func (j *pairJudge) noteLink(p *twoHosts) {
	if j.broken != p.linked() {
		return
	}
	j.broken = !j.broken
	if !j.broken {
		return
	}
	j.faults++
	for i := range p.hosts {
		h := &p.hosts[i]
		agreed := h.rank() == pair.RankFirst && h.other.rank() != pair.RankFirst
		if agreed && h.voter.Armed && h.m.machine.State == ha.StatePrimary {
			j.first = h
		}
	}
}

func (j *pairJudge) poweredOff(p *twoHosts, h *pairHost) {
	j.switched[h.m.i] = true
	// In quorum mode, a standby that has lost its stream can win an election as soon as the link is back.
	onlyLinkFailed := j.faults == 1 && j.first != nil && !p.c.judge.byQuorum()
	switch {
	case j.faults == 0:
		p.c.judge.fail("T3: %s is powered off, although nothing has failed", h.m.name)
	case onlyLinkFailed && !j.late && j.switched[h.other.m.i]:
		p.c.judge.fail("T2: both hosts are powered off after a failure of their link")
	case onlyLinkFailed && !j.flawed && j.first == h:
		p.c.judge.fail("T2: the primary %s is powered off after a failure of the link", h.m.name)
	}
}

// noteFault counts a fault of a manager or a server.
func (p *twoHosts) noteFault() {
	if p != nil {
		p.judge.faults++
	}
}

// healDevices is part of [Cluster.HealAll].
func (p *twoHosts) healDevices() {
	if p == nil {
		return
	}
	for i := range p.hosts {
		p.hosts[i].device = deviceWorks
	}
}

// onTwoHosts returns a command that needs such a cluster.
func onTwoHosts(args int, do func(p *twoHosts, m *member, arg string) error) verbOf {
	return verbOf{args, args, true, func(c *Cluster, a []string) error {
		if c.pair == nil {
			return errors.New("the store does not run on two hosts")
		}
		return do(c.pair, c.member(ha.MemberID(a[0])), a[1])
	}}
}

func doDevice(p *twoHosts, m *member, name string) error {
	i := slices.Index(deviceFaultNames[:], name)
	if i < 0 {
		return fmt.Errorf("unknown behaviour %q", name)
	}
	m.tell("its call of the other host's device: %s", name)
	fault, j := deviceFault(i), &p.judge
	p.hosts[m.i].device = fault
	j.flawed, j.late = j.flawed || fault > deviceSlow, j.late || fault == deviceLate
	return nil
}

func doReboot(p *twoHosts, m *member, duration string) error {
	off, err := time.ParseDuration(duration)
	if err == nil {
		p.reboot(m, max(off, time.Millisecond))
	}
	return err
}

func doKillStoreNode(p *twoHosts, m *member, _ string) error {
	p.killStoreNode(m)
	return nil
}
