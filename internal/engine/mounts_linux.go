// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"errors"
	"os"
	"slices"

	"golang.org/x/sys/unix"
)

// onMountChange calls changed once at the start and after each change of mountTable, until stop is called.
func onMountChange(changed func()) (stop func()) {
	// Package os would add the file to the runtime's poller, which would consume its events.
	table, err := unix.Open(mountTable, unix.O_RDONLY|unix.O_CLOEXEC, 0)
	if err != nil {
		return func() {}
	}
	var pipe [2]int
	if unix.Pipe2(pipe[:], unix.O_CLOEXEC) != nil {
		return func() { unix.Close(table) }
	}
	done := make(chan struct{})
	go func() {
		defer close(done)
		events := []unix.PollFd{{Fd: int32(table), Events: unix.POLLPRI}, {Fd: int32(pipe[0]), Events: unix.POLLIN}}
		for events[1].Revents == 0 {
			changed()
			if _, err := unix.Poll(events, -1); err != nil && !errors.Is(err, unix.EINTR) {
				return
			}
		}
	}()
	return func() {
		unix.Close(pipe[1])
		<-done
		unix.Close(pipe[0])
		unix.Close(table)
	}
}

// freezeMounts moves the calling thread into a mount namespace in which nothing that is mounted later can appear at
// or above the directories. Other mounts still receive events, as an automounted backup share needs; see
// mount_namespaces(7). It returns false without CAP_SYS_ADMIN. A user namespace would grant that, but would
// break programs that run sudo or check the owners of files, as ssh does.
func freezeMounts(dirs []string) bool {
	if unix.Unshare(unix.CLONE_NEWNS) != nil {
		return false
	}
	table, _ := os.ReadFile("/proc/thread-self/mountinfo") // without it, only the watch protects a volume
	for m := range parseMounts(string(table)) {
		if slices.ContainsFunc(dirs, func(dir string) bool { return Within(m.point, dir) }) {
			_ = unix.Mount("", m.point, "", unix.MS_PRIVATE, "") // fails for a mount that another one hides
		}
	}
	return true
}
