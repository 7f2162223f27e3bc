// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package healing

import (
	"context"
	"os/exec"
	"slices"
	"strconv"
	"syscall"

	"github.com/gausskit/gausskit/test/fixture"
)

// host is a machine with its own network, mounts and journal.
type host struct {
	*fixture.Host
	mounts  mounts
	journal *journal
}

// mounts is a mount namespace, given by the ID of a process in it.
type mounts string

// enter returns the arguments with which nsenter runs a command in the namespace.
func (m mounts) enter(command ...string) []string {
	return append([]string{"-m", "-t", string(m), "--"}, command...)
}

// newMounts creates a namespace that uses the test's name server, and calls mount(8) with each list of arguments.
func (c *cluster) newMounts(lists ...[]string) mounts {
	holder := exec.Command("cat")
	holder.SysProcAttr = &syscall.SysProcAttr{Unshareflags: syscall.CLONE_NEWNS} // Go also turns propagation off
	_, err := holder.StdinPipe()
	c.Must(err)
	m := mounts(strconv.Itoa(c.Spawn(holder, c.Path("mounts.log")).Process.Pid))
	for _, args := range append(lists, []string{"--bind", c.Path("resolv.conf"), "/etc/resolv.conf"}) {
		c.MustRun(exec.Command("nsenter", append(m.enter("mount"), args...)...))
	}
	return m
}

func (c *cluster) newHost(name string, machine *fixture.Machine) *host {
	h := &host{Host: c.AddHost(name, machine)}
	h.Plug(c.T)
	c.reconnect(h) // a miss may have left a partition behind
	c.createDirs(h.Dir, h.Dir+"/tablespace", h.Dir+"/tablespace/untidy")
	h.mounts = c.newMounts(
		[]string{"--bind", h.Dir + "/tablespace", c.Path("tablespace")},
		[]string{"-t", "tmpfs", "-o", "size=256m,mode=755,uid=postgres", "tmpfs", c.Path("volume")})
	h.journal = c.newJournal(h.Log)
	return h
}

func (h *host) domain() string { return h.Name + ".test" }

func (h *host) command(args ...string) *exec.Cmd {
	return h.Command(context.Background(), "nsenter", h.mounts.enter(args...)...)
}

// asService returns a command line that runs like the packaged unit: as postgres, and in a clean environment.
// CAP_SYS_NICE stands in for LimitNICE, which root cannot raise in every container.
func asService(command ...string) []string {
	return slices.Concat([]string{
		"setpriv", "--reuid=postgres", "--regid=postgres", "--init-groups", "--reset-env", "--inh-caps=+sys_nice", "--ambient-caps=+sys_nice",
		"env", "GAUSSKIT_CONFINE_COPY=on", "GAUSSKIT_DISK_ALARMS=off",
	}, command)
}

func (c *cluster) boot(hosts ...*host) {
	for _, h := range hosts {
		c.logf("start %s", h)
		h.Plug(c.T)
		h.journal.admit(func(pipe string) {
			h.Manager = c.Spawn(h.command(asService(c.Program, "member", "-c", h.File)...), pipe)
		})
	}
}

// shutDown stops the service, and then whatever is left on the host.
func (c *cluster) shutDown(h *host) {
	c.logf("shut down %s", h)
	c.Stop(syscall.SIGTERM, h.Host)
	c.PowerOff(h.Host)
}

func (c *cluster) reconnect(h *host) {
	c.MustRun(h.Command(c.Context(), "ip", "route", "flush", "type", "blackhole"))
}
