// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"errors"
	"fmt"
	"time"

	"github.com/gausskit/gausskit/ha"
)

var errNoSpace = errors.New("hatest: no space left for WAL")

// FillDisk leaves a member's server no space for WAL. A primary still responds but rejects every
// write, and cannot complete a checkpoint or a clean shutdown. A standby receives nothing, and
// crashes if it is promoted. Most members have a probe that soon detects the condition.
func (c *Cluster) FillDisk(name ha.MemberID, full bool) {
	m := c.member(name)
	if m == nil || m.full == full {
		return
	}
	m.tell("disk is full: %v", full)
	m.full = full
	if !full {
		if m.health == fullDisk {
			c.SetHealth(name, ha.Health{})
		}
		return
	}
	m.disconnect()
	m.retry()
	if luck := mix(c.opt.Seed ^ 0xd15c ^ uint64(m.i)); luck%4 != 0 {
		c.after(int64(200*time.Millisecond)+int64(luck>>8%uint64(2*time.Second)), func() {
			if m.full && m.health == (ha.Health{}) {
				c.SetHealth(name, fullDisk)
			}
		})
	}
}

// fullDisk is the result of a write probe on a full disk.
var fullDisk = ha.Health{Lost: "probe write is dead: no space left", Unfit: "probe write is dead: no space left", Unwritable: "no space left", Weak: true} // read-only

// Spoil writes settings that prevent a member's server from starting. A running server is
// unaffected.
func (c *Cluster) Spoil(name ha.MemberID, on bool) {
	if m := c.member(name); m != nil && m.invalidConfig != on {
		m.tell("settings are spoilt: %v", on)
		m.invalidConfig = on
	}
}

var errInvalidConfig = errors.New("hatest: line 7: no such setting")

// hindered returns the error of an engine action that fails because the disk is full, the
// configuration is invalid, or the server has no free connection.
func (m *member) hindered(a *ha.Action) error {
	db := m.db
	switch {
	case m.invalidConfig && a.Kind == ha.ActCheck:
		return fmt.Errorf("%w: %w", ha.ErrWouldNotStart, errInvalidConfig)
	case m.invalidConfig && a.Kind == ha.ActStart && !db.running:
		return errInvalidConfig
	case (a.Kind == ha.ActSetSync || a.Kind == ha.ActCheckpoint) && m.shutOut() != nil:
		return errCrowded
	case !m.full:
	case a.Kind == ha.ActInit, a.Kind == ha.ActCheckpoint && m.writable(), a.Kind == ha.ActStart && a.Mode == ha.StartPrimary && !db.running:
		return errNoSpace
	case a.Kind == ha.ActPromote && db.running && !db.hung && db.role == ha.RoleStandby:
		m.tell("server ends in its promotion: %v", errNoSpace)
		db.crash()
		m.serverGone()
		return errNoSpace
	}
	return nil
}

// fullDisks fills a member's disk in some seeds, usually the primary's, while other faults occur.
func (g *generator) fullDisks(seed uint64) {
	d := aside(seed, 0xd15c)
	if !d.oneIn(6) {
		return
	}
	at := d.between(500*time.Millisecond, faultTime*3/4)
	g.add(at, "fill-disk %s on", d.pick("primary", "primary", "standby", d.member(g.o.Members)))
	if d.oneIn(2) {
		at += d.between(0, 3*time.Second)
		g.add(at, "%s", d.pick("crash primary", "kill-server primary", "crash standby",
			"switchover", "failover", "close primary", "kill-node primary", "fill-disk primary on"))
	}
	at = min(at+d.between(300*time.Millisecond, 12*time.Second), faultTime)
	for _, end := range []string{"fill-disk all off", "restart all"} {
		g.add(at, "%s", end)
	}
}

// invalidConfigs makes a member's server configuration invalid in some seeds, and restarts the server.
func (g *generator) invalidConfigs(seed uint64) {
	d := aside(seed, 0x5b01)
	if !d.oneIn(10) {
		return
	}
	at := d.between(500*time.Millisecond, faultTime/2)
	who := d.pick("primary", "primary", "standby", d.member(g.o.Members))
	g.add(at, "spoil %s on", who)
	at += d.between(0, time.Second)
	g.add(at, "%s", d.pick("restart-server primary force in-place", "restart-server standby force", "kill-server primary", "switchover", "crash primary"))
	at = min(at+d.between(time.Second, 12*time.Second), faultTime)
	for _, end := range []string{"spoil all off", "restart all"} {
		g.add(at, "%s", end)
	}
}
