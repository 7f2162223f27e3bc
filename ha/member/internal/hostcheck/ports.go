// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hostcheck

import (
	"fmt"
	"net"
	"path/filepath"
	"slices"
	"strings"

	"github.com/prometheus/procfs"
)

// Listeners is the list of the host's listening sockets. It is read from /proc, because a test that
// binds a port could take it from a member that is starting.
type Listeners struct {
	sockets procfs.NetTCP
	uid     uint64
	dirs    []string
}

// ReadListeners reads the list. The member's own processes run as the given user or as root, and use one of the directories.
func ReadListeners(uid int, dirs ...string) Listeners {
	l := Listeners{uid: uint64(uid), dirs: dirs}
	if proc, err := procfs.NewDefaultFS(); err == nil {
		//lint:ignore SA1019 one read of /proc is fast enough for a check, and needs no netlink library
		v4, _ := proc.NetTCP() // then nothing is reported
		//lint:ignore SA1019 as above
		v6, _ := proc.NetTCP6() // absent without IPv6
		l.sockets = slices.Concat(v4, v6)
	}
	return l
}

// Occupant returns the other program that listens on an address, or "". The host "" or "*" stands for all addresses.
func (l Listeners) Occupant(host string, port int) string {
	const listening = 10
	ip := net.ParseIP(host)
	everywhere := host == "" || host == "*" || ip.IsUnspecified()
	for _, s := range l.sockets {
		overlaps := everywhere || s.LocalAddr.IsUnspecified() || s.LocalAddr.Equal(ip)
		if s.St != listening || s.LocalPort != uint64(port) || !overlaps {
			continue
		}
		owner, visible := ownerOf(s.Inode)
		if visible && !uses(owner, l.dirs) {
			name, _ := owner.Comm() // the number suffices
			return fmt.Sprintf("process %d (%s)", owner.PID, name)
		}
		if !visible && s.UID != l.uid && s.UID != 0 {
			return fmt.Sprint("a process of user ", s.UID)
		}
	}
	return ""
}

func ownerOf(socket uint64) (procfs.Proc, bool) {
	all, _ := procfs.AllProcs() // then the owner is not visible
	for _, p := range all {
		if files, _ := p.FileDescriptorTargets(); slices.Contains(files, fmt.Sprintf("socket:[%d]", socket)) { // fails for other users
			return p, true
		}
	}
	return procfs.Proc{}, false
}

// uses reports whether a process runs in one of the directories, or has a file in one open.
func uses(p procfs.Proc, dirs []string) bool {
	files, _ := p.FileDescriptorTargets() // the process may have exited
	cwd, _ := p.Cwd()
	return slices.ContainsFunc(dirs, func(dir string) bool {
		resolved, err := filepath.EvalSymlinks(dir)
		return err == nil && (cwd == resolved || slices.ContainsFunc(files, func(f string) bool { return strings.HasPrefix(f, resolved+"/") }))
	})
}
