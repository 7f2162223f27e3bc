// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package healing

import (
	"syscall"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/test/fixture"
	"github.com/gausskit/gausskit/test/testbed"
)

// An event is something that happens to a cluster on an ordinary day.
type event struct {
	name   string
	victim func(*cluster) *host
	// strike returns the function that brings the victim back, or nil. Writes must resume without it.
	strike func(c *cluster, victim *host) (restore func())
	bound  func(forecast) float64 // the predicted outage that applies, in seconds

	unplanned  bool // an asynchronous primary can lose its last rows
	quiet      bool // no alarm may be critical
	needsStart bool // writes may resume only after a server or a manager has started
}

func events() []event {
	primary, standby, other := (*cluster).primary, (*cluster).standby, (*cluster).other
	hostLost := func(f forecast) float64 { return f.HostLostSeconds }
	crash := func(f forecast) float64 { return f.ServerKilledSeconds }
	planned := func(f forecast) float64 { return f.SwitchoverSeconds }
	return []event{
		{name: "lose-primary", victim: primary, strike: cutPower, bound: hostLost, unplanned: true},
		{name: "lose-other", victim: other, strike: cutPower, bound: hostLost},
		{name: "cut-off-primary", victim: primary, strike: cutOff, bound: hostLost, unplanned: true},
		{name: "freeze-primary", victim: primary, strike: freeze, bound: hostLost, unplanned: true},
		{name: "stall-network", victim: primary, strike: stallNetwork, bound: hostLost, unplanned: true},
		{name: "reboot-primary", victim: primary, strike: reboot, bound: planned, quiet: true},
		{name: "reboot-other", victim: other, strike: reboot, bound: hostLost, quiet: true},
		{name: "kill-primary", victim: primary, strike: killServer, bound: crash, unplanned: true},
		{name: "kill-standby", victim: standby, strike: killServer, bound: crash},
		{name: "kill-backend", victim: primary, strike: killBackend, bound: crash, unplanned: true},
		{name: "kill-manager", victim: primary, strike: killManager, bound: hostLost, unplanned: true, needsStart: true},
		{name: "switchover", victim: primary, strike: switchOver, bound: planned},
		{name: "blackout", victim: primary, strike: blackout, bound: crash, unplanned: true, needsStart: true},
	}
}

// stall is longer than the default suspectAfter, and shorter than the default lease.
const stall = 2500 * time.Millisecond

func cutPower(c *cluster, h *host) func() {
	c.PowerOff(h.Host)
	return func() { c.boot(h) }
}

func reboot(c *cluster, h *host) func() {
	c.shutDown(h)
	return func() { c.boot(h) }
}

// cutOff separates a host from the other members, but not from the application.
func cutOff(c *cluster, h *host) func() {
	for _, other := range fixture.Without(c.hosts, h) {
		c.MustRun(h.Command(c.Context(), "ip", "route", "replace", "blackhole", other.Addr))
	}
	c.awaitWrites(h)
	return func() { c.reconnect(h) }
}

func freeze(c *cluster, h *host) func() {
	for before, count := -1, 0; count != before; { // a process may start another just before it stops
		before, count = count, h.Signal(c.T, syscall.SIGSTOP, nil)
	}
	testbed.Wait(c.Context(), stall)
	h.Signal(c.T, syscall.SIGCONT, nil)
	return nil
}

func stallNetwork(c *cluster, h *host) func() {
	h.Unplug(c.T)
	testbed.Wait(c.Context(), stall)
	h.Plug(c.T)
	return nil
}

func killServer(c *cluster, h *host) func() {
	c.SignalServer(syscall.SIGKILL, h.Host)
	return nil
}

// killBackend kills a session as the kernel does when memory runs out.
func killBackend(c *cluster, h *host) func() {
	conn, err := pgx.ConnectConfig(c.Context(), c.login(h))
	c.Must(err)
	defer conn.Close(c.Context())
	c.Must(syscall.Kill(int(conn.PgConn().PID()), syscall.SIGKILL))
	return nil
}

func killManager(c *cluster, h *host) func() {
	c.Kill(h.Host)
	testbed.Wait(c.Context(), time.Second) // the unit's RestartSec
	c.boot(h)
	return nil
}

func switchOver(c *cluster, h *host) func() {
	c.MustRun(c.command("switchover", "--yes"))
	c.awaitWrites(h)
	return nil
}

func blackout(c *cluster, _ *host) func() {
	c.PowerOff(c.Hosts...)
	for _, i := range c.rand.Perm(len(c.hosts)) {
		c.boot(c.hosts[i])
	}
	return nil
}
