// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package drill

import (
	"syscall"
	"time"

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
	primary, standby := (*cluster).primary, (*cluster).candidate
	other := func(c *cluster) *host { // a standby or the witness
		hosts := c.withWitness(c.others(c.primary()))
		return hosts[c.rand.IntN(len(hosts))]
	}
	hostLost := func(f forecast) float64 { return f.HostLostSeconds }
	crash := func(f forecast) float64 { return f.ServerKilledSeconds }
	planned := func(f forecast) float64 { return f.SwitchoverSeconds }
	return []event{
		{name: "lose-primary", victim: primary, strike: cutPower, bound: hostLost, unplanned: true},
		{name: "lose-other", victim: other, strike: cutPower, bound: hostLost},
		{name: "cut-off-primary", victim: primary, strike: cutOff, bound: hostLost, unplanned: true},
		{name: "freeze-primary", victim: primary, strike: freezeBriefly, bound: hostLost, unplanned: true},
		{name: "stall-network", victim: primary, strike: stallNetwork, bound: hostLost, unplanned: true},
		{name: "reboot-primary", victim: primary, strike: reboot, bound: planned, quiet: true},
		{name: "reboot-other", victim: other, strike: reboot, bound: hostLost, quiet: true},
		{name: "kill-primary", victim: primary, strike: killPostmaster, bound: crash, unplanned: true},
		{name: "kill-standby", victim: standby, strike: killPostmaster, bound: crash},
		{name: "kill-backend", victim: primary, strike: killBackend, bound: crash, unplanned: true},
		{name: "kill-manager", victim: primary, strike: killManager, bound: hostLost, unplanned: true, needsStart: true},
		{name: "switchover", victim: primary, strike: switchOver, bound: planned},
		{name: "blackout", victim: primary, strike: powerCycle, bound: crash, unplanned: true, needsStart: true},
	}
}

// stall is longer than the default suspectAfter, and shorter than the default lease.
const stall = 2500 * time.Millisecond

// reboot stops the service, and then whatever is left on the host.
func reboot(c *cluster, h *host) func() {
	c.logf("shut down %s", h)
	c.Stop(syscall.SIGTERM, h.Host)
	return cutPower(c, h)
}

func cutOff(c *cluster, h *host) func() {
	reconnect := c.isolate(h)
	c.awaitSuccessor(h)
	return reconnect
}

func (c *cluster) awaitSuccessor(h *host) {
	c.Until("writes on the successor of "+h.Name, func() bool { return c.primary() != h })
}

func freezeBriefly(c *cluster, h *host) func() {
	thaw := c.freeze(h)
	testbed.Wait(c.Context(), stall)
	thaw()
	return nil
}

func stallNetwork(c *cluster, h *host) func() {
	c.store.mayElect()
	h.Unplug(c.T)
	testbed.Wait(c.Context(), stall)
	h.Plug(c.T)
	return nil
}

func killPostmaster(c *cluster, h *host) func() {
	c.SignalServer(syscall.SIGKILL, h.Host)
	return nil
}

// killBackend kills a session as the kernel does when memory runs out.
func killBackend(c *cluster, h *host) func() {
	conn, err := connect(c.Context(), h, "any")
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
	c.awaitSuccessor(h)
	return nil
}

func powerCycle(c *cluster, _ *host) func() {
	boot := cutAllPower(c, nil)
	boot()
	return nil
}
