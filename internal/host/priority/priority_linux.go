// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package priority

import (
	"context"
	"os"
	"runtime"
	"strconv"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"github.com/gausskit/gausskit/internal/host/wait"
)

const (
	// These are nice values. At the lowest possible priority, any other work on the host would block a
	// process.
	highest, high, low = -20, -10, 10

	// The runtime creates threads when system calls block, which happens on a busy host. It keeps idle
	// threads, so spareThreads are created in advance, and any further ones are found after interval.
	spareThreads = 8
	interval     = 5 * time.Second
)

// Raise gives the threads of this process the highest priority, until stop is called. Child processes,
// such as the database server, start with the default priority.
//
// Raise does nothing if the process has neither CAP_SYS_NICE nor a sufficient RLIMIT_NICE, or if its
// priority was already changed, for example with systemd's Nice setting.
func Raise() (stop func()) {
	if !raise(os.Getpid()) {
		return func() {}
	}
	createThreads(spareThreads)
	known := raiseAll()
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() {
		for wait.For(ctx, interval) {
			if threads() != known {
				known = raiseAll()
			}
		}
	})
	return func() { cancel(); running.Wait() }
}

// Reset undoes Raise for the calling thread, which should be locked to its goroutine.
func Reset() {
	if now, err := unix.SchedGetAttr(0, 0); err == nil && now.Nice == highest {
		now.Nice = 0
		_ = unix.SchedSetAttr(0, now, 0) // the thread otherwise keeps its priority
	}
}

// RaiseProcess is like Raise for another process, which has one thread.
func RaiseProcess(pid int) { raise(pid) }

// FavorProcess gives another process, which has one thread, the share of about nine with the default priority. It
// suits bulk work, which must not delay the processes that were raised.
func FavorProcess(pid int) { change(pid, high) }

// LowerProcess lets another process, which has one thread, yield to those with the default priority.
func LowerProcess(pid int) { change(pid, low) }

func raise(thread int) bool { return change(thread, highest) }

// change reports whether it changed the priority of a thread. The flag that keeps the priority from
// child processes also keeps it from new threads.
func change(thread int, nice int32) bool {
	now, err := unix.SchedGetAttr(thread, 0)
	if err != nil || now.Policy != unix.SCHED_NORMAL || now.Nice != 0 {
		return false
	}
	return unix.SchedSetAttr(thread, &unix.SchedAttr{Policy: unix.SCHED_NORMAL, Nice: nice, Flags: unix.SCHED_FLAG_RESET_ON_FORK}, 0) == nil
}

// raiseAll raises the priority of all threads, and returns how many the runtime had before.
func raiseAll() int {
	n := threads()
	tasks, _ := os.ReadDir("/proc/self/task") // without /proc, the other threads keep their priority
	for _, task := range tasks {
		if thread, err := strconv.Atoi(task.Name()); err == nil {
			raise(thread)
		}
	}
	return n
}

func threads() int {
	n, _ := runtime.ThreadCreateProfile(nil)
	return n
}

// createThreads leaves the runtime with at least n idle threads.
func createThreads(n int) {
	var locked, done sync.WaitGroup
	locked.Add(n)
	for range n {
		done.Go(func() {
			runtime.LockOSThread()
			defer runtime.UnlockOSThread()
			locked.Done()
			locked.Wait()
		})
	}
	done.Wait()
}
