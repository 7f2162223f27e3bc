// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package drill

import (
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"time"
)

// commandTimeout bounds how long a command waits for an operation that a fault has stalled.
const commandTimeout = "--timeout=45s"

// reach is what a fault affects.
type reach int

const (
	beyondAMember reach = iota // the store, all hosts or the command; the forecast does not apply
	aProcess
	aHost
)

// A fault is injected before or during an operator's command.
type fault struct {
	name     string
	destroys bool // the victim loses data
	strikes  reach
	external bool // needs the external etcd
	prepare  func(c *cluster, victim *host)
	// inject returns the function that removes the fault. It is nil for Ctrl-C.
	inject func(c *cluster, victim *host) (heal func())
}

func faults() []fault {
	reboot := func(damage func(*cluster, *host)) func(*cluster, *host) func() {
		return func(c *cluster, h *host) func() {
			boot := cutPower(c, h)
			damage(c, h)
			return boot
		}
	}
	return []fault{
		{name: "interrupt"},
		{name: "kill-server", strikes: aProcess, inject: crashServer},
		{name: "kill-manager", strikes: aProcess, inject: crashManager},
		{name: "lose-host", strikes: aHost, inject: cutPower},
		{name: "freeze-host", strikes: aHost, inject: (*cluster).freeze},
		{name: "cut-off", strikes: aHost, inject: (*cluster).isolate},
		{name: "replace-disk", strikes: aHost, destroys: true, inject: reboot((*cluster).formatDisk)},
		{
			name: "restore-host", strikes: aHost, destroys: true,
			prepare: func(c *cluster, h *host) { c.snapshotHosts(h); c.awaitRows(recordedRows) }, inject: reboot((*cluster).restoreHost),
		},
		{name: "blackout", inject: cutAllPower},
		{name: "lose-store", inject: loseStore},
		{name: "wipe-store", external: true, inject: func(c *cluster, _ *host) func() {
			c.store.kill()
			c.store.erase()
			return c.store.start
		}},
	}
}

func (f fault) fits(c *cluster) bool { return !f.external || !c.store.embedded }

func cutPower(c *cluster, h *host) (boot func()) {
	c.powerOff(h)
	return func() { c.boot(h) }
}

// crashServer kills the postmaster, unless the operation has stopped it already.
func crashServer(c *cluster, h *host) func() {
	server, _ := h.ReadPID() // 0 matches no process
	c.logf("kill the server of %s: %d processes", h.Name, h.Signal(c.T, syscall.SIGKILL, func(pid int) bool { return pid == server }))
	return func() {}
}

// crashManager kills a manager, and starts another as systemd does.
func crashManager(c *cluster, h *host) func() {
	c.stopManager(h, syscall.SIGKILL)
	c.boot(h)
	return func() {}
}

// freeze suspends a host, as a hypervisor does.
func (c *cluster) freeze(h *host) (thaw func()) {
	c.logf("freeze %s", h.Name)
	c.store.mayElect()
	for before, count := -1, 0; count != before; { // a process may start another just before it stops
		before, count = count, h.Signal(c.T, syscall.SIGSTOP, nil)
	}
	return func() {
		c.logf("thaw %s", h.Name)
		c.store.mayElect()
		h.Signal(c.T, syscall.SIGCONT, nil)
	}
}

func cutAllPower(c *cluster, _ *host) func() {
	c.store.kill()
	c.powerOffAll()
	return func() {
		c.store.start()
		hosts := c.others(nil)
		if c.witness != nil {
			hosts = slices.Insert(hosts, c.rand.IntN(len(hosts)+1), c.witness)
		}
		for _, h := range hosts {
			c.boot(h)
		}
	}
}

// powerOffAll cuts the power of all members at the same time.
func (c *cluster) powerOffAll() {
	hosts := c.withWitness(c.members())
	for _, h := range hosts {
		h.Unplug(c.T)
	}
	for _, h := range hosts {
		c.powerOff(h)
	}
}

// loseStore kills the external etcd, or suspends all nodes of the embedded store.
func loseStore(c *cluster, _ *host) func() {
	if !c.store.embedded {
		c.store.kill()
		return c.store.start
	}
	send := func(signal syscall.Signal) {
		c.logf("signal %q to the store nodes", signal)
		c.store.mayElect()
		for _, h := range c.members() {
			h.Signal(c.T, signal, isStoreNode)
		}
	}
	send(syscall.SIGSTOP)
	return func() { send(syscall.SIGCONT) }
}

