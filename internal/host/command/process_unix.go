// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build unix

package command

import (
	"errors"
	"syscall"
)

// attributes starts the program in a new process group. A new session is also a new process group.
func (c Cmd) attributes(newSession bool) *syscall.SysProcAttr {
	attr := &syscall.SysProcAttr{Setsid: newSession, Setpgid: !newSession}
	if c.User != nil {
		attr.Credential = &syscall.Credential{Uid: c.User.UID, Gid: c.User.GID, Groups: c.User.Groups}
	}
	return attr
}

// Reap collects the status of a child that Detach started, without blocking. The ended result is
// true if the process has exited or is not a child of this process. The error describes how the
// child failed, if that is known.
func Reap(name string, pid int) (ended bool, err error) {
	var status syscall.WaitStatus
	for {
		got, werr := syscall.Wait4(pid, &status, syscall.WNOHANG, nil)
		switch {
		case errors.Is(werr, syscall.EINTR):
		case werr != nil:
			return true, nil
		case got == 0:
			return false, nil
		case status.Exited() && status.ExitStatus() == 0:
			return true, nil
		default:
			return true, exitError(name, status)
		}
	}
}
