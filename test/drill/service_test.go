// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package drill

import (
	"os/exec"
	"path/filepath"
	"strconv"
	"syscall"

	"github.com/gausskit/gausskit/test/fixture"
)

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

// newStockHost returns a host with its own mounts and journal.
func (c *cluster) newStockHost(name string, machine *fixture.Machine) *host {
	h := &host{identity: identity{Host: c.AddHost(name, machine), gausskit: c.Program}}
	h.Data = filepath.Join(h.disk(), "data")
	c.formatDisk(h)
	h.mounts = c.newMounts(
		[]string{"--bind", filepath.Join(h.disk(), "tablespace"), c.Path("tablespace")},
		[]string{"-t", "tmpfs", "-o", "size=256m,mode=755,uid=postgres", "tmpfs", c.Path("volume")})
	h.journal = c.newJournal(h.Log)
	return h
}

func (h *host) domain() string { return h.Name + ".test" }

// startService starts a manager like the packaged unit: as postgres, in a clean environment, and with a journal.
// CAP_SYS_NICE stands in for LimitNICE, which root cannot raise in every container.
func (c *cluster) startService(h *host) {
	cmd := c.onHost(h,
		"setpriv", "--reuid=postgres", "--regid=postgres", "--init-groups", "--reset-env", "--inh-caps=+sys_nice", "--ambient-caps=+sys_nice",
		"env", "GAUSSKIT_CONFINE_COPY=on", "GAUSSKIT_DISK_ALARMS=off", h.gausskit, "member", "-c", h.File)
	h.journal.admit(func(pipe string) { h.Manager = c.Spawn(cmd, pipe) })
}
