// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postmaster

import (
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"syscall"
)

// unseen implements [Where] when the working directory of the process is not readable. Reading
// /proc/pid/cwd requires either running as the process's user and group, or having CAP_SYS_PTRACE
// (see PTRACE_MODE_READ_FSCREDS in ptrace(2)). Root in a container meets neither condition.
func unseen(pid int, dir os.FileInfo, programs []string) Place {
	owner, ok := dir.Sys().(*syscall.Stat_t)
	if !ok {
		return Unseen
	}
	uid, gid, err := credentials(pid)
	if err == nil && uid != int(owner.Uid) {
		return Elsewhere // a server cannot run in a data directory owned by another user
	}
	if err != nil {
		uid, gid = int(owner.Uid), int(owner.Gid)
	}
	place := Unseen
	asUser(uid, gid, func() {
		comm, err := os.ReadFile(procPath(pid, "comm"))
		if err == nil && !slices.Contains(programs, strings.TrimSpace(string(comm))) {
			place = Elsewhere
			return
		}
		switch here, err := isCwd(pid, dir); {
		case err != nil:
		case here:
			place = Here
		default:
			place = Elsewhere
		}
	})
	if place == Unseen && !Alive(pid) {
		return Elsewhere
	}
	if place == Unseen {
		return byLockFile(pid, dir, programs)
	}
	return place
}

// asUser sets this thread's file system user and group to uid and gid, and calls f. Those IDs also
// govern access to /proc. asUser does nothing unless this process is root. Switching back cannot
// fail, because it restores IDs that the thread has had.
func asUser(uid, gid int, f func()) {
	if os.Geteuid() != 0 || os.Getuid() != 0 {
		return
	}
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	// Errors are ignored: if the IDs cannot be changed, f runs with the existing permissions.
	oldGID, _, _ := syscall.RawSyscall(syscall.SYS_SETFSGID, uintptr(gid), 0, 0)
	defer func() { _ = syscall.Setfsgid(int(oldGID)) }()
	oldUID, _, _ := syscall.RawSyscall(syscall.SYS_SETFSUID, uintptr(uid), 0, 0)
	defer func() { _ = syscall.Setfsuid(int(oldUID)) }()
	f()
}

// credentials returns the effective user and group of a process.
func credentials(pid int) (uid, gid int, err error) {
	text, err := os.ReadFile(procPath(pid, "status"))
	if err != nil {
		return 0, 0, err
	}
	for line := range strings.Lines(string(text)) {
		fields := strings.Fields(line)
		const effective = 2
		if len(fields) <= effective {
			continue
		}
		switch fields[0] {
		case "Uid:":
			uid, err = strconv.Atoi(fields[effective])
		case "Gid:":
			gid, err = strconv.Atoi(fields[effective])
		}
		if err != nil {
			return 0, 0, err
		}
	}
	return uid, gid, nil
}

// workingDir returns the working directory of a process.
func workingDir(pid int) (os.FileInfo, error) {
	path := procPath(pid, "cwd")
	dir, err := os.Stat(path)
	if !hidden(err) {
		return dir, err
	}
	uid, gid, cerr := credentials(pid)
	if cerr != nil {
		return nil, cerr
	}
	asUser(uid, gid, func() { dir, err = os.Stat(path) })
	return dir, err
}

// byLockFile determines a server's data directory from its command line. The result is trusted only
// if the lock file in that directory contains the server's PID. For a child process, the parent's
// directory is used.
func byLockFile(pid int, dir os.FileInfo, programs []string) Place {
	pid, args, err := topProcess(pid, programs)
	if err != nil {
		return Unseen
	}
	reported := dataDirOf(args)
	if !filepath.IsAbs(reported) {
		return Unseen
	}
	there, err := os.Stat(reported)
	if err != nil {
		return Unseen
	}
	lock, err := os.ReadFile(filepath.Join(reported, "postmaster.pid"))
	if first, _, _ := strings.Cut(string(lock), "\n"); err != nil || strings.TrimSpace(first) != strconv.Itoa(pid) {
		return Unseen
	}
	if os.SameFile(there, dir) {
		return Here
	}
	return Elsewhere
}

// dataDirOf finds the data directory in the arguments of a server.
func dataDirOf(args []string) string {
	for i, arg := range args {
		switch {
		case i == 0:
		case arg == "-D" && i+1 < len(args):
			return args[i+1]
		case strings.HasPrefix(arg, "-D"):
			return arg[len("-D"):]
		}
	}
	return ""
}
