// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/gausskit/gausskit/ha"
)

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
	j.slow = j.slow || fault == deviceSlow
	j.flawed = j.flawed || fault > deviceSlow
	j.late = j.late || fault == deviceLate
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

func doDevices(c *Cluster, args []string) error {
	i := slices.Index(deviceKindNames[:], args[0])
	switch {
	case c.pair == nil:
		return errors.New("the store does not run on two hosts")
	case i < 0:
		return fmt.Errorf("unknown kind of device %q", args[0])
	}
	c.tell("the devices: %s", args[0])
	c.pair.kind = deviceKind(i)
	return nil
}

// doContinueByHand follows the manual's steps for continuing without a confirmation. The operator first makes sure that
// the other host is off.
func doContinueByHand(p *twoHosts, m *member, _ string) error {
	if p.recoverStore(m) {
		p.forceFailover(m)
	}
	return nil
}

// recoverStore runs "gausskit store recover" on a host, and reports whether that was possible.
func (p *twoHosts) recoverStore(m *member) bool {
	c, h := p.c, &p.hosts[m.i]
	hasNode := m.alive && !m.frozen && h.running && !h.joining
	if !hasNode || h.other.m.up || !c.store.down || h.disconnected {
		return false
	}
	m.tell("an operator recovers the store")
	p.judge.faults++
	p.tail = nil
	h.votes, h.other.votes = true, false
	h.knows, h.contested = 1, true
	h.startNode(true)
	p.electedAt = 0
	return true
}

// forceFailover runs the steps after "gausskit store recover", as soon as the store accepts them.
func (p *twoHosts) forceFailover(m *member) {
	c := p.c
	c.after(int64(300*time.Millisecond), func() {
		lost := p.hosts[m.i].other.m
		switch {
		case c.healed || lost.up:
			return
		case c.store.down:
			p.forceFailover(m)
			return
		}
		c.RevokeLease(lost.name) // the recovered store has no sessions
		settings := c.Records().Settings
		settings.Fencing = ha.FenceNone
		if c.Configure(settings) == "" {
			c.set.Fencing = ha.FenceNone
		}
		c.Failover(m.name, true)
	})
}