// step is a command during which a fault may be injected.
type step struct {
	cmd  *exec.Cmd
	span time.Duration // about how long the command takes
	// weak is a member whose data the operation discards or stops counting on. A fault that destroys data
	// strikes this member, because no cluster survives the loss of two copies with one synchronous standby.
	weak *host
	// foreseen means that the command changes no input of the forecast, so that one from before the command applies.
	foreseen bool
}

// operate runs a command that changes the cluster, with the pending fault if there is one. After a fault it
// repeats the command while it is needed, as the manual says to do after an interruption.
func (c *cluster) operate(s step, needed func(status) bool, args ...string) {
	c.Helper()
	if c.pending == nil {
		c.request(args...)
		return
	}
	c.logf("gausskit %s", strings.Join(args, " "))
	s.cmd = c.command(append(slices.Clip(args), "--yes", commandTimeout)...)
	if _, code := c.disturb(s); code != 0 {
		c.insist(needed, args...)
	}
}

// followUp is like operate for a later command of an operation, which the fault may have struck already.
func (c *cluster) followUp(s step, needed func(status) bool, args ...string) {
	c.Helper()
	if c.pending == nil {
		c.insist(needed, args...)
		return
	}
	c.operate(s, needed, args...)
}

// maybeLater withholds the pending fault half of the time. It is pending again when release is called, for a later
// command of the operation.
func (c *cluster) maybeLater() (release func()) {
	f := c.pending
	if f == nil || c.rand.IntN(2) == 0 {
		return func() {}
	}
	c.pending = nil
	return func() { c.pending = f }
}

// aim chooses the host that the pending fault will strike, and prepares the fault. That needs a cluster which accepts
// writes, so an operation that blocks them before its command calls aim first. See [step] for weak.
func (c *cluster) aim(weak *host) {
	if c.pending == nil || c.target != nil {
		return
	}
	c.target = c.primary()
	switch standby := c.others(c.target)[0]; {
	case c.pending.destroys && weak != nil:
		c.target = weak
	case c.rand.IntN(3) == 0:
		c.target = standby
	}
	if c.pending.prepare != nil {
		c.pending.prepare(c, c.target)
	}
}

// disturb runs a command, and injects the pending fault before it or at a random time during it. It
// returns when the fault has been removed and the command has exited.
func (c *cluster) disturb(s step) (output string, exitCode int) {
	c.Helper()
	c.aim(s.weak)
	f, victim := *c.pending, c.target
	c.pending, c.target, c.unchanged = nil, nil, nil
	var heal func()
	compare := func() {}
	if s.foreseen && f.strikes != beyondAMember {
		compare = c.foresee(victim, f.strikes == aHost)
	}
	delay := time.Duration(c.rand.Int64N(int64(s.span)))
	if c.rand.IntN(5) == 0 && f.inject != nil {
		heal = f.inject(c, victim)
	}
	c.WriteFile(c.Path("command.log"), "", 0o644)
	command := c.Spawn(s.cmd, c.Path("command.log"))
	if heal == nil {
		select {
		case <-command.Exited:
			c.logf("the command has exited before the fault")
		case <-time.After(delay):
		}
		if f.inject == nil {
			c.logf("interrupt the command")
			_ = s.cmd.Process.Signal(os.Interrupt) // it may have exited
		} else {
			heal = f.inject(c, victim)
		}
	}
	if heal != nil {
		c.observe("")
		compare()
		heal()
	}
	_ = command.Wait() // the exit code is checked below
	out := c.ReadFile(c.Path("command.log"))
	c.logf("the command ends with %v: %s", s.cmd.ProcessState, lastLine(out))
	if exit := s.cmd.ProcessState; !isSignalled(exit) && f.inject != nil {
		c.checkExit(s.cmd.String(), exit.ExitCode(), out)
	}
	return out, s.cmd.ProcessState.ExitCode()
}

// isSignalled reports whether Ctrl-C or a power failure ended a command.
func isSignalled(exit *os.ProcessState) bool {
	how, ok := exit.Sys().(syscall.WaitStatus)
	return ok && (how.Signal() == syscall.SIGINT || how.Signal() == syscall.SIGKILL)
}
